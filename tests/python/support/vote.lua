-- vote.py in Lua.
local Vote = { name = "Vote" }

function Vote:on_start()
   self.voters = {}
end

function Vote:on_propose(value, ticket)
   if not self.vote then
      self.vote, self.voters = value, { self.id }
      self:send_all { "ask", value }
   end
   self:reply(ticket, self.vote)
end

function Vote:on_message(sender, message)
   local kind, value = table.unpack(message)
   if kind == "ask" and not self.vote then
      self.vote = value
      self:send(sender, { "yes", value })
      self:set_timer("forget", 1.0)
   elseif kind == "yes" then
      table.insert(self.voters, sender)
      if #self.voters == (#self.peers + 1) // 2 + 1 then
         self:decide(1, value)
      end
   end
end

function Vote:on_timer()
   self.vote = nil
end

return Vote
