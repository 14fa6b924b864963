-- Sweeps: the core's rows, and those of functions of one's own, are the same table.
local q = require "quorate"

local plan = q.plan():every(1, "crash", { node = "leader", ["for"] = "300ms" })
local function sweep(measure, fields)
   local spec = { over = { delay = { "1ms", "5ms" } }, seeds = 6, time = "2s", plan = plan, measure = measure }
   for name, value in pairs(fields or {}) do
      spec[name] = value
   end
   return q.sweep(spec)
end

local result = assert(sweep { "leaderless", "elections" })
assert(#result.points == 2 and result.rows == 12 and #result:column "elections" == 12)
local median, low, high = table.unpack(result.points[1].medians.leaderless)
assert(low <= median and median <= high)
assert(result:to_csv():match "^delay,seed,verdict,leaderless,elections\n1ms,1,ok,")
assert(tostring(result):match "medians, with 95 %% intervals")

local own = assert(sweep { "elections", lead = function(c)
   return c:measures().leaderless
end })
assert(own.hash == result.hash)
for i, value in ipairs(result:column "leaderless") do
   assert(own:column "lead"[i] == value)
end

-- Drawn plans are the core's own, even if a function measures. Invalid input is refused before anything runs.
local function ok(c)
   return c:measures().ok
end
local drawn = { plan = "drawn", workload = { clients = 2 } }
assert(sweep({ "leaderless", ok = ok }, drawn).hash == sweep({ "ok" }, drawn).hash)
local Quiet = { name = "Quiet", on_start = function() end }
assert(sweep({ "messages" }, { protocol = Quiet, plan = "drawn", seeds = 1 }).rows == 2)
for wrong, fields in pairs { ["did you mean 'ok'"] = { measure = { "okk", ok = ok } },
   ["a function that measures has a name"] = { measure = { ok } }, ["between 1 and 3, not 5"] = { measure = { ok = ok },
      plan = q.plan():at(1, "crash", { node = 5 }) } } do
   local done, made, why = pcall(sweep, fields.measure, fields)
   assert(tostring(done and why or made):find(wrong, 1, true), tostring(done and why or made))
end

-- Resuming from a file, and a progress callback.
local seen = 0
local file = os.tmpname()
os.remove(file)
assert(sweep({ "leaderless" }, { save = file, seeds = 3 }))
assert(sweep({ "leaderless" }, { save = file }):to_csv() == sweep({ "leaderless" }):to_csv())
os.remove(file)
q.sweep({ over = {}, seeds = 2, time = 1 }, function(done, total)
   seen = done <= total and total
end)
assert(seen == 2)
local early = q.sweep({ over = {}, seeds = 1000, time = 60, jobs = 1 }, function()
   return false
end)
assert(early.done < 1000 and #early:column "leaderless" == 1000)

-- A rate, and times as text.
local c <close> = q.cluster {}
c:wait_leader "2s"
c:run "5ms"
assert(c:load { operations = 100, rate = 1000, clients = 2 }.ok == 100)
local fine, message = pcall(c.run, c, "soon")
assert(not fine and message:match "not 'soon'")
local campaign = assert(q.campaign { seeds = 3, options = { election_timeout = { "50ms", "60ms" } } })
assert(campaign.ok)

local rows = os.tmpname()
local saved = assert(sweep({ "leaderless" }, { save = rows }))
local loaded = assert(q.load_sweep(rows))
assert(loaded:to_csv() == saved:to_csv() and loaded.hash == saved.hash and tostring(loaded):match "medians")
assert(q.load_sweep(rows, { axes = { "delay" } }).rows == 12)
os.remove(rows)
assert(select(3, q.load_sweep(rows)) == "io")
