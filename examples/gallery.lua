-- Standard figures of the textbooks, each drawn from a run of the real protocol. `quorate run gallery.lua` writes one
-- SVG file for each scene into the current directory.
local q = require "quorate"

-- A scene returns a cluster, or a picture.
local function draw(name, scene)
   local shown = scene()
   local file <close> = assert(io.open(name .. ".svg", "w"))
   assert(file:write(type(shown) == "string" and shown or assert(shown:plot())))
   print("wrote " .. name .. ".svg")
end

-- An asynchronous primary answers a write, and the fail-over loses it.
draw("lost-write", function()
   local c = assert(q.cluster { protocol = "primary-backup", mode = "async" })
   local client = c:client()
   assert(client:put("seat", "free"))
   c:run(0.1)
   c:isolate "primary"
   assert(client:put("seat", "taken"))
   c:run(0.5)
   assert(client:get "seat")
   return c
end)

-- A backup lags, so a read there misses a write that was answered.
draw("stale-read", function()
   local c = assert(q.cluster { protocol = "primary-backup", nodes = 2, mode = "async", client_retry = "5ms" })
   local writer, reader = c:client(), c:client()
   c:cut { "c2", 1 } -- the reader reaches only the backup
   assert(writer:put("score", "0:0"))
   c:run(0.1)
   c:delay("80ms", { link = { 1, 2 } })
   assert(writer:put("score", "1:0"))
   for _ = 1, 2 do
      assert(reader:get("score", { read = "stale" }))
      c:run(0.15)
   end
   return c
end)

-- Two of three replicas take a write. A read of any two finds it.
draw("quorums", function()
   local c = assert(q.cluster { protocol = "versions", read_repair = false, anti_entropy = 0 })
   local client = c:client()
   local seen = assert(client:put("x", "old")).context
   c:run(0.01)
   c:crash(3)
   assert(client:put("x", "new", { context = seen }))
   c:restart(3)
   c:run(0.01)
   c:crash(1)
   assert(client:get "x")
   return c
end)

-- A read finds a stale replica, and updates it.
draw("read-repair", function()
   local c = assert(q.cluster { protocol = "versions", read_quorum = 3, anti_entropy = 0 })
   local client = c:client()
   local seen = assert(client:put("x", "old")).context
   c:run(0.01)
   c:isolate(3, { for_ = 0.02 })
   assert(client:put("x", "new", { context = seen }))
   c:run(0.3)
   assert(client:get "x")
   c:run(0.01)
   return c
end)

-- A node that is no replica takes the write of a crashed one, and hands it off later.
draw("sloppy-quorum", function()
   local c = assert(q.cluster { protocol = "versions", copies = 2, sloppy = true, anti_entropy = 0 })
   c:run(0.01)
   c:crash(2, { for_ = 0.3 })
   assert(c:client():put("x", "a"))
   c:run(0.6)
   return c
end)

-- While a write is in flight, one quorum read returns its value, and a later one the old value.
draw("new-then-old", function()
   local c = assert(q.cluster { protocol = "versions", write_quorum = 3, read_repair = false, anti_entropy = 0 })
   local writer, second, first = c:client(), c:client(), c:client()
   local seen = assert(writer:put("x", "old")).context
   c:run(0.01)
   c:lose { on = "send:copy", count = 2 } -- the write stays on n1
   assert(writer:start("put", "x", "new", { context = seen }))
   c:run(0.002)
   assert(first:get "x") -- at n1
   c:cut { 1, 3 } -- so n2 and n3 answer
   assert(second:get "x")
   return c
end)

-- Both sides of a partition change a cart. A read returns both siblings, and the client merges them.
draw("cart", function()
   local c = assert(q.cluster { protocol = "versions", nodes = 2, copies = 2, write_quorum = 1, anti_entropy = 0 })
   local ann, bob = c:client(), c:client()
   local seen = assert(ann:put("cart", "pen")).context
   c:run(0.01)
   c:partition { { 1, "c1" }, { 2, "c2" } }
   assert(ann:put("cart", "pen,ink", { context = seen }))
   assert(bob:put("cart", "pen,pad", { context = seen }))
   c:heal()
   c:run(0.5)
   seen = assert(ann:get "cart").context
   c:run(0.01)
   assert(ann:put("cart", "pen,ink,pad", { context = seen }))
   c:run(0.01)
   return c
end)

-- D3 and D4 both descend from D2, at different nodes. D5 descends from both.
draw("version-vectors", function()
   local c = assert(q.cluster { protocol = "versions", write_quorum = 1, read_quorum = 3, anti_entropy = 0 })
   local a, b, d = c:client(), c:client(), c:client()
   local seen = assert(a:put("k", "D2", { context = assert(a:put("k", "D1")).context })).context
   c:run(0.01)
   c:partition { { 1, "c1" }, { 2, "c2" }, { 3, "c3" } }
   assert(b:put("k", "D3", { context = seen }))
   assert(d:put("k", "D4", { context = seen }))
   c:heal()
   c:run(0.5)
   assert(a:put("k", "D5", { context = assert(a:get "k").context }))
   c:run(0.01)
   return c
end)

