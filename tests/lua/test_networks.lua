-- Networks, and sweeps over them, over protocols and over their parameters.
local q = require "quorate"

local function refused(says, call, ...)
   local done, made, why = pcall(call, ...)
   local text = tostring(done and why or made)
   assert(not (done and made) and text:find(says, 1, true), text)
end

local file = os.tmpname()
local csv = assert(io.open(file, "w"))
csv:write "host,ms\na,1\nb,1\n"
csv:close()
local regions = { east = { 1 }, west = { 2 }, asia = { 3 } }
local trips = { east = { west = 60, asia = 160 }, west = { asia = 95 } }
local wan = assert(q.topology { name = "wan", unit = "ms", regions = regions, round_trips = trips,
   jitter = { csv = file, column = "ms" } })
os.remove(file)

local c <close> = q.cluster { network = wan, election_timeout = { "1s", "1.5s" }, disk = "memory" }
local nearest = ({ 62, 62, 97 })[assert(c:wait_leader())]
assert(c:propose "first")
assert(math.abs(c:propose "x".latency * 1e3 - nearest) < 0.01)
assert(c:status().options.election_spread == "500000000ns")
assert(c:partition(wan:apart("east", "asia")))
assert(q.campaign { seeds = 2, events = 500, options = { network = wan } }.ok)

refused("lacks the pair", q.topology, { regions = regions, round_trips = { east = trips.east } })
refused("must be between 0", q.cluster, { network = { regions = regions, round_trips = { east = { west = -1 } } } })
refused("is empty", q.cluster, { network = { jitter = {} } })
refused("is empty", q.topology, { jitter = { sample = {} } })
refused("message_time", q.cluster, { message_time = "-1ms" })
refused("there is no region 'moon'", wan.apart, wan, "moon")

local swept = assert(q.sweep { over = { network = { wan }, protocol = { "raft", "multi-paxos" },
   ["workload.mix"] = { { put = 1 } } }, election_timeout = "1s", seeds = 1, measure = { "put.p50" } })
assert(swept:to_csv():match "\nwan,multi%-paxos," and swept:column "put.p50"[1] > 0.062 and swept.version == q.version)

local Shout = { times = 1, judged_by = "", on_message = function() end }
function Shout:on_start()
   for _ = 1, self.times do
      self:send_all "hey"
   end
end
swept = assert(q.sweep { protocol = Shout, over = { ["protocol.times"] = { 2, 5 } },
   seeds = 1, measure = { "messages" } })
assert(swept:column "messages"[1] == 12 and swept:column "messages"[2] == 30 and Shout.times == 1)
refused("with the field 'time'", q.sweep, { protocol = Shout, over = { ["protocol.time"] = { 2 } } })

local curve = assert(q.curve { rates = { 100, 200 }, seeds = 1 })
assert(math.abs(curve:column "goodput"[2] - 200) < 5)
