--- The programs with which the pages of the protocols open. test_openings.py compares their output with the pages.
local q = require "quorate"

local pages = {}

pages["raft"] = function()
   local c = q.cluster { protocol = "raft", nodes = 3 }
   print(c:propose("a"))
   c:isolate("leader")
   c:propose_later("b")
   c:run(1)
   print(c:propose("c"))
   print(c:status())
end

pages["multi-paxos"] = function()
   local c = q.cluster { protocol = "multi-paxos", nodes = 3 }
   print(c:propose("a"))
   c:crash("leader")
   print(c:propose("b"))
   c:crash("leader")
   c:run(1)
   print(c:status())
end

pages["paxos"] = function()
   do
      local c = q.cluster { protocol = "paxos", nodes = 3 }
      local blue = c:propose_later("blue", { node = 1 })
      print(c:propose("red", { node = 3 }))
      print(blue:result())
      c:run(0.01)
      print(c:status())
   end
   do
      local c = q.cluster { protocol = "paxos", nodes = 3 }
      c:crash({ 2, 3 })
      c:propose_later("blue", { node = 1 })
      c:run(1)
      print(c:status())
   end
end

pages["two-phase-commit"] = function()
   local c = q.cluster { protocol = "2pc", nodes = 3 }
   print(c:transaction({ 2, 3 }, { coordinator = 1 }))
   print(c:transaction({ 2, 3 }, { coordinator = 1, refuse = { 3 } }))
   c:run(0.1)
   c:crash(1, { on = "receive:vote" })
   c:transaction({ 2, 3 }, { coordinator = 1, timeout = 1 })
   print(c:status())
end

pages["three-phase-commit"] = function()
   do
      local c = q.cluster { protocol = "3pc", nodes = 3 }
      print(c:transaction({ 2, 3 }, { coordinator = 1 }))
      c:crash(1, { on = "receive:vote" })
      c:transaction({ 2, 3 }, { coordinator = 1 })
      print(c:status())
   end
   do
      local c = q.cluster { protocol = "3pc", nodes = 4 }
      c:partition({ { 1, 2 }, { 3, 4 } }, { on = "send:precommit" })
      c:transaction({ 2, 3, 4 }, { coordinator = 1 })
      c:run(3)
      print(c:status())
      print(c:check()["atomicity"].text)
   end
end

pages["floodset"] = function()
   local c = q.cluster { protocol = "floodset", nodes = 4, faults = 1 }
   c:propose_later("a", { node = 1 })
   print(c:propose("b", { node = 4 }))
   c:partition({ { 1, 2 }, { 3, 4 } })
   c:propose_later("c", { node = 1 })
   c:propose_later("d", { node = 4 })
   c:run(1)
   print(c:status())
end

pages["benor"] = function()
   local c = q.cluster { protocol = "benor", nodes = 4, seed = 2 }
   c:propose_later("0", { node = 1 })
   print(c:propose("1", { node = 2 }))
   c:crash({ 3, 4 })
   c:propose_later("1", { node = 2 })
   c:run(1)
   print(c:status())
end

pages["primary-backup"] = function()
   do
      local c = q.cluster { protocol = "primary-backup", nodes = 3 }
      print(c:propose("a"))
      c:crash("leader")
      print(c:propose("b"))
      print(c:status())
   end
   do
      local c = q.cluster { protocol = "primary-backup", nodes = 3, mode = "async" }
      c:propose("a")
      c:run(0.1)
      c:isolate("leader")
      print(c:propose("b"))
      c:run(2)
      print(c:log("leader", 3)[1].says)
   end
end

pages["chain-replication"] = function()
   local c = q.cluster { protocol = "chain-replication", nodes = 4 }
   print(c:propose("a"))
   c:crash(1)
   print(c:propose("b"))
   print(c:status())
   c:crash(4)
   print(c:status().summary)
end

pages["elections"] = function()
   do
      local c = q.cluster { protocol = "bully", nodes = 3 }
      c:crash(3)
      print(c:elect(1))
      c:restart(3)
      c:run(1)
      print(c:status())
   end
   do
      local c = q.cluster { protocol = "bully", nodes = 4 }
      c:partition({ { 1, 2 }, { 3, 4 } })
      c:elect(2)
      c:elect(4)
      print(c:status().summary)
   end
   do
      local c = q.cluster { protocol = "ring", nodes = 4 }
      print(c:elect(4))
      c:partition({ { 1, 2 }, { 3, 4 } })
      print(c:elect(2))
      c:run(1)
      print(c:check()["one-leader-at-a-time"].text)
   end
   do
      local c = q.cluster { protocol = "timestamp", nodes = 3 }
      print(c:elect(1))
      c:crash({ 2, 3 })
      c:elect_later(1)
      c:run(1)
      print(c:status().summary)
   end
end

pages["versions"] = function()
   local c = q.cluster { protocol = "versions", nodes = 3 }
   c:crash(3)
   c:client():put("cart", "milk")
   c:client():put("cart", "eggs")
   print(table.concat(c:client():get("cart").values, " and "))
   print(c:status())
end

pages["heartbeat"] = function()
   local c = q.cluster { protocol = "heartbeat", nodes = 3, detector_interval = 1, detector_timeout = 3 }
   c:crash(3, { at = 1.5 })
   c:loss(1, { 2, 1 }, { at = 1.5 })
   c:run(5)
   print(c:status())
end

return pages
