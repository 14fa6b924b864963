-- A custom protocol's writes and voters, and the faults that a campaign counts.
local q = require "quorate"

local function has(text, part)
   assert(tostring(text):find(part, 1, true), tostring(text))
end

local function explored(protocol, proposals)
   return q.explore { protocol = protocol, nodes = 1, proposals = proposals, crashes = 1 }
end

for writes, verdict in pairs { [true] = "ok", [false] = "violated" } do
   local Set = { name = "Set", judged_by = "convergence" }
   function Set:on_start()
      self.state = self.stored or {}
      self:note_replica(self.state, { #self.state })
   end
   function Set:on_propose(value, ticket)
      table.insert(self.state, value)
      if writes then
         self:persist(self.state)
      end
      self:note_replica(self.state, { #self.state })
      self:reply(ticket)
   end
   assert(explored(Set, { "a", "b" }).properties["strong-convergence"] == verdict)
end

local function two_writes(atomic)
   local Two = { name = "Two", judged_by = "", fault_model = { atomic_writes = atomic } }
   function Two:on_start()
      assert(self.stored ~= "half", "only one write is on disk")
   end
   function Two:on_propose(_, ticket)
      self:persist("half")
      self:persist("whole")
      self:reply(ticket)
   end
   return Two
end

has(explored(two_writes(true), { "a" }), "set `atomic_writes` to false")
local torn = explored(two_writes(false), { "a" })
assert(torn.properties["no-exception"] == "violated" and torn.confirmed, tostring(torn))

--- n1 answers all proposals, so it is the only voter.
local function served_by_n1(voters)
   local One = { name = "One", judged_by = "" }
   function One:on_start()
      if voters then
         self:note_voters(voters)
      end
   end
   function One:on_propose(_, ticket)
      if self.id == 1 then
         self:reply(ticket)
      else
         self:refuse(ticket, 1)
      end
   end
   return One
end

local function campaign(protocol)
   return q.campaign { protocol = protocol, seeds = 6, events = 1, nodes = 3, jobs = 1 }
end

has(campaign(served_by_n1 {}), "report them with `note_voters`")
local result = campaign(served_by_n1 { 1 })
assert(result.ok and result.faults.crash > 0, tostring(result))
has(result, "seeds with each fault: corrupt ")
has(select(2, q.cluster { protocol = served_by_n1 { 4 }, nodes = 3 }), "note_voters cannot use [4]")
