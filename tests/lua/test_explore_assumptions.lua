-- What a search takes from the textbook: links, bounds that cut runs off, clients of a register, symmetry.
local q = require "quorate"

local function has(text, part)
   assert(tostring(text):find(part), tostring(text))
end

local function refused(spec, part)
   local done, result, message = pcall(q.explore, spec)
   assert(not (done and result), tostring(result))
   has(done and message or result, part)
end

--- n1 sends 1, 2 and 3, and n2 lists what arrives.
local function counting(links)
   local Counting = { name = "Counting", judged_by = "", fault_model = { links = links }, state = "" }
   function Counting:on_start()
      for number = 1, self.id == 1 and 3 or 0 do
         self:send(2, number)
      end
   end
   function Counting:on_message(_, number)
      self.state = (self.state .. number):sub(1, 4)
   end
   return Counting
end

local ORDER = { in_order = function(nodes) return nodes[2].state == ("123"):sub(1, #nodes[2].state) end }
local Reliable = counting "reliable fifo"

local result = q.explore { protocol = Reliable, nodes = 2, invariants = ORDER }
assert(result.complete and result.ok and result.distinct == 4)
for _, links in ipairs { "fifo", "reliable", "any" } do
   result = q.explore { protocol = Reliable, nodes = 2, invariants = ORDER, links = links }
   assert(result.properties["in-order"] == "violated" and result.confirmed, links)
end
refused({ protocol = counting "quick", nodes = 2 }, "links is one of")
do
   local c <close> = q.cluster { protocol = Reliable, nodes = 2 }
   c:loss(0.5)
   has(c:check(), "Counting assumes that no message is lost")
end

result = q.explore { protocol = Reliable, nodes = 2, depth = 2, invariants = ORDER }
assert(result.ok and not result.complete and result.cut[1] == "depth 2" and result.distinct == 3)
result = q.explore { protocol = Reliable, nodes = 2, invariants = ORDER,
   constraint = function(nodes) return nodes[2].state == "" end }
assert(result.distinct == 2)
has(result, "ok only within the constraint")
refused({ protocol = Reliable, nodes = 2, constraint = function(nodes) return nodes[3].state end },
   "the constraint failed: .*test_explore_assumptions.lua:%d+")
refused({ protocol = Reliable, nodes = 2, constraint = function(nodes) nodes[1].state = "x" end }, "changes a node")
refused({ protocol = Reliable, nodes = 2, constraint = true }, "constraint is a function")

local Local = { name = "Local", symmetric = true }
function Local:on_read(ticket) self:reply(ticket, self.state) end
function Local:on_write(value, ticket)
   self.state = value
   self:reply(ticket)
end

assert(q.explore { protocol = Local, nodes = 1, clients = { "write a", { "write b", "read" } } }.complete)
result = q.explore { protocol = Local }
assert(result.properties.linearizability == "violated" and #result.steps == 2)
has(result, "symmetry: on, of nodes")
do
   local c <close> = q.replay(result.violations[1].run)
   assert(c:check().properties[1].verdict == "violated")
end

Reliable.symmetric = true
refused({ protocol = Reliable }, "does not hold: .* on_start %(test_explore_assumptions.lua, line %d+%) acts")
Reliable.symmetric = { 3, 4 }
has(q.explore { protocol = Reliable, nodes = 4 }, "symmetry: on")
local unlike = { n3_is_empty = function(nodes) return not nodes[3].state end }
refused({ protocol = Local, clients = { "write a" }, invariants = unlike }, "n3%-is%-empty %(.*, line %d+%)")

-- The headline names a table whose order differs between processes. The real clock leaves the verdict unknown.
local function holding(make)
   local Holder = { name = "Holder", judged_by = "" }
   function Holder:on_propose()
      self.held, self.other = make(), 1
   end
   local one = function(nodes) return #nodes == 1 end
   return q.explore { protocol = Holder, nodes = 1, proposals = { "a" }, invariants = { one = one } }
end
local UNVARIED = "^complete: [^\n]*the order of sets or tables with strings was not varied"
has(holding(function() return { { a = true, b = true } } end), UNVARIED)
has(holding(function() return { 1, a = true } end), UNVARIED)
for _, make in ipairs { function() return { "a", "b" } end, function() return { a = true } end } do
   result = holding(make)
   assert(result.ok and not tostring(result):find "order of sets", tostring(result))
end
result = holding(function() return os.time() < 0 end)
assert(result.verdict == "unknown" and not result.complete, tostring(result))

-- A search has the runs of a cluster: of pauses, timers, draws, and a node's messages to itself.
local function waiting(model, start, holds)
   local Waiter = { name = "Waiter", judged_by = "", fault_model = model, on_start = start }
   function Waiter:on_message(_, message)
      self.heard = (self.heard or "") .. message
   end
   function Waiter:on_timer(timer)
      self.first = self.first or timer
   end
   return q.explore { protocol = Waiter, nodes = 2, timeouts = 1, invariants = { holds = holds } }
end
local function pings(self)
   if self.id == 1 then
      self:send(2, "ping")
      self:set_timer("t", 1)
   end
end
local function in_time(nodes) return not nodes[1].first or nodes[2].heard ~= nil end
has(waiting({ synchrony = true, links = "reliable" }, pings, in_time), "in this run n2 pauses")
assert(waiting({ synchrony = true, links = "reliable", pause = false }, pings, in_time).ok)

local function two_timers(self)
   self:set_timer("long", 10)
   self:set_timer("short", 1)
end
local function short_first(nodes) return nodes[1].first ~= "long" end
assert(waiting({ pause = false }, two_timers, short_first).ok)
assert(waiting({ pause = true }, two_timers, short_first).confirmed)

local function rarely_aborts(self)
   self.aborted = math.abs(self:random() - 0.5) < 1e-4
   self:set_timer("t", 1)
end
assert(not waiting(nil, rarely_aborts, function(nodes) return not nodes[1].aborted end).complete)

local function memos(self)
   self:send(self.id, "a")
   self:send(self.id, "b")
end
result = waiting(nil, memos, function(nodes) return ("ab"):find("^" .. (nodes[1].heard or "")) ~= nil end)
assert(result.ok and result.complete, tostring(result))
