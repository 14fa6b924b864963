-- A tour of Quorate: nine experiments from a textbook's chapter on fault tolerance. Run `quorate run first-hour.lua`.
-- Each writes a picture into the current directory: open it in a browser. Then change one thing, and run it again.
-- The clusters are simulated, so a run repeats exactly. Nodes are numbered from 1, and times are in seconds.
local q = require "quorate"

local function experiment(title, file)
   print(("\n== %s (%s)"):format(title, file))
   return file
end

-- Each node sends a heartbeat every second, and suspects a peer that is silent for three. n1 suspects n2 falsely, while
-- their link loses messages, and later n3, which has crashed. It cannot tell these cases apart.
-- Change one thing: set detector_timeout = 8. What does that cost? Lesson: course/02-heartbeats-and-timers.ipynb
local file = experiment("1. A heartbeat, and a false suspicion", "1-heartbeat.svg")
local c = assert(q.cluster { protocol = "heartbeat", nodes = 3, detector_interval = 1, detector_timeout = 3 })
c:loss(1, { link = { 2, 1 }, at = 2.5, for_ = 6 })
c:crash(3, { at = 11.5 })
c:run(20)
print(c:diagnose())
assert(c:plot(file))

-- In the bully algorithm, the running node with the highest number wins. n4 gets no answer from n5, so it wins.
-- Change one thing: replace c:crash(5) by c:isolate(5), and add c:elect(5). Lesson: course/11-elections.ipynb
file = experiment("2. An election", "2-election.svg")
c = assert(q.cluster { protocol = "bully", nodes = 5 })
c:crash(5)
print(assert(c:elect(1)))
c:run(0.2)
assert(c:plot(file))

-- n1 proposes "blue" while n3 proposes "red". A node that has promised the higher ballot 1.n3 refuses 1.n1.
-- Change one thing: replace propose_later by propose. Which answer does n3 get? Lesson: course/13-paxos.ipynb
file = experiment("3. A duel in Paxos", "3-paxos.svg")
c = assert(q.cluster { protocol = "paxos", nodes = 3, instances = 1 })
assert(c:propose_later("blue", { node = 1 }))
print(assert(c:propose("red", { node = 3 })))
c:run "1ms"
assert(c:plot(file))

-- A partition cuts the leader off. For a moment two nodes act as leaders, but only one has a majority.
-- Change one thing: use c:partition({ { 1, 2 }, { 3, 4 }, { 5 } }, ...) instead. Lesson: course/14-raft.ipynb
file = experiment("4. Raft under a partition", "4-raft.svg")
c = assert(q.cluster { protocol = "raft", nodes = 5, seed = 7 })
c:isolate("leader", { at = 0.5, for_ = 0.8 })
c:run(1.5)
print(c:check().verdict)
assert(c:plot(file))

-- The coordinator n1 crashes right after the second vote. Both participants have voted yes, so they must wait.
-- Change one thing: add c:restart(1) and c:run(1). Commit or abort? Lesson: course/08-two-phase-commit.ipynb
file = experiment("5. A blocked commit", "5-commit.svg")
c = assert(q.cluster { protocol = "2pc", nodes = 3 })
c:crash(1, { on = "receive:vote", nth = 2 })
print(c:transaction({ 2, 3 }, { coordinator = 1, timeout = 1 }))
assert(c:plot(file))

-- The primary crashes after a write. The read waits until a backup has taken over.
-- Change one thing: give the cluster election_timeout = 1. Lesson: course/06-primary-and-backup.ipynb
file = experiment("6. A fail-over", "6-failover.svg")
c = assert(q.cluster { protocol = "primary-backup", nodes = 3 })
assert(c:client():put("balance", "100"))
c:run(0.1)
c:crash("primary")
local crashed = c.now
print(("%s after %.2f s"):format(assert(c:client():get("balance")), c.now - crashed))
assert(c:plot(file))

-- A checkpoint saves a node's state, so after a restart it replays only the later entries of its log.
-- Change one thing: give the crash disk = "wiped". Where does n2 get its state? Lesson: course/04-checkpoints.ipynb
file = experiment("7. A checkpoint", "7-checkpoint.svg")
c = assert(q.cluster { protocol = "raft", nodes = 3, snapshot_keep = 0 })
assert(c:propose_many { 0, 1, 2, 3, 4, 5, 6, 7, 8, 9 })
print("saved up to entry " .. assert(c:checkpoint()))
c:crash(2, { at = 0.5, for_ = 1 })
c:run(2)
assert(c:plot(file))

-- A key belongs to the next server on the circle. When D joins, only the keys of one arc move.
-- Change one thing: set vnodes = 100 in both rings. Lesson: course/07-consistent-hashing.ipynb
file = experiment("8. A hash ring", "8-ring.svg")
local before = q.hash_ring { "A", "B", "C", vnodes = 1 }
local after = q.hash_ring { "A", "B", "C", "D", vnodes = 1 }
local moves = before:moves(after)
print(moves)
local picture <close> = assert(io.open(file, "w"))
assert(picture:write(moves:svg { "alice", "bob", "carol", "dave", "frank", "sam" }))

-- A participant of two-phase commit aborts when it has waited in vain. The network loses one message with the outcome.
-- Change one thing: write "committed" instead, and add refuse = { 3 }. Lesson: course/08-two-phase-commit.ipynb
file = experiment("9. A broken rule", "9-rule.svg")
local Impatient = setmetatable({ name = "Impatient" }, { __index = require("quorate.textbook").TwoPhaseCommit })
function Impatient:in_doubt(t)
   self.status[t] = "aborted"
end
c = assert(q.cluster { protocol = Impatient, nodes = 3 })
c:lose { on = "send:outcome" }
print(c:transaction({ 2, 3 }, { coordinator = 1 }))
c:run(0.2)
assert(c:plot(file))
