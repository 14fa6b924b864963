--- The snapshots of a standalone node: those of quorate.snapshot, with all else that commands have written.
---
--- A written variable is saved even if it has its first value again. The added keys are: `written`,
--- these variables; `slots` and `tables`, of quorate.variables; `noted`, the hash of each omitted value that a
--- command may have written unnoticed; `used` and `known`, the fields that the code reads and all its names, by which
--- a renamed one shows; `memos`, the values that a query has changed; `flags`, the booleans that are omitted with
--- a file; and `inside` with `source` and `code`, of quorate.defaults.
---
--- `save` and `load` end with the inventory for the core (docs/reference/c-api.md), which words all warnings.
local core = require "quorate.core"
local defaults = require "quorate.defaults"
local inventory = require "quorate.inventory"
local snapshot = require "quorate.snapshot"
local state = require "quorate.state"
local values = require "quorate.values"
local variables = require "quorate.variables"
local watch = require "quorate.watch"
local writes = require "quorate.writes"

local Kind = inventory.Kind

local standalone = {}

local PROBED <const> = 1024 -- bytes: so much plain data is compared after each command, until it has changed
local QUERIED <const> = 32 -- pairs: the same around each query that may write

local function name_of(group, key)
   return group == "fields" and "self" .. state.step(key) or key:gsub("^&", "")
end

--- Orders the slots of one variable from the outermost. The id of a table that is a key has no path.
local function depth_of(slot)
   return slot.id:find "^%?" and math.huge or #slot.id
end

local Standalone = {}
Standalone.__index = Standalone

--- nil if a snapshot cannot keep the value. unneeded: 0 will do as its hash.
function Standalone:hash(value, unneeded)
   local graph = self.keeper:walk { value }
   return not snapshot.unfit(graph) and (unneeded and 0 or values.hash(graph)) or nil
end

--- Adds a variable of the machine itself. A suspect has `id`, `name`, `hash` of its first value, and `read()`.
function Standalone:add_own(group, key, first, commands)
   local keeper, name = self.keeper, name_of(group, key)
   local word, cell = name:match "[%w_]*$", group == "upvalues" and keeper.cells[key]
   local own = { id = group .. state.step(key), group = group, key = key, name = name }
   own.hash = not cell and select(2, values.plain_hash { [key] = first })[key] or self:hash(first[1])
   function own.read()
      return (cell and { select(2, debug.getupvalue(keeper.first[cell], cell.index)) } or { keeper.machine[key] })[1]
   end
   table.insert(self.own, own)
   local in_place = type(first[1]) == "table" and (commands.change(word) or commands.pass_on(word))
   if commands.are_unknown or in_place or (cell and commands.assign or commands.assign_field)(word) then
      self.suspects[own] = own
   end
end

--- How to read each field and variable, by name.
function Standalone:readers()
   local found, machine, given = {}, self.keeper.machine, self.keeper.constants.owners[1][2]
   for _, keys in ipairs { self.commands.fields, machine } do
      for key in next, keys do
         found[name_of("fields", key)] = function()
            return (type(given) == "table" and { machine[key] } or { rawget(machine, key) })[1]
         end
      end
   end
   for _, own in ipairs(self.own) do
      found[own.name] = own.read
   end
   for _, slots in ipairs { self.suspects, self.variables.written } do
      for slot in next, slots do
         local is_new = slot.entry and not (type(given) == "table" and given[slot.name] and found["self." .. slot.name])
         local other = is_new and self.slots[slot.name]
         if is_new and (not other or depth_of(slot) < depth_of(other)) then -- the outermost has the others
            self.slots[slot.name] = slot
         end
      end
   end
   for name, slot in next, self.slots do
      found[name] = function() return self.variables:get(slot) end
   end
   return found
end

--- Their values, each in a list.
function Standalone:values()
   local found = {}
   for name, read in next, self:readers() do
      found[name] = { read() }
   end
   return found
end

function standalone.new(keeper)
   local commands = writes.of_commands(keeper)
   local self = setmetatable({ keeper = keeper, commands = commands }, Standalone)
   self.own, self.suspects, self.written, self.hidden, self.reset = {}, {}, {}, {}, {}
   self.variables, self.orphans, self.guesses = variables.of(keeper, commands), {}, {}
   for _, group in ipairs { "fields", "upvalues" } do
      for key, first in next, keeper.at_first[group] do
         if key ~= "state" and type(first[1]) ~= "function" then
            self:add_own(group, key, first, commands)
         end
      end
   end
   for _, slot in ipairs(self.variables:suspects()) do
      local function read() return self.variables:get(slot) end
      local hash = self:hash(self.variables:compared(slot))
      self.suspects[slot] = { id = slot.id, name = slot.name, hash = hash, read = read }
   end
   for entry, object in next, keeper.first do
      if entry.kind == "userdata" then
         self.hidden[state.path(entry)] = writes.kind_of_handle(commands, state.path(entry):match "[%w_]*$", object)
      end
   end
   for name, object in next, self.variables.unseen do -- a table here is too large to be watched
      self.hidden[name] = commands.change(name) and Kind.OMITTED
         or commands.use(name) and writes.kind_of_handle(commands, name, object) or nil
   end
   for name, kind in next, writes.files(commands, keeper) do
      self.hidden[name] = kind
   end
   self.slots, self.known, self.queried, self.memos, self.stale = {}, {}, {}, {}, {}
   local queries_assign = commands.queries.source:find "%. [%w_]+ = "
   for name, read in next, self:readers() do
      local word = name:match "[%w_]*$"
      self.known[name] = true
      if commands.queries.use(word) and (queries_assign or commands.queries.write(word)) then
         self.queried[name] = read
      end
   end
   for _, slot in next, self.variables.slots do
      self.known[slot.name] = true
   end
   for _, entry in ipairs(self.variables.entries) do
      self.known[self.variables.name_of[entry]] = true
   end
   self.inside = defaults.inside(self:values(), commands)
   self:arm()
   return self
