--- Exact snapshots of a state machine (format 2): its fields, its metatable, and the upvalues of the functions made
--- with it. Tables are saved by value. Constants, and functions that were made with the machine, are saved by
--- name, so a snapshot has no code.
---
--- A snapshot is MARK, then "t" and a table as plain data, or "g" and that table as carry.rows gives it. The table has
--- `fields`, `upvalues` and `meta`; each variable in it is a list of its value, empty for nil. A variable that has its
--- first value is left out, unless that is a table of data, or the field `state`.
local carry = require "quorate.carry"
local core = require "quorate.core"
local shared = require "quorate.shared"
local state = require "quorate.state"

local snapshot = {}

local MARK <const> = "\254\2" -- no snapshot of format 1 begins so

function snapshot.is_exact(bytes)
   return bytes:sub(1, #MARK) == MARK
end

--- How many of a table's values are functions under a name, or the table itself.
local function methods_of(graph, entry)
   local count = 0
   for key, held in next, entry.held or {} do
      local is_code = held == entry or type(graph.object[held]) == "function"
      count = count + (type(key) == "string" and is_code and 1 or 0)
   end
   return count
end

--- Whether a shared table of data has changed, or one within it. Its name does not say what it holds then.
local function altered(graph, entry, seen)
   if type(entry) ~= "table" or entry.kind ~= "table" or seen[entry] or entry.prefix
      or methods_of(graph, entry) > 0 then
      return false
   end
   seen[entry] = true
   for _, held in next, entry.held or {} do
      if altered(graph, held, seen) then
         return true
      end
   end
   return shared.difference(graph, entry) ~= nil
end

local Keeper = {}
Keeper.__index = Keeper

--- Saves and restores a machine that has just been made. constants: from shared.constants.
function snapshot.keeper(machine, constants)
   local self = setmetatable({ machine = machine, constants = constants, first = {} }, Keeper)
   self.born = state.walk(machine, "self", {
      name_of = function(value) return not rawequal(value, machine) and constants.name_of(value) or nil end,
   })
   for _, entry in ipairs(self.born) do
      self.first[entry] = entry.value
   end
   self.own = shared.constants_of(self.born, { { "self", self.born.root } }, "own:")
   return self
end

--- The name under which an object is saved; nil: by its value. A table that was made with the machine has a name only
--- while it has just its first functions, as a class has.
function Keeper:name_of(value)
   local entry = self.born.entry[value]
   if entry and not entry.name then
      local is_data = entry.kind == "table" and entry ~= self.born.root
         and (entry.keys[1] == nil or methods_of(self.born, entry) < #entry.keys
            or shared.difference(self.born, entry))
      return not is_data and self.own:name(value) or nil
   end
   local name, graph = self.constants.name_of(value), self.constants.graph
   return name and not altered(graph, graph.entry[value], {}) and name or nil
end

--- The first value of a variable. item: what the variable had when the machine was made.
function Keeper:first_value(item)
   return type(item) == "table" and self.first[item] or item
end

--- A variable as a snapshot has it.
function Keeper:variable(value, item)
   local first = self:first_value(item)
   local stays = rawequal(value, first) and math.type(value) == math.type(first)
   if stays and type(value) == "table" then
      stays = self:name_of(value)
   elseif stays and value == 0 then
      stays = 1 / value == 1 / first
   end
   return not stays and { value } or nil
end

--- The entries of the machine's own upvalues, by their names.
function Keeper:upvalues()
   if not self.cells then
      self.cells = {}
      for entry, name in next, (self.own:named()) do
         self.cells[name] = entry.index and entry
      end
   end
   return self.cells
end

function Keeper:variables()
   local machine, root, fields, upvalues = self.machine, self.born.root, {}, {}
   for key in next, root.held do
      fields[self:first_value(key)] = {}
   end
   for key, value in next, machine do
      local always = key == "state" and state.SCALAR[type(value)]
      fields[key] = always and { value } or self:variable(value, root.held[self.born.entry[key] or key])
   end
   for name, entry in next, self:upvalues() do
      upvalues[name] = self:variable(select(2, debug.getupvalue(self.first[entry], entry.index)), entry.held[1])
   end
   return { fields = fields, upvalues = upvalues, meta = self:variable(debug.getmetatable(machine), root.meta) }
end

local function refuse(path, what)
   error(("%s is %s, which a snapshot cannot keep; keep data there, or write snapshot() and restore()")
      :format(path, what), 0)
end

--- The first entry that a snapshot cannot keep, and what it is.
local function unfit(graph)
   for _, entry in ipairs(graph) do
      if entry.kind == "function" then
         return entry, "a function that was made after the machine"
      elseif entry.name and entry.name:find "^%?" then
         return entry, "an object that has no variable when the machine is made"
      elseif entry.kind ~= "table" and not entry.name then
         return entry, "a " .. entry.kind
      end
   end
end

--- Raises the error about a variable that cannot be kept, with the same path on every node.
local function refuse_one_of(variables, how)
   local found = {}
   local function try(variable, place)
      local entry, what = unfit(state.walk(variable[1], place, how))
      found[#found + 1] = entry and { state.path(entry), what }
   end
   for key, variable in next, variables.fields do
      try(variable, "self" .. state.step(key))
      try({ key }, "a key in self")
   end
   for name, variable in next, variables.upvalues do
      try(variable, name:sub(2))
   end
   try(variables.meta or {}, "getmetatable(self)")
   table.sort(found, function(a, b) return a[1] < b[1] end)
   refuse(table.unpack(found[1]))
end

--- What a value is, if it hides a position that may have changed since it was made; else nil.
local function may_have_moved(value)
   if type(value) == "thread" then
      return (coroutine.status(value) == "dead" or debug.getinfo(value, 0, "l")) and "a coroutine that has run" or nil
   end
   local info = type(value) == "function" and debug.getinfo(value, "Su")
   for i = 1, info and info.what == "C" and info.nups or 0 do
      local _, held = debug.getupvalue(value, i)
      local what = type(held) == "userdata" and "an iterator of C" or type(held) == "thread" and may_have_moved(held)
      if what then
         return what
      end
   end
end

--- The machine's state as bytes, which are equal for equal states.
function Keeper:save()
   self.constants.update()
   for _, entry in ipairs(self.born.hidden and self.born or {}) do
      local what = may_have_moved(self.first[entry])
      if what and not entry.name and not entry.index then
         refuse(state.path(entry), what)
      end
   end
   local variables, how = self:variables(), { name_of = function(value) return self:name_of(value) end }
   if state.is_tree(variables, how.name_of) then
      local plain, bytes = pcall(core.plain_encode, variables, "self", true)
      if plain then
         return MARK .. "t" .. bytes
      end
   end
   local graph = state.walk(variables, "self", how)
   if unfit(graph) then
      refuse_one_of(variables, how)
   end
   return MARK .. "g" .. core.plain_encode(carry.rows(state.order(graph)), "self", true)
end

--- Gives the machine the state of an exact snapshot.
function Keeper:load(bytes)
   local saved = core.plain_decode(bytes:sub(#MARK + 2))
   if bytes:sub(#MARK + 1, #MARK + 1) ~= "t" then
      saved = carry.value(saved, function(name)
         return self.own:find(name) or self.constants.find(name)
            or error(("the snapshot refers to %s, which this code does not have; keep that variable, with its name")
               :format(name), 0)
      end)
   end
   local machine, root = self.machine, self.born.root
   local function value_of(variable, item)
      if variable then
         return variable[1]
      end
      return self:first_value(item)
   end
   for key in next, machine do
      rawset(machine, key, nil)
   end
   for key, item in next, root.held do
      rawset(machine, self:first_value(key), self:first_value(item))
   end
   for key, variable in next, saved.fields do
      rawset(machine, key, variable[1])
   end
   for name, entry in next, self:upvalues() do
      debug.setupvalue(self.first[entry], entry.index, value_of(saved.upvalues[name], entry.held[1]))
   end
   debug.setmetatable(machine, value_of(saved.meta, root.meta))
end

return snapshot
