-- Clients that coordinate, from Lua.
local lu = require "luaunit"
local q = require "quorate"

TestLocks = {}

function TestLocks:test_a_wait_wakes_for_a_write_and_a_deletion()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 1 }
   local reader, writer = c:client(), c:client()
   local value, index = reader:wait("x")
   lu.assertFalse(value)
   lu.assertEquals(select(3, reader:wait("x", index, { timeout = "2s" })), "timeout")
   local waiting = reader:start_wait("x", index)
   writer:put("x", "1")
   value, index = waiting:result()
   lu.assertEquals(value, "1")
   writer:delete("x")
   lu.assertFalse((reader:wait("x", index)))
   lu.assertTrue(c:check().ok)
end

function TestLocks:test_prefixes_and_bound_keys()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 1 }
   local client = c:client()
   local lock = client:lock("worker", { ttl = 1 })
   client:put("a/1", "bound", { lock = lock })
   client:put("a/2", "plain")
   client:put("b", "other")
   lu.assertEquals(client:scan { prefix = "a/", limit = 1 }, { { "a/1", "bound" } })
   local _, index = client:wait { prefix = "a/" }
   lu.assertEquals({ client:wait { prefix = "a/", since = index } }, { false, index + 1 })
   lu.assertEquals(client:scan { prefix = "a/" }, { { "a/2", "plain" } })
   lu.assertEquals(select(3, client:put("a/1", "late", { lock = lock })), "fenced")
   lu.assertEquals(select(3, client:delete { prefix = "a/", token = lock.token }), "fenced")
   lu.assertEquals(client:delete { prefix = "a/" }, 1)
   lu.assertErrorMsgContains("empty prefix", client.delete, client, { prefix = "" })
   lu.assertErrorMsgContains("not both", client.delete, client, "b", { prefix = "b" })
   lu.assertErrorMsgContains('wait { prefix = "a/" }', client.wait, client, "a/", { prefix = true })
   lu.assertErrorMsgContains("client:lock", client.put, client, "b", "1", { lock = "worker" })
   lu.assertError(client.delete, client, {})
   lu.assertEquals(client:scan(), { { "b", "other" } })
end

function TestLocks:test_locks_lists_the_holders()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 1 }
   local first, second = c:client(), c:client()
   lu.assertEquals(first:locks(), {})
   local lock = first:lock("door", { ttl = 2 })
   second:start_lock("door")
   c:run(0.1)
   lu.assertEquals(first:locks(), { { name = "door", owner = "c1", token = lock.token, ttl = 2, waiters = 1 } })
end

function TestLocks:test_a_lock_is_kept_released_and_fenced()
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 1 }
   local first, second = c:client(), c:client()
   local token
   do
      local lock <close> = first:lock("door", { ttl = "300ms" }):keep()
      token = lock.token
      lu.assertEquals(select(3, second:lock("door", { timeout = "2s" })), "timeout")
      lu.assertTrue(lock.held and lock:renew() and first:put("x", "1", { token = token }))
   end
   local lock = second:lock("door", { ttl = "300ms", timeout = 0 })
   lu.assertTrue(lock.token > token)
   lu.assertEquals(select(3, first:put("x", "2", { token = token })), "fenced")
   c:run("1s")
   lu.assertEquals({ lock.held, lock.left, (lock:release()) }, { false, 0, false })
   lu.assertTrue(c:check().ok)
end

function TestLocks:test_the_collector_frees_dropped_results_and_ends_no_wait()
   local c <close> = q.cluster { protocol = "raft", nodes = 1, runtime = "live", timeout = 120 }
   local waiting = c:client():start_wait("k", select(2, c:client():wait("k")))
   local ticket = c:client():start("get", "k").ticket
   collectgarbage()
   local client = c:client()
   client:put("k", "v")
   lu.assertEquals(waiting:result(), "v")
   for _ = 1, 1100 do -- more than the results that the core keeps
      client:get("k")
   end
   lu.assertStrContains(tostring(select(2, pcall(function() assert(c:_result(ticket)) end))), "no longer stored")
end

function TestLocks:test_delete_and_cas_name_their_error()
   local c <close> = q.cluster { seed = 1 }
   local client = c:client()
   local expired = { token = client:lock("door", { ttl = 0.1 }).token }
   c:run(1)
   lu.assertEquals(select(3, client:delete("x", expired)), "fenced")
   lu.assertEquals(select(3, client:cas("x", nil, "1", expired)), "fenced")
end

TestInterrupts = {}

--- Calls `work` with the interpreter's error for Ctrl-C at the first line of the function `where`.
local function interrupted(where, work)
   debug.sethook(function()
      if debug.getinfo(2, "f").func == where then
         debug.sethook()
         error "interrupted!"
      end
   end, "l")
   local done, raised = pcall(work)
   debug.sethook()
   lu.assertFalse(done)
   lu.assertStrContains(raised, "interrupted!")
end

function TestInterrupts:test_ctrl_c_in_the_release_ends_the_renewals()
   local c <close> = q.cluster { protocol = "raft", nodes = 1 }
   local client = c:client()
   interrupted(require "quorate.arguments".named, function()
      local hook, mask = debug.gethook()
      debug.sethook()
      local _ <close> = client:lock("a", { ttl = 1 }):keep()
      debug.sethook(hook, mask)
   end)
   c:run(3)
   lu.assertEquals(client:locks(), {})
end

TestInterrupts.test_ctrl_c_in_the_constructor_ends_the_nodes = require "slow"(function()
   local folder = os.tmpname()
   os.remove(folder)
   local function open()
      return assert(q.cluster { protocol = "raft", nodes = 1, runtime = "live", disk = "folder", data = folder })
   end
   collectgarbage "stop"
   interrupted(require "quorate.results".through, open)
   open():close()
   collectgarbage "restart"
   os.execute(("rm -r %q"):format(folder))
end)

os.exit(lu.LuaUnit.run())
