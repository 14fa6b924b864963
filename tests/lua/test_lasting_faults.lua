-- With `lasting_faults`, a connected quorum must make progress while the other faults last.
local q = require "quorate"

-- A node answers once a peer has echoed its request. n2 and n3 take proposals only while n1 is silent.
local function campaign(lasting)
   local Follows = { name = "Follows", judged_by = "", fault_model = { lasting_faults = lasting } }
   function Follows:on_start()
      self.silent = 0
      self:set_timer("beat", 0.1)
   end
   function Follows:on_timer()
      self.silent = self.silent + 1
      if self.id == 1 then self:send_all { "beat" } end
      self:set_timer("beat", 0.1)
   end
   function Follows:on_propose(_, ticket)
      if self.silent > 5 then self:send_all { "ask", ticket } end
   end
   function Follows:on_message(sender, message)
      if message[1] == "beat" then
         self.silent = 0
      elseif message[1] == "ask" then
         self:send(sender, { "echo", message[2] })
      else
         self:reply(message[2])
      end
   end
   return assert(q.campaign { protocol = Follows, nodes = 3, seeds = 80, events = 1 })
end

assert(#campaign(false).stuck == 0)
assert(campaign(true).stuck[1].text:find "although n2 and n3 ran and were connected. These faults lasted: n1")
