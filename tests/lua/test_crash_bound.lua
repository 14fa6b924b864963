-- With `recovers_from_peers`, a restarted node is down until it reports a role.
local q = require "quorate"

local function campaign(reports)
   local Recovers = { name = "Recovers", fault_model = { recovers_from_peers = true } }
   function Recovers:on_start()
      self:set_timer("recovered", 0.2)
   end
   function Recovers:on_timer()
      if reports then self:become "follower" end
   end
   function Recovers:on_propose(_, ticket)
      self:reply(ticket)
   end
   return assert(q.campaign { protocol = Recovers, nodes = 3, seeds = 9, events = 1 })
end

assert(#campaign(true).stuck == 0)
assert(campaign(false).stuck[1].text:find "was still recovering")

-- With crashes "0" and `all_may_crash`, nodes crash, and all of them run in the liveness test.
local Any = { name = "Any", judged_by = "", fault_model = { crashes = "0", all_may_crash = true } }
function Any:on_propose(_, ticket)
   self:reply(ticket)
end
local result = assert(q.campaign { protocol = Any, nodes = 3, seeds = 3, events = 1 })
assert(result.ok and result.faults.crash > 0)
