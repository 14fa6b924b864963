--- Grades protocols of your own on many drawn seeds, and checks that a script is deterministic.
local arguments = require "quorate.arguments"
local campaign = require "quorate.campaign"
local core = require "quorate.core"
local node = require "quorate.node"
local ownruns = require "quorate.ownruns"
local results = require "quorate.results"
local specification = require "quorate.specification"
local workers = require "quorate.workers"

local grading = {}

results.kind "grade".__index = arguments.guard {
   to_json = function(grade) return core.json_encode(grade, true) end,
}

local LOADING <const> = 1000000000 -- instructions: a few seconds

--- The protocol that a hand-in returns, or the reason why it is not one.
local function hand_in(path)
   local readable, said = core.file_check(path)
   arguments.need(readable, "%s", said)
   local chunk, why = loadfile(path)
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

--- The functions on_... that neither Quorate nor the protocol calls. A protocol that builds such names, as in
--- self["on_" .. kind], may call any; then only a near miss of a missing handler is listed.
function grading.unheard(class)
   local code, missing, found = {}, {}, {}
   for _, value in pairs(type(class) == "table" and class or {}) do
      local done, compiled = pcall(string.dump, value, true) -- it has the function's texts and names
      code[#code + 1] = done and compiled or nil
   end
   code = table.concat(code)
   local function uses(name)
      return code:find("%f[%w_]" .. name:gsub("%p", "%%%0") .. "%f[^%w_]")
   end
   for _, name in ipairs(type(class) == "table" and { "on_start", "on_message", "on_timer", "on_propose" } or {}) do
      missing[name] = not class[name] or class[name] == core.Node[name] or nil
   end
   for name in pairs(type(class) == "table" and class or {}) do
      if type(name) == "string" and name:find "^on_" and not node.HANDLERS[name] and not uses(name)
         and (not uses "on_" or not uses(name:sub(4)) and arguments.hint("", name, missing) ~= "") then
         found[#found + 1] = name
      end
   end
   table.sort(found)
   return found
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
   wanted.properties, wanted.unheard = ownruns.names(named.properties), serves and {} or grading.unheard(class)
   if wanted.unloaded then
      class = { judged_by = "", on_start = function() end }
   end
   local found, message = campaign.run {
      protocol = class, properties = named.properties or {}, seeds = named.seeds or 400, first = 0, grade = wanted,
      events = named.events, nodes = named.nodes, outside = named.outside, plan = named.plan, workload = named.workload,
      invariants = named.invariants, eventually = named.eventually, sometimes = named.sometimes, settle = named.settle,
      must_reach = named.must_reach, steps = named.steps, leads_to = named.leads_to,
   }
   return results.as("grade", (found or arguments.misuse("%s", message)).grade)
end

--- For the fresh processes of twice(): writes to a file the order that tables have here, and the events of one seed.
function grading.child(path, seed, out)
   local class = assert(dofile(path), path .. " must return the protocol")
   local run = ownruns.seed(class, {}, assert(math.tointeger(tonumber(seed))), true)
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
local function fresh_run(path, seed)
   local out, events = os.tmpname(), {}
   local pipe, wait = workers.start(
      string.format("require 'quorate'; require 'quorate.grading'.child(%q, %q, %q)", path, seed, out), "r")
   local said = pipe:read "a"
   local text = wait() and arguments.read_file(out) or ""
   os.remove(out)
   arguments.need(text ~= "", "a fresh process could not run %s: %s", path, said)
   for line in text:gmatch "(.-)\n" do
      table.insert(events, line)
   end
   return events, table.remove(events, 1)
end

--- Runs one seed of the protocol that a Lua file returns twice, in fresh processes, whose tables have different orders.
function grading.twice(path, named)
   local seed, events, orders = arguments.named(named, "twice", "seed").seed or 1, {}, {}
   events[1], orders[1] = fresh_run(path, seed)
   local first = os.time()
   repeat -- Lua draws the order from addresses, which some systems do not vary, and from the second in which it starts
      local begun = os.time()
      events[2], orders[2] = fresh_run(path, seed)
   until orders[2] ~= orders[1] or begun ~= first
   for i = 1, math.max(#events[1], #events[2]) do
      if events[1][i] ~= events[2][i] then
         return false, i - 1, events[1][i], events[2][i]
      end
   end
   return true
end

return grading
