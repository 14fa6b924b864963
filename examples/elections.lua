-- Elections as data: leader and epoch; the number of messages in a ring by the order of the ids.
local q = require "quorate"

for _, arrangement in ipairs { "ascending", "descending" } do
   local c <close> = q.cluster { protocol = "ring", nodes = 5, seed = 3, arrangement = arrangement }
   local asked = {}
   for _, n in ipairs(c.nodes) do
      asked[n] = assert(c:elect_later(n)) -- all at once
   end
   local elected = assert(asked[1]:result())
   c:run(1.0)
   print(arrangement .. ": " .. tostring(elected))
   assert(elected.leader == 5)
   local result = assert(c:check())
   print(result.verdict)
   assert(result.ok)
end

for _, protocol in ipairs { "timestamp", "bully" } do
   local c <close> = q.cluster { protocol = protocol, nodes = 5, seed = 7 }
   print(protocol .. ": " .. tostring(assert(c:elect(1))))
   assert(c:check().ok)
end
