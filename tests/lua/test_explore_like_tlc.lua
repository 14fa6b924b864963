--- Several first states, properties of steps, leads-to, what must be reached, and bounds that can be lifted.
local q = require "quorate"

local Wraps = { name = "Wraps", judged_by = "" } -- counts 0 or 1, .., 3, 2, 3, ..
function Wraps:on_start()
   self.count = self:random(2) - 1
   self:set_timer("tick", 0.5)
end
function Wraps:on_timer()
   self.count = self.count < 3 and self.count + 1 or 2
   self:set_timer("tick", 0.5)
end

local function rises(before, after)
   return after[1].count > before[1].count
end

local function at(count)
   return function(nodes) return nodes[1] ~= nil and nodes[1].count == count end
end

local function search(named)
   named.protocol, named.nodes = named.protocol or Wraps, 1
   return assert(q.explore(named))
end

local function replayed(result, name)
   local c <close> = assert(q.replay(result.violations[1].run))
   return c:check().verdicts[name]
end

local whole = search { timeouts = math.huge, must_reach = { zero = at(0) } }
assert(whole.ok and whole.complete and whole.within == 4 and whole.properties.zero == "ok")
assert(search { timeouts = "any", must_reach = { four = at(4) } }.missed[1] == "four")

local stepped = search { timeouts = "any", steps = { rises = rises } }
assert(stepped.confirmed and #stepped.steps == 4 and replayed(stepped, "rises") == "violated")

assert(search { leads_to = { back = { at(3), at(2) } } }.complete)
local starved = search { leads_to = { never = { at(1), at(0) } } }
assert(starved.confirmed and replayed(starved, "never") == "violated")

local function never(nodes)
   if nodes[1].count == 9 then return true end
end
assert(search { leads_to = { idle = { never, at(9) } } }.properties.idle == "ok")
assert(search { leads_to = { unsure = { at(1), never } } }.verdict == "violated")

local function holding(make, step)
   local Holds = setmetatable({ steps = { step = step } }, { __index = Wraps })
   function Holds:on_start()
      Wraps.on_start(self)
      self.held = make()
   end
   local c <close> = assert(q.cluster { protocol = Holds, nodes = 1 })
   c:run(1.2)
   return c:check().verdicts.step
end
assert(holding(function() return coroutine.create(print) end, rises) == "unknown")
local function same_table(before, after)
   return before[1].held == after[1].held
end
assert(holding(function() return {} end, same_table) == "unknown")

local Declared = setmetatable({ steps = { rises = rises } }, { __index = Wraps })
assert(search { protocol = Declared, timeouts = 5 }.properties.rises == "violated")
local Counts = setmetatable({ steps = 0 }, { __index = Wraps })
assert(search { protocol = Counts, timeouts = 5 }.caveats[1].kind == "no-property")

local function declaring(named)
   return setmetatable(named, { __index = Wraps })
end
local both = search { protocol = declaring { eventually = at(9) }, eventually = function() return true end }
collectgarbage() -- nothing else refers to that function
assert(both.properties.eventually == "violated" and replayed(both, "eventually-2") == "ok")
local _, refusal = pcall(search, { protocol = declaring { leads_to = { p = { when = at(1), after = at(9) } } } })
assert(tostring(refusal):find "p is not a pair")
assert(search { timeouts = "any", must_reach = function(nodes) assert(nodes[1].count == 3) end }.verdict == "ok")
assert(search { timeouts = "any", must_reach = load "assert((...)[1].count == 3)" }.verdict == "ok")

local Idles = declaring { on_propose = function(self, _, ticket) self:reply(ticket) end }
function Idles.steps(before, after)
   if after[1].count ~= before[1].count then return true end
end
local idle <close> = assert(q.cluster { protocol = Idles, nodes = 1 })
for _ = 1, 2 do
   idle:propose "changes nothing"
   idle:run(1)
end
assert(idle:check().verdicts.steps == "ok")
