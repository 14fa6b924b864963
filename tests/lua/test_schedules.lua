-- Schedules by hand, and triggers that hit a step's peer or propose a value.
local lu = require "luaunit"
local q = require "quorate"

local Voter = { name = "Voter", judged_by = "" }

function Voter:on_start()
   self:set_timer("election", 100)
end

function Voter:on_timer()
   self:send_all { "ask" }
end

function Voter:on_message(sender, message)
   if message[1] == "ask" then
      self:persist(sender)
      self:send(sender, { "vote" })
   end
end

function Voter:on_propose(value, ticket)
   self:send(1, { value })
   self:reply(ticket)
end

local function asking()
   local c = q.cluster { protocol = Voter, nodes = 3 }
   c:hold()
   c:expire(1, "election")
   return c
end

local function flying(c)
   local all = {}
   for i, m in ipairs(c:under_way()) do
      all[i] = m.from .. ">" .. m.to .. " " .. m.says
   end
   table.sort(all)
   return all
end

TestSchedules = {}

function TestSchedules.test_a_call_completes_its_step()
   local c <close> = asking()
   c:deliver { link = { 1, 2 }, kind = "ask" }
   lu.assertEquals(flying(c), { "1>3 ask", "2>1 vote" })
end

function TestSchedules.test_a_row_names_a_message()
   local c <close> = asking()
   c:lose(c:under_way()[1])
   local row = c:under_way()[1]
   c:deliver(row, { copy = true })
   c:deliver(row)
   lu.assertEquals(#flying(c), 2)
end

function TestSchedules.test_timers()
   local c <close> = asking()
   lu.assertEquals(c:timers()[1], { node = 2, timer = 0, name = "election", due = 100 })
end

function TestSchedules.test_calls_that_match_nothing()
   local c <close> = asking()
   lu.assertErrorMsgContains("choose one of those that are set: 'election'", c.expire, c, 2, "vote")
   lu.assertErrorMsgContains("no message of the kind 'vote' is in flight", c.deliver, c, { kind = "vote" })
end

function TestSchedules.test_a_plan_with_triggers()
   local c <close> = q.cluster { protocol = Voter, nodes = 3 }
   c:apply(q.plan():hold():expire(1, "election"):deliver { to = 2 }:deliver { to = 3 }
      :crash("peer", { on = "receive", by = 3 }):at(0, "propose", { on = "receive", value = "x", count = 2 }))
   lu.assertFalse(c:node(1).up)
   c:run(0.1)
   lu.assertEquals(flying(c), { "2>1 vote", "2>1 x", "3>1 vote", "3>1 x-2" })
end

TestScript = {}

function TestScript:test_a_script_repeats_the_run()
   local c <close> = q.cluster { protocol = "paxos", seed = 3 }
   assert(c:propose "a")
   c:crash(2)
   c:run(1)
   local script = assert(c:script())
   lu.assertStrContains(script, c.hash)
   assert(load(script, "script", "t", setmetatable({ print = function() end }, { __index = _G })))()
   lu.assertErrorMsgContains("there are: regression", c.script, c, { regresion = true })
end

function TestScript:test_a_regression_test_asks_for_the_code_that_no_file_returns()
   local Idle = { name = "Idle", judged_by = "", on_start = function() end }
   local c <close> = q.cluster { protocol = Idle, invariants = { never = function() return false end } }
   local script = assert(c:script { regression = true })
   lu.assertStrContains(script, "-- Define or import Idle here")
   lu.assertStrContains(script, "-- Define invariants here")
end

function TestScript:test_an_export_leaves_the_code_of_a_replay_alone()
   local Counts = { name = "Counts", judged_by = "", on_propose = function(node) node.state = 1 end }
   local invariants = { never = function(nodes) return not nodes[1].state end }
   local found = q.explore { protocol = Counts, nodes = 1, proposals = { "a" }, invariants = invariants }
   for _ = 1, 2 do
      local c <close> = assert(q.replay(found.violations[1].run))
      local record = assert(c:script { regression = true }):match "changes_since%(%[=%[(.-)%]=%]"
      lu.assertEquals({ c:changes_since(record) }, { false })
      lu.assertEquals({ c:changes_since((record:gsub('"sources": "', "%0x"))) }, { true })
   end
end

os.exit(lu.LuaUnit.run(), true)
