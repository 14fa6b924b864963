-- Clients that coordinate, from Lua.
local lu = require "luaunit"
local q = require "quorate"

TestLocks = {}

function TestLocks:test_a_wait_wakes_for_a_write_and_a_deletion()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 1 }
   local reader, writer = c:client(), c:client()
   local value, index = reader:wait("x")
   lu.assertFalse(value)
   lu.assertEquals(select(3, reader:wait("x", index, { timeout = "2s" })), "timeout")
   local waiting = reader:start_wait("x", index)
   writer:put("x", "1")
   value, index = waiting:result()
   lu.assertEquals(value, "1")
   writer:delete("x")
   lu.assertFalse((reader:wait("x", index)))
   lu.assertTrue(c:check().ok)
end

os.exit(lu.LuaUnit.run())