end

-- Noticing writes.

--- The suspects that no command is known to have written.
function Standalone:unwritten()
   local found = {}
   for which, suspect in next, self.suspects do
      found[#found + 1] = not (self.written[suspect.id] or self.variables.written[which]) and suspect or nil
   end
   return found
end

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
   for _, suspect in ipairs(self:unwritten()) do
      local seen = glance(suspect.read())
      if type(suspect.read()) ~= "table" then
         self.probes[suspect] = { seen }
      elseif seen and room > 0 then
         self.probes[suspect], room = { seen }, room - 32 - #seen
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
   for suspect, seen in next, self.probes do
      if glance(suspect.read()) ~= seen[1] then
         self.probes[suspect] = nil
         self:note((self.keeper:changed()))
         self.variables:look()
      end
   end
end

--- Answers a query, and notes what it changes: right nodes differ there. Of a large value, only the source tells.
function Standalone:query(command)
   local before = {}
   for name, read in next, self.queried do
      before[name] = select(2, values.small_hashes(read(), QUERIED, {})) or false
   end
   local answer = self.keeper.machine:query(command)
   for name, seen in next, before do
      if not seen or seen ~= select(2, values.small_hashes(self.queried[name](), QUERIED, {})) then
         local word = name:match "[%w_]*$"
         local is_memo = seen or not name:find "^self" and self.commands.queries.change(word)
         self.memos[word], self.queried[name] = is_memo and true or self.memos[word], nil
      end
   end
   return answer
end

-- Saving and loading.

local line = inventory.line

--- Keeps in `stale` the parts that still have the default of earlier code.
function Standalone:look_at_stale()
   local now = next(self.stale) and defaults.inside(self:values(), self.commands, self.inside)
   for path, hash in next, self.stale do
      self.stale[path] = now[path] == hash and hash or nil
   end
end

--- A write that leaves an empty table empty is too rare to keep a stop from saving.
function Standalone:losses(omitted)
   local kinds, lines = {}, {}
   for _, suspect in ipairs(self:unwritten()) do
      local value = suspect.read()
      kinds[suspect.name] = (type(value) ~= "table" or next(value)) and Kind.UNSURE or kinds[suspect.name]
   end
   for _, some in ipairs { self.hidden, omitted, self.reset } do
      for name, kind in next, some do
         kinds[name] = some == omitted and Kind.OMITTED or some == self.reset and Kind.RESET or kind
      end
   end
   self:look_at_stale()
   for path in next, self.stale do
      kinds[path] = Kind.STALE
   end
   for name, kind in next, kinds do
      lines[#lines + 1] = line(kind, name)
   end
   for guess in next, self.guesses do
      lines[#lines + 1] = guess
   end
   table.sort(lines)
   return table.concat(lines)
end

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

--- Nodes may differ in a variable that the machine only assigns, such as the time of its last command.
function Standalone:shared_line(kind, slot, hash)
   local only_assigned = self.commands.assign(slot.name) and not self.commands.read(slot.name)
   return line(kind, slot.id:gsub("/", ""), only_assigned and 0 or hash)
end

--- Adds the shared variables to `saved`, if that is given. Returns their lines, which count if `is_compared`.
--- A flag such as `opened` must not return without its file.
function Standalone:add_shared(saved, is_compared)
   local lines, hashes, lost = {}, {}, {}
   for id, one in next, saved and self.orphans or {} do
      saved.slots = saved.slots or {}
      saved.slots[id] = one
   end
   self.variables:look(saved)
   for slot in next, self.variables.written do
      local value = self.variables:compared(slot)
      hashes[slot] = type(value) ~= "thread" and not slot.id:find "^%?" and self:hash(value, not is_compared) or false
      lost[slot.name] = not hashes[slot] or lost[slot.name]
   end
   for slot, hash in next, hashes do
      local value = self.variables:get(slot)
      if type(value) == "boolean" and next(lost) and writes.assign_only_with(self.commands, slot.name, lost) then
         hash, self.keeper.left_out[slot.name] = nil, self.commands.queries.use(slot.name) or nil
         if saved then
            saved.flags = saved.flags or {}
            saved.flags[slot.name], self.guesses[line(Kind.OPENED, slot.name)] = true, true
         end
      elseif not hash then
         self.keeper.left_out[slot.name] = not (io.type(value) and writes.is_log(self.commands, slot.name)) or nil
      elseif saved then
         self.variables:save(slot, saved)
      end
      lines[#lines + 1] = hash and not self.memos[slot.name] and self:shared_line(Kind.VARIABLE, slot, hash) or nil
   end
   table.sort(lines)
   return table.concat(lines)
end

function Standalone:save(is_kept, is_compared)
   local lines, written, shared = {}, {}, ""
   local bytes, plain = self.keeper:save(function(saved, others)
      local added = self:add_written(saved, others)
      shared = (is_kept or is_compared) and self:add_shared(is_kept and saved, is_compared) or ""
      if is_kept then
         saved.written, saved.noted, saved.used = self.written, {}, {}
         saved.known, saved.memos, saved.inside = self.known, self.memos, {}
         saved.source = not next(self.stale) and self.commands.source_hash
         saved.code = saved.source and self.commands.code_hash
         for path, hash in next, self.inside do
            saved.inside[path] = self.stale[path] or hash or nil
         end
         for key in next, saved.fields do
            saved.used[key] = type(key) == "string" and self.commands.read(key) or nil
         end
         for _, suspect in ipairs(self:unwritten()) do
            saved.noted[suspect.id] = suspect.hash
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
      lines[#lines + 1] = line(self.memos[key] and Kind.MEMO or Kind.PLAIN, name_of("fields", key), hash)
   end
   for _, one in ipairs(written) do
      local name, is_plain = name_of(one.group, one.key), one.group == "fields" and plain[one.key]
      local hash = not is_plain and not self.memos[name:match "[%w_]*$"] and self:hash(one.value)
      lines[#lines + 1] = hash and line(Kind.WRITTEN, name, hash) or nil
   end
   table.sort(lines)
   lines[#lines + 1] = is_compared and shared or nil
   for _, own in ipairs(self.own) do
      own.line = own.line or line(Kind.INITIAL, own.name, own.hash)
      lines[#lines + 1] = not self.written[own.id] and own.line or nil
   end
   for _, suspect in ipairs(is_compared and self:unwritten() or {}) do
      lines[#lines + 1] = not suspect.group and self:shared_line(Kind.INITIAL, suspect, suspect.hash) or nil
   end
   lines[#lines + 1] = (is_kept or is_compared) and self:losses(self.keeper.left_out) or nil
   return bytes .. inventory.of(lines)
end

--- A node of a live cluster adds only the written variables.
function Standalone:save_live(is_kept)
   return (self.keeper:save(is_kept and function(saved)
      self:add_shared(saved)
      for slot in next, self.variables.written do
         if self.keeper.left_out[slot.name] then
            watch.warn(slot.name .. " has changed, and a snapshot cannot keep it; no answer may depend on it")
         end
      end
   end))
end

--- A saved name that this code has dropped counts only if the code also has a new one.
function Standalone:check_names(saved)
   local has_new = false
   for name in next, self.known do
      has_new = has_new or not (saved.known or {})[name]
   end
   for name in next, self.reset do
      self.reset[name] = has_new or self.commands.read(name) or nil
   end
   for key in next, has_new and not self.commands.are_unknown and saved.used or {} do
      self.reset[name_of("fields", key)] = not self.commands.read(key) or nil
   end
end

function Standalone:load(bytes)
   if next(self.variables.written) then
      self.keeper:read(bytes) -- a snapshot that is refused must change nothing
   end
   self.variables:undo()
   local saved = self.keeper:load(bytes)
   self.written, self.reset = saved.written or {}, {}
   self:note(saved.written and self.keeper:changed() or saved)
   self.orphans = self.variables:load(saved, self.reset)
   self:check_names(saved)
   for id, one in next, self.orphans do -- later snapshots keep those that this code seems to have renamed
      one.is_orphan = one.is_orphan or self.reset[one.name]
      self.orphans[id] = one.is_orphan and one or nil
   end
   self.stale, self.guesses = {}, {}
   for slot in next, self.variables.written do
      self.guesses[line(Kind.LOADED, slot.name)] = true
   end
   for name in next, saved.upvalues or {} do
      self.guesses[line(Kind.LOADED, name_of("upvalues", name))] = true
   end
   for name in next, saved.flags or {} do
      self.guesses[line(Kind.OPENED, name)] = true
   end
   local is_same = saved.source == self.commands.source_hash or saved.code == self.commands.code_hash
   for path, hash in next, not is_same and saved.inside or {} do
      self.stale[path] = self.inside[path] and self.inside[path] ~= hash and hash or nil
   end
   for word in next, saved.memos or {} do
      self.memos[word] = self.commands.queries.use(word) or nil
   end
   for _, suspect in ipairs(self:unwritten()) do
      local noted = (saved.noted or {})[suspect.id]
      self.reset[suspect.name] = noted and noted ~= suspect.hash or self.reset[suspect.name] or nil
   end
   self:arm()
   return inventory.of { self:losses {} }
end

return standalone
