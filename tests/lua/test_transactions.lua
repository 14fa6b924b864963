-- Two-phase commit from Lua: outcomes, votes, blocking and refusals, with the same texts as in Python.
local lu = require "luaunit"
local q = require "quorate"

TestTransactions = {}

function TestTransactions:test_commit_and_abort()
   local c <close> = q.cluster { protocol = "2pc", nodes = 4, seed = 1 }
   local done = c:transaction({ [2] = "debit 5", [3] = "credit 5" }, { read_only = { 4 }, coordinator = 1 })
   lu.assertEquals(done.outcome, "commit")
   lu.assertEquals(done.votes, { [2] = "yes", [3] = "yes", [4] = "read-only" })
   lu.assertTrue(done.committed and next(done.blocked) == nil and done.why == "")
   local refused = c:transaction({ "a", "b", "c" }, { refuse = { 3 } })
   lu.assertEquals(refused.outcome, "abort")
   lu.assertEquals(refused.votes[3], "no")
   lu.assertEquals(refused.index, done.index + 1)
   c:run(1)
   local verdict = c:check()
   lu.assertTrue(verdict.ok)
   lu.assertEquals(verdict.transactions.committed, 1)
   lu.assertStrContains(tostring(verdict), "2 transactions: 1 committed, 1 aborted")
end

-- Begun without waiting.
function TestTransactions:test_at_one_time()
   local c <close> = q.cluster { protocol = "2pc", nodes = 3, seed = 1 }
   local one = c:transaction_later { "a", "b" }
   local other = c:transaction_later({ "a", "b", "c" }, { refuse = { 3 } })
   lu.assertFalse(one.done)
   lu.assertEquals(one:result().outcome, "commit")
   lu.assertEquals(other:result(1).outcome, "abort")
   lu.assertTrue(one.done and other.done)
end

function TestTransactions:test_a_result_outlasts_those_of_the_core()
   local c <close> = q.cluster { protocol = "2pc", nodes = 2, seed = 1 }
   local refused = c:transaction_later({ "a", "b" }, { refuse = { 2 } })
   lu.assertEquals(refused:result().outcome, "abort")
   for _ = 1, 1100 do
      c:transaction { "a", "b" }
   end
   lu.assertEquals(refused:result(600).outcome, "abort")
   lu.assertTrue(refused.done)
   lu.assertEquals(refused:result().outcome, "abort")
end

function TestTransactions:test_blocking_is_named_and_measured()
   local c <close> = q.cluster { protocol = "2pc", nodes = 3, seed = 1, delay = "1ms", delay_kind = "constant" }
   c:run(0.01)
   c:apply(q.plan():at(0.0015, "crash", { node = 1, ["for"] = 3 }))
   local result = c:transaction({ "a", "b", "c" }, { timeout = 2 })
   lu.assertEquals(result.outcome, "unknown")
   lu.assertEquals(result.states, { "down", "blocked", "blocked" })
   lu.assertTrue(result.blocked[2] > 1.5 and result.blocked[3] > 1.5 and result.blocked[1] == nil)
   lu.assertStrContains(result.why, "n1, which coordinates the transaction, is down; 2 of 3 participants wait")
   c:run(2)
   lu.assertEquals(c:check().transactions.undecided, 0)
end

function TestTransactions:test_three_phase_commit_does_not_block()
   local c <close> = q.cluster { protocol = "3pc", nodes = 3, seed = 1, delay = "1ms", delay_kind = "constant" }
   c:run(0.01)
   c:apply(q.plan():at(0.0025, "crash", { node = 1, ["for"] = 3 }))
   local result = c:transaction({ "a", "b", "c" }, { timeout = 2 })
   lu.assertEquals(result.outcome, "unknown")
   lu.assertEquals(result.states[2], result.states[3])
   lu.assertTrue(next(result.blocked) == nil and c.now < 1)
   c:run(4)
   lu.assertTrue(c:check().ok)
end

