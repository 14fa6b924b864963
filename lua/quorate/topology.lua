--- A simulated network for the option `network`: a table of its fields, checked, with the values of a CSV file.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local results = require "quorate.results"
local slips = require "quorate.slips"

local Topology = { to_json = results.to_json }
local metatable = slips.answering {
   __index = Topology, __name = "quorate.Topology", __tostring = results.kind "network".__tostring,
}

--- The nodes of these regions and all others, as the groups of a partition.
function Topology:apart(...)
   local inside, groups, regions = {}, { {}, {} }, self.regions or {}
   for _, name in ipairs { ... } do
      arguments.need(regions[name], "there is no region '%s'; there are: %s", name,
         table.concat(arguments.names(regions), ", "))
      inside[name] = true
   end
   for _, name in ipairs(arguments.names(regions)) do
      local group = groups[inside[name] and 1 or 2]
      table.move(regions[name], 1, #regions[name], #group + 1, group)
   end
   return core.printable(groups)
end

arguments.guard(Topology)

return function(fields)
   arguments.is(fields, "table", "topology takes its fields by name, { regions = { tokyo = { 1, 2 } } }, not a")
   local made, message, name = core.topology(fields)
   if not made then
      return nil, message, name
   end
   return setmetatable(made, metatable)
end
