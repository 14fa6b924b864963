-- The README's example in Lua.
local q = require "quorate"

local c = q.cluster { protocol = "raft", nodes = 5, seed = 7 }
print(c:propose "x = 1")
c:crash "leader"
print(c:propose "x = 2")
print(c:check().verdict)
