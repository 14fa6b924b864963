-- One specification, and protocols that are written as any table: fields, inheritance, messages to oneself, names.
local lu = require "luaunit"
local q = require "quorate"
local slow = require "slow"

TestSpecification = {}

local function holders(nodes)
   local count = 0
   for _, node in pairs(nodes) do
      count = count + (node.holds and 1 or 0)
   end
   return count
end

local LOCK <const> = {
   one_holder = function(nodes) assert(holders(nodes) <= 1, "two nodes hold it") end,
   no_crowd = function(nodes) return holders(nodes) < 2 end,
}

local function grab(name, invariants)
   local Grab = { name = name, judged_by = "", invariants = invariants }
   function Grab:on_propose(_, ticket)
      self.holds = true
      self:reply(ticket)
   end
   return Grab
end

local function agreed(nodes)
   local best
   for _, node in pairs(nodes) do
      if best and best ~= node.best then
         return false
      end
      best = node.best
   end
   return true
end

local Own = { name = "Own", judged_by = "", eventually = { agreed = agreed }, settle = 0.5 }
Own.sometimes = { differ = function(nodes) return not agreed(nodes) end }
function Own:on_start() self.best = self.id end
function Own:on_propose(_, ticket) self:reply(ticket) end

local Gossip = setmetatable({ name = "Gossip" }, { __index = Own })
function Gossip:on_start()
   Own.on_start(self)
   self:set_timer("again", 0.1)
end
function Gossip:on_timer()
   self:send_all(self.best)
   self:set_timer("again", 0.1)
end
function Gossip:on_message(_, best) self.best = math.max(self.best, best) end

function TestSpecification:test_a_saved_violation_never_replays_as_ok()
   for _, given in ipairs { { protocol = grab("Declared", LOCK) }, { protocol = grab "Given", invariants = LOCK } } do
      local found = q.campaign { given.protocol, invariants = given.invariants, seeds = 2, events = 200, nodes = 3 }
      local searched = q.explore { given.protocol, invariants = given.invariants, proposals = { "a", "b" } }
      for _, violation in ipairs { found.violations[1], searched.violations[1] } do
         lu.assertEquals(violation.properties, { "no-crowd", "one-holder" })
         local c <close> = assert(q.replay(violation.run))
         lu.assertEquals(c:check().verdicts["one-holder"], "violated")
      end
   end
end

function TestSpecification:test_nil_replays_as_a_violation()
   local function vague(nodes) return nodes[1].holds and true end
   local found = q.explore { grab "Vague", proposals = { "a" }, invariants = { vague = vague } }
   local c <close> = assert(q.replay(found.violations[1].run))
   lu.assertEquals(c:check().verdicts.vague, "violated")
end

TestSpecification.test_eventually_and_sometimes = slow(function()
   local good = q.campaign { Gossip, seeds = 4, events = 200, sometimes = { never = function() return false end } }
   lu.assertTrue(good.ok)
   lu.assertEquals(good.sometimes, { differ = 4, never = 0 })
   lu.assertStrContains(tostring(good), "never was never reached")
   local run = q.campaign { Own, seeds = 1, events = 100, nodes = 3, settle = 0.75 }.violations[1].run
   local c <close> = assert(q.replay(q.shrink(run)))
   lu.assertStrContains(tostring(c:check()), "settle is 0.75 s")
   lu.assertTrue(q.explore { Gossip, nodes = 2 }.ok)
   lu.assertEquals(q.explore { Own, proposals = { "a" } }.properties.agreed, "violated")
   lu.assertStrMatches(tostring(q.grade(Own, { seeds = 1, events = 100 })), ".*agreed +violated.*")
end)

function TestSpecification:test_deadlock()
   local Silent = { judged_by = "", on_propose = function() end }
   lu.assertEquals(q.explore { Silent, proposals = { "a" }, deadlock = true }.properties["no-deadlock"], "violated")
   lu.assertEquals(q.explore { grab "Answers", proposals = { "a" }, deadlock = true }.properties["no-deadlock"], "ok")
end

