-- Lua's usual slips get an answer, on every object. The cases come from the annotations for editors, so they cover a
-- new field or method by themselves, and a new class fails here until it has an example.
local lu = require "luaunit"
local q = require "quorate"
local slips = require "quorate.slips"
local slow = require "slow"

TestSlips = {}

--- By class: { fields, methods }.
local function annotated()
   local classes, class = {}, nil
   for _, file in ipairs { "reference", "verbs" } do
      for line in io.lines("lua/quorate/" .. file .. ".meta.lua") do
         local name = line:match "^%-%-%-@class quorate%.(%u%w+)"
         if line:find "^%-%-%-@class" then
            class = name and classes[name] or { fields = {}, methods = {} }
            classes[name or ""] = name and class
         end
         local member, kind = line:match "^%-%-%-@field ([%w_]+)%?? (.*)"
         member = member or line:match "^function %w+:([%w_]+)"
         if member and not member:find "^on_" then -- the user writes the handlers
            table.insert((not kind or kind:find "^fun%(self") and class.methods or class.fields, member)
         end
      end
   end
   return classes
end

local CLASSES = annotated()

local function ran(options)
   local c = q.cluster(options or {})
   c:run(1)
   return c
end

local function violation()
   local found = q.campaign { protocol = "raft", seeds = 5, bug = "step-down-clears-vote", jobs = 1 }
   return q.replay(found.violations[1].run):check()
end

local Echo = { name = "echo" }
function Echo:on_propose(value, ticket)
   self:reply(ticket, value)
end

local EXAMPLES = {
   Cluster = ran,
   Client = function() return ran():client() end,
   Lock = function() return ran():client():lock "a" end,
   Pending = function() return ran():propose_later "x" end,
   Plan = function() return q.plan():crash(1) end,
   Trace = function() return ran().trace end,
   Column = function() return ran().trace.time end,
   History = function() return ran():history() end,
   HistoryVerdict = function() return ran():history():check() end,
   Ring = function() return q.hash_ring { "a", "b" } end,
   Detector = function() return q.detector "phi" end,
   Mixture = function() return q.mixture(2, 1) end,
   Committed = function() return ran():propose "x" end,
   Elected = function() return ran { protocol = "bully" }:elect() end,
   Transaction = function() return ran { protocol = "2pc" }:transaction { 1, 2 } end,
   LoadReport = function() return ran():load { operations = 5 } end,
   ShardBalance = function() return ran { shards = 2 }:balance() end,
   CheckResult = function() return ran():check() end,
   Property = function() return ran():check().properties[1] end,
   Explanation = function() return violation():explain() end,
   Moment = function() return violation():explain().event end,
   Status = function() return ran():status() end,
   NodeStatus = function() return ran():node(1) end,
   Diagnosis = function() return ran { detector = "timeout" }:diagnose() end,
   CampaignResult = function() return q.campaign { seeds = 1, jobs = 1 } end,
   Availability = function() return q.availability { protocol = "paxos", node_failure = { "30d", "4h" } }[1] end,
   SweepResult = function() return q.sweep { over = { nodes = { 3 } }, seeds = 1, time = 1, jobs = 1 } end,
   Grade = function() return q.grade(Echo, { seeds = 1 }) end,
   Topology = function() return q.topology { regions = { a = { 1, 2, 3 } } } end,
   Workload = function() return q.workload {} end,
   Quorum = function() return q.quorum("majority", 3) end,
   Quality = function() return q.nfd_quality(1, 1, 0.1, 0.1) end,
   Network = function() return q.measure_network { 1, 2, 3 } end,
   SeedRun = function()
      local kept
      local function keeps(run)
         kept = run
         return true
      end
      q.campaign { protocol = Echo, seeds = 1, jobs = 1, properties = { keeps = keeps } }
      return kept
   end,
}

local NO_EXAMPLE = {
   ScriptNode = "see test_self_in_a_handler", Remote = "see test_by_hand.lua", CaptureReplay = "see test_capture.lua",
   Caveat = "a report of the kind of Moment", RepairRequest = "plain data",
   Options = "the user's table", CampaignSpec = "the user's table", SweepSpec = "the user's table",
   AvailabilitySpec = "the user's table",
   Machine = "the user's table", When = "the user's table", WhenAndHowLong = "the user's table",
}

--- The error of that code with the hint of `quorate run`; nil if it works.
local function answer(code, x)
   local done, message = xpcall(assert(load("local x = ... " .. code)), function(raised)
      return raised .. slips.hint(raised)
   end, x)
   return not done and message or nil
end

