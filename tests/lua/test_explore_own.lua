-- Every order of events of a user's protocol: what the search finds, and what it refuses because it could miss
-- something.
local q = require "quorate"

local RIVALS = { "a", "b" }

local function has(text, part)
   assert(tostring(text):find(part, 1, true), tostring(text))
end

--- Each node votes once, and a value with a majority is decided. keeps: whether it persists its vote.
local function voting(keeps)
   local Vote = { name = "Vote" }
   function Vote:on_start()
      self.vote, self.seen, self.me = self.stored, {}, self -- fields beside `state`, and a cycle
      self.seen[self.id] = self.vote
   end
   function Vote:on_propose(value)
      self:on_message(self.id, self.vote or value)
   end
   function Vote:on_message(sender, value)
      if not self.vote then
         self.vote, self.seen[self.id] = value, value
         self:persist(keeps and value)
         self:send_all(value)
      end
      self.seen[sender] = value
      local count = 0
      for _, seen in pairs(self.seen) do
         count = count + (seen == value and 1 or 0)
      end
      if count >= 2 and not self.done then
         self.done = true
         self:decide(1, value)
      end
   end
   return Vote
end

local whole = assert(q.explore { protocol = voting(true), proposals = RIVALS, crashes = 1 })
assert(whole.complete and whole.properties.agreement == "ok" and whole.distinct > 1000)

local Forgetful = voting(false)
local broken = assert(q.explore { protocol = Forgetful, proposals = RIVALS, crashes = 1 })
assert(broken.properties.agreement == "violated" and broken.confirmed)
local again <close> = assert(q.replay(broken.violations[1].run, { protocol = Forgetful }))
has(again:check(), "agreement")

local function proposes(handler)
   return { judged_by = "", on_propose = handler, on_message = function() end }
end

local raised = assert(q.explore { proposals = { "a" }, protocol = proposes(function(self)
   assert(self:random(6) ~= 5, "a five")
end) })
assert(raised.properties["no-exception"] == "violated" and #raised.steps == 1 and raised.confirmed)
has(raised.traceback, "stack traceback")
has(raised, "a five")

local judged = assert(q.explore { protocol = voting(true), proposals = RIVALS, invariants = {
   same_votes = function(nodes) return not (nodes[1].vote and nodes[2].vote) or nodes[1].vote == nodes[2].vote end,
} })
assert(judged.properties["same-votes"] == "violated" and #judged.steps == 2)
has(judged, '["vote"] = "b"')

local count = 0
for says, handler in pairs {
   ["changes the variable count of on_propose"] = function() count = count + 1 end,
   ["changes the global LEAKED"] = function() rawset(_G, "LEAKED", true) end,
   ["reads the clock"] = function(self) self.state = self:now() end,
   ["acts differently when the same inputs come again"] = function(self) self.state = math.random() end,
   ["too many outcomes"] = function(self) self.state = self:random() end,
   ["self.job of n1"] = function(self) self.job = coroutine.create(print) end,
   ["self.state.words[1] of n1"] = function(self) self.state = { words = { ("a"):gmatch "a" } } end,
} do
   local done, why = pcall(q.explore, { protocol = proposes(handler), proposals = { "a" } })
   assert(not done, says)
   has(why, says)
end

for says, spec in pairs {
   ["its safety rests on clocks"] = { protocol = "floodset", proposals = RIVALS },
   ["a lease rests on clocks"] = { protocol = "raft", timeouts = 1, lease = "50ms" },
   ["it has no untimed mode"] = { protocol = "versions", proposals = RIVALS },
   ["it is about live clusters"] = { protocol = Forgetful, proposals = RIVALS, runtime = "live" },
   ["nothing happens in Vote"] = { protocol = Forgetful },
   ["pass invariants"] = { protocol = Forgetful, proposals = RIVALS, properties = { holds = print } },
   ["are named functions"] = { protocol = Forgetful, proposals = RIVALS, invariants = { print } },
} do
   local done, made, why = pcall(q.explore, spec)
   has(done and why or made, says)
end

-- Shared variables, wherever they are kept.
local helper = { kept = {} }
package.loaded["a.helper"] = { count = 0 }
local numbers = coroutine.wrap(function()
   for n = 1, math.huge do
      coroutine.yield(n)
   end
end)
local key = {}
local keyed = { [key] = true }
for says, handler in pairs {
   ["the variable helper of on_propose"] = function(_, value) rawset(helper.kept, 1, value) end,
   ["a.helper.count"] = function() require("a.helper").count = 1 end,
   ["string.mine"] = function() rawset(string, "mine", true) end,
   ["quorate.Node.mine"] = function() require("quorate.core").Node.mine = true end,
   ["the variable numbers of on_propose"] = function() numbers() end,
   ["the variable keyed of on_propose"] = function() next(keyed).mark = true end,
   ["the field state"] = function(self) getmetatable(self).__index.state = 1 end,
} do
   local done, why = pcall(q.explore, { protocol = proposes(handler), proposals = { "a" } })
   assert(not done, says)
   has(why, "a handler changes " .. says)
end

-- The function for progress is no handler.
assert(q.explore({ protocol = voting(true), proposals = { "a" } }, function() rawset(_G, "TOLD", {}) end).complete)

-- nil is a violation if the invariant also returns true, whichever comes first.
local function judged_with(invariant)
   local protocol = proposes(function(self) self.asked = true end)
   return assert(q.explore { protocol = protocol, proposals = { "a" }, invariants = { mine = invariant } })
end
local late = judged_with(function(nodes) return not nodes[1].asked or nodes[2].asked end)
assert(late.verdict == "violated" and #late.steps == 1 and late.confirmed)
has(late, "mine() returns nothing in some cases, and true in others")
local early = judged_with(function(nodes) return nodes[3].asked end)
assert(early.verdict == "violated" and #early.steps == 1 and early.confirmed)
local asserting = judged_with(function(nodes) assert(#nodes == 3) end)
assert(asserting.verdict == "ok" and asserting.judged.mine == 4)
assert(asserting.evidence.mine == "4 different states without a return value")

-- Lua's usual way to fail, nil and a message, is a violation in searches and in campaigns.
local function fails() return nil, "broken" end
assert(asserting.ok == true and judged_with(fails).ok == false)
has(judged_with(fails), "broken")
local campaign = q.campaign { protocol = voting(true), seeds = 1, events = 100, properties = { mine = fails } }
assert(campaign.properties.mine == 1)

-- Small shared data is compared after every step, also late in the search, and also if the next step undoes the change.
local flag, flags = false, { false }
for _, toggle in ipairs { function() flag = not flag end, function() flags[1] = not flags[1] end } do
   local Late = { judged_by = "", on_start = function(self) self:send(1, 1) end }
   function Late:on_message(_, hops)
      self.state = hops
      if hops == 300 then toggle() else self:send(1, hops + 1) end
   end
   local _, why = pcall(function()
      return assert(q.explore { protocol = Late, nodes = 1, inputs = 400, links = "reliable fifo" })
   end)
   has(why, "a handler changes the variable flag")
end

-- The answer and its run come before the statistics.
assert(tostring(late):find "^mine is violated.* run that does this:.* of them distinct")

-- Only a protocol with on_propose is advised to get proposals.
local greeter = { on_start = function(self) self:send_all "hello" end, on_message = function() end }
assert(not tostring(assert(q.explore { protocol = greeter })):find "set `proposals`")
has(q.explore { protocol = setmetatable({ on_propose = function() end }, { __index = greeter }) }, "set `proposals`")
