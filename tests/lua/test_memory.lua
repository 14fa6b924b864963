-- Ownership and lifetimes: to-be-closed variables, the garbage collector at the worst moments, cycles, views.
local lu = require "luaunit"
local q = require "quorate"
local slow = require "slow"

TestMemory = {}

local function collect()
   collectgarbage()
   collectgarbage()
end

-- At its budget a cluster raises an error, and can still be read; so do a campaign and a sweep.
function TestMemory:test_budget()
   local c <close> = q.cluster { memory = "1MiB" }
   lu.assertErrorMsgContains("the trace takes", c.run, c, "24h")
   lu.assertTrue(c:check().ok and c:status().nodes[1].up)
   lu.assertErrorMsgContains("seed 1: the cluster has reached its budget", q.campaign,
      { seeds = 1, events = 1000000000, options = { memory = "1MiB" } })
   lu.assertErrorMsgContains("budget of memory", q.sweep,
      { seeds = 1, memory = "1MiB", workload = { clients = 8 }, time = "1h" })
end

-- A to-be-closed variable closes at the end of its scope, also when an error leaves it.
function TestMemory:test_to_be_closed()
   local escaped
   do
      local c <close> = q.cluster {}
      escaped = c
      c:wait_leader()
   end
   lu.assertStrContains(tostring(escaped), "closed")
   pcall(function()
      local c <close> = q.cluster {}
      escaped = c
      error "away"
   end)
   lu.assertStrContains(tostring(escaped), "closed")
   local history
   do
      local c <close> = q.cluster {}
      local h <close> = c:history()
      history = h
   end
   lu.assertErrorMsgContains("closed", history.to_json, history)
end