local READS = { "local _ = x.%s + 1", "local _ = 'a' .. x.%s", "local _ = x.%s > 1", "local _ = 1 <= x.%s",
   "local _ = #x.%s", "local _ = x.%s.field", "for _ = 1, x.%s do end", "local _ = ('%%d'):format(x.%s)",
   "local _ = '1' + x.%s" }

--- Adds the slips that get no answer to `unanswered`, and returns their number with the others.
local function try(name, x, unanswered)
   local count, class = 0, CLASSES[name]
   local function expect(code, pattern, may_work)
      local message = answer(code, x)
      count = count + 1
      if not (message and message:find(pattern) or may_work and not message) then
         unanswered[#unanswered + 1] = ("%s: %s: %s"):format(name, code, message)
      end
   end
   for _, field in ipairs(class.fields) do
      local exists, value = pcall(function() return x[field] end) -- some fields are optional
      if exists and value ~= nil and type(value) ~= "function" then
         expect(("x:%s()"):format(field), field .. "'? is a field", field == "trace")
         expect(("x.%s()"):format(field), field .. "'? is a field", field == "trace")
      end
   end
   for _, method in ipairs(class.methods) do
      for _, read in ipairs(READS) do
         expect(read:format(method), "with a colon and parentheses")
      end
      expect(READS[1]:format(method), ":" .. method .. "%(%)")
      for _, given in ipairs(name == "ScriptNode" and {} or { "", "1", "'k', 'v'", "{}" }) do
         expect(("x.%s(%s)"):format(method, given), "colon")
      end
   end
   if name ~= "ScriptNode" then
      expect("local _ = 'got ' .. x", "tostring")
      expect("local _ = x .. '!'", "tostring")
   end
   return count
end

function TestSlips:test_every_class_has_an_example()
   for name in pairs(CLASSES) do
      lu.assertNotNil(EXAMPLES[name] or NO_EXAMPLE[name], name)
   end
end

TestSlips.test_every_object = slow(function()
   local unanswered, count = {}, 0
   for name, make in pairs(EXAMPLES) do
      local x = assert(make())
      CLASSES[name] = CLASSES[name] or { fields = {}, methods = { "to_json" } }
      count = count + try(name, x, unanswered)
   end
   lu.assertEquals(table.concat(unanswered, "\n"), "")
   lu.assertTrue(count > 2000)
end)

function TestSlips:test_a_cluster_and_a_client()
   local unanswered, c = {}, ran()
   lu.assertTrue(try("Cluster", c, unanswered) + try("Client", c:client(), unanswered) > 500)
   lu.assertEquals(unanswered, {})
end

function TestSlips:test_self_in_a_handler()
   local function on_start(node)
      node.state = { unanswered = {} }
      node.state.count = try("ScriptNode", node, node.state.unanswered)
   end
   local state = ran { nodes = 1, protocol = { on_start = on_start } }:state(1)
   lu.assertTrue(state.count > 200)
   lu.assertEquals(state.unanswered, {})
end

-- Results that have no class of their own.
function TestSlips:test_lists_and_tables()
   local c = ran()
   local read = ran { protocol = "versions" }:client():get "k"
   local own = ran { protocol = Echo }:node(1)
   local counts = c:status().counts
   for _, x in ipairs { c.nodes, counts, c:members(), c:measures(), c:log(1), c:tell(), c:faults(), read, own } do
      lu.assertStrContains(answer("local _ = 'got ' .. x", x), "tostring")
   end
end

-- Its arguments would shift: the node would persist nil, and draw a fraction.
function TestSlips:test_an_action_with_a_dot_is_an_error()
   for _, action in ipairs { "persist", "random" } do
      local c <close> = q.cluster { { on_propose = function(own) own[action](10) end }, nodes = 1 }
      c:propose("a", { node = 1 })
      lu.assertStrContains(c:status().nodes[1].why_down, "with a colon: self:" .. action)
   end
end

function TestSlips:test_other_errors_get_no_hint()
   for _, code in ipairs { "x:missing()", "missing()", "local _ = x.missing + 1", "local _ = {} < 1", "error 'a'" } do
      lu.assertEquals(slips.hint(answer(code, {})), "", code)
   end
end

function TestSlips:test_built_in_types_keep_their_metatables()
   lu.assertEquals({ getmetatable(1), getmetatable(print), getmetatable(nil), (getmetatable(true)) }, {})
   lu.assertNil(getmetatable "".__call or getmetatable "".__concat)
end

function TestSlips:test_plans_are_still_concatenated()
   lu.assertEquals(#(q.plan():crash(1) .. q.plan():crash(2)), 2)
end

os.exit(lu.LuaUnit.run(), true)
