-- Protocols of the user's own in Lua: registers with typed operations, Byzantine nodes, and a thousand nodes.
local lu = require "luaunit"
local q = require "quorate"

TestScriptKinds = {}

--- Each node has a register of its own.
local Local = { name = "Local" }

function Local:on_read(ticket) self:reply(ticket, self.state) end

function Local:on_write(value, ticket) self:on_cas(self.state, value, ticket) end

function Local:on_cas(expected, value, ticket)
   local same = expected == self.state
   self.state = same and value or self.state
   self:reply(ticket, same)
end

local function verdicts(c)
   local found = {}
   for _, property in ipairs(c:check().properties) do
      found[property.name] = property.verdict
   end
   return found
end

function TestScriptKinds:test_a_function_without_a_ticket_makes_no_register()
   local c <close> = q.cluster { protocol = { name = "Old", on_write = function(_, _sender, _message) end } }
   lu.assertNotNil(verdicts(c).agreement)
end

function TestScriptKinds:test_the_ticket_may_have_any_name()
   local Renamed = { on_read = function(own, request) own:reply(request, own.state) end }
   function Renamed.on_write(own, value, request)
      own.state = value
      own:reply(request)
   end
   lu.assertFalse(q.campaign { protocol = Renamed, seeds = 2, events = 500 }.ok)
end

function TestScriptKinds:test_a_client_reads_writes_and_swaps()
   local c <close> = q.cluster { protocol = Local, nodes = 1 }
   local client = c:client()
   lu.assertNil(client:read())
   lu.assertFalse(client:cas("", "", "a"))
   lu.assertTrue(client:cas("", nil, ""))
   lu.assertEquals(client:read(), "")
   assert(client:write "b")
   lu.assertEquals(client:read(), "b")
   lu.assertEquals(c:load({ operations = 100 }).ok, 100)
   lu.assertEquals(verdicts(c), { linearizability = "ok" })
end

function TestScriptKinds:test_copies_are_not_linearizable()
   local c <close> = q.cluster { protocol = Local, nodes = 3 }
   c:load { operations = 100 }
   lu.assertEquals(verdicts(c), { linearizability = "violated" })
   lu.assertEquals(q.grade(Local, { seeds = 1, events = 100 }).hints, {})
end

local Trusting = { name = "Trusting" }

function Trusting:on_propose(value, ticket)
   self:send(#self.peers + 1 - (self.id > #self.peers and 1 or 0), value)
   self:reply(ticket)
end

function Trusting:on_message(sender, value)
   if not self.state then
      self.state = sender
      self:decide(1, value)
   end
end

local Impostor = { name = "Impostor", on_message = function() end }

function Impostor:on_start()
   self.id = 2
   self:decide(1, "nobody proposed this")
   self:set_timer("lie", 0.1)
end

function Impostor:on_timer() self:send(3, "x") end

function TestScriptKinds:test_a_byzantine_node_forges_no_sender_and_is_not_judged()
   local c <close> = q.cluster { protocol = Trusting, nodes = 1000, byzantine = { [999] = Impostor } }
   assert(c:propose "x")
   c:run(1)
   lu.assertEquals({ c:state(3), c:state(1000) }, { 999, 1 })
   lu.assertEquals(verdicts(c), { agreement = "ok", validity = "ok", integrity = "ok" })
end

function TestScriptKinds:test_a_saved_run_has_its_byzantine_nodes()
   local function honest_only(run)
      lu.assertNil(run:states()[4])
      return "so that the run is saved"
   end
   local found = q.campaign {
      protocol = Trusting, byzantine = { [4] = Impostor }, seeds = 1, events = 100,
      properties = { honest = honest_only },
   }
   local run = found.violations[1].run
   local c <close> = q.replay(run)
   lu.assertEquals({ c.hash, c:status().nodes[4].role }, { run.hash, "byzantine" })
end

function TestScriptKinds:test_bad_input()
   for says, given in pairs {
      ["needs a protocol of your own"] = { byzantine = { Impostor } },
      ["maps ids of nodes to protocols"] = { protocol = Trusting, byzantine = { 4 } },
      ["has only 3 nodes"] = { protocol = Trusting, byzantine = { [4] = Impostor } },
      ["between 1 and 1000"] = { protocol = Trusting, nodes = 1001 },
      ["but no read"] = { protocol = { on_write = Local.on_write } },
   } do
      lu.assertErrorMsgContains(says, q.cluster, given)
   end
end

os.exit(lu.LuaUnit.run(), true) -- closes the state, so that what leaks is seen
