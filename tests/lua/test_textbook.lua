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

function TestTextbook:test_the_invariant_of_the_alternating_bit_reads_only_the_last_value()
   local reads = 0
   local function list(length, last)
      return setmetatable({}, { __len = function() return length end, __index = function(_, i)
         reads = reads + 1
         return i == length and last or i <= length and i or nil
      end })
   end
   local function holds(sent, ticket, delivered, last)
      local nodes = { { sent = list(sent), ticket = ticket }, { delivered = list(delivered, last) } }
      return (pcall(textbook.AlternatingBit.invariants.once_and_in_order, nodes))
   end
   assert(holds(1000, nil, 1000) and holds(1000, 7, 999) and holds(0, nil, 0) and holds(1, 7, 0))
   assert(not (holds(1000, nil, 999) or holds(1000, 7, 998) or holds(1000, 7, 1001) or holds(1000, 7, 999, "x")))
   assert(reads <= 16)
end

if os.getenv "QUORATE_LONG" then
   local mistake = textbook.RicartAgrawalaWithoutTieBreak
   local found = q.campaign { protocol = mistake, seeds = 1 }
   assert(replays_as_violation(q.shrink(found.violations[1].run), mistake.violates))
end

os.exit(lu.LuaUnit.run())
