--- Exact snapshots of a state machine (format 2): its fields, its metatable, and the upvalues of the functions made
--- with it. Functions, classes and modules are saved by name, so a snapshot has no code. All other tables are saved by
--- value. One that is a constant has its name too, and loading takes today's constant if that has the same value.
---
--- A snapshot is MARK, then "t" and a table as plain data, or "g" and that table as carry.rows gives it; then VALUES.
--- The table has `fields`, `upvalues` and `meta`; each variable in it is a list of its value, empty for nil. A variable
--- beside `state` is left out while it has its first value, and shares no table with a saved one. A standalone node
--- adds `omitted`: see quorate.defaults.
---
--- Every node refuses a variable that cannot be kept exactly. Only a file is left out, with a warning, if all else that
--- has changed is plain data.
local carry = require "quorate.carry"
local core = require "quorate.core"
local defaults = require "quorate.defaults"
local shared = require "quorate.shared"
local state = require "quorate.state"
local values = require "quorate.values"
local watch = require "quorate.watch"

local snapshot = {}

local MARK <const> = "\254\2" -- no snapshot of format 1 begins so
local VALUES <const> = "\n#values %016x" -- with values.hash
local INDEXED <const> = "__index" -- ends the row of a class that is its own __index, which a constructor may have set

function snapshot.is_exact(bytes)
   return bytes:sub(1, #MARK) == MARK and bytes:find("^\n#values %x+$", -#VALUES:format(0)) ~= nil
end

--- How many values of a table are functions under a name, or the table itself; and how many values it has.
local function methods_of(object)
   local methods, count = 0, 0
   for key, held in next, object do
      local is_code = type(key) == "string" and (rawequal(held, object) or type(held) == "function")
      methods, count = methods + (is_code and 1 or 0), count + 1
   end
   return methods, count
end

--- Whether a table is its own __index.
local function indexes_itself(value)
   return type(value) == "table" and rawequal(rawget(value, "__index"), value)
end

--- Whether a table is a class that holds no other table, in which a change could hide.
local function is_flat_class(object)
   for key, held in next, object do
      if type(key) ~= "string" or type(held) == "table" and not rawequal(held, object) then
         return false
      end
   end
   return indexes_itself(object)
end

local function encoded(graph)
   return core.plain_encode(carry.rows(state.order(graph)), "self", true)
end

--- The user's functions that a new machine can reach, without the one that has made it.
local function later_functions(born, constants)
   local found, factory = {}, constants.owners[1][2]
   for _, graph in ipairs { born, constants.graph } do
      for _, entry in ipairs(graph) do
         local f = entry.kind == "function" and graph.object[entry]
         found[#found + 1] = f ~= factory and f or nil
      end
   end
   return found
end

local Keeper = {}
Keeper.__index = Keeper

--- Saves and restores a machine that has just been made. constants: from shared.constants.
function snapshot.keeper(machine, constants, by_hand, live)
   local self = setmetatable({ machine = machine, constants = constants, first = {}, cells = {}, live = live }, Keeper)
   self.by_hand = by_hand
   self.born = state.walk(machine, "self", {
      name_of = function(value) return not rawequal(value, machine) and constants.name_of(value) or nil end,
   })
   for _, entry in ipairs(self.born) do
      self.first[entry] = entry.value
   end
   self.own = shared.constants_of(self.born, { { "self", self.born.root } }, "own:")
   self.methods = {} -- the entries of its own tables that have names, as they are classes or hold only functions
   for entry, name in next, (self.own:named()) do
      local object = self.first[entry]
      self.cells[name] = entry.index and entry
      if entry.kind == "table" and entry ~= self.born.root and self:name_of(object) then
         table.insert(self.methods, state.walk(object, name, { name_of = constants.name_of, most = 0 }).root)
      end
   end
   self.begun = self:walk(self:variables())
   self.at_first = state.build(self.begun) -- a copy that never changes
   self.functions = live and later_functions(self.born, constants)
   self.defaults = by_hand and defaults.of(self.at_first, machine.apply, self.functions) or {}
   return self
end

--- The name of an object that is saved by its name alone, or nil. is_class: other tables have their methods from it.
function Keeper:name_of(value, is_class)
   core.heed_limit()
   local own = self.own:name(value)
   local name = own or self.constants.name_of(value)
   if not name or type(value) ~= "table" or rawequal(value, self.machine) or name:find "^lua:" then
      return name
   end
   local methods, count = methods_of(value)
   if own then
      return methods > 0 and (methods == count or is_flat_class(value))
         and not shared.difference(self.born, self.born.entry[value]) and name or nil
   end
   local is_module = (self.constants.graph.entry[value] or {}).prefix
   return methods > 0 and (methods == count or is_class or is_module or rawget(value, "__index")) and name or nil
end

--- The graph of a value, as a snapshot has it. classes: those that a walk before has found.
function Keeper:walk(value, place, classes)
   local found = classes or {}
   local how = { name_of = function(one) return self:name_of(one, found[one]) end }
   local graph = state.walk(value, place or "self", how)
   local function try(class)
      if type(class) == "table" and not class.name and self:name_of(class.value, true) then
         found[class.value] = true
      end
   end
   for _, entry in ipairs(classes and {} or graph) do
      try(entry.meta)
      try(entry.held and entry.held.__index)
   end
   return not classes and next(found) and self:walk(value, place, found) or graph
end

local function no_variables()
   return { fields = {}, upvalues = {}, meta = {} }
end

--- All variables as they are now.
function Keeper:variables()
   local all = no_variables()
   for key in next, self.at_first and self.at_first.fields or {} do
      all.fields[key] = {}
   end
   for key, value in next, self.machine do
      all.fields[key] = { value }
   end
   for name, entry in next, self.cells do
      all.upvalues[name] = { (select(2, debug.getupvalue(self.first[entry], entry.index))) }
   end
   all.meta[1] = { debug.getmetatable(self.machine) }
   return all
end

--- Whether a value is as its copy b was at first.
function Keeper:alike(a, b)
   if type(a) == "number" then
      return state.step(a) == state.step(b)
   elseif type(a) ~= "table" or type(b) ~= "table" then
      return rawequal(a, b)
   end
   local how = { name_of = function(one) return (self.begun.entry[one] or {}).name end }
   local still = { name_of = function(one) return self:name_of(one, how.name_of(one)) end }
   return select(2, methods_of(a)) == select(2, methods_of(b))
      and encoded(state.walk(a, "self", still)) == encoded(state.walk(b, "self", how))
end

--- Whether a value holds one of these tables. Constants do not count: their names join them again.
function Keeper:shares(value, tables)
   for _, entry in ipairs(self:walk(value)) do
      if entry.keys and tables[entry.value] and not self.constants.name_of(entry.value) then
         return true
      end
   end
end

--- The variables that have changed; and the others that hold tables, as { group, key, now, first }.
function Keeper:changed()
   local changed, others = no_variables(), {}
   for group, variables in next, self:variables() do
      for key, now in next, variables do
         local first = self.at_first[group][key]
         if key == "state" or not first or not self:alike(now[1], first[1]) then
            changed[group][key] = now
         elseif type(now[1]) == "table" then
            others[{ group = group, key = key, now = now[1], first = first[1] }] = true
         end
      end
   end
   return changed, others
end

--- Adds those of the others that loading would not give the same sharing. tables: those of `variables`, as keys.
--- Returns whether it has added any.
function Keeper:add_sharing(variables, others, tables)
   local now, first, adding = {}, {}, {}
   for one in next, others do
      now[#now + 1], first[#first + 1], adding[one] = one.now, one.first, self:shares(one.now, tables)
   end
   adding = not next(adding) and now[2] and not self:alike(now, first) and others or adding
   local added = next(adding)
   for one in next, adding do
      variables[one.group][one.key], others[one] = { one.now }, nil
   end
   return added
end

local LEFT_OUT <const> = "%s holds %s; snapshots leave all of it out, so no answer may depend on it"

function Keeper:leave_out(place, what)
   self.left_out[place] = true
   watch.warn(LEFT_OUT:format(place, what))
end

function Keeper:refuse_unless_file(path, what, value)
   if not io.type(value) or not pcall(self.machine.snapshot, self.machine) then
      error(("%s is %s, which a snapshot cannot keep; keep data there, or write snapshot() and restore()")
         :format(path, what), 0)
   end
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

snapshot.unfit = unfit

--- Removes the variables that cannot be kept exactly. An error has the same path on every node.
function Keeper:leave_out_unfit(variables)
   local found = {}
   local function try(group, key, place)
      local entry, what = unfit(self:walk(key, "a key in self"))
      if not entry then
         entry, what = unfit(self:walk(group[key][1], place))
      end
      found[#found + 1] = entry and { path = state.path(entry), what = what, group = group, key = key, place = place }
   end
   for key in next, variables.fields do
      try(variables.fields, key, "self" .. state.step(key))
   end
   for name in next, variables.upvalues do
      try(variables.upvalues, name, name:match "[^&]*$")
   end
   if variables.meta[1] then
      try(variables.meta, 1, "getmetatable(self)")
   end
   table.sort(found, function(a, b) return a.path < b.path end)
   for _, one in ipairs(found) do
      self:refuse_unless_file(one.path, one.what, one.group[one.key][1])
      one.group[one.key] = nil
      self:leave_out(one.place, one.what)
   end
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

--- The bytes of variables, their tables as keys, and the hash of their values.
function Keeper:write(variables)
   local tables = state.tree(variables, function(one)
      core.heed_limit()
      return self.constants.name_of(one)
   end)
   if tables then
      local plain, bytes = pcall(core.plain_encode, variables, "self", true)
      if plain and self.by_hand then
         return "t" .. bytes, tables, values.plain_hash(variables.fields)
      elseif plain then
         return "t" .. bytes, tables, core.hash(bytes)
      end
   end
   local graph = self:walk(variables)
   if unfit(graph) then
      self:leave_out_unfit(variables)
      return self:write(variables)
   end
   tables = {}
   for _, entry in ipairs(graph) do
      local name = entry.keys and self.constants.name_of(entry.value)
      tables[entry.value], entry.like = entry.keys, name and not name:find "^%?%d" and name or nil
      entry.like = entry.name and indexes_itself(entry.value) and INDEXED or entry.like
   end
   local bytes = "g" .. encoded(graph)
   if self.by_hand then
      return bytes, tables, values.plain_hash(variables.fields, graph)
   end
   return bytes, tables, values.hash(graph)
end

--- The machine's state as bytes, which are equal for equal states; then the hashes of its plain fields.
--- extend(variables, others): adds to what is saved, and returns the keys of the fields that it has added.
function Keeper:save(extend)
   self.left_out = {}
   self.constants.update()
   for _, entry in ipairs(self.born.hidden and self.born or {}) do
      local what = may_have_moved(self.first[entry])
      if what and not entry.name and not entry.index then
         self:refuse_unless_file(state.path(entry), what)
      end
   end
   local variables, others = self:changed()
   local added = extend and extend(variables, others) or {}
   variables.omitted = defaults.notes(self.defaults, variables)
   local bytes, tables, hash, hashes = self:write(variables)
   for _, key in ipairs(added) do -- the released hash has only what differs from the first values
      hash = hash - (hashes[key] or 0)
   end
   while self:add_sharing(variables, others, tables) do
      bytes, tables = self:write(variables)
   end
   return MARK .. bytes .. VALUES:format(hash), hashes
end

local function missing(name)
   error(("the snapshot refers to %s, which this code does not have, or has twice; keep that variable as it was")
      :format(name), 0)
end

--- refills: whether the shared tables that commands had changed get their saved contents (quorate.variables).
function Keeper:read(bytes, refills)
   local saved = core.plain_decode(bytes:sub(#MARK + 2, -#VALUES:format(0) - 1))
   if bytes:sub(#MARK + 1, #MARK + 1) == "t" then
      return saved
   end
   local graph = carry.graph(saved, function(name)
      return self.own:find(name) or self.constants.find(name) or missing(name)
   end)
   local within = {} -- the parts of other constants
   for _, entry in ipairs(graph) do
      for _, held in next, (entry.like or entry == graph.root.held.tables) and entry.held or {} do
         within[type(held) == "table" and held] = true
      end
   end
   for number, entry in ipairs(graph) do
      if entry.kind == "constant" and saved[number + 1][3] == INDEXED then
         rawset(entry.value, "__index", rawget(entry.value, "__index") or entry.value)
      elseif entry.like then -- a marker is nothing without its name
         local is_marker = entry.keys[1] == nil and not within[entry]
         entry.value = self.constants.find(entry.like) or is_marker and missing(entry.like)
      end
   end
   for _, entry in next, refills and graph.root.held.tables and graph.root.held.tables.held or {} do
      entry.refill = entry.keys and type(entry.value) == "table"
   end
   return values.build(graph)
end

--- Gives the machine the state of an exact snapshot. Returns all that the snapshot has.
function Keeper:load(bytes)
   local machine, saved, cells = self.machine, self:read(bytes, self.live), select(2, self.own:named())
   for name in next, saved.upvalues do
      if not (cells[name] and cells[name].index) then
         missing(name)
      end
   end
   if not saved.written then
      defaults.check(self.defaults, saved)
   end
   values.undo(self.methods)
   local first = values.build(self.begun)
   for key in next, machine do
      rawset(machine, key, nil)
   end
   for _, variables in ipairs { first, saved } do
      for key, variable in next, variables.fields do
         rawset(machine, key, variable[1])
      end
      for name, variable in next, variables.upvalues do
         debug.setupvalue(self.first[cells[name]], cells[name].index, variable[1])
      end
   end
   debug.setmetatable(machine, (saved.meta[1] or first.meta[1])[1])
   return saved
end

return snapshot
