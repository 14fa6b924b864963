--- Notices when a machine keeps data in a variable that it shares: a field of its table, an upvalue, a global or a
--- module. No snapshot has such data. A handle such as a database connection shows no change, so it always counts.
--- So does a file that a command opens by io.open for writing.
---
--- In the simulator, the script runs between two commands. So small variables are also compared before each command.
local core = require "quorate.core"
local inventory = require "quorate.inventory"
local shared = require "quorate.shared"
local watch = require "quorate.watch"

local variables = {}

local SMALL <const> = 1000 -- pairs, of all small variables together
local EACH <const> = 64 -- pairs of the others that the simulator compares for each command

local Variables = {}
Variables.__index = Variables

--- constants: from shared.constants. transient: the names that do not count, as keys. machines: likewise, those made.
--- `changed` has the text of each variable that is known to hold data, by its name.
function variables.new(constants, transient, machines)
   local self = { constants = constants, transient = transient, machines = machines, changed = {}, credit = 0 }
   self.files = {} -- the names of those that commands have written, by their paths
   setmetatable(self, Variables):watch(constants.graph)
   return self
end

function Variables:is_inside_machine(entry)
   while entry and not self.machines[self.graph.object[entry]] do
      entry = entry.above
   end
   return entry ~= nil
end

--- A machine may look at its own cluster, as for the time.
local function is_handle(object)
   local has_methods, close = pcall(function() return object.close end)
   return type(object) == "userdata" and has_methods and close ~= nil and debug.getmetatable(object) ~= core.Cluster
end

--- Takes the variables of this graph as the first ones. whole: it has tables of any size.
function Variables:watch(graph, whole)
   local reached, _, uses = watch.reached_from(graph, self.constants.owners)
   local room = SMALL
   self.graph, self.uses, self.small, self.large, self.handles, self.large_size = graph, uses, {}, {}, {}, 0
   for _, entry in ipairs(graph) do
      local object = reached[entry] and not entry.name and not self:is_inside_machine(entry) and graph.object[entry]
      local is_ours = object and entry.prefix ~= "the global " and not entry.index
         and (self.constants.name_of(object) or ""):find "^lua:"
      local text, name = shared.variable(graph, entry)
      if object and not is_ours and not self.transient[name] then
         if entry.kind == "table" and not entry.held and not whole then
            return self:watch(shared.now(self.constants.owners, true), true)
         elseif is_handle(object) then
            self.handles[name] = text .. " holds a userdata"
         elseif entry.held and not entry.kind:find "^function" then
            local is_small = entry.prefix or #entry.keys < room
            table.insert(is_small and self.small or self.large, entry)
            room = room - (is_small and not entry.prefix and #entry.keys or 0)
            self.large_size = self.large_size + (is_small and 0 or #entry.keys)
         end
      end
   end
end

--- Adds the variables that have changed to `found`, which it makes if it needs one.
function Variables:differences(entries, found)
   for _, entry in ipairs(entries) do
      local keys = shared.difference(self.graph, entry)
      for i = 1, not keys and 0 or entry.prefix and math.max(#keys, 1) or 1 do
         local text, name = shared.variable(self.graph, entry, keys[i])
         local of_others = entry.prefix == "the global " and not self.uses(name)
         if not (of_others or self.transient[name] or name:find "^__") then
            found = found or {}
            found[name] = found[name] or text .. " has changed"
         end
      end
   end
   return found
end

--- Takes the values as the first ones, if one has changed. all_sizes: else it looks only at the small ones.
function Variables:begin(all_sizes)
   if self:differences(self.small) or all_sizes and self:differences(self.large) then
      self:watch(shared.now(self.constants.owners))
   end
end

--- Notes what has changed since `begin`.
function Variables:look(all_sizes)
   self:differences(self.small, self.changed)
   self:differences(all_sizes and self.large or {}, self.changed)
end

local open = io.open

--- Executes a command, and notes the files that it writes.
function Variables:apply(machine, ...)
   if not self.uses "io" or io.open ~= open then
      return machine:apply(...)
   end
   local _ <close> = setmetatable({}, { __close = function() rawset(io, "open", open) end })
   rawset(io, "open", function(path, mode, ...)
      if type(path) == "string" and type(mode) == "string" and mode:find "[wa+]" and not path:find "^/dev/" then
         self.files[path] = path:match "[^/\\]*$"
      end
      return open(path, mode, ...)
   end)
   return machine:apply(...)
end

--- Call it after each command, which may have loaded a module.
function Variables:add_modules()
   if self.uses "require" and self.constants.update() then
      self:look(true)
      self:watch(shared.now(self.constants.owners))
   end
end

--- The simulator calls it after each command.
function Variables:look_in_turn()
   self.credit = self.credit + EACH
   local all_sizes = self.credit >= self.large_size
   self.credit = all_sizes and 0 or self.credit
   self:look(all_sizes)
end

--- Stands in `changed` for a variable whose data has come from a snapshot.
variables.LOADED = {}

--- What a snapshot would lack, as lines of the inventory.
function Variables:losses()
   local found = {}
   for _, some in ipairs { self.handles, self.changed } do
      for name, text in next, some do
         local is_loaded = text == variables.LOADED
         found[#found + 1] = is_loaded and inventory.line(inventory.Kind.LOADED, name)
            or inventory.line(inventory.Kind.OMITTED, text)
      end
   end
   for path, name in next, self.files do
      local file <close> = not self.transient[name] and open(path) -- a temporary file is gone
      found[#found + 1] = file and inventory.line(inventory.Kind.OMITTED, "a command opens the file " .. name) or nil
      self.files[path] = file and name or nil
   end
   table.sort(found)
   return found
end

return variables
