-- The functions of a specification read the nodes' clocks. tests/python/user/test_clocks_in_properties.py is the same
-- for Python.
local lu = require "luaunit"
local q = require "quorate"
local slow = require "slow"

TestClocks = {}

local function one_lease(nodes)
   local count = 0
   for _, node in pairs(nodes) do
      count = count + (node:holds() and 1 or 0)
   end
   return count <= 1
end

--- n1 holds a lease for the first second, and the others from `second` on. A tick changes no field.
local function leases(second, ticks)
   local Lease = { name = "Lease", judged_by = "", invariants = { one_lease = one_lease } }
   function Lease:on_start()
      self.begins, self.ends = self.id == 1 and 0 or second, self.id == 1 and 1 or 1000
      if ticks then self:on_timer() end
   end
   function Lease:on_timer() self:set_timer("tick", 0.1) end
   function Lease:holds() return self.begins <= self:now() and self:now() < self.ends end
   return Lease
end

local function verdict_after(seconds, protocol)
   local c <close> = q.cluster { protocol, nodes = 2 }
   c:run(seconds)
   return c:check().verdict
end

function TestClocks.test_a_step_that_changes_no_field_shows_an_overlap()
   lu.assertEquals({ verdict_after(2, leases(1.5, true)), verdict_after(2, leases(0.55, true)) }, { "ok", "violated" })
end

function TestClocks.test_a_check_sees_the_time_that_passed_without_a_step()
   lu.assertEquals({ verdict_after(0.5, leases(0.55)), verdict_after(0.7, leases(0.55)) }, { "ok", "violated" })
end

function TestClocks.test_a_property_reads_exactly_what_a_handler_reads_and_changes_nothing()
   local Reads = { name = "Reads", judged_by = "" }
   function Reads:on_timer()
      self.mono, self.date, self.count = self:now(), self:wall(), (self.count or 0) + 1
      self:set_timer("tick", self:random(3) / 10)
   end
   Reads.on_start = Reads.on_timer
   local function same(before, after)
      for id, node in pairs(after) do
         assert(node.count == before[id].count or node.mono == node:now() and node.date == node:wall())
      end
      return true
   end
   local function disturbed(steps)
      local c <close> = q.cluster { Reads, nodes = 3, steps = steps }
      c:run(0.1)
      c:skew(2, { offset = -3, drift = 200000 })
      c:run(1)
      c:crash(2)
      c:pause(3)
      c:run(0.5)
      c:restart(2)
      c:resume(3)
      c:run(1)
      return c.hash, c:check()
   end
   local hash, result = disturbed { same = same }
   lu.assertEquals({ hash, result.verdicts.same }, { (disturbed()), "ok" })
end

function TestClocks.test_a_goal_is_judged_at_the_check()
   for seconds, verdict in pairs { [0.5] = "ok", [9] = "violated" } do
      local Waits = leases(1.5)
      Waits.settle, Waits.eventually = 1, { late = function(nodes) return nodes[1]:now() >= seconds end }
      lu.assertEquals(verdict_after(3, Waits), verdict)
   end
end

function TestClocks.test_the_model_checker_refuses()
   local Plain = leases(0.55, true)
   Plain.invariants = nil
   local declared = { protocol = leases(0.55, true) }
   for _, spec in ipairs { declared, { protocol = Plain, invariants = { one_lease = one_lease } } } do
      spec.timeouts = 1
      lu.assertErrorMsgContains("the property one-lease reads a node's clock", q.explore, spec)
   end
end

TestClocks.test_a_violation_replays_and_shrinks = slow(function()
   local Early = leases(0.55, true)
   local run = q.campaign { Early, nodes = 2, seeds = 4, events = 50, jobs = 2 }.violations[1].run
   local c <close> = assert(q.replay(assert(q.shrink(run, nil, { protocol = Early })), { protocol = Early }))
   lu.assertEquals(c:check().verdicts["one-lease"], "violated")
end)

os.exit(lu.LuaUnit.run())
