-- Protocols of the user's own in Lua: handlers and effects, errors, limits, forks, determinism, grades.
local core = require "quorate.core"
local lu = require "luaunit"
local q = require "quorate"
local slow = require "slow"

TestScript = {}

--- Answers when all others have said the value back.
local function echo()
   local Echo = { name = "Echo" }
   function Echo:on_start()
      self.state = { missing = 0 }
   end

   function Echo:on_propose(value, ticket)
      self.state = { ticket = ticket, missing = #self.peers }
      self:send_all { "ping", value }
   end

   function Echo:on_message(sender, message)
      if message[1] == "ping" then
         self:send(sender, { "pong", message[2] })
      else
         self.state.missing = self.state.missing - 1
         if self.state.missing == 0 then
            self:reply(self.state.ticket, message[2], { index = 5, term = 2 })
         end
      end
   end
   return Echo
end

-- The file and the line of an error are no part of the hash.
function TestScript:test_the_hash_of_an_error()
   local function hash(file)
      local Fails = { name = "Fails", on_propose = load("error 'no'", file) }
      local c <close> = q.cluster { protocol = Fails, nodes = 1 }
      pcall(c.propose, c, "x")
      return c.hash
   end
   lu.assertEquals(hash "@here.lua", hash "@there.lua")
end

-- A timer reaches its deadline despite rounding, and a fault finds a role of the protocol.
function TestScript:test_deadlines_and_roles()
   local Ticks, early = { name = "Ticks" }, 0
   function Ticks:on_start()
      self:become(self.id == 2 and "sequencer" or "worker")
      self.state = { deadline = 0 }
      self:on_timer()
   end

   function Ticks:on_timer()
      early = early + (self:now() < self.state.deadline and 1 or 0)
      self.state.deadline = self:now() + 0.1
      self:set_timer("tick", self.state.deadline - self:now())
   end
   local c <close> = q.cluster { protocol = Ticks, nodes = 3 }
   c:crash("sequencer", { on = "timer", nth = 5 })
   c:slow("worker", "5ms", { disk = true })
   c:run(5)
   local nodes = c:status().nodes
   lu.assertEquals({ early, nodes[1].up, nodes[2].up, nodes[3].up }, { 0, true, false, true })
end

-- Messages, replies with an index, inspection, verdicts.
function TestScript:test_runs_and_answers()
   local c <close> = q.cluster { protocol = echo(), nodes = 5, seed = 1 }
   local done = assert(c:propose "hello")
   lu.assertEquals({ done.answer, done.index, done.term }, { "hello", 5, 2 })
   lu.assertEquals(assert(c:propose "\xff\0").answer, "\xff\0")
   lu.assertEquals(c:status().protocol, "Echo")
   lu.assertStrContains(c:node(1).state, "missing = 0")
   lu.assertEquals(assert(c:check()).violations, {})
end

-- The page shows the run, even after its cluster is closed.
function TestScript:test_view()
   local Echo, heard = echo(), assert(io.tmpfile())
   local hear = Echo.on_message
   function Echo:on_message(...)
      heard:write "."
      hear(self, ...)
   end
   local c = q.cluster { protocol = Echo, nodes = 3, seed = 1 }
   assert(c:propose "hello")
   local once, trace = heard:seek(), c.trace
   c:close()
   collectgarbage()
   lu.assertStrContains(trace:html(), "<title>Echo, 3 nodes")
   lu.assertEquals(heard:seek(), 2 * once)
end

-- Nodes that share a field of their protocol, an upvalue or a global lose points: real machines could not share them.
TestScript.test_a_grade_sees_what_is_shared = slow(function()
   local function lazy(memory)
      local Lazy = { name = "Lazy" }
      function Lazy:on_start()
         self.state = { decided = false }
         if self.how == "format" and self.id == 1 then
            memory(self).value = nil
         end
      end

      function Lazy:on_propose(value, ticket)
         local kept = memory(self)
         kept.value = kept.value or value
         if not self.state.decided then
            self.state.decided = true
            self:decide(1, kept.value)
         end
         self:reply(ticket, kept.value)
      end
      return Lazy
   end

   local around = {}
   _G.everywhere = {}
   for _, memory in ipairs { function() return around end, function() return _G.everywhere end } do
      local grade = q.grade(lazy(memory), { seeds = 3, events = 1000 })
      lu.assertFalse(grade.ok)
      lu.assertStrMatches(tostring(grade), ".*no%-sharing +violated.*")
   end
   lu.assertNotStrContains(tostring(q.grade(echo(), { seeds = 3, events = 1000 })), "no-sharing")

   local sum, Served = 0, { clients = { time_limit = 1 } } -- only requests of the grade's workload show it
   function Served:on_generate(request)
      sum = sum + 1
      self:reply(request, sum)
   end
   lu.assertEquals(q.grade(Served, { seeds = 1, nodes = 3, workload = "unique-ids" }).points, 0)

   local common, Silent = { total = 0 }, { judged_by = "" } -- only its states show it
   function Silent:on_propose(_, ticket)
      common.total = common.total + 1
      self.state = common
      self:reply(ticket)
   end
   lu.assertStrMatches(tostring(q.grade(Silent, { seeds = 1, events = 200 })), ".*no%-sharing +violated.*")
end)

-- An error, an endless loop and an effect beyond the limits each crash their node, with a message.
function TestScript:test_errors_and_limits()
   local words = {
      boom = "it went boom",
      spin = "more than 10000000 instructions",
      flood = "more than 10000 effects",
      deep = "the message.names[2] is a function",
      meta = "has a metatable",
      kind = "there is no kind of event 'appendix'",
      stranger = "it is not a member",
      infinite = "is inf, which is not plain data",
   }
   local Bad = { name = "Bad" }
   function Bad:on_propose(value, ticket)
      local wishes = {
         boom = function() error("it went boom", 0) end,
         spin = function() while true do end end,
         flood = function() while true do self:send_all "x" end end,
         deep = function() self:send_all { names = { 1, print } } end,
         meta = function() self:send_all(setmetatable({}, {})) end,
         kind = function() self:note "appendix" end,
         stranger = function() self:send(9, "x") end,
         infinite = function() self:persist { 1 / 0 } end,
      }
      wishes[value]()
      self:reply(ticket)
   end
   for value, text in pairs(words) do
      local c <close> = q.cluster { protocol = Bad, seed = 2 }
      local _, _, name = c:propose(value, { node = 2, timeout = 1 })
      lu.assertEquals(name, "unknown")
      lu.assertFalse(c:status().nodes[2].up)
      lu.assertStrContains(c:status().nodes[2].why_down, text)
      lu.assertTrue(c:status().nodes[1].up)
   end
end

-- The work of coroutines in earlier steps does not count against the handler that resumes them, however many there are.
-- An endless coroutine is stopped, and so is a loop that catches the stop.
TestScript.test_coroutines = slow(function()
   local threads = {}
   local Worker = { name = "Worker" }
   function Worker:on_propose(value, ticket)
      if value == "spin" then
         coroutine.wrap(function() while true do end end)()
      elseif value == "stubborn" then
         while true do pcall(function() while true do end end) end
      end
      for i = 1, 200 do
         threads[i] = threads[i] or coroutine.wrap(function()
            while true do
               for _ = 1, i == 1 and 200000 or 5000 do end
               coroutine.yield()
            end
         end)
         threads[i]()
      end
      self:reply(ticket, value)
   end
   local c <close> = q.cluster { protocol = Worker, seed = 1 }
   for i = 1, 60 do
      lu.assertEquals(assert(c:propose("step " .. i, { node = 1 })).answer, "step " .. i)
   end
   threads[1]() -- by the script itself, outside of any handler
   for node, value in ipairs { "spin", "stubborn" } do
      c:propose(value, { node = node, timeout = 1 })
      lu.assertStrContains(c:status().nodes[node].why_down, "more than 10000000 instructions")
   end
end)

-- A fork is a copy of the state and of the random stream; a field that hides its state is refused.
function TestScript:test_forks()
   local Dice = { name = "Dice", state = { 0 } }
   function Dice:on_propose(value, ticket)
      self.extra = value == "extra" and coroutine.create(print) or nil
      self.state = { self:random(6), self:random(-5, 5), self:random() }
      self:reply(ticket, table.concat(self.state, " "))
   end
   local c <close> = q.cluster { protocol = Dice, seed = 3 }
   local f <close> = c:fork()
   lu.assertEquals(c.fingerprint, f.fingerprint)
   local first = assert(c:propose("x", { node = 1 })).answer
   lu.assertEquals(assert(f:propose("x", { node = 1 })).answer, first)
   lu.assertEquals(c.fingerprint, f.fingerprint)
   assert(c:propose("extra", { node = 1 }))
   lu.assertErrorMsgContains("n1 holds a thread", c.fork, c)
end

-- Persisted values are recovered, and `how` says how the node started.
function TestScript:test_persists()
   local Keeper = { name = "Keeper" }
   function Keeper:on_start()
      self.state = { how = self.how, value = self.stored and self.stored.value or "none" }
   end

   function Keeper:on_propose(value, ticket)
      self:persist { value = value }
      self:reply(ticket, self.state.how .. " " .. self.state.value)
   end
   local c <close> = q.cluster { protocol = Keeper, seed = 1 }
   lu.assertEquals(assert(c:propose("a", { node = 1 })).answer, "format none")
   c:crash(1, { disk = "unsynced" })
   c:restart(1)
   lu.assertEquals(assert(c:propose("b", { node = 1 })).answer, "recovered a")
   c:crash(1, { disk = "wiped" })
   c:restart(1)
   lu.assertEquals(assert(c:propose("b", { node = 1 })).answer, "wiped none")
end

-- A script that tolerates a lost disk is told when a part of its disk is damaged.
function TestScript:test_damaged()
   local Keeper = { name = "Keeper", fault_model = { crash_wipes = true } }
   function Keeper:on_start()
      self.state = self.how
   end

   function Keeper:on_propose(value, ticket)
      self:persist(value)
      self:reply(ticket, self.state)
   end
   local c <close> = q.cluster { protocol = Keeper, seed = 3 }
   for i = 1, 30 do
      assert(c:propose(tostring(i), { node = 1 }))
   end
   c:crash(1, { disk = "damaged" })
   c:restart(1)
   lu.assertEquals(assert(c:propose("b", { node = 1 })).answer, "damaged")
end

-- Timers, clocks, refusals; and calls from outside a handler.
function TestScript:test_timers_and_misuse()
   local node
   local Clock = { name = "Clock" }
   function Clock:on_start()
      node, self.state = self, { rings = 0, began = self:now() }
      self:set_timer("tick", 0.1)
      self:set_timer("never", 0.05)
      self:clear_timer "never"
   end

   function Clock:on_timer(name)
      lu.assertEquals(name, "tick")
      self.state.rings = self.state.rings + 1
      lu.assertTrue(self:now() - self.state.began > 0.099 and self:wall() > 1.6e9)
      self:set_timer("tick", 0.1)
   end

   function Clock:on_propose(_, ticket)
      self:refuse(ticket, 2)
   end
   local c <close> = q.cluster { protocol = Clock, seed = 1 }
   c:run(1.05)
   lu.assertStrContains(c:node(1).state, "rings = 10")
   local _, _, name = c:propose("x", { node = 1 })
   lu.assertEquals(name, "not-leader")
   lu.assertErrorMsgContains("only by a handler", function()
      node:send(1, "x")
   end)
   lu.assertErrorMsgContains("at least one of", q.cluster, { protocol = {} })
   lu.assertErrorMsgContains("no state machine", q.cluster, { protocol = Clock, machine = "register" })
   lu.assertErrorMsgContains("did you mean 'consensus'", q.cluster, {
      protocol = { judged_by = "concensus", on_start = print },
   })
end

-- Plain data has one encoding, and decodes to what was encoded.
function TestScript:test_plain_data()
   for _, value in ipairs {
      true, 0, 23, 24, 255, 256, 65536, 2 ^ 32 | 0, -1, math.mininteger, math.maxinteger, 1.5, "", ("é"):rep(40),
      "\xff", { 1, "two", { 3.0 } }, { b = 1, a = { c = { false } }, [7] = "seven" },
   } do
      lu.assertEquals(core.plain_decode(core.plain_encode(value)), value)
   end
   lu.assertEquals(core.plain_encode { k = 1 }, "\xa1\x61k\x01")
   lu.assertEquals(core.plain_encode { [3] = 7, [2] = 6, [1] = 5 }, "\x83\5\6\7")
   lu.assertEquals(core.plain_encode { 5, { 6 }, false }, "\x83\5\x81\6\xf4")
   lu.assertEquals(core.plain_encode { 5, nil, 7 }, "\xa2\1\5\3\7")
   lu.assertEquals(core.plain_encode { 5, ["2"] = 6 }, "\xa2\1\5\x612\6")
   lu.assertEquals(core.plain_encode { ("\1"):rep(23):byte(1, -1) }, "\x97" .. ("\1"):rep(23))
   lu.assertEquals(core.plain_encode { ("\1"):rep(24):byte(1, -1) }, "\x98\24" .. ("\1"):rep(24))
   lu.assertEquals(core.plain_encode "\xc3\xa9", "\x62\xc3\xa9")
   lu.assertEquals(core.plain_encode "\xff", "\x41\xff")
   for _, bad in ipairs {
      "", "\x18", "\x82\x01", "\xff", "\x1c", "\x01\x01", "\xa1\x80\x01", "\x9a\xff\xff\xff\xff",
   } do
      lu.assertErrorMsgContains("malformed", core.plain_decode, bad)
   end
end

-- Each property earns all its points or nothing; secret seeds; JSON.
function TestScript:test_grades()
   local function even(run)
      assert(run.seed % 2 == 0, "an odd seed")
   end
   local grade = q.grade(echo(), { seeds = 4, events = 500, properties = { even = even }, points = { even = 5 } })
   local found = {}
   for _, p in ipairs(grade.properties) do
      found[p.name] = p
   end
   lu.assertEquals({ found.even.points, found.even.of, found.even.held, found.even.first }, { 0, 5, 2, 1 })
   lu.assertEquals({ found.agreement.points, found.agreement.verdict }, { 0, "unknown" }) -- nothing was decided
   lu.assertEquals(found.determinism.points, 1)
   lu.assertFalse(grade.ok)
   lu.assertEquals(core.json_decode(grade:to_json()).of, grade.of)
   lu.assertStrContains(tostring(grade), "an odd seed")
   lu.assertEquals(q.grade(echo(), { seeds = 2, events = 500, secret = "x" }).seeds, 2)
end

local function write(text)
   local path = os.tmpname()
   local file <close> = assert(io.open(path, "w"))
   file:write(text)
   return path
end

-- A seed runs alike in fresh processes. A script that depends on the order of pairs does not, and the event is named.
TestScript.test_twice = slow(function()
   local body = [[
      local N = { name = "N" }
      function N:on_propose(value, ticket)
         local winds = { "north", "east", "south", "west" } -- and twelve: no two orders are alike by chance
         for i = 1, 12 do winds["wind " .. i] = i end
         for name in %s(winds) do
            self:send_all(name)
         end
         self:reply(ticket)
      end
      function N:on_message() end
      return N
   ]]
   local sound, wild = write(body:format "ipairs"), write(body:format "pairs")
   lu.assertTrue(q.twice(sound))
   local same, event, first, second = q.twice(wild, { seed = 2 })
   lu.assertFalse(same)
   lu.assertTrue(event >= 0 and first ~= second)
   lu.assertEquals(select(5, q.twice(wild)), 1)
   lu.assertErrorMsgContains("must return the protocol", q.twice, write "return nil")
end)

function TestScript.test_a_persisted_false_comes_back()
   local Voter = { judged_by = "" }
   function Voter:on_start()
      self.state = { vote = tostring(self.stored) }
      self:persist(false)
   end
   local c <close> = assert(q.cluster { protocol = Voter, nodes = 1 })
   c:run(1)
   c:crash(1)
   c:restart(1)
   c:run(1)
   lu.assertEquals(c:state(1).vote, "false")
end

os.exit(lu.LuaUnit.run(), true) -- closes the state, so that what leaks is seen
