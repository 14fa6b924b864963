--- The variables in which a machine's commands may keep data: fields of its table, upvalues, globals and modules.
--- Only a live node saves them, because it has its process to itself.
---
--- A slot is what can be written: an upvalue; one key of a table with code, such as _G; or any other table as
--- a whole. Loading fills such a table in place, so all references to it stay valid. Then the table gets back the keys
--- that are no data: those that newer code has added, and the process's own settings.
local shared = require "quorate.shared"
local state = require "quorate.state"
local watch = require "quorate.watch"

local variables = {}

local LARGE <const> = 1000 -- pairs
local KEYS <const> = 256 -- of a table whose keys are told apart

local Variables = {}
Variables.__index = Variables

--- keeper: of quorate.snapshot. commands: see quorate.writes.
function variables.of(keeper, commands)
   local constants = keeper.constants
   local graph = constants.graph
   local reached, _, uses = watch.reached_from(graph, constants.owners)
   local self = setmetatable({ graph = graph, commands = commands, uses = uses }, Variables)
   self.names, self.by_name = constants.first:named()
   self.entries, self.by_key, self.slots, self.written, self.unseen, self.sizes = {}, {}, {}, {}, {}, {}
   self.name_of, self.whole = {}, {} -- by entry: what the user calls its variable, and its slot without a key
   constants.alive = constants.alive or {} -- the graph holds its objects weakly, and `undo` needs them
   for _, entry in ipairs(graph) do
      local object = reached[entry] and not entry.name and graph.object[entry]
      if object then
         local above = entry.above
         local is_part = entry.kind == "table" and not entry.prefix and above and above.kind == "table"
         local name = is_part and above.above and not above.prefix and self.name_of[above]
            or select(2, shared.variable(graph, entry))
         constants.alive[entry], self.name_of[entry] = object, name
         self.by_key[entry] = entry.kind == "table" and (entry.prefix or keeper:name_of(object)) or nil
         self.sizes[name] = (self.sizes[name] or 0) + #(entry.keys or {})
         if not entry.held and (entry.kind == "table" or entry.kind == "userdata") then
            self.unseen[name] = object
         elseif not entry.kind:find "^function" then
            table.insert(self.entries, entry)
         end
      end
   end
   self:look(true)
   for slot in next, self.written do -- by the function that makes the machine
      slot.made, self.written[slot] = { self:get(slot) }, nil
   end
   return self
end

--- `id`: its name in snapshots. `name`: what the user calls its variable.
function Variables:slot(entry, key)
   local id = self.names[entry] .. (key == nil and "" or "/" .. state.step(key))
   self.slots[id] = self.slots[id] or {
      id = id, entry = entry, key = key, is_table = key == nil and not entry.index,
      name = type(key) == "string" and key or select(2, shared.variable(self.graph, entry, key)),
   }
   self.whole[entry] = key == nil and self.slots[id] or self.whole[entry]
   return self.slots[id]
end

function Variables:get(slot)
   local object = self.graph.object[slot.entry]
   if slot.entry.index then
      return (select(2, debug.getupvalue(object, slot.entry.index)))
   end
   return slot.is_table and object or rawget(object, slot.key)
end

function Variables:set(slot, value)
   if slot.entry.index then
      debug.setupvalue(self.graph.object[slot.entry], slot.entry.index, value)
   else
      rawset(self.graph.object[slot.entry], slot.key, value)
   end
end

