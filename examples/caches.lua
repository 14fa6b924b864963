-- Caches under leases: a client reads on without a leader, and the next leader waits for its lease.
local q = require "quorate"

local c <close> = q.cluster { protocol = "multi-paxos", nodes = 3, seed = 7, cache_lease = "2s" }
local reader, writer = c:client(), c:client()
assert(writer:put("price", "10"))
assert(reader:get("price", { read = "cached" }) == "10")

c:crash(c:wait_leader())
local began = c.now
print("without a leader: " .. assert(reader:get("price", { read = "cached" })))
assert(writer:put("price", "12"))
print(("the write waited %.1f s for an election and a lease"):format(c.now - began))
assert(reader:get("price", { read = "cached" }) == "12")

local result = assert(c:check())
print(result)
assert(result.ok)
