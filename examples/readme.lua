-- The README's example in Lua.
local q = require "quorate"

local c <close> = q.cluster { protocol = "raft", nodes = 5, seed = 7 }
local client = c:client()
assert(client:put("x", "kept"))
c:crash "leader"
print(assert(client:get "x"))
print(c:check().verdict)
