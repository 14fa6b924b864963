-- The classics in Lua: seeds and a complete search violate nothing, and both find the mistake.
local lu = require "luaunit"
local q = require "quorate"
local slow = require "slow"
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

local function only_the_mistake_fails(classic, mistake)
   local result = q.campaign { protocol = classic, seeds = 1 }
   assert(result.ok, tostring(result))

   result = searched(classic)
   assert(result.ok and result.complete and next(result.sometimes), tostring(result))
   for name, count in pairs(result.sometimes) do
      assert(count > 0, name)
   end

   result = searched(mistake)
   assert(result.confirmed and replays_as_violation(result.violations[1].run, mistake.violates), tostring(result))
end

TestTextbook = {}

TestTextbook.test_ricart_agrawala = slow(function()
   only_the_mistake_fails(textbook.RicartAgrawala, textbook.RicartAgrawalaWithoutTieBreak)
end)

function TestTextbook:test_alternating_bit()
   only_the_mistake_fails(textbook.AlternatingBit, textbook.AlternatingBitWithoutAckBit)
end

if os.getenv "QUORATE_LONG" then
   local mistake = textbook.RicartAgrawalaWithoutTieBreak
   local found = q.campaign { protocol = mistake, seeds = 1 }
   assert(replays_as_violation(q.shrink(found.violations[1].run), mistake.violates))
end

os.exit(lu.LuaUnit.run())
