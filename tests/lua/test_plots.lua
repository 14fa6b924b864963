-- Plots, their tables, and results as JSON.
local core = require "quorate.core"
local q = require "quorate"

local c <close> = q.cluster { nodes = 5, seed = 7 }
assert(c:apply(q.plan():during(0.5, 1, "crash", { node = "leader" })))
assert(c:load { clients = 2, operations = 300, think = "10ms" })

local faults, leaders = c:faults(), c:leaders()
assert(#faults == 1 and faults[1].start == 0.5 and faults[1]["end"] == 1 and faults[1].nodes[1] == leaders[1].node)
assert(leaders[2].ongoing and leaders[2].node == c.leader)
assert(tostring(faults):find "500 ms" and tostring(leaders):find "ongoing")
assert(tostring(q.cluster {}:faults()) == "no faults")

local file = os.tmpname()
assert(c:plot(file .. ".svg"))
local saved <close> = assert(io.open(file .. ".svg"))
assert(saved:read "a" == c:plot() and c:plot():find(faults[1].says, 1, true))
os.remove(file .. ".svg")
os.remove(file)
assert(not c:plot { between = { 0, "400ms" } }:find "crash")
assert(select(2, pcall(c.plot, c, "run.png")):find "name it .svg")

local history = assert(q.history.parse [[
   {:process 0 :type :invoke :f :read :time 1000} {:process :nemesis :type :info :f :kill :time 2000}
   {:process 0 :type :ok :f :read :time 3000}]])
assert(history:faults()[1].fault == "kill" and history:plot():find "kill")
assert(tostring(history):find "^a history of 1 operation by 1 client")
local wan = q.topology { regions = { east = { 1 }, west = { 2 } }, round_trips = { east = { west = "60ms" } } }
assert(tostring(wan):find "60 ms")

local swept = q.sweep { over = { nodes = { 3 } }, seeds = 2, time = 0.01, measure = { "first_leader" } }
for _, result in ipairs { c:check(), c:status(), c:propose "x", c:load_report(), faults, history, history:check(), wan,
   swept, q.campaign { seeds = 1 }, q.compare { "raft", operations = 10 }, q.quorum("majority", 3),
   q.cluster { protocol = "2pc" }:transaction { [1] = "a", [2] = "b" } } do
   assert(next(assert(core.json_decode(result:to_json()))))
end
assert(swept:to_json():find '"first_leader":%[null,null%]')
assert(core.json_decode(c:check():to_json()).verdict == "ok")

-- A run with few operations has a lane for each node.
local commit <close> = q.cluster { protocol = "2pc" }
assert(commit:crash(1, { on = "receive:vote", nth = 2 }))
commit:transaction({ 2, 3 }, { coordinator = 1, timeout = 1 })
local lanes = commit:plot()
for _, label in ipairs { "n3", "collects votes", "down", "votes yes", "prepared", "blocked" } do
   assert(lanes:find(">" .. label .. "<", 1, true), label)
end
assert(lanes:find "order of events" and lanes:find ">prepare<" and not lanes:find "latency")
local store <close> = q.cluster { protocol = "versions" }
local client = store:client()
assert(client:put("x", "a") and client:put("x", "b") and client:get "x")
assert(store:plot():find(">x = a<", 1, true) and store:plot():find(" b | a<", 1, true))
assert(not commit:plot { between = { 0.5, 1 } }:find "prepared" and #commit:faults() == 1)
