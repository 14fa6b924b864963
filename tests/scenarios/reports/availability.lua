-- Downtime and harm of two designs.
local q = require "quorate"

print(assert(q.availability { protocol = "raft", over = { nodes = { 2, 3 } }, disk_failure = { "1y", "1d" } }))
