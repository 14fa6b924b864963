--- Hashes of a machine's fields that ignore what a right restore() may change: the order of a list, and empty entries.
--- By them the core names the field in which two states differ (QRT_SAVE_FIELDS).
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local inventory = require "quorate.inventory"
local snapshot = require "quorate.snapshot"

local loose = {}

local PARTS_MAX <const> = 1 << 21 -- of one machine: shared parts could expand without end

local function mixed(hash, scalar)
   local text = type(scalar) == "string" and "'" .. scalar or tostring(math.tointeger(scalar) or scalar)
   for at = 1, #text do
      hash = (hash ~ text:byte(at)) * 0x100000001b3
   end
   return hash ~ hash >> 29
end

local IS_SCALAR <const> = { string = true, number = true, boolean = true }

--- By the fields' names. Raises an error if the time is over.
function loose.hashes(machine)
   local found, above, parts, transient = {}, { [machine] = true }, 0, snapshot.transient(machine)
   local function sum(value, path)
      parts = parts + 1
      if parts % 256 == 0 then
         core.heed_limit()
         assert(parts < PARTS_MAX, "the machine is too large")
      end
      if type(value) ~= "table" or above[value] then
         return IS_SCALAR[type(value)] and value and value ~= 0 and value ~= "" and mixed(path, value) or 0
      end
      local total = 0
      above[value] = true
      for key, part in next, value do
         total = total + sum(part, type(key) == "string" and mixed(path, key) or path)
      end
      above[value] = nil
      return total
   end
   for name, value in next, machine do
      if type(name) == "string" and type(value) ~= "function" and not transient[name] then
         found[name] = sum(value, 1) & 0xffffffff
      end
   end
   return found
end

--- The inventory. first: the hashes of the machine when it was new. A field that has become nil counts as empty.
function loose.reply(machine, first)
   local found, lines = loose.hashes(machine), {}
   for name in next, first do
      found[name] = found[name] or 0
   end
   for i, name in ipairs(arguments.names(found)) do
      local kind = found[name] == (first[name] or 0) and inventory.Kind.INITIAL or inventory.Kind.WRITTEN
      lines[i] = inventory.line(kind, "self." .. name, found[name])
   end
   return inventory.of(lines)
end

return loose
