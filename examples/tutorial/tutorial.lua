-- The protocol and the chapters of tutorial.ipynb, which explains each bug and its fix.
-- Run all chapters with `quorate run tutorial.lua`, or the first three with `quorate run tutorial.lua 3`.
-- Five versions fail on purpose, so the command ends with a remark about violated results.
local q = require "quorate"

local function chapter(number, title)
   if number > (tonumber(arg[1]) or math.huge) then
      os.exit(true, true)
   end
   print(string.format("\n== %d. %s", number, title))
end

local function subclass(name, base)
   return setmetatable({ name = name }, { __index = base })
end

chapter(1, "Script a failure")

local Broadcast = { name = "Broadcast" }

function Broadcast:on_write(value, ticket)
   self.value = value
   self:send_all { "copy", value }
   self:reply(ticket)
end

function Broadcast:on_read(ticket) self:reply(ticket, self.value) end

function Broadcast:on_message(_, message) self.value = message[2] end

local function lose_a_node(protocol)
   local c = q.cluster { protocol = protocol, nodes = 3, seed = 1 }
   local client = c:client()
   assert(client:write "old")
   c:run "10ms"
   c:partition { { 1 }, { 2, 3 } } -- the client still reaches all nodes
   if not client:write "new" then
      print "the write got no answer"
   end
   c:crash(1)
   print("the read returns " .. assert(client:read()))
   return c:check()
end

print(lose_a_node(Broadcast):explain())

chapter(2, "Click through a run")

local function newer(a, b)
   return a[1] > b[1] or a[1] == b[1] and a[2] > b[2]
end

local MajorityWrites = { name = "MajorityWrites" }

function MajorityWrites:on_start()
   self.newest = { 0, "" } -- an entry: version, round name, value
   self.rounds, self.count = {}, 0
end

function MajorityWrites:on_write(value, ticket) self:begin("version", ticket, value) end

function MajorityWrites:on_read(ticket) self:reply(ticket, self.newest[3]) end

function MajorityWrites:begin(kind, ticket, value, entry)
   local name = self:new_name()
   self.rounds[name] = { kind = kind, ticket = ticket, value = value, answers = {} }
   self:send_all { kind, name, entry }
   if kind == "store" then
      self:keep(entry)
   end
   self:collect(self.id, name, self.newest) -- this node answers too
end

function MajorityWrites:new_name()
   self.count = self.count + 1
   return string.format("n%d.%d", self.id, self.count)
end

function MajorityWrites:on_message(sender, message)
   local kind, name, entry = table.unpack(message)
   if kind == "store" then
      self:keep(entry)
   end
   if kind ~= "answer" then
      self:send(sender, { "answer", name, self.newest })
   elseif self.rounds[name] then -- else that round is over
      self:collect(sender, name, entry)
   end
end

function MajorityWrites:keep(entry)
   if newer(entry, self.newest) then
      self.newest = entry
   end
end

function MajorityWrites:collect(sender, name, entry)
   local round, count, newest = self.rounds[name], 0, entry
   round.answers[sender] = entry -- by sender, so a duplicate counts once
   for id = 1, #self.peers + 1 do -- the order of pairs() could differ in a replay
      local answer = round.answers[id]
      if answer then
         count, newest = count + 1, newer(answer, newest) and answer or newest
      end
   end
   if 2 * count > #self.peers + 1 then
      self.rounds[name] = nil
      self:finish(name, round, newest)
   end
end

function MajorityWrites:finish(name, done, newest)
   if done.kind == "version" then
      self:begin("store", done.ticket, nil, { newest[1] + 1, name, done.value })
   else
      self:reply(done.ticket, done.value)
   end
end

print(lose_a_node(MajorityWrites).verdict)

