-- A long search tells how far it is; its caller and Ctrl-C can end it.
local q = require "quorate"

local LONG = { protocol = "paxos", proposals = { "a", "b" }, timeouts = 2 }

local told = {}
local so_far = assert(q.explore(LONG, function(distinct, depth)
   told[#told + 1] = { distinct = distinct, depth = depth }
   return #told < 2
end))
assert(#told == 2 and told[1].distinct < told[2].distinct and told[2].distinct <= so_far.distinct)
assert(so_far.verdict == "unknown" and so_far.depth >= told[2].depth and so_far.depth > 0)
assert(tostring(so_far):find("not complete: interrupted", 1, true))

local done, why = pcall(q.explore, LONG, function() error(told) end)
assert(not done and why == told)

done, why = pcall(q.explore, LONG, 3)
assert(not done and why:find("progress is a function", 1, true), why)

done, why = pcall(q.explore, LONG, function() io.popen("kill -INT $PPID"):close() end)
assert(not done and why:find("interrupted!", 1, true), why)
