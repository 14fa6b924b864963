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

--- Returns the value after some part of it has changed, in place if that is possible.
local function changed(value, draw, depth)
   local items = { 0, 1, 1.0, true, false, "x", ("long"):rep(draw(30)), {}, { 1, "a" }, { k = { 2 } } }
   if type(value) ~= "table" or depth > 3 or draw(60) == 1 then
      return items[draw(#items)]
   end
   local how, key = draw(10), draw(3) == 1 and "k" .. draw(3) or draw(4)
   if how <= 3 then
      key = 1
      while value[key] ~= nil do
         key = key + 1
      end
   end
   value[key] = (how < 7 or nil) and changed(value[key], draw, depth + 1)
   return value
end

local function change(value, seed)
   return changed(value, function(count)
      seed = (seed * 6364136223846793005 + 1442695040888963407)
      return (seed >> 33) % count + 1
   end, 0)
end

function TestDurable:test_any_sequence_of_changes_in_place_is_restored()
   local Changes, model, encode = { judged_by = "", durable = { "state" } }, nil, require("quorate.core").plain_encode
   function Changes:on_propose(seed, ticket)
      self.state = change(self.state, tonumber(seed))
      self:reply(ticket)
   end
   local c <close> = assert(q.cluster { protocol = Changes, nodes = 1, seed = 1 })
   for seed = 1, 1500 do
      model = change(model, seed)
      local twin <close> = seed % 7 == 0 and assert(c:fork()) or nil
      assert(c:propose(tostring(seed)))
      if twin then -- it has to read its node anew, and must write the same record
         assert(twin:propose(tostring(seed)))
         lu.assertEquals(twin.hash, c.hash)
      end
      if seed % 11 == 0 then
         lu.assertEquals(encode(restarted(c)), encode(model))
      end
      collectgarbage "step"
   end
end

function TestDurable:test_a_wrong_declaration_is_refused()
   for _, durable in ipairs { true, "state", { state = true } } do
      lu.assertErrorMsgContains("names the fields that survive", q.cluster, { protocol = keeper(durable) })
   end
   local Late = keeper { "vote", "total" }
   function Late:init()
      self.vote = nil
   end
   function Late:on_start()
      self.total = 0
   end
   local says = "has 'total', which neither the protocol nor its init sets"
   lu.assertStrContains(select(2, q.cluster { protocol = Late }), says)
   lu.assertStrContains(select(2, q.campaign { protocol = Late, seeds = 1, jobs = 1 }), says)
   lu.assertErrorMsgContains(says, q.explore, { protocol = Late, proposals = { "a" } })
end

local function failure_of(on_start)
   local Odd = keeper { "state" }
   Odd.on_start = on_start
   return select(2, q.cluster { protocol = Odd, nodes = 1 })
end

function TestDurable.test_what_cannot_be_saved_crashes_the_node()
   lu.assertStrContains(failure_of(function(self) self:persist(1) end), "cannot be used beside `durable`")
   lu.assertStrContains(failure_of(function(self)
      self.state = { 1, 2 }
      self:send(1, "read now")
      self.state[3] = print
   end), "self.state[3] is a function")
   lu.assertStrContains(failure_of(function(self)
      self.state = ("x"):rep(1000)
      for _ = 1, 40 do
         self.state = { self.state, self.state }
      end
   end), "may have 64 MiB")
end

function TestDurable.test_a_wrong_range_of_a_timer_is_an_error()
   lu.assertStrContains(failure_of(function(self) self:set_timer("t", "2..1") end), "ends before it begins")
end

os.exit(lu.LuaUnit.run())
