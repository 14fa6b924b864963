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
assert(search { timeouts = "any", must_reach = { four = at(4) } }.verdict == "violated")

local stepped = search { timeouts = "any", steps = { rises = rises } }
assert(stepped.confirmed and #stepped.steps == 4 and replayed(stepped, "rises") == "violated")

assert(search { leads_to = { back = { at(3), at(2) } } }.complete)
local starved = search { leads_to = { never = { at(1), at(0) } } }
assert(starved.confirmed and replayed(starved, "never") == "violated")

local Declared = setmetatable({ steps = { rises = rises } }, { __index = Wraps })
assert(search { protocol = Declared, timeouts = 5 }.properties.rises == "violated")
assert(search { protocol = setmetatable({ steps = 0 }, { __index = Wraps }), timeouts = 5 }.ok)
