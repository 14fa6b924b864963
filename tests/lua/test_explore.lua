-- The search through every order of events: what it finds, and what it refuses.
local q = require "quorate"

local whole = assert(q.explore { protocol = "paxos", proposals = { "a" }, crashes = 1 })
assert(whole.complete and whole.verdict == "ok" and whole.properties.agreement == "ok")
assert(tostring(whole):find("complete: no order of events violates a property", 1, true))

local plain = assert(q.explore { protocol = "paxos", proposals = { "a" }, crashes = 1,
   symmetry = false, partial_order = false })
assert(plain.verdict == "ok" and plain.distinct > whole.distinct)

local broken = assert(q.explore { protocol = "paxos", proposals = { "a", "b" }, bug = "one-ballot-variable" })
assert(broken.verdict == "violated" and #broken.steps == 10)
assert(broken.steps[1].says == 'n1 receives the proposal "a"')

local run <close> = assert(q.replay(broken.violations[1].run))
assert(broken.confirmed and run.hash == broken.violations[1].run.hash)
assert(tostring(run:check()):find("n1 and n2 decide differently", 1, true))

assert(q.explore { protocol = "raft", proposals = {}, timeouts = 2 }.verdict == "ok")
assert(q.explore { protocol = "3pc", proposals = { "a" }, timeouts = 3, early_timeouts = true }.verdict == "violated")

local blocked = assert(q.explore { protocol = "2pc", proposals = { "a" }, crashes = 1, eventually = "decided" })
assert(blocked.properties["eventually-decided"] == "violated")
assert(blocked.steps[blocked.repeats_after].says == "n1 crashes")

for wrong, spec in pairs { ["without a bound on them"] = { protocol = "paxos" },
   ["cannot be explored"] = { protocol = "bully", proposals = { "a" } },
   ["has no option 'runtime'"] = { protocol = "paxos", proposals = { "a" }, runtime = "live" } } do
   local done, made, why = pcall(q.explore, spec)
   assert(tostring(done and why or made):find(wrong, 1, true), tostring(done and why or made))
end
