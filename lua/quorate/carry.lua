--- Copies Lua values with their metatables, functions with their upvalues, and everything that these refer to. Shared
--- parts stay shared.
---
--- `pack` gives bytes, from which another interpreter of the same version makes the value again. What a module holds is
--- sent by name, and the other interpreter requires the module. Globals that are not Lua's own are sent if they can be.
--- Userdata, coroutines and C functions without a name cannot be sent. No packaged Lua library does this (Python has
--- cloudpickle), and `string.dump` alone loses upvalues.
---
--- `apart` copies a protocol within this interpreter, for one node. A node stands for a machine. In one process,
--- though, all nodes share the fields of their protocol's table, the locals around its handlers and the globals: a node
--- can read there what another wrote, without the network. A run in which every node has its own copy shows whether
--- that mattered.
---
--- The form, as plain data: { objects, cells, root, globals }. A value is { 1, it }, { 2, an object's number }, { 3 }
--- for nil, or { 4, a float's bytes }; an object says its kind; a cell is a local variable that functions share.
local core = require "quorate.core"
local system = require "quorate.system"

local carry = {}

local OWN = {} -- globals that every interpreter has
for name in ([[_G _VERSION arg assert collectgarbage coroutine debug dofile error getmetatable io ipairs load loadfile
   math next os package pairs pcall print rawequal rawget rawlen rawset require select setmetatable string table
   tonumber tostring type utf8 warn xpcall]]):gmatch "%S+" do
   OWN[name] = true
end

--- Whether another interpreter can require that module.
local function requirable(name)
   return OWN[name] or package.searchpath(name, package.path) or package.searchpath(name, package.cpath)
end

--- Objects that have a name: modules, and the functions and tables that they hold. here: for this interpreter.
local function named(here)
   local names = {}
   for module, value in pairs(package.loaded) do
      if type(value) == "table" and type(module) == "string" and (here or requirable(module)) then
         names[value] = { kind = "named", path = { module } }
         for field, held in pairs(value) do
            local object = type(held) == "table" or type(held) == "function"
            if object and type(field) == "string" and (module ~= "_G" or OWN[field]) then
               names[held] = names[held] or { kind = "named", path = { module, field } }
            end
         end
      end
   end
   return names
end

local Packer = {}
Packer.__index = Packer

--- known: the entries of objects that have a name. here: for this interpreter, which shares what cannot be copied.
local function packer_of(known, here)
   return setmetatable({ objects = {}, number_of = {}, cells = {}, cell_of = {}, known = known, here = here }, Packer)
end

function Packer:refuse(entry, value, place)
   if not self.here then
      error(string.format("%s is a %s, which cannot be handed to another interpreter", place, type(value)), 0)
   end
   entry.kind, entry.value = "shared", value
end

function Packer:table(entry, value, place)
   entry.kind, entry.pairs = "table", {}
   for key, held in next, value do
      local at = place .. "." .. tostring(key)
      table.insert(entry.pairs, { self:value(key, at), self:value(held, at) })
   end
   entry.meta = self:value(debug.getmetatable(value), "the metatable of " .. place)
end

function Packer:cell(value, i, place)
   local identity = debug.upvalueid(value, i)
   if not self.cell_of[identity] then
      local name, held = debug.getupvalue(value, i)
      local number = #self.cells + 1
      self.cells[number] = {}
      self.cell_of[identity] = number
      self.cells[number] = self:value(held, string.format("'%s' in %s", name, place))
   end
   return self.cell_of[identity]
end

function Packer:func(entry, value, place)
   local info = debug.getinfo(value, "S")
   if info.what == "C" or self.here and system.is_library(info.source) then
      return self:refuse(entry, value, place .. ", of C without a name,")
   end
   entry.kind, entry.code, entry.cells = "function", string.dump(value), {}
   for i = 1, debug.getinfo(value, "u").nups do
      entry.cells[i] = self:cell(value, i, place)
   end
end

--- The number of an object; what it refers to gets numbers too.
function Packer:object(value, place)
   local number = self.number_of[value]
   if number then
      return number
   end
   number = #self.objects + 1
   local entry = not (self.here and type(value) == "function") and self.known[value] or {}
   self.objects[number], self.number_of[value] = entry, number
   if entry.kind then
      return number
   elseif type(value) == "table" then
      self:table(entry, value, place)
   elseif type(value) == "function" then
      self:func(entry, value, place)
   else
      self:refuse(entry, value, place)
   end
   return number
end

function Packer:value(value, place)
   local kind = type(value)
   if kind == "nil" then
      return { 3 }
   elseif kind == "number" and math.type(value) == "float" then
      return { 4, string.pack("<d", value) } -- also infinities and NaN
   elseif kind == "number" or kind == "boolean" or kind == "string" then
      return { 1, value }
   end
   return { 2, self:object(value, place) }
end

--- An object without what it refers to.
local function skeleton(entry)
   if entry.kind == "named" then
      local module = require(entry.path[1])
      return entry.path[2] and module[entry.path[2]] or module
   elseif entry.kind == "shared" then
      return entry.value
   end
   return entry.kind == "table" and {} or assert(load(entry.code, "a function", "b"))
end

--- The value again.
local function build(packed)
   local objects, cells = {}, {}
   local function value(v)
      if v[1] == 2 then
         return objects[v[2]]
      elseif v[1] == 4 then
         return (string.unpack("<d", v[2]))
      end
      return v[2]
   end
   for i, entry in ipairs(packed.objects) do
      objects[i] = skeleton(entry)
   end
   for i, entry in ipairs(packed.objects) do
      for _, pair in ipairs(entry.pairs or {}) do
         rawset(objects[i], value(pair[1]), value(pair[2]))
      end
      for at, cell in ipairs(entry.cells or {}) do
         if cells[cell] then
            debug.upvaluejoin(objects[i], at, table.unpack(cells[cell]))
         else
            cells[cell] = { objects[i], at }
            debug.setupvalue(objects[i], at, value(packed.cells[cell]))
         end
      end
   end
   for i, entry in ipairs(packed.objects) do
      if entry.meta and entry.meta[1] ~= 3 then
         debug.setmetatable(objects[i], value(entry.meta))
      end
   end
   for name, held in pairs(packed.globals or {}) do
      _G[name] = value(held)
   end
   return value(packed.root)
end

--- The value as bytes. Raises an error that names the place of a part that cannot be sent.
function carry.pack(value, place)
   local packer = packer_of(named())
   local root, globals = packer:value(value, place), {}
   for name, held in pairs(_G) do -- sends the globals that can be packed; each is tried separately first
      if type(name) == "string" and not OWN[name] and pcall(Packer.value, packer_of(packer.known), held, name) then
         globals[name] = packer:value(held, name)
      end
   end
   return core.plain_encode { objects = packer.objects, cells = packer.cells, root = root, globals = globals }
end

function carry.unpack(bytes)
   return build(core.plain_decode(bytes))
end

local modules -- as they were at the first copy

--- A protocol like the given one that shares no variable with it.
function carry.apart(class)
   modules = modules or named(true)
   modules[_G] = nil
   local packer = packer_of(modules, true)
   packer.root = packer:value(class, "the protocol")
   return build(packer)
end

return carry