-- A lock expires. Its token keeps the former holder from writing.
draw("fencing", function()
   local c = assert(q.cluster { protocol = "raft", nodes = 1 })
   local slow, quick = c:client(), c:client()
   local old = assert(slow:lock("file", { ttl = 1 }))
   c:run(1.5) -- nothing renews the lock, as in a paused process
   local new = assert(quick:lock("file", { ttl = 1 }))
   assert(quick:put("text", "fresh", { token = new.token }))
   assert(not slow:put("text", "stale", { token = old.token }))
   return c
end)

-- Followers lag. An entry is committed once a majority has it.
draw("raft-logs", function()
   local c = assert(q.cluster { protocol = "raft", nodes = 5 })
   assert(c:propose "x=3")
   c:crash(c.leader, { for_ = 0.5 })
   c:run(1)
   for i, command in ipairs { "y=1", "y=9", "x=2" } do
      c:isolate(i < c.leader and i or i + 1) -- the next follower
      assert(c:propose_later(command))
      c:run(0.02)
   end
   return c
end)

-- An entry of an earlier term is on a majority, and is still overwritten.
draw("raft-overwrite", function()
   local c = assert(q.cluster {
      protocol = "raft", nodes = 5, pre_vote = false, check_quorum = false, max_append_bytes = 1,
   })

   local function exchange(node, peers)
      for _, peer in ipairs(peers) do
         c:deliver { link = { node, peer } }
         c:deliver { link = { peer, node } }
      end
   end

   local function elect(node, voters)
      while c:node(node).role ~= "leader" do
         for _, message in ipairs(c:under_way()) do
            c:lose(message)
         end
         c:run(0.4)
         c:expire(node, 1) -- its election timeout
         exchange(node, voters)
      end
   end

   c:hold() -- from now on, only `deliver` moves a message
   elect(1, { 2, 3, 4, 5 })
   exchange(1, { 2, 3, 4, 5 })
   for _, term in ipairs {
      { crashed = 1, leader = 1, voters = { 2, 3 }, copies = { 2 } }, -- a leader begins its term with an entry
      { crashed = 1, leader = 5, voters = { 3, 4 }, copies = {} },
      { crashed = 5, leader = 1, voters = { 3, 4 }, copies = { 3, 3 } }, -- n3 gets only the old entry
      { crashed = 1, leader = 5, voters = { 2, 3, 4 }, copies = {} },
   } do
      c:crash(term.crashed)
      if not c:node(term.leader).up then c:restart(term.leader) end
      elect(term.leader, term.voters)
      exchange(term.leader, term.copies)
   end
   c:restart(1)
   c:heal()
   c:run(0.1)
   return c
end)

-- A checkpoint replaces the committed entries. A restart loads it, and keeps the later entries.
draw("raft-snapshot", function()
   local c = assert(q.cluster { protocol = "raft", snapshot_keep = 0 })
   assert(c:propose_many { "x=3", "y=1", "y=9", "x=2" })
   assert(c:checkpoint())
   assert(c:propose_many { "x=0", "y=7" })
   c:crash(2, { at = 0.1, for_ = 0.1 })
   c:run(0.4)
   return c
end)

-- A higher ballot makes the acceptors refuse the lower one.
draw("paxos-duel", function()
   local c = assert(q.cluster { protocol = "paxos", instances = 1 })
   assert(c:propose_later("tea", { node = 1 }))
   assert(c:propose("coffee", { node = 3 }))
   c:run "1ms"
   return c
end)

-- A proposer learns of an accepted value, and must propose that value instead of its own.
draw("paxos-adoption", function()
   local c = assert(q.cluster { protocol = "paxos", instances = 1 })
   c:isolate(3)
   c:crash(1, { on = "send:accept" })
   assert(c:propose_later("tea", { node = 1 }))
   c:run "3ms"
   c:heal()
   assert(c:propose("coffee", { node = 3 }))
   c:run "1ms"
   return c
end)

-- The coordinator of two-phase commit crashes after the votes, so its participants are blocked.
draw("in-doubt", function()
   local c = assert(q.cluster { protocol = "2pc" })
   c:crash(1, { on = "receive:vote", nth = 2 })
   assert(c:transaction({ 2, 3 }, { coordinator = 1, timeout = 1 }))
   return c
end)

-- Three-phase commit decides both ways if the network splits.
draw("split-decision", function()
   local c = assert(q.cluster { protocol = "3pc" })
   c:isolate(3, { on = "send:precommit" })
   assert(c:transaction({ 2, 3 }, { coordinator = 1 }))
   c:run(1)
   return c
end)

-- The highest node is down. Each node asks the higher ones, and the one that gets no answer wins.
draw("bully", function()
   local c = assert(q.cluster { protocol = "bully", nodes = 4 })
   c:crash(4)
   assert(c:elect(1))
   c:run(0.1)
   return c.trace:svg()
end)

-- A server joins a hash ring, and takes the keys of one arc.
draw("ring", function()
   local before, after = q.hash_ring { "A", "B", "C", vnodes = 1 }, q.hash_ring { "A", "B", "C", "D", vnodes = 1 }
   return before:moves(after):svg { "ann", "bob", "eve", "sam" }
end)
