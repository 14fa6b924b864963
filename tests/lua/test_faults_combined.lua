-- The steps of a plan happen in their order, also in one instant and after a trigger.
local lu = require "luaunit"
local q = require "quorate"

local function crash_of(plan)
   local c <close> = assert(q.cluster { protocol = "raft", nodes = 3, seed = 1 })
   assert(c:delay "1ms") -- another fault must not change the order
   assert(c:apply(plan))
   assert(c:run(3))
   local rows = assert(c:faults())
   lu.assertEquals(#rows, 2)
   return rows[2]
end

TestOrder = {}

function TestOrder.test_simultaneous_steps_run_in_the_order_of_their_plan()
   lu.assertFalse(crash_of(q.plan():at(1, "crash", { node = 2 }):at(1, "restart", { node = 2 })).ongoing)
   lu.assertTrue(crash_of(q.plan():at(1, "restart", { node = 2 }):at(1, "crash", { node = 2 })).ongoing)
end

function TestOrder.test_after_counts_from_the_trigger_of_the_previous_step()
   local crash = crash_of(q.plan():at(0, "crash", { on = "leader" }):after(0.1, "restart", { node = "all" }))
   lu.assertTrue(crash.start > 0)
   lu.assertFalse(crash.ongoing)
   lu.assertAlmostEquals(crash.duration, 0.1, 1e-9)
end

os.exit(lu.LuaUnit.run(), true)
