-- The built-in judges for tables, and the checkers of recorded workloads.
local q = require "quorate"

local function has(text, part)
   assert(tostring(text):find(part, 1, true), tostring(text))
end

local LINKS = { links = "reliable", crash_recovers = false }

--- Each node delivers a message when it first sees it, and keeps their number. relays: it passes the message on.
local function flooding(judged_by, relays)
   local Flood = { name = "Flood", judged_by = judged_by, fault_model = LINKS }
   function Flood:on_start()
      self.state = { count = 0, have = {}, size = 0 }
      self:note_replica(0, {})
   end
   function Flood:on_propose(_, ticket)
      self.state.count = self.state.count + 1
      local message = self.id .. "." .. self.state.count
      self:note_broadcast(message)
      self:on_message(self.id, message)
      self:reply(ticket)
   end
   function Flood:on_message(sender, message)
      local state = self.state
      if not state.have[message] then
         state.have[message], state.size = true, state.size + 1
         if relays or sender == self.id then
            self:send_all(message)
         end
         self:note_delivery(message)
         self:note_replica(state.size, state.have)
      end
   end
   return Flood
end

local function explored(protocol, proposals, crashes)
   return q.explore { protocol = protocol, nodes = 3, proposals = proposals, crashes = crashes, anywhere = true }
end

local right = explored(flooding("reliable-broadcast convergence", true), { "a" }, 1)
assert(right.ok and right.judged["broadcast-agreement"] > 0 and right.judged.convergence > 0, tostring(right))
has(explored(flooding("reliable-broadcast"), { "a" }, 1), "broadcast-agreement is violated: at the end")
has(explored(flooding("convergence"), { "a" }, 1), "have different values")
for _, order in ipairs { "fifo", "causal", "total" } do
   has(explored(flooding(order .. "-order"), { "a", "b" }, 0), order .. "-order is violated")
end
local campaign = q.campaign { protocol = flooding("reliable-broadcast", true), seeds = 2, events = 200, nodes = 3 }
assert(campaign.ok and campaign.judged["no-duplication"] > 0, tostring(campaign))

-- Each node keeps the last value that it was given, and only the campaign's probe is replicated.
local Apart = { name = "Apart", judged_by = "convergence" }
function Apart:on_start() self:note_replica(self.stored or "") end
function Apart:on_message(_, value)
   self:persist(value)
   self:note_replica(value)
end
function Apart:on_propose(value, ticket)
   self:on_message(self.id, value)
   if value == "progress" then
      self:send_all(value)
   end
   self:reply(ticket)
end
has(q.campaign { protocol = Apart, seeds = 1, events = 200, nodes = 3 }, "have different values")

for leaves, verdict in pairs { later = "ok", at_once = "unknown", never = "violated" } do
   local Lock = { judged_by = "mutual-exclusion" }
   function Lock:on_propose(_, ticket)
      self:note_enter()
      if leaves == "at_once" then
         self:note_leave()
      end
      self.ticket = ticket
      self:set_timer("leave", 0.01)
   end
   function Lock:on_timer()
      if leaves == "later" then
         self:note_leave()
      end
      self:reply(self.ticket)
   end
   local c <close> = q.cluster { protocol = Lock, nodes = 2 }
   assert(c:propose("a", { node = 1 }) and c:propose("b", { node = 2 }))
   assert(c:check().verdict == verdict, tostring(c:check()))
end

local history = q.history.parse [[
{:process 0, :type :invoke, :f :broadcast, :value 5}
{:process 0, :type :ok, :f :broadcast, :value 5}
{:process 1, :type :invoke, :f :read, :final? true, :node "n1"}
{:process 1, :type :ok, :f :read, :value []}
]]
local lost = history:check "broadcast"
assert(not lost.ok and lost.measures["lost-count"] == 1 and lost.measures.availability == 1)
assert(lost.anomalies[1].name == "lost" and lost.anomalies[1].operations[1].node == "n1")
has(lost, "the element 5 is missing from the final read by client 1 at n1")
has(lost:explain(), "was acknowledged")

do -- A shared variable that returns to its first value is noticed.
   local Shared = { name = "Shared", judged_by = "mutual-exclusion", busy = {} }
   function Shared:on_propose(_, ticket)
      self.busy[1] = ticket
      self:note_enter()
      self:send_all "entered"
      self:set_timer("leave", 0.01)
   end
   function Shared:on_message()
      self.has_waited = self.busy[1] ~= nil
   end
   function Shared:on_timer()
      self:note_leave()
      self:reply(table.remove(self.busy))
   end
   local c <close> = q.cluster { protocol = Shared }
   assert(c:propose("a", { node = 1 }) and not Shared.busy[1])
   assert(c:check().verdict == "unknown")
   has(c:check(), "the nodes share and change the field busy")
end
