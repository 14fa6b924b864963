-- Elections and primary-backup in Lua: the same nouns and verbs as in Python.
local lu = require "luaunit"
local q = require "quorate"

TestElections = {}

-- Leader and epoch as data; a dead leader is replaced in a later epoch.
function TestElections:test_elect()
   for _, protocol in ipairs { "timestamp", "bully", "ring" } do
      local c <close> = q.cluster { protocol = protocol, nodes = 5, seed = 7 }
      local first = assert(c:elect(2))
      lu.assertEquals(first.node, 2)
      lu.assertEquals(math.type(first.epoch), "integer")
      lu.assertStrContains(tostring(first), "n" .. first.leader .. " was elected for epoch " .. first.epoch)
      c:run(1.0)
      lu.assertEquals(c.leader, first.leader)
      c:crash(first.leader)
      local second = assert(c:elect())
      lu.assertNotEquals(second.leader, first.leader)
      lu.assertTrue(second.epoch > first.epoch)
      lu.assertTrue(c:check().ok)
   end
end

-- Errors come back as values: nil, message, name.
function TestElections:test_errors()
   local c <close> = q.cluster { protocol = "timestamp", nodes = 3, seed = 1 }
   c:crash(1)
   c:crash(2)
   local r, _, name = c:elect(1)
   lu.assertNil(r)
   lu.assertEquals(name, "down")
   r, _, name = c:elect(3, { timeout = 1.0 })
   lu.assertNil(r)
   lu.assertEquals(name, "unknown")
   lu.assertErrorMsgContains("timout", function() c:elect(3, { timout = 1 }) end)
end

-- Raft's leadership is transferred to a named node, or to any other.
function TestElections:test_transfer()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 7 }
   local wanted = assert(c:wait_leader()) % 3 + 1
   lu.assertEquals(c:transfer(wanted), wanted)
   lu.assertNotEquals(assert(c:transfer()), wanted)
   c:crash(wanted)
   local r, message, name = c:transfer(wanted)
   lu.assertNil(r)
   lu.assertEquals(name, "down")
   lu.assertStrContains(message, "cannot take over")
   lu.assertErrorMsgContains("no node 9", function() c:transfer(9) end)
   lu.assertErrorMsgContains("timout", function() c:transfer(1, { timout = 1 }) end)
end

-- Every node saves what it has applied.
function TestElections:test_checkpoint()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 7 }
   assert(c:wait_leader())
   local written = assert(c:propose "x")
   lu.assertEquals(c:checkpoint(), written.index)
   for _, node in ipairs(c.nodes) do
      c:crash(node)
   end
   local r, message, name = c:checkpoint()
   lu.assertNil(r)
   lu.assertEquals(name, "down")
   lu.assertStrContains(message, "no node is up")
   lu.assertErrorMsgContains("timout", function() c:checkpoint { timout = 1 } end)
end

-- Members come and go.
function TestElections:test_members()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, spares = 2, seed = 7 }
   assert(c:wait_leader())
   c:run(0.1)
   lu.assertEquals({ c:add(), c:add() }, { 4, 5 })
   lu.assertEquals(c.nodes, { 1, 2, 3, 4, 5 })
   lu.assertEquals(c:members(), { "voter", "voter", "voter", "learner", "learner" })
   assert(c:promote { 4, 5 })
   assert(c:remove(1))
   lu.assertEquals(c:members(), { [2] = "voter", [3] = "voter", [4] = "voter", [5] = "voter" })
   lu.assertErrorMsgContains("n1 was removed", function() c:remove(1) end)
end

-- print shows the content of these tables, not their address.
function TestElections:test_members_measures_and_ballots_print()
   local c <close> = q.cluster { protocol = "multi-paxos", nodes = 2 }
   lu.assertEquals(tostring(c:trace():ballots()), "{}")
   assert(c:propose "x")
   lu.assertEquals(tostring(c:members()), '{ [1] = "voter", [2] = "voter" }')
   lu.assertStrContains(tostring(c:measures()), ", elections = 1")
   local ballots = c:trace():ballots()
   lu.assertEquals(tostring(ballots), ("%s\n%s"):format(ballots[1], ballots[2]))
end

function TestElections:test_only_protocols_that_elect_are_asked_to()
   local c <close> = q.cluster { protocol = "raft", nodes = 3 }
   lu.assertErrorMsgContains("here, call wait_leader", function() assert(c:elect()) end)
   lu.assertErrorMsgContains("faults=5 needs 6 nodes", function()
      assert(q.cluster { protocol = "floodset", nodes = 2, faults = 5 })
   end)
   lu.assertErrorMsgContains("at least one protocol", function() assert(q.compare {}) end)
end

-- The check reports early answers that were lost, which is no violation.
function TestElections:test_primary_backup_lost_window()
   local c <close> = q.cluster { protocol = "primary-backup", nodes = 3, seed = 5, mode = "async",
      check_quorum = false }
   local old = assert(c:wait_leader())
   c:run(0.1)
   c:isolate(old)
   for _ = 1, 4 do
      assert(c:propose("lost", { node = old }))
   end
   c:run(1.0)
   c:heal()
   c:run(1.0)
   local result = assert(c:check())
   lu.assertTrue(result.ok)
   lu.assertNil(result.verdicts["linearizability"])
   lu.assertStrContains(result["lost-window"].text, "4 answered entries were lost in 1 switch-over")
end

os.exit(lu.LuaUnit.run(), true) -- closes the state, so that what leaks is seen
