-- The README's example in Lua.
local q = require "quorate"

local c = q.cluster { protocol = "raft", nodes = 5, seed = 7 }
c:crash("leader", { at = 1, for_ = 1 })
c:isolate("leader", { at = 3, for_ = 1 })
print(c:propose "x = 1")
c:load { duration = 5, think = "10ms" }
print(c:check().verdict)
