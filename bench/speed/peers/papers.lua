-- The Lua cases of papers.py: seeds a second of Suzuki and Kasami's algorithm, without the time of the invariant's
-- own code. That time is what further calls of the invariant add to the campaign.
local q = require "quorate"

local file, checked = ...
local REPEATS <const> = 10

local function one_token(nodes)
   local tokens = 0
   for _, node in pairs(nodes) do
      tokens = tokens + (node.token and 1 or 0)
   end
   return tokens <= 1
end

local function repeated(nodes)
   for _ = 1, REPEATS do
      one_token(nodes)
   end
   return one_token(nodes)
end

local function seconds(seeds, invariant)
   local began, invariants = os.clock(), invariant and { one_token = invariant }
   local protocol = dofile(file).Suzuki
   local result = q.campaign { protocol = protocol, seeds = seeds, jobs = 1, invariants = invariants }
   assert(#result.violations == 0)
   return os.clock() - began
end

seconds(1) -- what a process does only once is not measured
local whole = seconds(128, checked and one_token)
print(128 / (whole - (checked and (seconds(128, repeated) - whole) / REPEATS or 0)))
