-- Fields that a protocol declares durable.
local lu = require "luaunit"
local q = require "quorate"

local function restarted(c)
   assert(c:crash(1))
   assert(c:restart(1))
   return c:state(1)
end

--- A proposal is a Lua expression for the next `state`.
local function keeper(durable)
   local Keeps = { judged_by = "", durable = durable }
   function Keeps:on_propose(value, ticket)
      self.state = assert(load("return " .. value))()
      self:reply(ticket)
   end
   return Keeps
end

TestDurable = {}

function TestDurable:test_each_value_is_restored()
   local Keeps = keeper { "state" }
   function Keeps:init()
      self.state = { "first" }
   end
   local c <close> = assert(q.cluster { protocol = Keeps, nodes = 1 })
   lu.assertEquals(restarted(c), { "first" })
   for _, value in ipairs { "{ 1, 2 }", "{ 1, 2, 3 }", "{ 1, [3] = 3 }", "{ a = 1 }", "{}", "{ 7 }", "false", "nil" } do
      assert(c:propose(value))
      local twin <close> = assert(c:fork())
      lu.assertEquals(twin:state(1), load("return " .. value)())
      lu.assertEquals(restarted(c), load("return " .. value)())
   end
end

function TestDurable:test_another_use_of_the_name_saves_nothing()
   for _, durable in ipairs { true, {}, { state = true }, { "orders" } } do
      local c <close> = assert(q.cluster { protocol = keeper(durable), nodes = 1 })
      assert(c:propose "1")
      lu.assertNil(restarted(c))
   end
end

function TestDurable:test_a_protocol_that_persists_these_fields_itself_keeps_doing_so()
   local Own = { judged_by = "", durable = { "state" } }
   function Own:on_start()
      self.state = self.stored
   end
   function Own:on_propose(value, ticket)
      self:persist(self.durable[1])
      self.state = value
      self:reply(ticket)
   end
   local c <close> = assert(q.cluster { protocol = Own, nodes = 1 })
   assert(c:propose "lost")
   lu.assertEquals(restarted(c), "state")
end

os.exit(lu.LuaUnit.run())
