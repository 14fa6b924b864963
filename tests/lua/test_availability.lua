-- Availability at real failure rates, regions in faults, and the places of clients.
local q = require "quorate"
local slow = require "slow"

local NODE <const> = { "30d", "4h" }
local function near(a, b)
   return math.abs(a / b - 1) < 0.01
end

local told = 0
local result = assert(q.availability({ protocol = "raft", over = { node_failure = { NODE, { "30d", "1h" } } } },
   function(done, total) told = done / total end))
assert(#result == 2 and near(result[1].causes.nodes, 47.95) and near(result[2].causes.nodes, 3.031))
assert(told >= 0 and told <= 1 and result[1].losses == 0 and result[2].options.node_failure == "30d,1h")
assert(tostring(result):find "^5.2 nines" and result:to_json():find '"minutes":4[78]')
assert(#result[1]:episode():faults() == 2)

local done, message = pcall(q.availability, { protocol = "primary-backup", disk_failure = { "1y", "1d" } })
assert(not done and message:find "disk_failure")
assert(select(2, pcall(q.availability, { nodes = 3 })):find "nothing fails")

local of_a_class = slow(function()
   local textbook = require "quorate.textbook"
   local rows = assert(q.availability {
      protocol = textbook.Raft, over = { election_timeout = { "150ms", "600ms" } }, node_failure = NODE,
   })
   assert(near(rows[1].causes.nodes, 47.95) and rows[2].causes.fail_over > 2.5 * rows[1].causes.fail_over)
   assert(rows[1].losses == nil and tostring(rows):find "not checked")
   assert(rows[1]:episode():check().verdict == "ok")
end)

local zones = q.topology { regions = { east = { 1, 2 }, west = { 3 } }, round_trips = { east = { west = "2ms" } } }
local failures = q.plan.random { mttf = "1y", mttr = 1, of = "regions" }
local c = q.cluster { protocol = "versions", network = zones, plan = failures }
local tied, placed = c:client { via = 3 }, c:client { via = "west" }
assert(c:crash "west")
assert(placed:put("k", "v") and not tied:put("k", "w", { timeout = 1 }))
assert(assert(c:load { operations = 8, via = "east" }).ok == 8)
if of_a_class then
   of_a_class()
end
