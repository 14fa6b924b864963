--- The workload of many clients: seeded data, run by actors beside the nodes.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local slips = require "quorate.slips"

local Workload = {}

local metatable = slips.answering { __index = Workload, __name = "quorate.workload" }

--- As the core reads it. Unknown fields and ranges are checked there, when it is loaded.
function Workload:to_json()
   return core.json_encode(self, true)
end

metatable.__tostring = Workload.to_json

arguments.guard(Workload)

local workload = {}

function workload.new(fields)
   arguments.is(fields, "table nil", "the fields of a workload are named: { clients = 4 }, not a")
   return setmetatable(arguments.copy(fields), metatable)
end

--- A workload as it is, or one made of these fields.
function workload.of(given)
   return getmetatable(given) == metatable and given or workload.new(given)
end

return workload
