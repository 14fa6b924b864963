-- Campaigns, replays and shrinking of protocols and properties of one's own; what nodes hold.
local core = require "quorate.core"
local lu = require "luaunit"
local q = require "quorate"
local slow = require "slow"

TestOwnRuns = {}

local SOURCE <const> = [[
local FirstWins = { name = "FirstWins", pack = string.pack, rep = string.rep, sub = string.sub }
function FirstWins:on_start()
   self.state = { value = false }
end
function FirstWins:take(value)
   if not self.state.value then
      self.state.value = value
      self:send_all(value)
      self:decide(1, value)
   end
end
function FirstWins:on_propose(value, ticket)
   self:take(value)
   self:reply(ticket, self.state.value)
end
function FirstWins:on_message(_, message)
   self:take(message)
end
local function everybody_knows(run)
   for id, state in pairs(run:states()) do
      assert(state.value, "n" .. id .. " does not know")
   end
end
return { FirstWins = FirstWins, everybody_knows = everybody_knows }
]]

local function write(path, text)
   local file <close> = assert(io.open(path, "w"))
   file:write(text)
end

function TestOwnRuns.test_a_replay_warns_of_changed_code()
   local path, warn, warnings = os.tmpname(), core.warn, {}
   write(path, SOURCE)
   local run = q.campaign { protocol = dofile(path).FirstWins, seeds = 8, events = 100, jobs = 1 }.violations[1].run
   function core.warn(text)
      warnings[#warnings + 1] = text
   end
   q.replay(run):close()
   write(path, SOURCE .. "-- edited")
   q.replay(run):close()
   core.warn = warn
   os.remove(path)
   lu.assertEquals(warnings, { "the protocol has changed since this run was saved: the replay may differ" })
end

function TestOwnRuns.test_a_script_loads_its_protocol_from_any_directory()
   local path = os.tmpname()
   write(path, SOURCE)
   local loaded = require "quorate.project".loadfile(path)() -- as a replay does
   local c <close> = q.cluster { protocol = loaded.FirstWins }
   collectgarbage()
   lu.assertStrContains(c:script(), ("dofile(%q)"):format(path))
   os.remove(path)
end

TestOwnRuns.test_a_protocol_of_a_file_is_found_again = slow(function()
   local path = os.tmpname()
   write(path, SOURCE)
   local own = dofile(path)
   local properties = { everybody_knows = own.everybody_knows }
   local found = assert(q.campaign { protocol = own.FirstWins, seeds = 8, events = 500, properties = properties })
   lu.assertTrue(found.properties.agreement > 0 and found.properties.everybody_knows > 0)
   lu.assertEquals(found.properties["no-exception"], 0)
   local run = found.violations[1].run
   local c <close> = assert(q.replay(run))
   lu.assertEquals(c.hash, run.hash)
   lu.assertFalse(assert(c:check()).ok)
   local small = core.json_decode(assert(q.shrink(run)))
   lu.assertTrue(#small.plan.directives <= 1)
   os.rename(path, path .. ".lua") -- a file that this process has not loaded
   small.code.protocol.file, small.code.properties[1].file = path .. ".lua", path .. ".lua"
   lu.assertEquals(assert(q.replay(small)).hash, small.hash)
   os.remove(path .. ".lua")
   small.code.protocol.file = path .. ".gone"
   lu.assertErrorMsgContains("that file is gone", q.replay, small)
   small.code.protocol = 5
   lu.assertErrorMsgContains('"code" does not say where', q.replay, small)
   lu.assertEquals(select(3, q.replay '{ "code": '), "parse")
   lu.assertErrorMsgContains("properties are named functions", q.replay, run, nil, nil, { properties = print })
end)

function TestOwnRuns:test_a_replay_finds_a_module_and_judges_its_fix()
   local path, search = os.tmpname(), package.path
   local rules = path:match "[^/\\]*$"
   write(path .. ".lua", "return { eager = true }")
   write(path, ([[local rules = require %q
      return { name = "Mine", on_propose = function(self, value, ticket)
         self:decide(rules.eager and 1 or ticket * 8 + self.id, value)
         self:reply(ticket)
      end }]]):format(rules))
   local mine = assert(require("quorate.project").loadfile(path))()
   local run = assert(q.campaign { protocol = mine, seeds = 1, events = 100 }).violations[1].run
   lu.assertEquals(assert(q.replay(run)).hash, run.hash)
   package.path = search
   write(path .. ".lua", "return { eager = false }")
   lu.assertTrue(assert(assert(q.replay(run)):check()).ok)
   os.remove(path)
   os.remove(path .. ".lua")
end

function TestOwnRuns:test_no_property_hides_a_checker()
   local hiding = { seeds = 1, events = 300, properties = { linearizability = function() return true end } }
   lu.assertErrorMsgContains("checked already", q.campaign, hiding)
   hiding.properties = { crashes = function(run)
      return #run:events "crashes" == 0
   end }
   -- the property raises: there is no such kind of event
   lu.assertTrue(assert(q.campaign(hiding)).properties.crashes == 1)
end

function TestOwnRuns:test_a_property_judges_built_in_protocols()
   local function few_events(run)
      return run.cluster.events < 12000
   end
   local found = assert(q.campaign { seeds = 5, properties = { few_events = few_events } })
   lu.assertTrue(found.properties.few_events > 0 and found.properties.few_events < 5)
   lu.assertEquals(found.hash, assert(q.campaign { seeds = 5 }).hash)
end

function TestOwnRuns:test_what_nodes_hold()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 4 }
   local leader = assert(c:wait_leader())
   assert(c:client():put("x", "1"))
   lu.assertEquals(c:value(leader, "x"), "1")
   lu.assertNil(c:value(leader, "y"))
   lu.assertErrorMsgContains("there is no node 4; nodes are 1 to 3", c.value, c, 4, "x")
   lu.assertErrorMsgContains("there is no node 65537", q.serve, "none.toml", 65537)
   lu.assertErrorMsgContains("takes a trace, not a userdata", c.trace.html, c.trace, nil, nil, c)
   local log = assert(c:log(leader))
   lu.assertEquals(log[#log].says, "put x = 1")
   lu.assertEquals(c:node(leader).role, "leader")
   local Counter = { state = { 0 } }
   function Counter:on_propose(_, ticket)
      self.state[1] = self.state[1] + 1
      self:reply(ticket, "ok")
   end
   local own <close> = q.cluster { protocol = Counter, nodes = 3, seed = 1 }
   assert(own:propose("a", { node = 2 }))
   lu.assertEquals(own:state(2), { 1 })
   local ring = q.hash_ring { "a", "b", "c" }
   local far, at = ring:distances "key"
   lu.assertEquals(far[1].node, ring:lookup "key")
   lu.assertTrue(at >= 0 and at < 1 and #ring:points() > 3)
end

function TestOwnRuns.test_a_verdict_has_its_evidence()
   local Decides = { name = "Decides", fault_model = { crashes = "0" } }
   function Decides:on_propose(value, ticket)
      self:decide(self.id << 40 | ticket, value)
      self:reply(ticket, value)
   end
   local c <close> = q.cluster { protocol = Decides, nodes = 3 }
   assert(c:propose("a", { node = 1 }))
   local result = c:check()
   lu.assertEquals({ result.properties[1].judged, result.properties[1].evidence }, { 1, "1 decision in 1 instance" })
   lu.assertEquals({ result.ok, result.raised, result.not_judged }, { true, {}, {} })
   lu.assertStrContains(tostring(result), "ballot-quorum  nothing to judge")
   local found = assert(q.campaign { protocol = Decides, seeds = 2, events = 200 })
   lu.assertTrue(found.ok)
   lu.assertEquals(found.evidence.agreement, found.judged.agreement .. " decisions in 2 seeds")
   Decides.judged_by = "atomic-commit"
   found = assert(q.campaign { protocol = Decides, seeds = 2, events = 200 })
   lu.assertFalse(found.ok)
   lu.assertStrContains(found.why_unknown.atomicity, "outcome=1")
end

TestOwnRuns.test_jobs_give_the_result_of_one_process = slow(function()
   local own, calls = load(SOURCE)(), 0
   local function even_seed(run)
      calls = calls + 1
      return run.seed % 2 == 0
   end
   local function found(jobs, progress)
      local result = assert(q.campaign({
         protocol = own.FirstWins, seeds = 6, first = 3, events = 300, jobs = jobs,
         properties = { even_seed = even_seed }, plan = q.plan():at(0.5, "crash", { node = 1, for_ = 0.2 }),
      }, progress))
      result.seconds, result.jobs, result.rows = nil, nil, nil
      return result
   end
   local several = found(2)
   lu.assertEquals({ calls, several.properties.even_seed }, { 1, 3 }) -- one seed is repeated here
   calls = 0 -- a run file has it
   lu.assertEquals(several, found(1))
   lu.assertEquals(found(2, function(done) return done < 2 end).seeds, 2)
   lu.assertErrorMsgContains("a worker process died", q.campaign, {
      protocol = own.FirstWins, seeds = 2, events = 100, jobs = 2,
      properties = { ends = function() return os.exit(0) end },
   })
end)

TestOwnRuns.test_a_campaign_runs_its_steps_whatever_its_seeds = slow(function()
   local Dislikes = { name = "Dislikes", judged_by = "" }
   function Dislikes:on_propose(value, ticket)
      assert(value ~= "a")
      self:reply(ticket)
   end
   local plan = q.plan():at(0, "hold", { in_model = true }):at(0.001, "propose", { node = 2, value = "a" })
   for jobs = 1, 2 do
      local given = { protocol = Dislikes, first = 2, seeds = 2, events = 100, plan = plan, jobs = jobs }
      local result = assert(q.campaign(given))
      lu.assertEquals({ result.seeds, #result.violations, result.violations[1].seed }, { 3, 1, 5 })
   end
end)

TestOwnRuns.test_a_campaign_is_the_same_in_workers = slow(function()
   local Echo = { name = "Echo" }
   function Echo:on_propose(value, ticket)
      self:send_all { "tell", value }
      self:reply(ticket)
   end
   function Echo.on_message() end
   local function hash(jobs)
      return assert(q.campaign { protocol = Echo, first = 12, seeds = 44, events = 1, jobs = jobs }).hash
   end
   lu.assertEquals(hash(2), hash(1))
   lu.assertEquals(assert(q.campaign { bug = "vote-before-sync", seconds = 600, fail_fast = true }).seeds, 3)
end)

function TestOwnRuns.test_faults_aim_and_the_result_lists_what_no_seed_reached()
   local Partly = { name = "Partly" }
   function Partly:on_propose(value, ticket)
      self:send_all { "ask", value }
      if value == "never proposed" then
         self:send(1, { "resign" })
         self:send_all({ type = "panic" })
      end
      self:reply(ticket)
   end
   function Partly:on_message(_, message)
      self.state = message[1]
   end
   function Partly.on_timer() end
   local found = assert(q.campaign { protocol = Partly, seeds = 2, events = 100, aim = true })
   lu.assertEquals(found.unreached, { handlers = { "on_timer" }, messages = { "panic", "resign" } })
   lu.assertStrContains(tostring(found), "handlers that no seed reached: on_timer")
   local c <close> = q.cluster { protocol = Partly, nodes = 2 }
   c:apply(q.plan():at(0, "crash", { on = "receive:ask" }))
   assert(c:propose("a", { node = 1 }))
   c:run(1)
   lu.assertEquals({ c:node(1).up, c:node(2).up }, { true, false })
end

os.exit(lu.LuaUnit.run())
