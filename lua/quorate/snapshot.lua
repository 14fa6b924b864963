--- Exact snapshots of a state machine (format 2): its fields, its metatable, and the upvalues of the functions made
--- with it. Functions, classes and modules are saved by name, so a snapshot has no code. All other tables are saved by
--- value. One that is a constant has its name too, and loading takes today's constant if that has the same value.
---
--- A snapshot is MARK, then "t" and a table as plain data, or "g" and that table as carry.rows gives it; then VALUES.
--- The table has `fields`, `upvalues` and `meta`; each variable in it is a list of its value, empty for nil. A variable
--- beside `state` is left out while it has its first value, and shares no table with a saved one.
---
--- A variable that `transient` names is never saved. Any other that cannot be kept exactly is a loss, even if it shows
--- no change. The inventory names the losses, and the core then keeps no snapshot.
---
--- A function in a list has only its position as a name. So a live node adds a mark, a hash of its code. If that mark
--- is now at another position, the functions have changed places.
local bytecode = require "quorate.bytecode"
local carry = require "quorate.carry"
local core = require "quorate.core"
local shared = require "quorate.shared"
local state = require "quorate.state"
local values = require "quorate.values"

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

--- The names in a machine's `transient`, as keys.
function snapshot.transient(machine)
   local names, given = {}, machine.transient
   for _, name in ipairs(type(given) == "table" and given or { given }) do
      for word in (type(name) == "string" and name or ""):gsub("^self%.", ""):gmatch "%S+" do
         names[word] = word ~= "state" or nil
      end
   end
   return names
end

local Keeper = {}
Keeper.__index = Keeper

--- Saves and restores a machine that has just been made. constants: from shared.constants.
function snapshot.keeper(machine, constants, by_hand, live)
   local self = setmetatable({ machine = machine, constants = constants, first = {}, cells = {}, live = live }, Keeper)
   self.by_hand, self.transient = by_hand, snapshot.transient(machine)
   self.born = state.walk(machine, "self", {
      name_of = function(value) return not rawequal(value, machine) and constants.name_of(value) or nil end,
   })
   for _, entry in ipairs(self.born) do
      self.first[entry] = entry.value
   end
   self.hidden = self:hidden_at_first()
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
   return self
end

--- Whether the walk of the new machine has found an entry in a transient field or upvalue.
function Keeper:is_in_transient(entry)
   while entry.above do
      local key = entry.index and entry.key or entry.above == self.born.root and (state.key_of(entry) or {})[1]
      if key and self.transient[key] then
         return true
      end
      entry = entry.above
   end
end

--- The objects of the new machine in which no change shows, as texts.
function Keeper:hidden_at_first()
   local found = {}
   for _, entry in ipairs(self.born.hidden and self.born or {}) do
      if not (entry.name or entry.held or self:is_in_transient(entry)) then
         found[#found + 1] = ("%s is a %s"):format(state.path(entry), entry.kind)
      end
   end
   table.sort(found)
   return found
end

function Keeper:is_transient(group, key)
   return group ~= "meta" and self.transient[group == "upvalues" and key:match "[^&]*$" or key]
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
         if self:is_transient(group, key) then
            changed[group][key] = nil
         elseif key == "state" or not first or not self:alike(now[1], first[1]) then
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

--- Removes the variables that cannot be kept exactly, and adds them to `omitted`.
function Keeper:leave_out_unfit(variables)
   local found = {}
   local function try(group, key, place)
      local entry, what = unfit(self:walk(key, "a key in self"))
      if not entry then
         entry, what = unfit(self:walk(group[key][1], place))
      end
      found[#found + 1] = entry and { path = state.path(entry), what = what, group = group, key = key }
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
      one.group[one.key] = nil
      table.insert(self.omitted, one.path .. " is " .. one.what)
   end
end

--- A hash of what a function does, without its own lines. entry: that of the function, with its first upvalues.
local function mark_of(f, entry)
   local parts = { bytecode.read(f).body }
   for _, upvalue in ipairs(entry.held or {}) do
      parts[#parts + 1] = upvalue.key .. (upvalue.held and state.step(upvalue.held[1]) or "")
   end
   return ("#%x"):format(core.hash(table.concat(parts, " ")))
end

--- The marks of the functions that have only a position, by their names; and how many of a list have each mark, by the
--- list's name and the mark.
function Keeper:marks()
   if not self.marked then
      self.marked, self.counts = {}, {}
      for _, some in ipairs { self.own, self.constants.first } do
         for entry, name in next, (some:named()) do
            local f = entry.kind == "function" and name:find " of " and some.graph.object[entry]
            if f then
               local full, mark = some.prefix .. name, mark_of(f, entry)
               local key = full:gsub("%d+ of ", "") .. mark
               self.marked[full], self.counts[key] = mark, (self.counts[key] or 0) + 1
            end
         end
      end
   end
   return self.marked, self.counts
end

--- The mark of a constant, if it needs one, and no other function in its list has the same.
function Keeper:mark(name)
   local mark = self.live and name:find " of " and self:marks()[name]
   return mark and self.counts[name:gsub("%d+ of ", "") .. mark] == 1 and mark or nil
end

function Keeper:check_mark(name, mark)
   local marked, counts = self:marks()
   if marked[name] ~= mark and counts[name:gsub("%d+ of ", "") .. mark] then
      error(("%s has changed places with another function; put them back"):format(name), 0)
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
      entry.like = entry.name and indexes_itself(entry.value) and INDEXED or entry.name and self:mark(entry.name)
         or entry.like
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
   self.omitted = table.move(self.hidden, 1, #self.hidden, 1, {})
   self.constants.update()
   local variables, others = self:changed()
   local added = extend and extend(variables, others) or {}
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

--- refills: whether the shared tables that commands had changed get their saved contents (quorate.old_variables).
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
      local remark = entry.kind == "constant" and saved[number + 1][3]
      if remark == INDEXED then
         rawset(entry.value, "__index", rawget(entry.value, "__index") or entry.value)
      elseif remark then
         self:check_mark(saved[number + 1][2], remark)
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
