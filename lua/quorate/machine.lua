--- State machines of your own: a Lua table, replicated, of which each node gets its own copy; or a function that makes
--- one for each node. docs/guides/machines.md has the rules.
---
--- The core saves a machine exactly (quorate.snapshot), unless it defines snapshot() and restore(bytes). The default
--- snapshot() writes format 1: `self.state` and the other fields that have changed, as plain data.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local inventory = require "quorate.inventory"
local loose = require "quorate.loose"
local old_variables = require "quorate.old_variables"
local shared = require "quorate.shared"
local snapshot = require "quorate.snapshot"
local standalone = require "quorate.standalone"
local variables = require "quorate.variables"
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
   return make, first.version == nil and name or name .. " " .. tostring(first.version), first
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

--- The inventory: these lines, and one for each loss.
local function inventory_of(lines, omitted, losses)
   for _, text in ipairs(omitted) do
      lines[#lines + 1] = inventory.line(inventory.Kind.OMITTED, text)
   end
   table.move(losses, 1, #losses, #lines + 1, lines)
   return lines[1] and inventory.of(lines) or ""
end

--- What all drivers have. Also returns the keepers by the machines' numbers, and a table with what they share.
local function new_driver(given, live, by_hand)
   local make, name, first = validate(given)
   local plain, constants = first.snapshot == Base.snapshot, shared.constants { { "machine", given } }
   local driver = {
      name = name, plain = plain, tracebacks = {}, known = constants, watch = watch.new(constants), written = given,
   }
   local count, keepers, machines = 0, {}, setmetatable({ [first] = true }, { __mode = "k" })
   local first_hashes = {} -- by number, of a machine with its own restore()
   local watched = plain and variables.new(constants, snapshot.transient(first), machines)
   driver.watch.excused = snapshot.transient(first)

   function driver.create()
      local done, made = pcall(make, given)
      count = count + 1
      driver[count] = done and made or UNMADE
      begun[driver[count]], machines[driver[count]] = fields_beside(driver[count]), true
      local hashed, hashes = pcall(loose.hashes, done and not plain and made or {})
      first_hashes[count] = hashed and hashes or {}
      keepers[count] = done and plain and snapshot.keeper(made, constants, by_hand, live) or UNMADE
      if plain then
         watched:begin(live)
      end
      return count
   end

   function driver.destroy(number)
      driver[number], keepers[number], first_hashes[number] = nil, nil, nil
   end

   function driver.snapshot(number)
      if select(3, core.save_purpose()) then
         local in_time, reply = pcall(loose.reply, driver[number], first_hashes[number])
         return in_time and reply or ""
      end
      return driver[number]:snapshot()
   end

   function driver.migrate(number, from)
      driver[number]:migrate(math.tointeger(from:match " (%d+)$") or 0)
   end

   if not plain then
      function driver.restore(number, bytes)
         if snapshot.is_exact(bytes) then -- from before it had its own
            local keeper = snapshot.keeper(make(given), constants, false, live)
            old_variables.of(keeper):load(keeper:load(bytes))
            bytes = keeper.machine:snapshot()
         end
         driver[number]:restore(bytes)
      end
   end
   return driver, keepers, watched
end

--- What the C side calls in the simulator, see callback.c; it holds the machines by number.
function machine.driver(given)
   local driver, keepers, watched = new_driver(given)
   if not driver.plain then
      return driver
   end

   function driver.apply(number, index, command)
      watched:begin()
      local answer = watched:apply(driver[number], index, command)
      watched:look_in_turn()
      watched:add_modules()
      return answer
   end

   function driver.save(number)
      for name in next, core.save_purpose() and watched.changed or {} do
         driver.watch.excused[name] = true -- the error names it
      end
      return keepers[number]:save() .. inventory_of({}, keepers[number].omitted, watched:losses())
   end

   function driver.load(number, bytes)
      if snapshot.is_exact(bytes) then
         keepers[number]:load(bytes)
      else
         driver[number]:restore(bytes)
      end
   end

   return driver
end

--- The driver of a node that has its process to itself. by_hand: it is a standalone node.
function machine.live(given, by_hand)
   local driver, keepers, watched = new_driver(given, true, by_hand)
   local create, migrate = driver.create, driver.migrate
   local old, fields -- of the latest machine: see quorate.old_variables and quorate.standalone
   if not driver.plain then
      return driver
   end

   local function forget_changes()
      watched.changed = {}
      watched:begin(true)
   end

   function driver.create()
      if old then -- the node executes its commands again
         old:undo()
      end
      local number = create()
      old = keepers[number] ~= UNMADE and old_variables.of(keepers[number])
      fields = by_hand and old and standalone.new(keepers[number], watched.uses)
      forget_changes()
      return number
   end

   function driver.apply(number, index, command)
      local answer = watched:apply(driver[number], index, command)
      watched:add_modules()
      if fields then
         fields:probe()
      end
      return answer
   end

   function driver.migrate(number, from)
      migrate(number, from)
      forget_changes()
   end

   function driver.save(number)
      local is_kept, is_compared = core.save_purpose()
      if is_kept or is_compared then
         watched:look(is_kept)
      end
      local bytes, lines
      if fields then
         bytes, lines = fields:save(is_kept, is_compared)
      else
         bytes, lines = keepers[number]:save(), {}
      end
      return bytes .. inventory_of(lines, keepers[number].omitted, watched:losses())
   end

   function driver.load(number, bytes)
      if not snapshot.is_exact(bytes) then
         return driver[number]:restore(bytes)
      end
      watched:look(true)
      if next(watched.changed) then
         keepers[number]:read(bytes) -- a snapshot that is refused must change nothing
         old:undo()
      end
      local saved = keepers[number]:load(bytes)
      local names = old:load(saved)
      forget_changes()
      for name in next, names do
         watched.changed[name] = not watched.transient[name] and variables.LOADED or nil
      end
      return inventory_of(fields and fields:loaded(saved) or {}, keepers[number].hidden, watched:losses())
   end

   return driver
end

function machine.standalone(given)
   return machine.live(given, true)
end

return machine