function TestSpecification:test_wrong_functions_are_named_with_their_line()
   local line = debug.getinfo(1, "l").currentline
   local wrong = {
      raises = function(nodes) return nodes[1].missing.field end,
      changes = function(nodes) table.insert(nodes[2].peers, 2) return true end,
   }
   for _, kind in ipairs { "invariants", "eventually", "sometimes" } do
      local c <close> = q.cluster { grab "Grab", [kind] = wrong }
      c:run(6)
      local text = tostring(c:check())
      lu.assertStrContains(text, ("test_specification.lua:%d: attempt to index"):format(line + 2))
      lu.assertStrMatches(text, (".*changes n2.*test_specification.lua:%d.*"):format(line + 3))
   end
   lu.assertErrorMsgMatches(".*test_specification.lua:%d+: .*safe is a boolean.*", function()
      q.cluster { grab("Grab", { safe = true }) }
   end)
   lu.assertErrorMsgContains("only for a protocol of your own", q.campaign, { "raft", invariants = LOCK })
end

function TestSpecification:test_fields_are_state()
   local Stack = { __index = { push = table.insert } }
   local Ordinary = { judged_by = "" }
   function Ordinary:on_start()
      local calls = 0
      self.log, self.term = setmetatable({}, Stack), 7
      self.same = self.log
      self.count = function()
         calls = calls + 1
         return calls + #self.same
      end
      self:become "waiting"
   end
   function Ordinary:on_propose(value, ticket)
      self.log:push(value)
      self:note("vote", { index = 1, detail = "yes" })
      self:send(self.id, { "again", ticket })
   end
   function Ordinary:on_message(_, message)
      self:note "answers"
      self:reply(message[2], tostring(self.count()))
   end
   local c <close> = q.cluster { Ordinary }
   assert(c:propose("a", { node = 1 }))
   local f <close> = c:fork()
   lu.assertEquals(f.fingerprint, c.fingerprint)
   lu.assertEquals(assert(f:propose("b", { node = 1 })).answer, "4")
   lu.assertEquals({ #c:node(1).log, #f:node(1).log, c:node(1).term, c:node(1).role }, { 1, 2, 7, "waiting" })
   lu.assertEquals(assert(c:propose("b", { node = 1 })).answer, "4")
   lu.assertEquals(f.fingerprint, c.fingerprint)
   for _, text in ipairs { ">again<", "log += ", "answers" } do
      lu.assertStrContains(c.trace:svg(), text)
   end
end

function TestSpecification.test_what_is_false_at_a_bound_is_unknown()
   local Rings = { name = "Rings", judged_by = "" }
   function Rings:on_start() self:set_timer("t", 1) end
   function Rings:on_timer() self.holds = true end
   Rings.eventually = { free = function(nodes) return holders(nodes) == 0 end }
   local result = q.explore { protocol = Rings, nodes = 2, timeouts = 1 }
   lu.assertEquals({ result.verdict, result.complete, result.cut[1] }, { "unknown", false, "timeouts 1" })
end

function TestSpecification.test_a_property_is_checked_or_refused()
   local refused = {
      invariant = { LOCK, "has invariant, which Quorate never reads; did you mean 'invariants'?" },
      Eventually = { LOCK, "did you mean 'eventually'?" },
      eventually = { function(self, nodes) return self == nodes end, "eventually takes self" },
      sometimes = { function(nodes) local _ = nodes[1] end, "returns nothing and asserts nothing" },
   }
   for name, row in pairs(refused) do
      local Typo = grab "Typo"
      Typo[name] = row[1]
      lu.assertErrorMsgContains(row[2], q.cluster, { Typo })
   end
   local Steps = grab "Steps"
   Steps.steps = { never = function(old, new) return old == nil and new == nil end }
   local c <close> = q.cluster { Steps }
   assert(c:propose "a")
   lu.assertEquals(c:check().verdicts.never, "violated")
end

function TestSpecification.test_a_name_that_nothing_uses_is_an_error()
   local Typo = grab "Typo"
   Typo.settled = false
   for name, value in pairs { fault_modle = {}, invariant = function() return true end, on_restart = function() end } do
      Typo[name] = value
      for _, tool in ipairs { q.cluster, q.campaign, q.explore, q.sweep } do
         lu.assertErrorMsgContains("Typo has " .. name, tool, { Typo })
      end
      Typo.use = load("return function(self) return self." .. name .. " end")()
      q.cluster { Typo }:close()
      Typo[name], Typo.use = nil, nil
   end
end

function TestSpecification.test_a_variable_that_nodes_only_write_is_ok()
   local Logs, log = { name = "Logs", count = 0 }, {}
   function Logs:on_propose(value, ticket)
      log[#log + 1], Logs.count = value, Logs.count + 1
      self:decide(ticket * 8 + self.id, value)
      self:reply(ticket)
   end
   local c <close> = q.cluster { Logs }
   assert(c:propose("a", { node = 1 }) and c:propose("b", { node = 2 }))
   lu.assertEquals({ c:check().verdict, log, Logs.count }, { "ok", { "a", "b" }, 2 })
   lu.assertEquals(q.campaign { Logs, seeds = 4, events = 100, jobs = 1 }.verdict, "ok")
end

function TestSpecification.test_a_variable_that_nodes_share_is_no_ok()
   local Shares, seen = { name = "Shares" }, {}
   function Shares:on_start()
      seen[#seen + 1] = self.id
      self.first = seen[1] -- which an earlier cluster has written
   end
   function Shares:on_propose(value, ticket)
      self:decide(ticket * 8 + self.id, value)
      self:reply(ticket)
   end
   local c <close> = q.cluster { Shares }
   assert(c:propose "a")
   local function campaign(jobs) return q.campaign { Shares, seeds = 4, events = 100, jobs = jobs } end
   for _, result in ipairs { c:check(), campaign(1), campaign(2) } do
      lu.assertEquals({ result.verdict, result.caveats[1].kind }, { "unknown", "shared-variable" })
      lu.assertStrContains(result.caveats[1].text, "seen")
   end
   local swept = q.sweep { Shares, seeds = 2, time = 0.1, workload = { clients = 1 } }
   lu.assertStrContains(swept:to_csv(), "1,unknown,\n2,unknown,")
end

function TestSpecification.test_unjudged_notes_warn()
   local Enters = grab "Enters"
   function Enters:on_start() self:note_enter() end
   local result = q.explore { protocol = Enters, proposals = { "a" } }
   lu.assertStrContains(result.warnings[1], "no checker checks note_enter()")
end

-- No count ever falls, but `grows` would compare the counts of different runs.
function TestSpecification.test_a_property_that_remembers_is_refused()
   local Counter, seen = { name = "Counter", judged_by = "", fault_model = { crashes = "0" }, count = 0 }, {}
   function Counter:on_propose(_, ticket)
      self.count = self.count + 1
      self:reply(ticket)
   end
   local function grows(nodes, known)
      for id, node in pairs(nodes) do
         assert(node.count >= (known[id] or 0))
         known[id] = node.count
      end
      return true
   end
   local function refused(name, call, spec, ...)
      seen = {}
      rawset(_G, "Seen", {})
      lu.assertErrorMsgContains(name, call, spec, ...)
      rawset(_G, "Seen", nil)
   end
   local own = { grows = function(nodes) return grows(nodes, seen) end }
   local global = { grows = function(nodes) return grows(nodes, rawget(_G, "Seen")) end }
   local search = { Counter, nodes = 2, proposals = { "a", "b" }, invariants = own }
   refused("uses the variable seen", q.explore, search, function() end)
   refused("uses the variable seen", q.campaign, { Counter, nodes = 1, seeds = 8, events = 300, invariants = own })
   refused("uses the global Seen", q.campaign, { Counter, nodes = 1, seeds = 8, events = 300, invariants = global })
   Counter.invariants = own
   refused("uses the variable seen", q.sweep, { Counter, nodes = 1, seeds = 2, workload = { clients = 1 } })
   seen = {}
   local c <close> = q.cluster { Counter, nodes = 1 }
   c:propose("a")
   local fork <close> = c:fork()
   refused("uses the variable seen", fork.propose, fork, "b")
   refused("uses the variable seen", c.propose, c, "b")
end

function TestSpecification.test_a_misspelt_argument_of_an_action_is_an_error()
   local Typo = { on_timer = function(own) own:become("leader", { trem = 1 }) end }
   function Typo:on_start() self:set_timer("go", 0.1) end
   local c <close> = assert(q.cluster { protocol = Typo, nodes = 1 })
   c:run(1)
   lu.assertEquals(c:check().verdict, "violated")
   lu.assertStrContains(tostring(c:check()), "did you mean 'term'")
end

function TestSpecification.test_each_model_has_its_own_fields()
   local Queue = { items = {} }
   function Queue:put(value) table.insert(self.items, value) end
   function Queue:take() return table.remove(self.items, 1) end
   local Central = { name = "Central", model = Queue, state = {}, clients = { time_limit = 1 } }
   function Central:on_request(request) self:send(1, request) end
   function Central:on_message(_, request)
      self:reply(request, (Queue[request.type]({ items = self.state }, request.value)))
   end
   local c <close> = q.cluster { Central, seed = 2 }
   c:load()
   lu.assertEquals({ c:check().verdict, #Queue.items }, { "ok", 0 })
end

os.exit(lu.LuaUnit.run())
