--- A client's transactions. The core keeps the reads and writes of each attempt, and decides on the next attempt.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local pending = require "quorate.pending"

local transaction = {}

local function values_of(r)
   if r.status ~= "ok" then
      return nil, r.message, r.status
   end
   local list, at = {}, 1
   while at <= #r.answer do
      local there, value
      there, value, at = string.unpack("<Bs4", r.answer, at)
      list[#list + 1] = there == 1 and value
   end
   return list
end

local function step(operation, key, value, expected)
   return { operation = core.operation[operation], key = key, value = value or "", expected = expected }
end

function transaction.get_many(client, keys, named)
   arguments.is(keys, "table", "get_many takes a list of keys, not a")
   local timeout, cluster, steps = arguments.named(named, "get_many", "timeout").timeout, client.cluster, {}
   for i, key in ipairs(keys) do
      steps[i] = step("read", key)
   end
   local id = client:_open_id()
   if #steps == 0 then
      arguments.need(next(keys) == nil, 'get_many takes a list of keys, such as { "a", "b" }')
      return {}
   end
   return pending.wait(timeout, pending.new(cluster, values_of, cluster:_client_transact(id, steps)))
end

--- The table that `work` gets. `noted` receives `wrote`, and the `message` and the `name` of a step that fails.
local function keys_of(client, attempt, timeout, noted)
   local numbers = {} -- a number that was written reads as a number
   local function open_key(key)
      arguments.need(not attempt:_closed(),
         "this transaction has ended: use its keys only in the function that transact runs")
      return type(key) == "number" and tostring(key):gsub(",", ".") or key -- its text, in any locale
   end
   local function add(...)
      local added, message, name = attempt:_add(step(...))
      if not added then
         noted.message, noted.name = message, name
         error(message, 0)
      end
   end
   return setmetatable({}, {
      __index = function(keys, key)
         key = open_key(key)
         local known, present, value = attempt:_get(key)
         if known then
            return numbers[key] or present and value or nil
         end
         local seen, message, name = client:get(key, { timeout = timeout })
         if not seen and name ~= "not-found" then
            noted.message, noted.name = message, name
         end
         assert(not noted.name, noted.message)
         add("get", key, nil, seen)
         return keys[key]
      end,
      __newindex = function(_, key, to)
         key = open_key(key)
         arguments.need(to ~= false, 'false is no value of a key: assign nil to delete the key, or store "false"')
         add(to and "put" or "delete", key, to)
         numbers[key] = type(to) == "number" and to or nil
      end,
      __pairs = function()
         arguments.misuse "a transaction cannot list the keys of the store: read each key by its name, as in t.a"
      end,
   })
end

--- Runs one attempt: a packed list of what `work` returns; or nil, message, name.
local function run(client, attempt, work, timeout)
   local cluster, noted = client.cluster, {}
   local returned, given = pcall(function() return table.pack(work(keys_of(client, attempt, timeout, noted))) end)
   -- `nil, message` and `false, message` are failures. A boolean is no message: `return old, created` commits.
   local worked = returned and (given[1] or given[2] == nil or type(given[2]) == "boolean")
   if noted.name then
      return nil, noted.message, noted.name
   end
   local sent, message, name = cluster:_client_commit(client:_open_id(), attempt, not worked)
   if sent ~= 0 then
      sent, message, name = pending.wait(timeout, pending.new(cluster, values_of, sent, message, name))
   end
   if not sent then
      return nil, message, name
   elseif not returned then
      error(given, 0)
   end
   if worked and given[1] == nil then -- nil would look like a failure
      given[1], given.n = true, math.max(given.n, 1)
   end
   return given
end

--- Runs `work(t)`, where `t.a` reads and `t.a = "1"` writes a key, all at one moment; again after each conflict,
--- until the timeout.
function transaction.transact(client, work, named)
   arguments.is(work, "function", "transact takes a function of keys, not a")
   local timeout, cluster = arguments.named(named, "transact", "timeout").timeout, client.cluster
   local following, pause = cluster:_client_begin(cluster:_deadline(timeout), false), 0
   local given, message, name
   while following do
      local attempt <close> = following
      if pause > 0 then
         cluster:_run(cluster:_now() + pause)
      end
      given, message, name = run(client, attempt, work, timeout)
      if given then
         return table.unpack(given, 1, given.n)
      elseif name ~= "conflict" then
         break
      end
      following, pause = cluster:_client_retry(attempt)
   end
   return nil, message, name
end

return transaction
