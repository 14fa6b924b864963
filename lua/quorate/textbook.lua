--- Two of the classics of docs/protocols/classics.md, each with its specification and one known mistake. They send the
--- same messages as the Python classes of these names, which have the papers.
--- Raft, Paxos and TwoPhaseCommit have one function for each rule, which you can change (docs/guides/change.md).
local textbook = {
   Raft = require "quorate.textbook.raft",
   Paxos = require "quorate.textbook.paxos",
   TwoPhaseCommit = require "quorate.textbook.two_phase_commit",
}

--- A copy of a protocol with one known mistake.
local function mistaken(protocol, name, violates)
   local copy = {}
   for key, value in pairs(protocol) do
      copy[key] = value
   end
   copy.name, copy.violates, textbook[name] = name, violates, copy
   return copy
end

-- Ricart and Agrawala (1981). A proposal asks for the critical section, and is answered when the node leaves it.

local RicartAgrawala = {
   name = "RicartAgrawala",
   fault_model = { links = "reliable", crashes = "0" },
   judged_by = "mutual-exclusion",
   eventually = {},
   sometimes = {},
   deadlock = true,
   bounds = { nodes = 3, proposals = { "a", "b", "c" }, timeouts = 3 },
}
textbook.RicartAgrawala = RicartAgrawala

function RicartAgrawala.eventually.all_served(nodes)
   for _, node in pairs(nodes) do
      if node.requesting then
         return false
      end
   end
   return true
end

--- Two nodes request with the same sequence number.
function RicartAgrawala.sometimes.tied(nodes)
   local taken = {}
   for _, node in pairs(nodes) do
      if node.requesting and taken[node.number] then
         return true
      end
      taken[node.number] = taken[node.number] or node.requesting
   end
   return false
end

function RicartAgrawala:on_start()
   self.number, self.highest, self.outstanding = 0, 0, 0
   self.requesting, self.deferred, self.tickets = false, {}, {}
end

function RicartAgrawala:on_propose(_, ticket)
   table.insert(self.tickets, ticket)
   if not self.requesting then
      self.requesting, self.number, self.outstanding = true, self.highest + 1, #self.peers
      self:send_all { "request", self.number }
      self:enter_if_allowed()
   end
end

function RicartAgrawala:on_message(sender, message)
   local kind, number = table.unpack(message)
   if kind == "reply" then
      self.outstanding = self.outstanding - 1
      return self:enter_if_allowed()
   end
   self.highest = math.max(self.highest, number)
   if self.requesting and self:goes_first(number, sender) then
      self.deferred[sender] = true
   else
      self:send(sender, { "reply" })
   end
end

function RicartAgrawala:goes_first(number, sender)
   return self.number < number or self.number == number and self.id < sender
end

function RicartAgrawala:enter_if_allowed()
   if self.outstanding == 0 then
      self:note_enter()
      self:set_timer("leave", "2ms")
   end
end

function RicartAgrawala:on_timer()
   self:note_leave()
   for _, peer in ipairs(self.peers) do
      if self.deferred[peer] then
         self:send(peer, { "reply" })
      end
   end
   for _, ticket in ipairs(self.tickets) do
      self:reply(ticket)
   end
   self.requesting, self.deferred, self.tickets = false, {}, {}
end

--- The mistake: ids do not break a tie. Two nodes with the same number reply to each other, and both enter.
local WithoutTieBreak = mistaken(RicartAgrawala, "RicartAgrawalaWithoutTieBreak", "mutual-exclusion")

function WithoutTieBreak:goes_first(number)
   return self.number < number
end

-- The alternating bit (Bartlett, Scantlebury and Wilkinson 1969). n1 sends the proposals to n2, one at a time.

local SENDER <const>, RECEIVER <const> = 1, 2

local AlternatingBit = {
   name = "AlternatingBit",
   fault_model = { links = "fifo", crashes = "0" },
   judged_by = "",
   invariants = {},
   eventually = { all_acknowledged = function(nodes) return not nodes[SENDER].ticket end },
   sometimes = { bit_used_again = function(nodes) return #nodes[RECEIVER].delivered > 2 end },
   bounds = { nodes = 2, proposals = { "a", "b", "c" }, timeouts = 3 },
}
textbook.AlternatingBit = AlternatingBit

--- The receiver has all that was acknowledged, and at most the message that is not acknowledged yet.
--- Both lists only grow, and each state is checked, so it is enough to compare the last delivered value.
function AlternatingBit.invariants.once_and_in_order(nodes)
   local sender, delivered = nodes[SENDER], nodes[RECEIVER].delivered
   local lags = sender.ticket and #delivered == #sender.sent - 1
   assert(lags or #delivered == #sender.sent, "n2 has another number of messages than n1 has sent")
   assert(delivered[#delivered] == sender.sent[#delivered], "n2 has other messages than n1 has sent")
end

function AlternatingBit:on_start()
   self.bit, self.sent, self.delivered = 0, {}, {}
end

function AlternatingBit:on_propose(value, ticket)
   if self.id ~= SENDER or self.ticket then
      return self:refuse(ticket, SENDER)
   end
   self.bit, self.ticket = 1 - self.bit, ticket
   table.insert(self.sent, value)
   self:transmit()
end

function AlternatingBit:transmit()
   self:send(RECEIVER, { "data", self.bit, self.sent[#self.sent] })
   self:set_timer("resend", "20ms")
end

function AlternatingBit:on_timer()
   self:transmit()
end

function AlternatingBit:on_message(_, message)
   local kind, bit, value = table.unpack(message)
   if kind == "data" then
      if bit ~= self.bit then
         self.bit = bit
         table.insert(self.delivered, value)
      end
      self:send(SENDER, { "ack", bit })
   elseif self.ticket and self:is_current(bit) then
      self:clear_timer "resend"
      self:reply(self.ticket)
      self.ticket = nil
   end
end

function AlternatingBit:is_current(bit)
   return bit == self.bit
end

--- The mistake: any acknowledgement counts. A repeated one of the last message passes for that of the next message.
local WithoutAckBit = mistaken(AlternatingBit, "AlternatingBitWithoutAckBit", "once-and-in-order")

function WithoutAckBit.is_current()
   return true
end

return textbook
