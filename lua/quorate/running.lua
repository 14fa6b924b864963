--- A table of the running nodes by id, as a user's function gets it. A node that is down leaves a gap.
--- `ipairs` and `#` would stop there, and the function would pass without seeing the later nodes.
local running, WithGaps = { Misuse = {} }, {}

local IPAIRS_STEP <const> = ipairs {}

function running.Misuse:__tostring()
   return ("ipairs stops at n%d, which is down or Byzantine, and misses later nodes; use pairs"):format(self.id)
end

--- The highest id.
function WithGaps:__len()
   local last = 0
   for id in next, self do
      last = math.type(id) == "integer" and id > last and id or last
   end
   return last
end

function WithGaps:__index(id)
   if math.type(id) == "integer" and id < #self and debug.getinfo(2, "f").func == IPAIRS_STEP then
      error(setmetatable({ id = id }, running.Misuse))
   end
end

--- Returns the table. It gets a metatable only if it has a gap.
function running.guard(nodes)
   for id in next, nodes do
      if id > 1 and nodes[id - 1] == nil then
         return setmetatable(nodes, WithGaps)
      end
   end
   return nodes
end

return running