function TestTransactions:test_wrong_participants()
   local c <close> = q.cluster { protocol = "2pc", nodes = 3, seed = 1 }
   lu.assertErrorMsgContains("there is no node 9 to take part; nodes are 1 to 3", function()
      c:transaction { [1] = "a", [9] = "b" }
   end)
   c:crash(2)
   local none, message, name = c:transaction { "a", "b" }
   lu.assertNil(none)
   lu.assertStrContains(message, "n2 is down and cannot take part: restart it, or leave it out; to see")
   lu.assertEquals(name, "down")
   lu.assertErrorMsgContains("1 to 128 participants, not 0", function()
      c:transaction {}
   end)
   lu.assertErrorMsgContains("transaction has no argument 'refuses'", function()
      c:transaction({ "a" }, { refuses = { 1 } })
   end)
   local raft <close> = q.cluster { nodes = 3 }
   lu.assertErrorMsgContains("raft has no transactions", function()
      raft:transaction { "a" }
   end)
end

-- A client's transaction over keys of several shards.
function TestTransactions:test_of_a_client()
   local c <close> = q.cluster { protocol = "raft", nodes = 6, shards = 3, seed = 3 }
   c:wait_leader()
   local client, other, tries = c:client(), c:client(), 0
   client:put("a", "1")
   client:put("b", "5")
   local moved = client:transact(function(t)
      tries = tries + 1
      local before = t.a
      if tries == 1 then
         other:put("a", "7")
      end
      t.a, t.b, t.c = tostring(before - 1), nil, "new"
      return t.a
   end)
   lu.assertEquals({ moved, tries }, { "6", 2 })
   lu.assertEquals({ other:get "a", other:get "b" or "gone", (other:get "c") }, { "6", "gone", "new" })
   lu.assertTrue(client:transact(function(t) t.a = t.none or "0" end))
   lu.assertEquals(client:get_many { "c", "b", "a" }, { "new", false, "0" })
   lu.assertErrorMsgContains("its own", client.transact, client, function(t) t.a = t.c .. t.a error "its own" end)
   lu.assertEquals(client:get "a", "0")
   lu.assertTrue(c:check().ok)
   lu.assertStrContains(c:balance("keys").svg, "shard 3")
end

function TestTransactions:test_results_of_work()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, shards = 2, seed = 3 }
   c:wait_leader()
   local client, other, tries, kept = c:client(), c:client(), 0, nil
   local function results(...)
      local given = table.pack(...)
      client:put("a", "old")
      local got = table.pack(client:transact(function(t)
         t.a, kept = "new", t
         return table.unpack(given, 1, given.n)
      end))
      return { got, (client:get "a") }
   end
   lu.assertEquals(results(), { table.pack(true), "new" })
   lu.assertEquals(results(nil), { table.pack(true), "new" })
   lu.assertEquals(results(false, nil, "conflict", 4), { table.pack(false, nil, "conflict", 4), "new" })
   lu.assertEquals(results(nil, true), { table.pack(true, true), "new" })
   lu.assertEquals(results(nil, false), { table.pack(true, false), "new" })
   lu.assertEquals(results(nil, 404), { table.pack(nil, 404), "old" })
   lu.assertEquals(results(nil, "why"), { table.pack(nil, "why"), "old" })
   lu.assertErrorMsgContains("has ended", function() kept.a = "late" end)
   lu.assertErrorMsgContains("has ended", function() return kept.a end)
   lu.assertErrorMsgContains("cannot list", client.transact, client, function(t) return pairs(t) end)
   lu.assertTrue(client:transact(function(t) -- a failure after inconsistent reads is a conflict
      local a = t.a
      tries = tries + 1
      if tries == 1 then
         other:transact(function(u) u.a, u.b = "same", "same" end)
      end
      if a ~= t.b then
         return nil, "they differ"
      end
   end))
   lu.assertEquals(tries, 2)
end

function TestTransactions:test_assigning_false_is_refused_and_deletes_nothing()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 3 }
   local client = c:client()
   client:transact(function(t) t.a, t.b = "1", nil return false end)
   lu.assertErrorMsgContains("assign nil to delete", client.transact, client, function(t) t.b = "2" t.a = false end)
   lu.assertEquals(client:get_many { "a", "b" }, { "1", false })
end

function TestTransactions:test_false_and_a_reason_writes_nothing()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 3 }
   local client = c:client()
   client:put("balance", "5")
   lu.assertEquals({ client:transact(function(t) t.balance = "-5" return false, "why" end) }, { false, "why" })
   lu.assertEquals(client:get "balance", "5")
   lu.assertEquals({ client:transact(function(t) t.balance = "4" return false, true end) }, { false, true })
   lu.assertFalse(client:transact(function(t) t.balance = t.balance - 1 return false end))
   lu.assertEquals(client:get "balance", "3")
end

os.exit(lu.LuaUnit.run())
