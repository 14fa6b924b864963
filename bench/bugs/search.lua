-- search.py for a protocol in Lua: FILE:NAME[@NODES] FIRST_SEED BUDGET, in the directory of the protocol.
local q = require "quorate"

local SEEDS = 100 -- of one campaign

local file, entry, nodes = arg[1]:match "^(.+):([%w_]+)@?(%d*)$"
local original, first, budget = dofile(file)[entry], tonumber(arg[2]), tonumber(arg[3])
local protocol, calls = setmetatable({ name = original.name }, { __index = original }), 0
for _, name in ipairs { "on_start", "on_message", "on_timer", "on_propose" } do
   local handler = original[name]
   protocol[name] = handler and function(...)
      calls = calls + 1
      return handler(...)
   end
end

local seeds, stuck, seed, began = 0, 0, 0, os.clock()
while calls < budget and seed == 0 do
   local result = assert(q.campaign {
      protocol = protocol, nodes = tonumber(nodes),
      first = first + seeds, seeds = SEEDS, fail_fast = true, jobs = 1,
   })
   seeds, stuck = seeds + result.seeds, stuck + #result.stuck
   if #result.violations > 0 and calls <= budget then seed = result.violations[1].seed end
end
local json = '{"calls": %d, "seeds": %d, "seconds": %.3f, "stuck": %d, "seed": %d}'
print(json:format(calls, seeds, os.clock() - began, stuck, seed))
