--- State machines of your own: a Lua table, replicated, of which each node gets its own copy; or a function that makes
--- one for each node. docs/guides/machines.md has the rules.
---
--- The core saves a machine exactly (quorate.snapshot), unless it defines snapshot() and restore(bytes). The default
--- snapshot() writes format 1: `self.state` and the other fields that have changed, as plain data.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local custom = require "quorate.custom"
local shared = require "quorate.shared"
local snapshot = require "quorate.snapshot"
local standalone = require "quorate.standalone"
local watch = require "quorate.watch"

local machine = {}

local Base = {}

local begun = setmetatable({}, { __mode = "k" }) -- by machine: its fields other than `state`, at creation

--- The fields beside `state`, each as bytes by which a change shows; false: not plain data.
local function fields_beside(own)
   local found = {}
   for name, value in pairs(own) do
      if name ~= "state" and type(value) ~= "function" then
         local plain, data = pcall(core.plain_encode, value, name, true)
         found[name] = plain and data
      end
   end
   return found
end

--- Turns the state of an earlier version into that of this one. By default it stays as it is.
function Base:migrate(_) end

local OTHERS <const> = "\255" -- never begins plain data; precedes the state and the other changed fields

function Base:snapshot()
   local changed, before = {}, begun[self] or {}
   for name, data in pairs(fields_beside(self)) do
      if data ~= (before[name] or false) then
         changed[name] = self[name]
      end
   end
   if next(changed) == nil then
      return core.plain_encode(self.state, "state", true)
   end
   return OTHERS .. core.plain_encode({ state = self.state, others = changed }, "self", true)
end

function Base:restore(bytes)
   if bytes:sub(1, 1) ~= OTHERS then
      self.state = core.plain_decode(bytes)
      return
   end
   local kept = core.plain_decode(bytes:sub(2))
   self.state = kept.state
   for name, value in pairs(kept.others) do
      self[name] = value
   end
end

--- A new node's machine from the user's table.
local function copy_of(given)
   local instance = { state = core.plain_decode(core.plain_encode(given.state, "state", true)) }
   return setmetatable(instance, {
      __index = function(_, key)
         local value = given[key]
         if value == nil then
            value = Base[key]
         end
         return value
      end,
   })
end

--- A new node's machine from the user's function.
local function made_by(factory)
   local instance = factory()
   arguments.is(instance, "table", "a state machine's function must give a table, not a")
   for name, method in pairs(Base) do
      if instance[name] == nil then
         instance[name] = method
      end
   end
   return instance
end

--- Makes a machine, and how nodes name it.
local function validate(given)
   arguments.is(given, "table function", "a state machine is a name, a table or a function that gives one, not a")
   local make = type(given) == "table" and copy_of or made_by
   local first = make(given)
   for _, name in ipairs { "apply", "query" } do
      arguments.need(type(first[name]) == "function", "the state machine has no function %s", name)
   end
   arguments.need((first.snapshot == Base.snapshot) == (first.restore == Base.restore),
      "a state machine defines both snapshot and restore, or neither")
   local name = type(first.name) == "string" and first.name or "custom"
   return make, first.version == nil and name or name .. " " .. tostring(first.version), first.snapshot == Base.snapshot
end

--- Removes the field `machine` of the table and returns it, if it is a state machine of the user's own.
function machine.take(given)
   local own = given.machine
   if type(own) == "function" or type(own) == "table" and own[1] == nil then -- a list has names to draw from
      given.machine = nil
      return own
   end
end

local UNMADE <const> = setmetatable({}, {
   __index = function()
      error("the state machine could not be made", 0)
   end,
})

--- What the C side calls, see callback.c; it holds the machines by number.
function machine.driver(given, by_hand)
   local make, name, plain = validate(given)
   local constants = shared.constants { { "machine", given } }
   local count, driver = 0, { name = name, plain = plain, tracebacks = {}, watch = watch.new(constants) }

   local keepers = {} -- by the machines' numbers
   driver.written = given

   function driver.create()
      local done, made = pcall(make, given)
      count = count + 1
      driver[count] = done and made or UNMADE
      begun[driver[count]] = fields_beside(driver[count])
      local is_kept = done and (plain or by_hand)
      keepers[count] = is_kept and snapshot.keeper(made, constants, by_hand, by_hand or driver.apart) or UNMADE
      return count
   end

   function driver.destroy(number)
      driver[number], keepers[number] = nil, nil
   end

   if plain then
      function driver.save(number)
         return (keepers[number]:save())
      end

      function driver.load(number, bytes)
         if snapshot.is_exact(bytes) then
            keepers[number]:load(bytes)
         else
            driver[number]:restore(bytes)
         end
      end
   else
      function driver.restore(number, bytes)
         if snapshot.is_exact(bytes) then -- from before it had its own
            local made = make(given)
            snapshot.keeper(made, constants):load(bytes)
            bytes = made:snapshot()
         end
         driver[number]:restore(bytes)
      end
   end

   function driver.migrate(number, from)
      driver[number]:migrate(math.tointeger(from:match " (%d+)$") or 0)
   end

   return driver, keepers
end

--- Lets the core ask what the machine's own snapshots forget.
local function with_inventory(driver, keepers)
   local create = driver.create
   function driver.inventory() end
   function driver.create()
      local number = create()
      driver.inventory = custom.watch(keepers[number])
      return number
   end
   return driver
end

--- The driver of a node that has its process to itself. by_hand: it is a standalone node.
function machine.live(given, by_hand)
   local driver, keepers = machine.driver(given, by_hand)
   local create, load, latest = driver.create, driver.load, UNMADE
   if not driver.plain then
      return by_hand and with_inventory(driver, keepers) or driver
   end

   function driver.create()
      if latest ~= UNMADE then -- the node executes its commands again
         latest.variables:undo()
      end
      local number = create()
      latest = keepers[number] == UNMADE and UNMADE or standalone.new(keepers[number])
      return number
   end

   function driver.query(_, command)
      return latest:query(command)
   end

   function driver.apply(number, index, command)
      local answer = driver[number]:apply(index, command)
      latest:probe()
      return answer
   end

   function driver.save()
      return (by_hand and latest.save or latest.save_live)(latest, core.save_purpose())
   end

   function driver.load(number, bytes)
      return snapshot.is_exact(bytes) and latest:load(bytes) or load(number, bytes)
   end

   return driver
end

function machine.standalone(given)
   return machine.live(given, true)
end

return machine
