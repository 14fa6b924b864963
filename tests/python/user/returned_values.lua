-- The Lua half of test_returned_values.py. Returns a function that prints the result of each case.
local q = require "quorate"

local function protocol(role, f, first, later)
   local Flips = { name = "Flips", judged_by = "", fault_model = { crashes = "0" }, settle = 0.1 }
   Flips[role] = { it = role == "leads_to" and { function() return true end, f } or f }
   function Flips:set(ok)
      self.ok, self.leader, self.decided, self.value = ok, ok and 1 or nil, ok and "v" or nil, ok and "v" or ""
   end
   function Flips:is_ok() return self.ok end
   function Flips:check() assert(self.ok) end
   function Flips:on_start() self:set(first) end
   function Flips:on_propose(_, ticket)
      self.asked = true
      self:set(later)
      self:reply(ticket)
   end
   return Flips
end

local tools = {}

function tools.run(class)
   local c <close> = q.cluster { class, nodes = 1 }
   assert(c:propose "a")
   c:run(0.3)
   return c:check()
end

function tools.explore(class)
   return q.explore { protocol = class, nodes = 1, proposals = { "a" } }
end

function tools.campaign(class)
   return q.campaign { class, seeds = 1, first = 1, nodes = 1, events = 20 }
end

return function(of_state, of_step, cases)
   local core = require "quorate.core"
   for _, case in ipairs(core.json_decode(cases)) do
      local tool, role, first, later = table.unpack(case)
      local done, result = pcall(tools[tool], protocol(role, role == "steps" and of_step or of_state, first, later))
      local reached = done and (result.sometimes or {}).it or false
      local warnings = table.concat(done and result.warnings or {}, "\n")
      print(core.json_encode { done and result.verdict or "refused", reached, tostring(result), warnings })
   end
end
