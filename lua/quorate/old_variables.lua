--- Gives a live node's shared variables the values of a snapshot that release 0.11.0 or earlier has written. Before a
--- node executes its commands again, they get their first values back.
---
--- A slot is what can be written: an upvalue; one key of a table with code, such as _G; or any other table as
--- a whole. Loading fills such a table in place, so all references to it stay valid.
local shared = require "quorate.shared"
local state = require "quorate.state"
local watch = require "quorate.watch"

local old_variables = {}

local Variables = {}
Variables.__index = Variables

--- keeper: of quorate.snapshot.
function old_variables.of(keeper)
   local constants = keeper.constants
   local graph = constants.graph
   local reached, _, uses = watch.reached_from(graph, constants.owners)
   local self = setmetatable({ graph = graph, uses = uses, transient = keeper.transient }, Variables)
   self.names, self.by_name = constants.first:named()
   self.entries, self.by_key, self.slots, self.written = {}, {}, {}, {}
   constants.alive = constants.alive or {} -- the graph holds its objects weakly, and `undo` needs them
   for _, entry in ipairs(graph) do
      local object = reached[entry] and not entry.name and graph.object[entry]
      if object then
         constants.alive[entry] = object
         self.by_key[entry] = entry.kind == "table" and (entry.prefix or keeper:name_of(object)) or nil
         self.entries[#self.entries + 1] = entry.held and not entry.kind:find "^function" and entry or nil
      end
   end
   self:look()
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

function Variables:note(slot)
   if not (slot.name:find "^__" or self.transient[slot.name]) then
      self.written[slot] = true
   end
end

--- Adds the slots that have changed to `written`.
function Variables:look()
   for _, entry in ipairs(self.entries) do
      local keys = shared.difference(self.graph, entry)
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
   self:look()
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

--- Reading has filled the tables, except those that other code has only passed on. Returns the names of all saved
--- variables as keys, also of those that this code lacks.
function Variables:load(saved)
   local names = {}
   for _, one in next, saved.slots or {} do
      local entry = self.by_name[one.holder]
      local slot = entry and entry.held and self:slot(entry, one.key)
      names[one.name] = true
      if slot and not slot.is_table then
         self:set(slot, one.value)
      elseif slot and one.is_orphan and entry.kind == "table" then
         refill(self:get(slot), one.value)
      end
   end
   return names
end

return old_variables
