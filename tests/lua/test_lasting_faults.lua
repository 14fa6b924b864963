-- With `lasting_faults`, a connected quorum must make progress while the other faults last.
local q = require "quorate"

-- Only n1 answers, and only once a peer has echoed its request.
local function campaign(lasting)
   local Echoes = { name = "Echoes", judged_by = "", fault_model = { never_fail = { 1 }, lasting_faults = lasting } }
   function Echoes:on_propose(_, ticket)
      if self.id == 1 then self:send_all { "ask", ticket } end
   end
   function Echoes:on_message(sender, message)
      if message[1] == "ask" then
         self:send(sender, { "echo", message[2] })
      else
         self:reply(message[2])
      end
   end
   return assert(q.campaign { protocol = Echoes, nodes = 3, seeds = 40, events = 1 })
end

assert(#campaign(false).stuck == 0)
assert(campaign(true).stuck[1].text:find "although n2 and n3 ran and were connected. These faults lasted: n1")