-- The collector runs at every allocation of a whole session.
function TestMemory:test_collector_at_every_step()
   local Adder = { name = "adder", state = { sum = 0 } }
   function Adder:apply(_, command)
      self.state = { sum = self.state.sum + #command }
      return tostring(self.state.sum)
   end

   function Adder:query()
      return tostring(self.state.sum)
   end

   collectgarbage("incremental", 0, 1000)
   for seed = 1, 4 do
      local c <close> = q.cluster { nodes = 3, seed = seed, machine = Adder, snapshot_threshold = 10 }
      assert(c:wait_leader())
      local client = c:client()
      for i = 1, 25 do
         lu.assertEquals(client:call "xy", tostring(2 * i))
      end
      local f <close> = c:fork()
      f:crash(f.leader)
      f:run(0.5)
      lu.assertTrue(assert(c:check()).ok)
      lu.assertTrue(#c.trace > 0 and c.trace:event(1).time == 0)
      c:status()
   end
   collectgarbage("incremental", 200, 100)
end

-- Clusters that are only dropped are freed; a machine that knows its own cluster is no leak.
TestMemory.test_dropped_clusters_are_freed = slow(function()
   local alive = setmetatable({}, { __mode = "k" })
   for seed = 1, 20 do
      local c
      local Knows = { state = 0 }
      function Knows:apply()
         return tostring(c ~= nil)
      end

      function Knows:query()
         return ""
      end

      c = q.cluster { nodes = 3, seed = seed, machine = Knows }
      c:wait_leader()
      lu.assertEquals(c:client():call "x", "true")
      alive[c] = true
      local f = c:fork()
      f:run(0.1)
      alive[f] = true
   end
   collect()
   collect()
   lu.assertNil(next(alive))
end)

-- What was taken from a cluster outlives it.
function TestMemory:test_views_outlive_their_cluster()
   local function taken()
      local c <close> = q.cluster { nodes = 3 }
      c:wait_leader()
      c:load { clients = 2, operations = 50 }
      return c.trace.time, c.trace, c:history(), assert(c:check()), c:status()
   end
   local time, trace, history, result, status = taken()
   collect()
   lu.assertTrue(time[#time] > 0 and #trace == result.events and #history == 50)
   lu.assertStrContains(tostring(status), "raft")
   lu.assertIsString(history:to_json())
   lu.assertIsString(trace:line(#trace))
end

-- Errors in the middle of conversions lose nothing (seen by valgrind and ASan; here: by not growing).
TestMemory.test_errors_do_not_grow = slow(function()
   local c <close> = q.cluster { nodes = 3 }
   c:wait_leader()
   local bad = { clients = 3, mix = { get = { { { print } } } } }
   local function fail_often()
      for _ = 1, 2000 do
         pcall(c.load, c, bad)
         pcall(c.crash, c, 99)
         pcall(q.cluster, { nodez = 1 })
         q.plan.from_json "{"
      end
      collect()
      return collectgarbage "count"
   end
   local before = fail_often()
   lu.assertTrue(fail_often() < before + 64)
end)

--- Runs `work` while the collector calls `finalizer` as often as it can.
local function amid_finalizers(finalizer, work)
   local goes_on, metatable = true, {}
   function metatable.__gc()
      if goes_on then
         setmetatable({}, metatable)
         finalizer()
      end
   end
   collectgarbage("generational", 1, 100)
   setmetatable({}, metatable)
   local done, why = pcall(work)
   goes_on = false
   collectgarbage "incremental"
   assert(done, why)
end

TestMemory.test_a_finalizer_damages_no_encoding_and_no_error = slow(function()
   local core, value = require "quorate.core", {}
   for i = 1, 40 do
      value["field" .. i] = { i }
   end
   local function name_of() return not { ("x"):rep(500) } end
   local function texts()
      return { core.plain_encode(value), core.json_encode(value), core.state_key(value, name_of),
         (select(2, pcall(core.options, "nonesuch"))) }
   end
   local expected, calls = {}, 0
   for i = 1, 2 do
      amid_finalizers(i == 1 and os.clock or function()
         calls = calls + 1
         core.plain_encode { a = 1, b = 2 }
         core.state_key({ {} }, name_of)
         pcall(core.options, "another")
      end, function()
         for _ = 1, 500 do
            local found = texts()
            expected = expected[1] and expected or found
            lu.assertEquals(found, expected)
         end
      end)
   end
   lu.assertTrue(calls > 100)
end)

function TestMemory:test_lists_that_hold_themselves_or_change()
   local mixture, cycle, length = assert(q.mixture(1, 1)), { 1, 2, 3 }, 0
   cycle[4] = cycle
   lu.assertErrorMsgContains("or hold themselves", mixture.fit, mixture, cycle)
   local grows = setmetatable({}, { __index = function() return 1 end, __len = function()
      length = length + 5000
      return length
   end })
   lu.assertErrorMsgContains("have changed while they were read", mixture.fit, mixture, grows)
   local closes = setmetatable({ 1, 2, 3 }, { __len = function() return mixture:close() or 3 end })
   lu.assertErrorMsgContains("the mixture is closed", mixture.fit, mixture, closes)
   local ring = q.hash_ring { nodes = { "a", "b" } }
   closes = setmetatable({ "x" }, { __len = function() return ring:close() or 1 end })
   lu.assertErrorMsgContains("the ring is closed", ring.lookup_many, ring, closes)
end

function TestMemory:test_a_column_of_a_closed_trace()
   local c <close> = q.cluster {}
   local trace = c.trace
   local kinds = trace.kind
   trace:close()
   lu.assertErrorMsgContains("is closed", kinds)
   lu.assertErrorMsgContains("is closed", function() return kinds[1] end)
end

function TestMemory:test_a_finalizer_runs_the_handlers_of_its_cluster()
   local ticks = 0
   local function leave()
      local Ticks = { on_start = function(node) node:set_timer("t", 0.1) end }
      function Ticks.on_timer() ticks = ticks + 1 end
      setmetatable({ assert(q.cluster { protocol = Ticks, nodes = 2 }) }, { __gc = function(it) it[1]:run(1) end })
   end
   leave()
   collect()
   lu.assertEquals(ticks, 2)
end

function TestMemory:test_handlers_that_create_clusters_without_end()
   local Nests = {}
   function Nests.on_start() assert(q.cluster { protocol = Nests, nodes = 3 }) end
   local made, c, why = pcall(q.cluster, { protocol = Nests, nodes = 3 })
   lu.assertStrContains(made and why or c, "start() raised")
end

function TestMemory:test_moves_are_plain_data()
   local moves = q.hash_ring { nodes = { "a" } }:moves(q.hash_ring { nodes = { "a", "b" } })
   local Planner = { on_message = function(node, _, message) node.state = message end }
   function Planner.on_start(node)
      node:persist(moves)
      node:send_all(moves)
   end
   local c <close> = assert(q.cluster { protocol = Planner, nodes = 2 })
   c:run(1)
   lu.assertTrue(#moves > 0)
   lu.assertEquals(c:state(2), { table.unpack(moves) })
end

os.exit(lu.LuaUnit.run(), true) -- closes the state, so that what leaks is seen
