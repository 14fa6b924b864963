-- The register of Attiya, Bar-Noy and Dolev (ABD): any node reads and writes, and a majority is enough.
local q = require "quorate"

local NOTHING = { time = 0, tie = "" } -- a write is a timestamp and a value; the name of a round breaks ties

local function newer(a, b)
   return a.time > b.time or a.time == b.time and a.tie > b.tie
end

-- An operation has two rounds: find the newest write at a majority, then store one at a majority.
local Register = { name = "Register", writes_back = true }

function Register:on_start()
   local stored = self.stored or { starts = 0, newest = NOTHING }
   self.state = { starts = stored.starts + 1, count = 0, newest = stored.newest, rounds = {} }
   self:persist { starts = self.state.starts, newest = stored.newest }
end

function Register:on_read(ticket) self:begin("read", ticket, nil, NOTHING) end

function Register:on_write(value, ticket) self:begin("write", ticket, value, NOTHING) end

function Register:begin(why, ticket, value, write)
   self.state.count = self.state.count + 1 -- counts repeat after a restart, and late answers may arrive
   local name = string.format("%d.%d.%d", self.id, self.state.starts, self.state.count)
   self.state.rounds[name] = { why = why, ticket = ticket, value = value, newest = write, heard = {}, n = 0 }
   self:send_all { "ask", name, write }
   self:on_message(self.id, { "answer", name, self:store(write) })
end

function Register:store(write)
   if newer(write, self.state.newest) then
      self.state.newest = write
      self:persist { starts = self.state.starts, newest = write }
   end
   return self.state.newest
end

function Register:on_message(sender, message)
   local kind, name, write = table.unpack(message)
   local round = self.state.rounds[name]
   if kind == "ask" then
      self:send(sender, { "answer", name, self:store(write) })
   elseif round and not round.heard["n" .. sender] then
      round.heard["n" .. sender], round.n = true, round.n + 1
      round.newest = newer(write, round.newest) and write or round.newest
      if 2 * round.n > #self.peers + 1 then
         self.state.rounds[name] = nil
         self:finish(name, round.why, round.ticket, round.value, round.newest)
      end
   end
end

function Register:finish(name, why, ticket, value, newest)
   if why == "write" then
      self:begin("store", ticket, nil, { time = newest.time + 1, tie = name, value = value })
   elseif why == "read" and self.writes_back then -- so that no later read misses it
      self:begin("store", ticket, newest.value, newest)
   else
      self:reply(ticket, why == "read" and newest.value or value)
   end
end

print(q.grade(Register, { seeds = 10, events = 300 }))
Register.writes_back = false
print("if reads do not write back:", q.explore { protocol = Register, clients = { "write a", { "read", "read" } } })
print "This violation is on purpose, so `quorate run` exits with 1."
