-- Lua's idioms in every tool: each behaves as in a plain run, or is refused with the field's name. And the warning
-- about variables that nodes share.
local core = require "quorate.core"
local lu = require "luaunit"
local machine = require "quorate.machine"
local q = require "quorate"
local slow = require "slow"

local NIL, GONE = {}, {}

local Queue = {}
Queue.__index = Queue

function Queue:push(value)
   self[#self + 1] = value
   return #self
end

local function counter()
   local count = 0
   return function()
      count = count + 1
      return count
   end, function()
      return count
   end
end

--- An idiom counts: `make(self)` sets the field `it`, and the nth call of `next(self)` returns n. If a tool loses
--- something, the count is wrong. refused: the tools that must refuse it.
local IDIOMS = {
   metatable = {
      make = function(self) self.it = setmetatable({}, Queue) end,
      next = function(self) return getmetatable(self.it) == Queue and self.it:push "x" end,
   },
   default_values = { -- a metatable that the node makes, and that refers to the node
      make = function(self)
         self.count = 0
         self.it = setmetatable({}, { __index = function() return self.count end })
      end,
      next = function(self)
         self.count = self.it.any + 1
         return self.count
      end,
   },
   markers = {
      make = function(self) self.it = { NIL } end,
      next = function(self)
         local count = #self.it
         self.it[count + 1] = count % 2 == 0 and NIL or GONE
         return self.it[count] == (count % 2 == 0 and GONE or NIL) and count
      end,
   },
   markers_as_keys = {
      make = function(self) self.it = { [NIL] = 0, [GONE] = 0 } end,
      next = function(self)
         self.it[NIL], self.it[GONE] = self.it[GONE], self.it[NIL] + 1
         return self.it[NIL] + self.it[GONE]
      end,
   },
   closures = { -- two that share a variable
      make = function(self) self.it = { counter() } end,
      next = function(self) return self.it[1]() and self.it[2]() end,
   },
   closure_with_a_marker = {
      make = function(self)
         local last, count = NIL, 0
         self.it = function()
            count = last == NIL and count + 1
            return count
         end
      end,
      next = function(self) return self.it() end,
   },
   closure_of_each_step = {
      make = function(self) self.it = function() return 0 end end,
      next = function(self)
         local count = self.it() + 1
         self.it = function() return count end
         return count
      end,
      refused = { snapshot = true },
   },
   held_twice = {
      make = function(self)
         local list = {}
         self.it = { list, list }
         self.it.self = self.it
      end,
      next = function(self)
         table.insert(self.it.self[1], true)
         return #self.it[2]
      end,
   },
   set_of_tables = {
      make = function(self) self.it = {} end,
      next = function(self)
         local count = 0
         self.last = {}
         self.it[self.last] = true
         for _ in pairs(self.it) do
            count = count + 1
         end
         return count
      end,
   },
   numbers = {
      make = function(self) self.it = { 0, nil, 1.0, nan = 0 / 0, [0.5] = -0.0, [true] = math.huge } end,
      next = function(self)
         local it = self.it
         it[1] = it[1] + 1
         return it.nan ~= it.nan and math.type(it[3]) == "float" and 1 / it[0.5] == -it[true] and it[1]
      end,
   },
   library = {
      make = function(self) self.it = { 0, add = math.max, log = io.stderr, from = string } end,
      next = function(self)
         self.it[1] = self.it.add(self.it[1] + 1, 0)
         return self.it.log == io.stderr and self.it.from == string and self.it[1]
      end,
   },
   coroutine = {
      make = function(self)
         self.it = coroutine.wrap(function()
            for count = 1, math.huge do
               coroutine.yield(count)
            end
         end)
      end,
      next = function(self) return self.it() end,
      refused = { fork = true, fingerprint = true, search = true, snapshot = true },
   },
}

--- A protocol whose nodes count proposals by the idiom, and raise an error if it miscounts.
local function protocol(idiom)
   local make, next = idiom.make, idiom.next
   local Counts = { name = "Counts", judged_by = "" }
   function Counts:on_start()
      self.state = 0
      make(self)
   end
   function Counts:on_propose(_, ticket)
      self.state = self.state + 1
      assert(next(self) == self.state, "miscounted")
      self:reply(ticket, tostring(self.state))
   end
   return Counts
end

local function ask(c)
   return tonumber(assert(c:propose("x", { node = 1 })).answer)
end

local TOOLS = {}
local CRASH = q.plan():at(0.05, "crash", { node = 1, ["for"] = 0.01 })

function TOOLS.cluster(idiom)
   local c <close> = q.cluster { protocol = protocol(idiom) }
   lu.assertEquals({ ask(c), ask(c), c:node(1).it ~= nil, ask(c), c.tracebacks }, { 1, 2, true, 3, {} })
end

function TOOLS.fork(idiom)
   local c <close> = q.cluster { protocol = protocol(idiom) }
   ask(c)
   local f <close> = c:fork()
   lu.assertEquals({ ask(f), ask(f), ask(c), ask(f), ask(c) }, { 2, 3, 2, 4, 3 })
end

function TOOLS.fingerprint(idiom)
   local c <close>, d = q.cluster { protocol = protocol(idiom) }, q.cluster { protocol = protocol(idiom) }
   for _ = 1, 4 do
      ask(c)
      lu.assertNotEquals(c.fingerprint, d.fingerprint)
      ask(d)
      lu.assertEquals(c.fingerprint, d.fingerprint)
   end
   d:close()
end

local plain -- what a search finds without an idiom

function TOOLS.search(idiom)
   local function search(of)
      local found = assert(q.explore { protocol = protocol(of), nodes = 1, proposals = { "a", "b", "c" } })
      return { found.verdict, found.complete, found.distinct }
   end
   plain = plain or search { make = function() end, next = function(self) return self.state end }
   lu.assertEquals(search(idiom), plain)
end

function TOOLS.campaign(idiom)
   local function run(jobs)
      local found = assert(q.campaign { protocol = protocol(idiom), seeds = 2, events = 60, plan = CRASH,
         jobs = jobs })
      return { found.ok, found.rows[1].hash, found.rows[2].hash }
   end
   local alone = run(1)
   lu.assertTrue(alone[1])
   lu.assertEquals(run(2), alone)
end

function TOOLS.marking(idiom)
   local grade = q.grade(protocol(idiom), { seeds = 1, events = 60, plan = CRASH })
   lu.assertTrue(grade.points == grade.of and grade.of > 0, tostring(grade))
end

function TOOLS.live(idiom)
   local c <close>, why, what = q.cluster {
      protocol = protocol(idiom), nodes = 1, runtime = "live", transport = "ipc", timeout = 120,
   }
   lu.skipIf(what == "unsupported", why)
   lu.assertEquals({ ask(assert(c, why)), ask(c), ask(c) }, { 1, 2, 3 })
end

function TOOLS.snapshot(idiom)
   local make, next = idiom.make, idiom.next
   local c <close> = assert(q.cluster { machine = function()
      local Counts = { query = function() end }
      function Counts:apply()
         return tostring(next(self))
      end
      make(Counts)
      return Counts
   end })
   local client = c:client()
   local function all_up()
      for _, node in ipairs(c:status().nodes) do
         assert(node.up, node.why_down)
      end
   end
   for count = 1, 4 do
      local answer = client:call("x", { timeout = 2 })
      all_up()
      lu.assertEquals(answer, tostring(count))
      c:checkpoint()
      all_up()
      c:crash "all"
      c:restart "all"
   end
end

--- The warnings of a call.
local function warnings_of(call, ...)
   local warn, texts = core.warn, {}
   function core.warn(text)
      texts[#texts + 1] = text
   end
   local done, why = pcall(call, ...)
   core.warn = warn
   return done and texts or error(why, 0)
end

TestIdioms = {}

--- All idioms in one node, for the tools that take long and refuse none.
local TOGETHER = {
   make = function(self)
      self.it = {}
      for name, idiom in pairs(IDIOMS) do
         self.it[name] = {}
         idiom.make(self.it[name])
      end
   end,
   next = function(self)
      for name, idiom in pairs(IDIOMS) do
         assert(idiom.next(self.it[name]) == self.state, name)
      end
      return self.state
   end,
}

for tool, use in pairs(TOOLS) do
   local takes_long = tool == "campaign" or tool == "marking" or tool == "live"
   for name, idiom in pairs(takes_long and { all = TOGETHER } or IDIOMS) do
      TestIdioms["test_" .. name .. "_in_" .. tool] = function()
         if idiom.refused and idiom.refused[tool] then
            lu.assertErrorMsgContains("self.it", use, idiom)
         else
            lu.assertEquals(warnings_of(use, idiom), {})
         end
      end
   end
end

-- A search tells states apart that differ only in a marker, a kind of number, or a function of the same line.
function TestIdioms.test_a_search_misses_no_state()
   local makers = { function() return function() return 1 end end, function() return function() return 2 end end }
   for _, pair in ipairs {
      { function() return NIL end, function() return GONE end },
      { function() return NIL end, function() return {} end },
      { function() return 1 end, function() return 1.0 end }, makers,
   } do
      local Last = { judged_by = "" }
      function Last:on_propose(value)
         self.state = pair[tonumber(value)]()
      end
      local function distinct(...)
         return assert(q.explore { protocol = Last, nodes = 1, proposals = { ... } }).distinct
      end
      lu.assertEquals(distinct("1", "2"), distinct("1", "01") + 1)
   end
end

-- A node that changes its own metatable keeps it in a fork.
function TestIdioms.test_a_role_as_a_metatable()
   local Follower = { judged_by = "" }
   local Leader = { __index = setmetatable({}, { __index = Follower }) }
   function Follower:on_propose(_, ticket)
      setmetatable(self, Leader):reply(ticket, "1")
   end
   function Leader.__index:on_propose(_, ticket)
      self:reply(ticket, "2")
   end
   local c <close> = q.cluster { protocol = Follower }
   ask(c)
   local f <close> = c:fork()
   lu.assertEquals(ask(f), 2)
end

-- An invariant knows the markers of the nodes also in the test for sharing, and a counter for debugging costs nothing.
-- A variable that nodes use to talk does, even if it ends with its first value.
TestIdioms.test_marks_with_an_invariant_about_markers = slow(function()
   local calls, note = 0, nil
   local function graded(talks)
      local Marked = { judged_by = "", invariants = {} }
      function Marked.invariants.marked(nodes)
         return not nodes[1] or nodes[1].mark == NIL
      end
      function Marked:on_start()
         self.mark = NIL
      end
      function Marked:on_propose(_, ticket)
         calls, note = calls + 1, "asked"
         self:send_all "look"
         self:reply(ticket)
      end
      function Marked:on_message()
         self.state, note = (self.state or 0) + (talks and note and 1 or 0), nil
      end
      return tostring(q.grade(Marked, { seeds = 1, events = 60, plan = CRASH }))
   end
   lu.assertNotStrContains(graded(false), "no-sharing")
   lu.assertStrContains(graded(true), "no-sharing")
end)

TestSnapshots = {}

local function pair_of(given, live)
   local driver = (live and machine.live or machine.driver)(given)
   return driver, driver.create(), driver.create()
end

local function nothing() end

--- The snapshot that a driver saves, without its inventory; and the inventory.
local function saved(driver, number)
   local bytes = driver.save(number)
   local size = bytes:match "#fields (%x+)$"
   local at = #bytes - (size and tonumber(size, 16) + 16 or 0)
   return bytes:sub(1, at), bytes:sub(at + 1)
end

local function assert_lost(name, driver, number)
   lu.assertStrContains(select(2, saved(driver, number)):match "^o0+(.*)", name)
end

function TestSnapshots.test_an_iterator_that_hides_its_position_is_refused()
   local makers = {
      function() return ("1 2 3"):gmatch "%d" end,
      function() return coroutine.wrap(function() coroutine.yield(1) end) end,
   }
   for _, make in ipairs(makers) do
      local driver, a = pair_of(function() return { apply = nothing, query = nothing, ids = make() } end)
      driver[a].ids()
      assert_lost("self.ids", driver, a)
   end
end

function TestSnapshots.test_a_live_node_leaves_out_only_what_is_transient()
   local driver, a = pair_of({ apply = nothing, query = nothing, transient = { "audit" } }, true)
   driver[a].audit, driver[a].state = io.tmpfile(), { n = 1 }
   local bytes, inventory = saved(driver, a)
   lu.assertEquals(inventory, "")
   local b = driver.create()
   driver.load(b, bytes)
   lu.assertEquals({ driver[b].state, driver[b].audit }, { { n = 1 } })
   driver[a].other = io.tmpfile()
   assert_lost("self.other is a userdata", driver, a)
   driver[a].ops = { add = function() return a end }
   assert_lost("self.ops.add is a function", driver, a)
end

-- A machine that has run takes exactly the saved fields: also those with their first value, and those that are nil.
function TestSnapshots.test_fields_go_back()
   local driver, a, b = pair_of(function()
      return {
         apply = nothing, query = nothing, mode = "first", once = 1, zero = 0, file = io.tmpfile(), transient = "file",
      }
   end)
   local file = driver[b].file
   driver[a].once, driver[a].zero, driver[a].state = nil, 0.0, { 1, nil, 3, x = 4 }
   driver[b].mode, driver[b].extra = "second", {}
   driver.load(b, driver.save(a))
   local it = driver[b]
   lu.assertEquals({ it.mode, it.once, it.extra, math.type(it.zero), it.state.x }, { "first", nil, nil, "float", 4 })
   lu.assertIs(it.file, file)
   lu.assertEquals(driver.save(b), driver.save(a))
end

-- snapshot() writes format 1, which opens.
function TestSnapshots.test_format_1()
   local driver, a, b = pair_of { apply = nothing, query = nothing, state = { a = { "b" } } }
   lu.assertEquals(driver[a]:snapshot(), "\xa1\x41a\x81\x41b")
   driver[a].n = 1
   lu.assertEquals(driver[a]:snapshot(), "\xff\xa2\x45state\xa1\x41a\x81\x41b\x46others\xa1\x41n\x01")
   driver.load(b, "\xff\xa2\x45state\x07\x46others\xa1\x41n\x02")
   lu.assertEquals({ driver[b].state, driver[b].n }, { 7, 2 })
end

-- Newer code with another command opens a snapshot, writes the same bytes, and keeps its command.
function TestSnapshots.test_newer_code()
   local function version(more)
      return function()
         local commands = { put = function(self) self.state = setmetatable({ NIL }, Queue) end, more = more }
         return { query = nothing, apply = function(self, _, name) return commands[name](self) end }
      end
   end
   local old, a = pair_of(version())
   local new, b = pair_of(version(function(self) return self.state[1] == NIL and self.state:push "x" end))
   old[a]:apply(1, "put")
   new.load(b, old.save(a))
   lu.assertEquals(new.save(b), old.save(a))
   lu.assertEquals(new[b]:apply(2, "more"), 2)
end

-- A node with a process of its own may keep its data in a table of its module.
function TestSnapshots.test_a_changed_table_of_the_module_is_saved()
   local function process()
      local store = { accounts = {} }
      return pair_of(function() return { apply = nothing, query = nothing, state = store } end)
   end
   local one, a = process()
   local other, b = process()
   one[a].state.accounts.rent = 5
   other.load(b, one.save(a))
   lu.assertEquals(other[b].state, { accounts = { rent = 5 } })
end

--- A machine from the texts of its module, its fields and its apply. Returns its driver, its number, and itself.
local function written(top, fields, body)
   local text = "%s return function() return { query = print, apply = function(self) %s end, %s } end"
   local driver, number = pair_of(assert(load(text:format(top, body or "", fields)))())
   return driver, number, driver[number]
end

function TestSnapshots.test_newer_code_reads_the_stored_values()
   local function moved(before, after, stored)
      local body = ("local was = self.state self.state = %s return was, was == self.state"):format(stored)
      local old, a, one = written("local T = " .. before, "", body)
      local new, b, other = written("local T = " .. after, "", body)
      one:apply()
      new.load(b, old.save(a))
      return { other:apply() }
   end
   lu.assertEquals(moved("{ { 3 } }", "{ { 9 } }", "T"), { { { 3 } }, false })
   lu.assertEquals(moved("{}", "{ 1 }", "T"), { {}, false })
   lu.assertEquals(moved("{ n = 3, f = print }", "{ n = 9, f = print }", "T")[1].n, 3)
   lu.assertEquals(moved("{ { 1 } }", "{ { 0 }, { 1 } }", "T[1]"), { { 1 }, false })
   lu.assertEquals(moved("{ b = { 1 } }", "{ a = { 1 }, b = { 1 } }", "T.b"), { { 1 }, true })
   lu.assertEquals(moved("{ n = 1, f = print }", "{ n = 2, f = print }", "setmetatable({}, { __index = T })")[1].n, 2)
   lu.assertErrorMsgContains("T[1 of 1]", moved, "{ function() end }", "{ print, function() end }", "T[1]")
end

function TestSnapshots.test_upvalues_of_one_name_stay_apart()
   local top = "local function counter() local n = 0 return function() n = n + 1 return n end end"
   local old, a, one = written(top, "b = counter(), c = counter()")
   local new, b, other = written(top, "a = counter(), b = counter(), c = counter()")
   one.b()
   new.load(b, old.save(a))
   lu.assertEquals({ other.a(), other.b(), other.c() }, { 1, 2, 1 })
   lu.assertErrorMsgContains("self.a&n", old.load, a, new.save(b))
end

function TestSnapshots.test_unchanged_tables_are_the_loading_nodes_own()
   local old, a, one = written("", "config = { 1 }, jobs = {}, done = {}, run = { a = print }")
   local new, b, other = written("", "config = { 2 }, jobs = {}, done = {}, run = { a = print }")
   other.jobs[1], other.run.a = "stale", nil
   new.load(b, old.save(a))
   lu.assertEquals({ other.config, other.jobs, other.run.a }, { { 2 }, {}, print })
   one.done = one.jobs
   new.load(b, old.save(a))
   lu.assertIs(other.done, other.jobs)
end

function TestSnapshots.test_nodes_compare_values_and_not_identities()
   local driver, a, it = written("", "")
   local function hashed(...)
      it.state = { ... }
      return driver.save(a):sub(-16)
   end
   for _, make in ipairs { table.pack, function(n) return setmetatable({ n }, Queue) end } do
      local one = make(1)
      lu.assertEquals(hashed(one, one), hashed(one, make(1)))
      lu.assertNotEquals(hashed(one, make(2)), hashed(make(2), one))
   end
end

function TestSnapshots.test_a_model_keeps_its_markers_and_shared_tables()
   local function model()
      local count = { 0 }
      return { item = NIL, a = count, b = count, flip = function(self)
         self.item, self.a[1] = self.item ~= NIL and NIL, self.a[1] + 1
         return { self.item == NIL, self.b[1] }
      end }
   end
   local One = { model = model() }
   function One:on_request(request)
      self.own = self.own or model()
      self:reply(request, self.own:flip())
   end
   local c <close> = q.cluster { protocol = One, nodes = 1, time_limit = 1 }
   c:load()
   lu.assertStrContains(tostring(c:check()), "linearizability +ok", true)
   lu.assertEquals(One.model.a, { 0 })
end

function TestSnapshots.test_a_new_restore_gets_its_own_bytes()
   local old, a = written("", "state = 'x'")
   local new, b, other = written("", [[
      snapshot = function(self) return "=" .. self.state end, restore = function(self, bytes) self.got = bytes end]])
   new.restore(b, old.save(a))
   lu.assertEquals(other.got, "=x")
   new.restore(b, "\254\2")
   lu.assertEquals(other.got, "\254\2")
end

function TestSnapshots.test_nodes_by_hand_compare_only_plain_values()
   local driver = machine.standalone { apply = function() return Queue end, query = nothing }
   local function hashed(state, other)
      local number = driver.create()
      driver[number].state, driver[number].other = state, other
      return saved(driver, number):sub(-16)
   end
   local twice = { 1 }
   lu.assertEquals(hashed({ twice, twice }, setmetatable({}, Queue)), hashed { { 1 }, { 1 } })
   lu.assertNotEquals(hashed({ 1 }, Queue), hashed({ 2 }, Queue))
end

function TestSnapshots.test_a_class_whose_constructor_sets_its_index()
   local top = [[local A = { get = function() return 7 end }
      function A:new() self.__index = self return setmetatable({}, self) end]]
   local old, a, one = written(top, "", "self.state = A:new()")
   local new, b, other = written(top, "", "self.state = A:new()")
   one:apply()
   new.load(b, old.save(a))
   lu.assertEquals(other.state:get(), 7)
end

function TestSnapshots.test_a_class_of_the_factory_gains_a_method()
   local function version(more)
      return pair_of(function()
         local Class = { fee = 1, get = nothing, more = more }
         Class.__index = Class
         local function apply(self, fee) self.state, Class.fee = setmetatable({}, Class), fee end
         return { query = nothing, apply = apply }
      end)
   end
   local old, a = version()
   local new, b = version(print)
   old[a]:apply(1)
   new.load(b, old.save(a))
   lu.assertIs(new[b].state.more, print)
   old[a]:apply(2)
   new.load(b, old.save(a))
   lu.assertEquals(new[b].state.fee, 2)
end

function TestSnapshots.test_refusals()
   local driver, a, b = pair_of { apply = nothing, query = nothing }
   for _, value in ipairs { function() return a end, coroutine.create(nothing), io.tmpfile() } do
      driver[a].jobs = { first = { 1, value } }
      assert_lost("self.jobs.first[2]", driver, a)
   end
   driver[a].jobs = NIL
   local mark = driver.save(a):sub(1, 3)
   for _, row in ipairs { { "function", string.dump(nothing) }, { "constant", "missing" }, { "table", { 9 } } } do
      lu.assertError(driver.load, b, mark .. core.plain_encode { { 1 }, row } .. driver.save(a):sub(-25))
      lu.assertIsFunction(driver[b].apply)
   end
end

TestSharing = {}

--- A protocol in a file of its own. body: of on_propose, in line 4.
local function from_file(body)
   local path = os.tmpname()
   local file = assert(io.open(path, "w"))
   file:write("local P = { judged_by = '', items = {} }\nlocal seen = {}\nfunction P:on_propose(value, ticket)\n", body,
      "\nself:reply(ticket, '1')\nend\nreturn P"):close()
   return dofile(path), path
end

local RUNS = {
   cluster = function(class)
      local c <close> = q.cluster { protocol = class }
      assert(c:propose("a", { node = 1 }) and c:propose("b", { node = 2 }))
      c:check()
   end,
   campaign = function(class) assert(q.campaign { protocol = class, seeds = 2, events = 60, plan = CRASH }) end,
   jobs = function(class) assert(q.campaign { protocol = class, seeds = 2, events = 60, plan = CRASH, jobs = 2 }) end,
}

TestSharing.test_one_warning_with_the_line = slow(function()
   for name, body in pairs {
      items = "self.items[#self.items + 1] = value; self.count = #self.items",
      seen = "table.insert(seen, value); self.count = #seen",
      Leaked = "Leaked = (Leaked or 0) + 1; self.count = Leaked",
   } do
      for how, run in pairs(RUNS) do
         local class, path = from_file(body)
         local warnings = warnings_of(run, class)
         os.remove(path)
         rawset(_G, "Leaked", nil)
         lu.assertEquals(#warnings, 1, name .. " in " .. how)
         lu.assertStrContains(warnings[1], name)
         lu.assertStrContains(warnings[1], path:sub(-6) .. ":4")
      end
   end
end)

function TestSharing.test_a_late_change_is_seen()
   local class, path = from_file("self.state = (self.state or 0) + 1; seen[1] = self.state > 100 or seen[1]\n"
      .. "self.heard = seen[1]")
   local warnings = warnings_of(function()
      local c <close> = q.cluster { protocol = class }
      for _ = 1, 101 do
         assert(c:propose("a", { node = 1 }))
      end
      assert(c:propose("a", { node = 2 }))
      c:check()
   end)
   os.remove(path)
   lu.assertEquals(#warnings, 1)
end

function TestSharing.test_a_table_on_a_machine()
   local Set = { members = {}, query = nothing }
   function Set:apply(_, name)
      self.members[name] = true
   end
   local c <close> = q.cluster { machine = Set, nodes = 1 }
   c:client():call("a", { timeout = 0.5 })
   lu.assertStrContains(c:status().nodes[1].why_down, "the field members has changed")
end

-- The script may change what nodes read, and an invariant may keep a history.
function TestSharing.test_what_is_no_sharing()
   local answer, history = 0, {}
   local Reads = { judged_by = "", invariants = { noted = function() history[#history + 1] = 1 return true end } }
   function Reads:on_propose(_, ticket)
      self:reply(ticket, tostring(answer))
   end
   lu.assertEquals(warnings_of(function()
      local c <close> = q.cluster { protocol = Reads }
      for i = 1, 100 do
         answer = i
         rawset(_G, "Asked", ask(c))
      end
      c:check()
   end), {})
   rawset(_G, "Asked", nil)
   lu.assertTrue(#history > 0)
end

os.exit(lu.LuaUnit.run(), true)
