-- The classics in Lua: seeds and a complete search violate nothing, and both find the mistake.
local q = require "quorate"
local textbook = require "quorate.textbook"

local function searched(protocol)
   local spec = { protocol = protocol }
   for name, value in pairs(protocol.bounds) do
      spec[name] = value
   end
   return assert(q.explore(spec))
end

local function replays_as_violation(run, name)
   local c <close> = assert(q.replay(run))
   for _, property in ipairs(c:check().properties) do
      if property.name == name then
         return property.verdict == "violated"
      end
   end
end

for right, wrong in pairs {
   RicartAgrawala = "RicartAgrawalaWithoutTieBreak", AlternatingBit = "AlternatingBitWithoutAckBit",
} do
   local classic, mistake = textbook[right], textbook[wrong]
   local result = q.campaign { protocol = classic, seeds = os.getenv "QUORATE_LONG" and 10 or 1 }
   assert(result.ok, tostring(result))

   result = searched(classic)
   assert(result.ok and result.complete and next(result.sometimes), tostring(result))
   for name, count in pairs(result.sometimes) do
      assert(count > 0, name)
   end

   result = searched(mistake)
   assert(result.confirmed and replays_as_violation(result.violations[1].run, mistake.violates), tostring(result))

   local seed = 0
   repeat
      seed = seed + 1
      result = q.campaign { protocol = mistake, first = seed, seeds = 1 }
   until result.violations[1] or seed == 100
   assert(replays_as_violation(q.shrink(result.violations[1].run), mistake.violates))
end