do
   local c <close> = q.cluster { protocol = MajorityWrites, nodes = 3, seed = 1 }
   local c1, c2 = c:client(), c:client()
   assert(c1:write "old")
   c:run "10ms"
   print(c2:read())
   -- To click, uncomment the next line, and run `quorate play tutorial.lua`. Ctrl-C continues the script.
   -- c:play()
end

local function slow_link(protocol)
   local c = q.cluster { protocol = protocol, nodes = 3, seed = 1 }
   local c1, c2 = c:client(), c:client()
   assert(c1:write "old")
   c:run "10ms"
   c:delay("1s", { link = { 1, 3 } })
   assert(c1:write "a")
   print("the read returns " .. assert(c2:read()))
   return c:check()
end

print(slow_link(MajorityWrites):explain())

chapter(3, "Run a campaign")

local MajorityReads = subclass("MajorityReads", MajorityWrites)

function MajorityReads:on_read(ticket) self:begin("fetch", ticket) end

function MajorityReads:finish(name, done, newest)
   if done.kind == "fetch" then
      self:reply(done.ticket, newest[3])
   else
      MajorityWrites.finish(self, name, done, newest)
   end
end

print(slow_link(MajorityReads).verdict)

do
   local found = q.campaign { protocol = MajorityReads, nodes = 3, seeds = 30, fail_fast = true }
   print(found)
   local c <close> = assert(q.replay(found.violations[1].run))
   print(c:check():explain())
   for i = 1, 5 do
      local fault = c:faults()[i]
      print(string.format("%.3f s to %.3f s: %s", fault.start, fault["end"], fault.says))
   end
end

chapter(4, "Shrink a failure")

local Durable = subclass("Durable", MajorityReads)

function Durable:on_start()
   MajorityReads.on_start(self)
   if self.stored then
      self.newest = self.stored.newest
   end
end

function Durable:keep(entry)
   if newer(entry, self.newest) then
      self.newest = entry
      self:save()
   end
end

function Durable:save() self:persist { newest = self.newest } end

do
   local found = q.campaign { protocol = Durable, nodes = 3, seeds = 30, fail_fast = true }
   local c <close> = assert(q.replay(assert(q.shrink(found.violations[1].run))))
   print(c:check():explain())
   print(c:faults())
   assert(c.trace:save "shrunk.html")
   print "open shrunk.html to see the trace"
end

chapter(5, "Check every order of events")

local WriteBack = subclass("WriteBack", Durable)

function WriteBack:finish(name, done, newest)
   if done.kind == "fetch" then
      self:begin("store", done.ticket, newest[3], newest)
   else
      Durable.finish(self, name, done, newest)
   end
end

local function explore(protocol)
   return q.explore { protocol = protocol, nodes = 3, clients = { { "read", "write a", "read" } }, crashes = 1 }
end

print(q.campaign { protocol = WriteBack, nodes = 3, seeds = 30 })
print(explore(WriteBack))

local Register = subclass("Register", WriteBack)

function Register:on_start()
   WriteBack.on_start(self)
   self.starts = self.stored and self.stored.starts + 1 or 1
   self:save()
end

function Register:save() self:persist { newest = self.newest, starts = self.starts } end

function Register:new_name() return WriteBack.new_name(self) .. "/" .. self.starts end

print(explore(Register))
for _, protocol in ipairs { WriteBack, Register } do
   local found = q.campaign { protocol = protocol, nodes = 3, seeds = 1000 }
   print(string.format("%s %s (%d seeds fail)", protocol.name, found.verdict, #found.violations))
end

chapter(6, "Run it on real processes")

local live = { protocol = Register, nodes = 3, runtime = "live", transport = "tcp", timeout = "60s" }
local c <close> = assert(q.cluster(live))
local client = c:client()
assert(client:write "kept")
c:crash "all"
c:restart(1)
c:restart(2) -- n3 stays down
print("the read returns " .. assert(client:read()))
assert(c:load { clients = 3, operations = 100 }) -- concurrent reads and writes
print(c:check())
