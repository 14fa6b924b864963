-- Drawn graphs of tables as the state of a node or a machine. A fork or a restored snapshot answers every later command
-- as its original does, equal states have equal fingerprints and snapshots, and states that differ do not.
local core = require "quorate.core"
local fields = require "quorate.fields"
local lu = require "luaunit"
local machine = require "quorate.machine"
local q = require "quorate"
local slow = require "slow"

local TIMES <const> = (os.getenv "QUORATE_LONG" or "") ~= "" and 20 or 1 -- as many seeds
local SLOTS <const> = 4

local NIL, GONE, Plain = {}, {}, {}
local Defaults = { __index = function() return "default" end }
local KEYS = { 1, 2, 3, "1", "a", 0.5, true, false, NIL, GONE }
local VALUES = { 0, 1, 1.0, 0.0, -0.0, 0 / 0, math.huge, "1", "\255", false, NIL, GONE, math.max }
local METATABLES = { Plain, Defaults }
local NAMES = { [NIL] = "NIL", [GONE] = "GONE", [Plain] = "Plain", [Defaults] = "Defaults", [math.max] = "max" }

--- The commands work on the slots of `self.state`; their arguments are whole numbers. A table that loses its slot is
--- still held by others, also as a key.
local COMMANDS = {
   function(slots, a) slots[a] = {} end,
   function(slots, a, b) slots[a] = slots[b] end,
   function(slots, a, _, key, value) slots[a][KEYS[key % #KEYS + 1]] = VALUES[value % #VALUES + 1] end,
   function(slots, a, _, key) slots[a][KEYS[key % #KEYS + 1]] = nil end,
   function(slots, a, b, key) slots[a][KEYS[key % #KEYS + 1]] = slots[b] end,
   function(slots, a, b, _, value) slots[a][slots[b]] = value % 2 == 0 or slots[value % SLOTS + 1] end,
   function(slots, a, _, _, value) slots[a][{}] = value % 2 end,
   function(slots, a, _, _, value) setmetatable(slots[a], METATABLES[value % 3]) end,
   function(slots, a, b, key)
      local held = rawget(slots[b], KEYS[key % #KEYS + 1])
      slots[a] = type(held) == "table" and not NAMES[held] and held or slots[a]
   end,
   function(slots, a, b, key) -- a closure; only nodes get this command
      local held = slots[b]
      slots[a][KEYS[key % #KEYS + 1]] = function() return held end
   end,
}

--- What a command can see of a value, down to a depth. It names a table by the slots that hold it.
local function seen(slots, value, depth)
   if NAMES[value] or type(value) ~= "table" and type(value) ~= "function" then
      return NAMES[value] or ("%q"):format(value)
   elseif type(value) == "function" then
      return "function " .. seen(slots, value(), depth)
   end
   local parts = { NAMES[getmetatable(value)] }
   for slot = 1, SLOTS do
      parts[#parts + 1] = slots[slot] == value and "slot " .. slot or nil
   end
   for key, held in next, depth > 0 and value or {} do
      parts[#parts + 1] = seen(slots, key, depth - 1) .. "=" .. seen(slots, held, depth - 1)
   end
   table.sort(parts)
   return "{" .. table.concat(parts, ",") .. "}"
end

local function apply(self, command)
   local which, a, b, key, value = command:byte(1, 5)
   self.state = self.state or { {}, {}, {}, {} }
   COMMANDS[which](self.state, a, b, key, value)
   return seen(self.state, self.state, 3)
end

local function drawn(kinds)
   return string.char(math.random(kinds), math.random(SLOTS), math.random(SLOTS), math.random(99), math.random(99))
end

--- Runs drawn commands on an original and on a twin, and on a copy that is taken again and again. A `subject` has
--- new(), copy(it), ask(it, command) and identity(it).
local function check(subject, kinds, seeds)
   local answers = {} -- by identity
   for seed = 1, seeds * TIMES do
      math.randomseed(seed)
      local original, twin, copy = subject.new(), subject.new(), subject.new()
      for step = 1, 24 do
         local command, place = drawn(kinds), ("seed %d, step %d"):format(seed, step)
         local answer = subject.ask(original, command)
         lu.assertEquals(subject.ask(twin, command), answer, place)
         lu.assertEquals(subject.ask(copy, command), answer, place)
         local identity = subject.identity(original)
         lu.assertEquals(answers[identity] or answer, answer, place)
         answers[identity] = answer
         if step % 6 == 0 then
            lu.assertEquals({ subject.identity(twin), subject.identity(copy) }, { identity, identity }, place)
            copy = subject.copy(original)
         end
      end
   end
end

TestGraphs = {}

function TestGraphs.test_forks_and_fingerprints()
   local Graph = { judged_by = "" }
   function Graph:on_propose(command, ticket)
      self:reply(ticket, tostring(self:hash(apply(self, command))))
   end
   check({
      new = function() return q.cluster { protocol = Graph, nodes = 1 } end,
      copy = function(c) return c:fork() end,
      ask = function(c, command) return assert(c:propose(command, { node = 1 })).answer end,
      identity = function(c) return c.fingerprint end,
   }, #COMMANDS, 4)
end

--- The same without the rest of a cluster, whose fingerprint differs after other commands anyway.
function TestGraphs.test_forms()
   local driver = require("quorate.node").driver { on_propose = apply }
   check({
      new = function() return driver.create(1, {}) end,
      copy = function(number)
         local copy = driver.create(1, {})
         driver.copy(copy, number)
         return copy
      end,
      ask = function(number, command) return apply(driver[number], command) end,
      identity = driver.save,
   }, #COMMANDS, 25)
end

-- A key stands for a node in the model checker's cache. A digest shows whether a specification has changed a node.
function TestGraphs.test_keys_and_digests()
   local driver, by_key, repeats = require("quorate.node").driver { on_propose = apply }, {}, 0
   for seed = 1, 40 * TIMES do
      math.randomseed(seed)
      local node, form, digest = driver[driver.create(1, {})], nil, nil
      for _ = 1, 16 do
         local answer = apply(node, drawn(#COMMANDS))
         local found = { answer, fields.both(node, driver.known) }
         local key = core.state_key(node, driver.known.name_of)
         repeats = repeats + (by_key[key] and 1 or 0)
         lu.assertEquals(by_key[key] or found, found, seed)
         local now = core.state_digest(node, driver.known.name_of)
         lu.assertTrue(found[3] == form or now ~= digest, seed)
         by_key[key], form, digest = found, found[3], now
      end
   end
   lu.assertTrue(repeats > 100)
end

function TestGraphs.test_a_digest_ignores_temporary_keys()
   -- Lua orders strings differently in each process, so only the order of `numbers` is sure to change.
   local numbers = { [400] = { 1 }, [500] = { 2 }, [100] = 1, [200] = 2, [300] = 3 }
   local node = { a = { 1 }, b = { 2 }, numbers = numbers }
   local key, digest = core.state_key(node), core.state_digest(node)
   for i = 1, 200 do
      node[-(i % 100)] = i <= 100 or nil
      numbers[-(i % 100)] = i <= 100 or nil
   end
   lu.assertNotEquals(core.state_key(node), key)
   lu.assertEquals(core.state_digest(node), digest)
   node.a, node.b = node.b, node.a
   lu.assertNotEquals(core.state_digest(node), digest)
end

function TestGraphs.test_deep_nesting_with_sharing_and_a_cycle()
   local inner = {}
   local outer = inner
   for _ = 1, 20000 do
      outer = { outer, outer }
   end
   local key, digest = core.state_key(outer), core.state_digest(outer)
   inner[1] = outer
   lu.assertTrue(core.state_key(outer) ~= key and core.state_digest(outer) ~= digest)
end

TestGraphs.test_snapshots = slow(function()
   local Graph = { apply = function(self, _, command) return apply(self, command) end, query = print }
   local driver = machine.driver(Graph)
   check({
      new = driver.create,
      copy = function(number)
         local copy = driver.create()
         driver[copy]:apply(1, drawn(#COMMANDS - 1)) -- a machine that has run
         driver.load(copy, driver.save(number))
         return copy
      end,
      ask = function(number, command) return driver[number]:apply(1, command) end,
      identity = driver.save,
   }, #COMMANDS - 1, 25)
end)

-- Keys that look alike, and differ only in what they share.
function TestGraphs.test_keys_that_look_alike()
   local driver = machine.driver { apply = print, query = print }
   local function saved(...)
      local number, set, groups = driver.create(), {}, { {}, {}, {} }
      for _, group in ipairs { ... } do
         set[{ groups[group] }] = true
      end
      driver[number].state = set
      return driver.save(number)
   end
   for _ = 1, 20 do
      lu.assertEquals(saved(1, 1, 2, 2, 3, 3), saved(1, 2, 3, 3, 1, 2))
      lu.assertNotEquals(saved(1, 1, 2, 2), saved(1, 1, 1, 2))
   end
end

os.exit(lu.LuaUnit.run(), true)
