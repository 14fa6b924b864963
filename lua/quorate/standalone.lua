--- The snapshots of a standalone node: those of quorate.snapshot, and the inventory by which nodes compare fields.
---
--- Newer code may give a variable of the machine another first value. So one that a command has changed is saved from
--- then on, even if it has its first value again. The added keys are `written`, these variables, and `made`, the fields
--- of a new machine.
local core = require "quorate.core"
local inventory = require "quorate.inventory"
local snapshot = require "quorate.snapshot"
local state = require "quorate.state"
local values = require "quorate.values"

local Kind, line = inventory.Kind, inventory.line

local standalone = {}

local PROBED <const> = 1024 -- bytes: so much plain data is compared after each command, until it has changed

local function name_of(group, key)
   return group == "fields" and "self" .. state.step(key) or key:gsub("^&", "")
end

local Standalone = {}
Standalone.__index = Standalone

--- nil if a snapshot cannot keep the value.
function Standalone:hash(value)
   local graph = self.keeper:walk { value }
   return not snapshot.unfit(graph) and values.hash(graph) or nil
end

--- Adds a variable of the machine itself.
function Standalone:add_own(group, key, first)
   local keeper = self.keeper
   local cell = group == "upvalues" and keeper.cells[key]
   local own = { id = group .. state.step(key), group = group, key = key, name = name_of(group, key) }
   local hash = not cell and select(2, values.plain_hash { [key] = first })[key] or self:hash(first[1])
   own.line = line(Kind.INITIAL, own.name, hash)
   function own.read()
      return (cell and { select(2, debug.getupvalue(keeper.first[cell], cell.index)) } or { keeper.machine[key] })[1]
   end
   table.insert(self.own, own)
end

--- uses(name): whether the machine's code has that word.
function standalone.new(keeper, uses)
   local self = setmetatable({ keeper = keeper, uses = uses, own = {}, written = {}, renamed = {} }, Standalone)
   for _, group in ipairs { "fields", "upvalues" } do
      for key, first in next, keeper.at_first[group] do
         if key ~= "state" and type(first[1]) ~= "function" and not keeper:is_transient(group, key) then
            self:add_own(group, key, first)
         end
      end
   end
   table.sort(self.own, function(a, b) return a.id < b.id end)
   self:arm()
   return self
end

-- Noticing writes.

local function glance(value)
   if type(value) ~= "table" then
      return value
   end
   local plain, bytes = pcall(core.plain_encode, value, "self", true)
   return plain and #bytes <= PROBED and bytes
end

function Standalone:arm()
   local room = PROBED
   self.probes = {}
   for _, own in ipairs(self.own) do
      local seen = not self.written[own.id] and { glance(own.read()) }
      if seen and type(own.read()) ~= "table" then
         self.probes[own] = seen
      elseif seen and seen[1] and room > 0 then
         self.probes[own], room = seen, room - 32 - #seen[1]
      end
   end
end

function Standalone:note(changed)
   for _, own in ipairs(self.own) do
      self.written[own.id] = self.written[own.id] or changed[own.group][own.key] and true
   end
end

--- Call it after each command. A later command may undo the change.
function Standalone:probe()
   for own, seen in next, self.probes do
      if glance(own.read()) ~= seen[1] then
         self.probes[own] = nil
         self:note((self.keeper:changed()))
      end
   end
end

-- Saving and loading.

--- Adds the written variables that have their first values. Returns the keys of the fields among them.
function Standalone:add_written(saved, others)
   local added = {}
   self:note(saved)
   for _, own in ipairs(self.own) do
      if self.written[own.id] and not saved[own.group][own.key] then
         saved[own.group][own.key] = { own.read() }
         added[#added + 1] = own.group == "fields" and own.key or nil
      end
   end
   for one in next, others do
      others[one] = not saved[one.group][one.key] or nil
   end
   return added
end

--- Returns the bytes, and the lines of the inventory.
function Standalone:save(is_kept, is_compared)
   local lines, written = {}, {}
   local bytes, plain = self.keeper:save(function(saved, others)
      local added = self:add_written(saved, others)
      if is_kept then
         saved.written, saved.made = self.written, {}
         for key in next, self.keeper.at_first.fields do
            saved.made[name_of("fields", key)] = true
         end
      end
      for _, group in ipairs(is_compared and { "fields", "upvalues" } or {}) do
         for key, variable in next, saved[group] do
            written[#written + 1] = { group = group, key = key, value = variable[1] }
         end
      end
      return added
   end)
   for key, hash in next, plain do
      lines[#lines + 1] = line(Kind.PLAIN, name_of("fields", key), hash)
   end
   for name in next, self.keeper.transient do
      lines[#lines + 1] = line(Kind.TRANSIENT, name_of("fields", name))
   end
   for _, one in ipairs(written) do
      local hash = not (one.group == "fields" and plain[one.key]) and self:hash(one.value)
      lines[#lines + 1] = hash and line(Kind.WRITTEN, name_of(one.group, one.key), hash) or nil
   end
   table.sort(lines)
   for _, own in ipairs(self.own) do
      lines[#lines + 1] = not self.written[own.id] and own.line or nil
   end
   return bytes, table.move(self.renamed, 1, #self.renamed, #lines + 1, lines)
end

--- A saved field that this code has dropped counts only if the code also has a new one.
function Standalone:check_names(saved)
   local first, has_new = self.keeper.at_first.fields, false
   for key in next, saved.made and first or {} do
      has_new = has_new or not saved.made[name_of("fields", key)]
   end
   self.renamed = {}
   for key in next, has_new and saved.fields or {} do
      if saved.made[name_of("fields", key)] and not first[key] and not self.uses(key) then
         table.insert(self.renamed, line(Kind.RENAMED, name_of("fields", key)))
      end
   end
   table.sort(self.renamed)
end

--- Call it when the machine has loaded that. Returns the lines of the inventory.
function Standalone:loaded(saved)
   self.written = saved.written or {}
   self:note(saved.written and self.keeper:changed() or saved)
   self:check_names(saved)
   self:arm()
   return table.move(self.renamed, 1, #self.renamed, 1, {})
end

return standalone
