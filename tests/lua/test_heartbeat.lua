-- Heartbeats by themselves, one decision, and a truthful status in Lua: the same words as in Python.
local lu = require "luaunit"
local q = require "quorate"

TestHeartbeat = {}

function TestHeartbeat:test_a_crashed_node_is_suspected()
   local c <close> = q.cluster { protocol = "heartbeat", detector_interval = 1 }
   c:crash(3, { at = 1.5 })
   c:run(5)
   lu.assertEquals(c:node(1).suspects, { 3 })
   lu.assertEquals(c:status().detector_timeout, 3)
   lu.assertStrContains(tostring(c:status()), "detector_interval is 1 s, detector_timeout is 3 s")
end

function TestHeartbeat:test_an_adaptive_detector_has_no_timeout()
   local c <close> = q.cluster { protocol = "heartbeat", detector = "phi-exponential" }
   lu.assertEquals({ c:status().detector_interval, c:status().detector_timeout }, { 0.02 })
end

function TestHeartbeat:test_the_mean_detection_time_is_the_timeout_less_half_an_interval()
   local sum = 0
   for seed = 0, 59 do
      local c <close> = q.cluster { protocol = "heartbeat", seed = seed, detector_interval = 2.5, detector_timeout = 5 }
      c:crash(3, { at = 20 })
      c:run "26s"
      sum = sum + c:measures().detection_time
   end
   lu.assertAlmostEquals(sum / 60, 3.75, 0.3)
end

function TestHeartbeat:test_a_fault_of_a_day_counts_once()
   local c <close> = q.cluster { protocol = "heartbeat", detector_interval = "1h" }
   c:crash(3, { at = "1d", for_ = "1d" })
   c:run "3d"
   lu.assertEquals({ c.now, c:status().counts.faults, c:faults()[1].duration }, { 3 * 86400, 1, 86400 })
   lu.assertEquals(q.plan.random { mttf = "1y", mttr = "4h" }, q.plan.random { mttf = 365 * 86400, mttr = 4 * 3600 })
end

function TestHeartbeat:test_a_guess_leads_to_the_detector()
   lu.assertErrorMsgContains("detector_interval", function()
      assert(q.cluster { protocol = "raft", detector = "timeout", heartbeat = 1 })
   end)
end

function TestHeartbeat:test_a_proposal_is_refused()
   local c <close> = q.cluster { protocol = "heartbeat" }
   lu.assertErrorMsgContains("only detects failures", function() assert(c:propose "x") end)
end

TestDecisions = {}

function TestDecisions:test_one_instance_decides_once()
   for _, protocol in ipairs { "paxos", "floodset", "benor" } do
      local c <close> = q.cluster { protocol = protocol, instances = 1 }
      assert(c:propose("b", { node = 1 }))
      c:run(1)
      lu.assertEquals(assert(c:propose("a", { node = 2 })).answer, "b")
      lu.assertErrorMsgContains("instances=1", function() assert(c:propose("a", { instance = 1 })) end)
   end
end

function TestDecisions:test_the_columns_of_a_commit()
   local c <close> = q.cluster { protocol = "2pc" }
   assert(c:transaction { 1, 2, 3 })
   c:run(0.1)
   lu.assertNil(c:node(2).vote)
   lu.assertEquals(c:node(2).cells[2], { "vote", "yes" })
   c:crash(2, { disk = "wiped" })
   lu.assertStrContains(c:status().summary, "commit lost from the disk at n2")
end

TestPromises = {}

function TestPromises:test_heartbeat_has_campaigns_and_is_compared()
   local found = assert(q.campaign { protocol = "heartbeat", seeds = 2 })
   lu.assertStrContains(tostring(found), "crash-suspected")
   lu.assertStrContains(tostring(assert(q.compare { "bully", "heartbeat" })), "without clients")
end

function TestPromises:test_a_check_mentions_a_cluster_that_stopped_serving()
   local c <close> = q.cluster { protocol = "raft", timeout = 0.5 }
   assert(c:propose("a"))
   c:crash { 1, 2 }
   for _ = 1, 3 do lu.assertNil((c:propose("b"))) end
   lu.assertEquals(c:check().verdict, "ok")
   lu.assertStrContains(tostring(c:check()), "the cluster stopped serving: the last 3 operations failed or timed out")
end

os.exit(lu.LuaUnit.run(), true) -- closes the state, so that what leaks is seen
