-- The rows of survey.py for Lua: `quorate run bench/speed/survey.lua`. All times are CPU times.
local q = require "quorate"

local function row(name, work, per)
   collectgarbage()
   local count, began = 0, os.clock()
   repeat
      work()
      count = count + 1
   until os.clock() - began > 0.1
   print(("Lua: %-57s %10.2f us"):format(name, (os.clock() - began) / count / (per or 1) * 1e6))
end

--- The work on a new cluster.
local function anew(options, work)
   return function()
      local c <close> = assert(q.cluster(options))
      work(c)
   end
end

local function fill(c, count)
   local client = c:client()
   for i = 1, count do
      assert(client:put("k" .. i, "v"))
   end
   return c
end

local function transactions(c, count)
   local client = c:client()
   for i = 1, count do
      assert(client:transact(function(t)
         t["k" .. (i + 1) % 10] = t["k" .. i % 10] or "v"
         return true
      end))
   end
   return c
end

local function requests(count)
   local of = ", each of " .. count
   row("propose" .. of, anew({}, function(c) for i = 1, count do assert(c:propose(i)) end end), count)
   row("put" .. of, anew({}, function(c) fill(c, count) end), count)
   row("transact" .. of, anew({}, function(c) transactions(c, count) end), count)
   row("2pc" .. of, anew({ protocol = "2pc" }, function(c)
      for _ = 1, count do
         assert(c:transaction { 1, 2, 3 })
      end
   end), count)
   local client, transacted = fill(q.cluster {}, count):client(), transactions(q.cluster {}, count)
   row("a scan" .. of .. " keys", function() assert(client:scan "") end, count)
   row("check transactions" .. of, function() assert(transacted:fork():check()) end, count)
end

local function looks(nodes)
   local c, of = q.cluster { nodes = nodes }, (", %d nodes"):format(nodes)
   c:load { clients = 4, operations = 100 }
   row("create and close" .. of, anew({ nodes = nodes }, tostring))
   row("node(1)" .. of, function() assert(c:node(1)) end)
   row("status()" .. of, function() assert(c:status()) end)
   row("members" .. of, function() assert(c:members()) end)
   row("step()" .. of, function() for _ = 1, 1000 do c:step() end end, 1000)
end

local function records(operations)
   local c, of = q.cluster { nodes = 5 }, (", %d operations"):format(operations)
   c:load { clients = 4, operations = operations }
   local trace, history = c.trace, c:history()
   row("fork" .. of, function() c:fork():close() end)
   row("fork and check" .. of, function() assert(c:fork():check()) end)
   row("log(1)" .. of, function() assert(c:log(1)) end)
   row("plot" .. of, function() assert(c:plot()) end)
   row("faults" .. of, function() assert(c:faults()) end)
   row("tell(last 10)" .. of, function() assert(c:tell(c.events - 10)) end)
   row("#c.trace" .. of, function() assert(#c.trace) end)
   row("history.operations[i]" .. of, function() assert(history.operations[1]) end)
   row("trace.kind[i]" .. of, function() assert(trace.kind[1]) end)
   row("trace:event(i)" .. of, function() assert(trace:event(1)) end)
   row("trace.kinds" .. of, function() assert(trace.kinds) end)
   row("trace:lines(), each" .. of, function() for i in trace:lines() do assert(i) end end, #trace)
end

local Keeper = { name = "Keeper" } -- passes a number round a ring, and keeps each one

function Keeper:on_start()
   self.log = {}
end

function Keeper:on_propose(value, ticket)
   self:on_message(self.id, tonumber(value))
   self:reply(ticket)
end

function Keeper:on_message(_, left)
   self.log[#self.log + 1] = left
   if left > 0 then
      self:send(self.id % 3 + 1, left - 1)
   end
end

local function custom(messages)
   local function run()
      local c = q.cluster { protocol = Keeper, nodes = 3 }
      assert(c:propose(messages, { node = 1 }))
      c:run(60)
      return c
   end
   local c, of = run(), messages .. " messages"
   row("a table: run, each of " .. of, run, messages)
   row("a table: page, each of " .. of, function() assert(c.trace:html()) end, messages)
   row("a table: node(1), after " .. of, function() assert(c:node(1)) end)
   row("a table: fork, after " .. of, function() c:fork():close() end)
end

local function models(count)
   local names, keys, arrivals, samples, lines = {}, {}, {}, {}, { "process,type,f,value" }
   for i = 1, count do
      names[i // 20 + 1], keys[i], arrivals[i] = "node" .. i // 20, "user:" .. i, i + math.random() / 10
      samples[i] = { math.random() + i % 2, math.random() }
      lines[i + 1] = ("%d,invoke,write,%d\n%d,ok,write,%d"):format(i % 5, i, i % 5, i)
   end
   local ring, text, of = q.hash_ring(names), table.concat(lines, "\n"), ", each of " .. count
   row(("ring:nodes(), %d nodes"):format(#names), function() assert(ring:nodes()) end)
   row("lookup" .. of, function() for i = 1, count do ring:lookup(keys[i]) end end, count)
   row("lookup_many" .. of, function() ring:lookup_many(keys) end, count)
   row("replicas" .. of, function() for i = 1, count do ring:replicas(keys[i], 2) end end, count)
   row("phi in a loop" .. of, function()
      local detector = q.detector "phi"
      for _, at in ipairs(arrivals) do
         detector:observe(at)
         detector:suspicion(at + 0.5)
      end
   end, count)
   row("phi, observe_many" .. of, function() q.detector("phi"):observe_many(arrivals) end, count)
   row("mixture" .. of, function() q.mixture(2, 2):fit(samples) end, count)
   row("read a table" .. of, function() assert(q.history.parse(text)) end, count)
end

local function textbook(count)
   local classes = require "quorate.textbook"
   row(("textbook.Raft, each of %d proposals"):format(count), anew({ protocol = classes.Raft }, function(c)
      for i = 1, count do
         assert(c:propose("v" .. i))
      end
   end), count)
   local commits = anew({ protocol = classes.TwoPhaseCommit }, function(c)
      for _ = 1, count do
         assert(c:transaction({ 2, 3 }, { coordinator = 1 }))
      end
   end)
   row(("textbook.TwoPhaseCommit, each of %d transactions"):format(count), commits, count)
end

for _, case in ipairs {
   { requests, 100, 3000 }, { looks, 3, 100 }, { records, 200, 10000 }, { custom, 100, 5000 }, { models, 100, 10000 },
   { textbook, 10, 1000 },
} do
   case[1](case[2])
   case[1](case[3])
end
row("campaign, each of 40 seeds", function() q.campaign { protocol = "raft", seeds = 40 } end, 40)
