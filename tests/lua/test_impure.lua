-- Results say when a handler calls the real clock or math.random.
local lu = require "luaunit"
local q = require "quorate"

local function checked(handler)
   local c = q.cluster { protocol = { judged_by = "", on_start = handler, on_message = function() end } }
   c:run(1)
   return tostring(c:check()), c
end

TestImpure = {}

function TestImpure.test_a_clock_under_another_name()
   local now = os.time
   local said, c = checked(function(self)
      self.heard = now()
   end)
   lu.assertStrMatches(said, ".*with os.time%(%).*use self:now%(%)\n  test_impure.lua, line %d+: self.heard = now.*")
   lu.assertNotStrContains(said, "second run")
   lu.assertStrContains(c.trace:svg(), "os.time()")
   lu.assertStrContains(checked(function() return os.clock() end), "os.clock()")
   lu.assertStrContains(checked(function() pcall(os.date, "*t") end), "os.date()")
end

function TestImpure.test_a_run_that_does_not_repeat_has_a_caveat()
   local said, c = checked(function(self) self:send_all(math.random()) end)
   lu.assertStrContains(said, "use self:random()")
   lu.assertEquals(c:check().caveats[1].kind, "not-repeatable")
end

function TestImpure.test_logs_and_conversions_do_not_count()
   local said = checked(function(self)
      self.all = { os.date(), os.date "%H", os.date("*t", 0), os.time { year = 2000, month = 1, day = 1 } }
      self:send_all { self:random(), self:now() }
   end)
   lu.assertNotStrContains(said, "warning")
end

os.exit(lu.LuaUnit.run())