--- The slots that commands seem to write.
function Variables:suspects()
   local found = {}
   for _, entry in ipairs(self.entries) do
      local name = self.name_of[entry]
      for key in next, self.by_key[entry] and entry.held or {} do
         found[#found + 1] = type(key) == "string" and self.commands.assign(key) and self:slot(entry, key) or nil
      end
      local writes = entry.index and self.commands.assign or self.commands.change
      found[#found + 1] = not self.by_key[entry] and name ~= "state" and writes(name) and self:slot(entry) or nil
   end
   return found
end

function Variables:note(slot)
   local now = self:get(slot)
   local as_made = slot.made and rawequal(slot.made[1], now) and type(now) ~= "table"
   if not (as_made or slot.name:find "^__" or self.commands.leave_to_query(slot.name)) then
      self.written[slot] = true
   end
end

--- Adds the slots that have changed to `written`.
function Variables:look(all_sizes)
   for _, entry in ipairs(self.entries) do
      local name = self.name_of[entry]
      local wanted = all_sizes or entry.prefix or self.sizes[name] <= LARGE or self.commands.change(name)
      local keys = wanted and not self.written[self.whole[entry]] and shared.difference(self.graph, entry)
      for _, key in ipairs(self.by_key[entry] and keys or {}) do
         local of_others = entry.prefix == "the global " and not self.uses(key)
         if state.SCALAR[type(key)] and not of_others then
            self:note(self:slot(entry, key))
         end
      end
      if keys and not self.by_key[entry] then
         self:note(self:slot(entry))
      end
   end
end

--- Gives the written slots their first values, as a new process has them.
function Variables:undo()
   local function first(item)
      return type(item) == "table" and self.graph.object[item] or item
   end
   self:look(true)
   for slot in next, self.written do
      local held, object = slot.entry.held, self.graph.object[slot.entry]
      if not slot.is_table then
         self:set(slot, (slot.made or { first(held[slot.entry.index and 1 or slot.key]) })[1])
      elseif type(object) == "table" then
         for key in next, object do
            rawset(object, key, nil)
         end
         for key, item in next, held do
            rawset(object, first(key), first(item))
         end
      end
   end
   self.written = {}
end

--- The first keys of a table; nil if it had too many. A key is true if it is a setting of the process, such as the
--- node's id beside a metric: it has its first, simple value, and no command assigns it.
function Variables:keys(slot)
   local entry, now = slot.entry, self:get(slot)
   if not (slot.is_table and entry.kind == "table" and #entry.keys <= KEYS) then
      return nil
   end
   local keys, are_named = {}, self.commands.name_keys(slot.name, entry.held)
   for key, first in next, entry.held do
      if type(key) == "string" then
         keys[key] = are_named and rawequal(rawget(now, key), first) and not self.commands.assign_field(key)
            and not (slot.loaded or {})[key]
      end
   end
   return keys
end

--- Ends the loading of a table. keys: of the snapshot.
function Variables:merge(slot, keys)
   local now, held = self:get(slot), slot.entry.held
   slot.loaded = {}
   for key, is_own in next, keys do
      if is_own then
         rawset(now, key, nil)
      end
   end
   for key, first in next, held do
      slot.loaded[key] = rawget(now, key) ~= nil
      if type(key) == "string" and keys[key] ~= false and not slot.loaded[key] then
         rawset(now, key, type(first) == "table" and self.graph.object[first] or first)
      end
   end
end

--- A slot's value without what differs between right nodes: settings, and a new counter that is still 0.
function Variables:compared(slot)
   local now, kept, is_less = self:get(slot), {}, false
   if not slot.is_table or type(now) ~= "table" or getmetatable(now) then
      return now
   end
   local keys = self:keys(slot) or {}
   for key, item in next, now do
      if keys[key] or item == 0 and type(key) == "string" then
         is_less = true
      else
         kept[key] = item
      end
   end
   return is_less and kept or now
end

--- Adds a slot to a snapshot's `tables` or `slots`.
function Variables:save(slot, saved)
   saved.slots, saved.tables = saved.slots or {}, saved.tables or {}
   saved.slots[slot.id] = { holder = self.names[slot.entry], key = slot.key, name = slot.name, value = self:get(slot) }
   saved.slots[slot.id].keys = self:keys(slot)
   saved.tables[slot.id] = slot.is_table and self:get(slot) or nil
end

local function refill(object, from)
   if not rawequal(object, from) then
      for key in next, object do
         rawset(object, key, nil)
      end
      for key, item in next, from do
         rawset(object, key, item)
      end
   end
end

--- Reading has filled the tables, except those that other code has only passed on. Returns the saved slots that this
--- code lacks, and puts their names into `lost`.
function Variables:load(saved, lost)
   local orphans = {}
   for id, one in next, saved.slots or {} do
      local entry = self.by_name[one.holder]
      local slot = entry and entry.held and self:slot(entry, one.key)
      if not slot then
         lost[one.name] = not one.is_orphan or lost[one.name]
         orphans[id] = one
      else
         self.written[slot] = true
         if slot.is_table and one.is_orphan and entry.kind == "table" then
            refill(self:get(slot), one.value)
         end
         if not slot.is_table then
            self:set(slot, one.value)
         elseif one.keys and entry.kind == "table" then
            self:merge(slot, one.keys)
         end
      end
   end
   return orphans
end

return variables
