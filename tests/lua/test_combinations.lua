-- State machines of one's own in campaigns, sweeps and comparisons; Byzantine nodes in sweeps; witnesses; refusals.
local lu = require "luaunit"
local q = require "quorate"

TestCombinations = {}

local Sum = { name = "Sum", state = 0 }
function Sum:apply(_, command)
   self.state = self.state + tonumber(command:match "^add (%d)$")
   return tostring(self.state)
end
function Sum:query()
   return tostring(self.state)
end

local Forgetful = { name = "Forgetful", state = 0, apply = Sum.apply, query = Sum.query }
function Forgetful.snapshot()
   return ""
end
function Forgetful.restore() end

local LOAD <const> = { commands = { "add {number}" }, queries = { "sum" }, clients = 2, think = "100ms" }

local function campaign(machine, workload)
   return assert(q.campaign { seeds = 2, nodes = 3, events = 1000, machine = machine, workload = workload,
      options = { snapshot_threshold = 5 } })
end

function TestCombinations.test_a_campaign_runs_the_machine()
   lu.assertTrue(campaign(Sum, LOAD).ok)
   lu.assertStrContains(campaign(Sum).violations[1].why_raised, "give the workload commands=")
end

function TestCombinations.test_a_failing_run_finds_its_machine_again()
   local found = campaign(Forgetful, LOAD)
   lu.assertTrue(found.properties["state-machine-safety"] > 0)
   local again <close> = assert(q.replay(found.violations[1].run))
   lu.assertEquals(again:check().verdict, "violated")
   local mended <close> = assert(q.replay(found.violations[1].run, nil, nil, { machine = Sum }))
   lu.assertEquals(mended:check().verdict, "ok")
end

function TestCombinations.test_sweeps_and_comparisons_run_the_machine()
   local function sum(c)
      return tonumber(c:client():call("sum", { read = true }))
   end
   local swept = assert(q.sweep { over = { nodes = { 3, 5 } }, seeds = 1, time = 1, machine = Sum, workload = LOAD,
      measure = { "ok", sum = sum } })
   lu.assertTrue(swept:column "sum"[2] > 0)
   local compared = assert(q.compare { "raft", "multi-paxos", machine = Sum, workload = LOAD, operations = 20 })
   lu.assertEquals({ compared[1].ok, compared[2].ok }, { 20, 20 })
end

function TestCombinations.test_byzantine_nodes_in_a_sweep()
   local function nothing() end
   local Greeter = { judged_by = "", on_message = nothing, on_start = function(self) self:send_all "hello" end }
   local Mute = { on_message = nothing, on_start = nothing }
   local swept = assert(q.sweep { protocol = Greeter, byzantine = { [4] = Mute }, nodes = 4, seeds = 1, time = 0.1,
      measure = { "messages" } })
   lu.assertEquals(swept:column "messages"[1], 9)
end

function TestCombinations.test_two_nodes_and_a_witness_fail_over()
   local c <close> = assert(q.cluster { protocol = "primary-backup", nodes = 2, witnesses = 1 })
   local client = c:client()
   assert(client:put("x", "1"))
   c:crash "leader"
   lu.assertEquals(client:get "x", "1")
end

function TestCombinations.test_refusals_are_listed_as_they_are_given()
   local _, message = pcall(q.cluster, { shards = 2, cache_lease = 1 })
   for _, row in ipairs(q.refusals()) do
      if row.feature == "`cache_lease=`" and row.with == "`shards=`" then
         return lu.assertStrContains(tostring(message), row.reason)
      end
   end
   lu.fail "the table lacks the row"
end

os.exit(lu.LuaUnit.run())
