--- Grades protocols of your own on many drawn seeds, and checks that a script is deterministic.
local arguments = require "quorate.arguments"
local campaign = require "quorate.campaign"
local carry = require "quorate.carry"
local core = require "quorate.core"
local node = require "quorate.node"
local ownruns = require "quorate.ownruns"
local project = require "quorate.project"
local results = require "quorate.results"
local specification = require "quorate.specification"
local unheard = require "quorate.unheard"
local workers = require "quorate.workers"

local grading = {}

results.kind "grade".__index = arguments.guard {
   assert_ok = results.assert_ok,
   caveats = {},
   details = results.details,
   to_json = function(grade) return core.json_encode(grade, true) end,
}

local LOADING <const> = 1000000000 -- instructions: a few seconds

--- The protocol that a hand-in returns, or the reason why it is not one.
local function hand_in(path)
   local readable, said = core.file_check(path)
   arguments.need(readable, "%s", said)
   local chunk, why = project.loadfile(path)
   if not chunk then
      return nil, why
   end
   debug.sethook(function()
      error(path .. " executes more than " .. LOADING .. " instructions while it is loaded", 0)
   end, "", LOADING)
   local done, class = pcall(chunk)
   debug.sethook()
   if not done then
      return nil, tostring(class)
   end
   done, why = pcall(node.driver, class)
   return class, not done and path .. ": " .. tostring(why):gsub("^[^:]*:%d+: ", "") or nil
end

--- For the fresh processes of twice(): writes to a file the order that tables have here, and the events of one seed.
function grading.child(encoded, out)
   local request = core.plain_decode(encoded)
   local path, spec = request.path, core.json_decode(request.spec or "{}")
   local class, difference
   if path then
      class = assert(assert(project.loadfile(path))(), path .. " must return the protocol")
   else
      class, difference = carry.unpack(request.cargo)
   end
   if difference then -- a value that each process computes anew is what these runs must expose
      core.warn(difference)
   end
   local run = ownruns.seed(class, spec, assert(math.tointeger(tonumber(request.seed))), true)
   local file <close> = assert(io.open(out, "wb"))
   for name in pairs(math) do
      file:write(name)
   end
   file:write "\n"
   for _, line in run.trace:lines() do
      file:write(line, "\n")
   end
end

--- The events of the seed in a fresh process, and the order of tables there.
local function fresh_run(request, order)
   local out, events = os.tmpname(), {}
   local pipe, wait = workers.start(
      string.format("require 'quorate'; require 'quorate.grading'.child(%q, %q)", core.plain_encode(request), out), "r",
      { seed = order })
   local said = pipe:read "a"
   local text = wait() and arguments.read_file(out) or ""
   os.remove(out)
   arguments.need(text ~= "", "a fresh process could not run %s: %s", request.path or "the protocol", said)
   for line in text:gmatch "(.-)\n" do
      table.insert(events, line)
   end
   return events, table.remove(events, 1)
end

--- Runs one seed twice, in fresh processes, whose tables have different orders. request: the `seed`, the protocol's
--- `path` or `cargo`, and perhaps a campaign's `spec` as JSON.
local function compare_runs(request)
   local events, orders = {}, {}
   events[1], orders[1] = fresh_run(request, 0)
   local first = os.time()
   repeat -- a system's Lua draws the order from addresses, which may not vary, and from the second in which it starts
      local begun = os.time()
      events[2], orders[2] = fresh_run(request, request.seed % 1000 + 1)
   until orders[2] ~= orders[1] or begun ~= first
   for i = 1, math.max(#events[1], #events[2]) do
      if events[1][i] ~= events[2][i] then
         return false, i - 1, events[1][i], events[2][i]
      end
   end
   return true
end

--- Checks that the protocol which a Lua file returns is deterministic. Each seed has two processes of its own.
function grading.twice(path, named)
   local given = arguments.named(named, "twice", "seed").seed
   for _, seed in ipairs(given and { given } or { 1, 2, 3, 4, 5 }) do
      local same, event, first, second = compare_runs { path = path, seed = seed }
      if not same then
         return false, event, first, second, seed
      end
   end
   return true
end

--- A function that says how a seed differs in fresh processes; nil if it does not. It warns if they cannot run it.
local function comparer(class)
   local packed, cargo = pcall(carry.pack, class, "the protocol")
   local request = type(class) == "string" and { path = class } or { cargo = packed and cargo }
   return function(seed, spec)
      request.seed, request.spec = seed, core.json_encode(spec, true)
      local ran, same, event, first, second = pcall(compare_runs, request)
      if not ran then
         local why = tostring((request.path or packed) and same or cargo):match "[^\n]*"
         core.warn("determinism was tested only within this process, which misses a dependence on the order of pairs: "
            .. why)
      elseif not same then
         return ("event %d differs: %s; %s"):format(event, first or "no event", second or "no event")
      end
   end
end

--- class: a protocol, or the path of a hand-in. One that cannot be loaded earns no points; `hints` says why.
function grading.grade(class, named)
   named = arguments.named(named, "grade", "events", "evidence", "nodes", "outside", "plan", "points", "properties",
      "secret", "seeds", "workload", specification.arguments "settle")
   local wanted = { points = named.points, evidence = named.evidence, secret = named.secret }
   if type(class) == "string" then
      wanted.name, wanted.several = class, true
      class, wanted.unloaded = hand_in(class)
   end
   local serves = named.workload or type(class) == "table" and (class.workload or class.model)
   wanted.properties, wanted.unheard = ownruns.names(named.properties), serves and {} or unheard.handlers(class)
   if wanted.unloaded then
      class = { judged_by = "", on_start = function() end }
   end
   local found, message = campaign.run {
      protocol = class, properties = named.properties or {}, seeds = named.seeds or 400, first = 0, grade = wanted,
      events = named.events, nodes = named.nodes, outside = named.outside, plan = named.plan, workload = named.workload,
      invariants = named.invariants, eventually = named.eventually, sometimes = named.sometimes, settle = named.settle,
      must_reach = named.must_reach, steps = named.steps, leads_to = named.leads_to,
      differs = not wanted.unloaded and comparer(wanted.name or class) or nil,
   }
   return results.as("grade", (found or arguments.misuse("%s", message)).grade)
end

return grading
