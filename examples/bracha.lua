-- Bracha's reliable broadcast: of 3f + 1 nodes, f Byzantine ones cannot split the others, and f + 1 can.
local q = require "quorate"

-- Node 1 broadcasts one value. No two honest nodes deliver different values, even if node 1 lies.
local Bracha = { name = "Bracha", state = { echo = {}, ready = {} } } -- the first value of each node
Bracha.fault_model = { crashes = "0" } -- for campaigns: honest nodes persist nothing, and do not crash

function Bracha:on_propose(value, ticket)
   if self.id ~= 1 then
      return self:refuse(ticket, 1)
   end
   self:broadcast("initial", value)
   self:reply(ticket)
end

function Bracha:broadcast(kind, value)
   if kind == "initial" or not self.state[kind][self.id] then -- one echo and one ready
      self:send_all { kind, value }
      self:on_message(self.id, { kind, value })
   end
end

local function count(said, value)
   local found = 0
   for _, one in pairs(said) do
      found = found + (one == value and 1 or 0)
   end
   return found
end

function Bracha:on_message(sender, message)
   local state, kind, value = self.state, table.unpack(message)
   if kind == "initial" then
      return sender == 1 and self:broadcast("echo", value)
   end
   state[kind][sender] = state[kind][sender] or value
   local echoes, readies, n = count(state.echo, value), count(state.ready, value), #self.peers + 1
   local f = (n - 1) // 3
   if 2 * echoes > n + f or readies > f then
      self:broadcast("ready", value)
   end
   if readies > 2 * f and not state.delivered then
      state.delivered = value
      self:decide(1, value)
   end
end

-- Byzantine nodes collude: in every phase they tell odd ids "attack", and even ids "retreat".
local Liar = { name = "Liar", on_message = function() end }

function Liar:on_propose(_, ticket)
   for _, peer in ipairs(self.peers) do
      for _, kind in ipairs { "initial", "echo", "ready" } do
         self:send(peer, { kind, peer % 2 == 1 and "attack" or "retreat" })
      end
   end
   self:reply(ticket)
end

local function broadcast(byzantine)
   local c <close> = q.cluster { protocol = Bracha, nodes = 7, byzantine = byzantine }
   for node = 1, #byzantine do
      c:propose_later("attack", { node = node })
   end
   assert(c:propose("retreat", { node = 1 })) -- honest nodes may deliver only what was proposed
   c:run(1)
   return c:check()
end

print(broadcast { Liar, Liar }) -- nodes 1 and 2
print("f + 1 = 3 Byzantine nodes of 7: " .. broadcast({ Liar, Liar, Liar }).properties[1].text)
print "This violation is on purpose, so `quorate run` exits with 1."
