-- search.py for a protocol in Lua: NAME FIRST_SEED BUDGET DRAWS, in the directory of the protocol.
local q = require "quorate"
package.path = "./?.lua;" .. package.path

local DRIFT = 10000 -- what a lease assumes of its clocks, in parts per million
local SEEDS = 100 -- of one campaign

local original, first, budget = require(arg[1]), tonumber(arg[2]), tonumber(arg[3])
local protocol, calls = setmetatable({ name = original.name }, { __index = original }), 0
if arg[1]:find "lease" then protocol.fault_model = { pause = false, drift = DRIFT } end
for _, name in ipairs { "on_start", "on_message", "on_timer", "on_propose" } do
   local handler = original[name]
   protocol[name] = handler and function(...)
      calls = calls + 1
      return handler(...)
   end
end

local seeds, stuck, seed = 0, 0, 0
while calls < budget and seed == 0 do
   local result = assert(q.campaign {
      protocol = protocol, first = first + seeds, seeds = SEEDS, fail_fast = true, jobs = 1, draws = arg[4],
   })
   seeds, stuck = seeds + result.seeds, stuck + #result.stuck
   if #result.violations > 0 and calls <= budget then seed = result.violations[1].seed end
end
print(('{"calls": %d, "seeds": %d, "stuck": %d, "seed": %d}'):format(calls, seeds, stuck, seed))
