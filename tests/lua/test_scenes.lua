-- Scenes keep timers punctual, unless the fault model allows late ones.
local q = require "quorate"

local function deadline(late_timers)
   local Deadline = { name = "Deadline", judged_by = "", fault_model = { late_timers = late_timers, pause = false } }
   function Deadline:on_start()
      self.due = self:now() + 0.1 * self.id
      self:set_timer("greet", 0.1 * self.id)
   end
   function Deadline:on_timer()
      self:send_all { "hello" }
      self:on_start()
   end
   function Deadline:on_message()
      assert(self:now() < self.due + 0.001, "a message has overtaken a timer")
   end
   local steps = {}
   for i = 1, 12 do
      steps[i] = { at = 0, ["do"] = "scene", node = i % 3 + 1, others = { (i + 1) % 3 + 1 }, upsets = 4, habits = i }
   end
   return assert(q.campaign { protocol = Deadline, nodes = 3, seeds = 3, events = 1, plan = { directives = steps } })
end

assert(#deadline(false).violations == 0)
assert(#deadline(true).violations == 3)
