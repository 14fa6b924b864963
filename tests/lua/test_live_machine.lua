-- State machines of the user's own in Lua, live: in the nodes' interpreters, and by hand.
local core = require "quorate.core"
local lu = require "luaunit"
local q = require "quorate"

TestLiveMachine = {}

local Sum = { name = "sum", version = 3, state = { total = 0, count = 0 } }

function Sum:apply(_, command)
   if command == "raise" then
      error "it was told to"
   end
   self.state = { total = self.state.total + command, count = self.state.count + 1 }
   return tostring(self.state.total)
end

function Sum:query()
   return self.state.total .. " in " .. self.state.count
end

function TestLiveMachine:test_snapshots_keep_shared_variables()
   local Orders, calls = { orders = {}, query = function() end }, 0
   function Orders:apply(_, command)
      table.insert(self.orders, command)
      calls = calls + 1
      return #self.orders .. " " .. calls
   end
   local c <close>, why, what = q.cluster {
      machine = Orders, runtime = "live", transport = "ipc", snapshot_threshold = 10, timeout = 120,
   }
   lu.skipIf(what == "unsupported", why)
   local client = assert(c, why):client()
   for count = 1, 29 do
      if count == 25 then
         c:crash "all"
         c:restart "all"
      end
      lu.assertEquals(client:call "nail", count .. " " .. count)
   end
end

-- Each command counts once, whichever node is killed. A wiped node gets everything back from a snapshot.
function TestLiveMachine:test_lives_dies_and_comes_back()
   local c <close>, why, what = q.cluster {
      machine = Sum, runtime = "live", transport = "ipc", snapshot_threshold = 10, snapshot_keep = 2, timeout = 120,
   }
   lu.skipIf(what == "unsupported", why)
   local client = assert(c, why):client()
   for i = 1, 40 do
      if i == 10 then
         c:crash "leader"
      elseif i == 20 then
         c:restart "all"
         c:crash("follower", { disk = "wiped" })
         c:restart "all"
      end
      lu.assertEquals(tonumber(assert(client:call(tostring(i)))), i * (i + 1) // 2)
   end
   lu.assertEquals(client:call("", { read = true }), "820 in 40")
   lu.assertTrue(assert(c:check()).ok)
   c:propose_later "raise"
   assert(c:run_until(function() return c.tracebacks[1] end))
   lu.assertStrContains(c.tracebacks[1], "it was told to")
   lu.assertStrContains(c.tracebacks[1], "stack traceback")
end

-- Threads are refused, with what to do.
function TestLiveMachine:test_threads()
   lu.assertErrorMsgContains('use transport="tcp"', q.cluster, { machine = Sum, runtime = "live" })
end

local SERVE = [[
local q = require "quorate"
local Last = { name = "last", state = "", version = tonumber(arg[2]) }
function Last:migrate(version)
   self.state = self.state .. version
end
function Last:apply(_, command)
   local before = self.state
   self.state = command
   return command == "odd" and command.odd.odd or before
end
function Last:query()
   return self.state
end
assert(q.serve(arg[1], 1, { machine = Last }))
print "served"
]]

-- One node, which is a cluster: this program's machine on the node's thread, until a client stops it. It skips a
-- command that fails, and its next version takes over the data.
function TestLiveMachine:test_by_hand()
   local program = core.node_program()
   lu.skipIf(not program, "there is no quorate-node")
   local folder = os.tmpname()
   os.remove(folder)
   assert(os.execute("mkdir " .. folder))
   local file, script = folder .. "/cluster.toml", folder .. "/serve.lua"
   for path, text in pairs {
      [file] = string.format('[cluster]\nname = "lua"\ntimeout = "120s"\n[node.1]\nendpoint = "ipc://%s/n1"\n', folder),
      [script] = SERVE,
   } do
      local out <close> = assert(io.open(path, "w"))
      out:write(text)
   end
   assert(os.execute(string.format("%q format %s 1 >/dev/null", program, file)))
   local function serve(version)
      return assert(io.popen(string.format("timeout 600 %q %s %s %d 2>&1", arg[-1], script, file, version)))
   end
   local function stop(r, node)
      assert(r:stop(1))
      lu.assertStrContains(node:read "a", "served")
      assert(node:close())
   end
   local node = serve(1)
   local r <close> = assert(q.connect(file))
   local client = r:client()
   lu.assertEquals(client:call("one"), "")
   lu.assertEquals(client:call("two"), "one")
   local answer, message = client:call("odd")
   lu.assertNil(answer)
   lu.assertStrContains(message, "all nodes skipped this command")
   lu.assertEquals(client:call("", { read = true }), "two")
   lu.assertErrorMsgContains("which has no operation put", client.put, client, "x", "1")
   lu.assertErrorMsgContains("part of the key-value store", client.lock, client, "x")
   stop(r, node)
   node = serve(2)
   repeat
      answer = client:call("", { read = true })
   until answer ~= "two"
   lu.assertEquals(answer, "two1")
   stop(r, node)
   os.execute("rm -rf " .. folder)
end

os.exit(lu.LuaUnit.run(), true)
