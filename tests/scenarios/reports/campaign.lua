-- Campaigns: one that finds nothing, one with a mistake, one whose faults go beyond the fault model.
local q = require "quorate"

for _, wanted in ipairs { {}, { bug = "vote-before-sync" }, { outside = true } } do
   wanted.protocol, wanted.seeds, wanted.nodes, wanted.events = "raft", 12, 3, 2000
   local found = assert(q.campaign(wanted))
   found.seconds = 1.0
   print(found)
   print(found.violations[1] or "")
end
