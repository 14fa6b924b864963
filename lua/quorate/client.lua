--- A client: its own id, links and session. It runs one operation at a time, exactly once however often it is resent.
local arguments = require "quorate.arguments"
local blocking = require "quorate.blocking"
local core = require "quorate.core"
local pending = require "quorate.pending"
local results = require "quorate.results"
local start_lock = require "quorate.lock"

local Client = {}

-- Decoders for answers.

local function answer(r)
   if r.message and r.status ~= "ok" then
      return nil, r.message, r.status
   end
   return r.answer
end

local function converted(convert)
   return function(r) return results.through(convert, answer(r)) end
end

local done = converted(function() return true end)
local integer = converted(function(given) return math.tointeger(tonumber(given)) end)
local pairs_of = converted(function(given)
   local list, at = {}, 1
   while at <= #given do
      local key, value
      key, value, at = string.unpack("<s4s4", given, at)
      list[#list + 1] = { key, value }
   end
   return list
end)

local function found(r)
   if r.status == "not-found" then
      return false
   end
   return done(r)
end

--- False and the value found, if it is not the expected one.
local function or_other(convert)
   return function(r)
      if r.status == "cas-mismatch" then
         return false, r.answer
      end
      return convert(r)
   end
end

local CONVERT <const> = {
   get = answer, put = done, delete = found, append = integer, cas = or_other(found), scan = pairs_of, read = answer,
   write = done, add = integer, acquire = or_other(integer), release = or_other(found),
}

--- The id for a call of the core. After `close` it may belong to another client.
function Client:_open_id()
   arguments.need(not self._closed, "the client %s is closed: make another one with client()", self.name)
   return self.id
end

function Client:close()
   if not self._closed then
      pcall(self.cluster._client_close, self.cluster, self.id) -- its cluster may be closed
   end
   self._closed, self._dropped = true, false
end

local asked <const> = {} -- reused by all calls: the core reads it at once

local function submit(client, operation, named, key, value, expected)
   if (operation == "acquire" or operation == "release") and (value or "") == "" then
      value = client.owner
   end
   local id = client:_open_id()
   asked.operation, asked.key, asked.value, asked.expected = core.operation[operation], key, value, expected
   local cluster = client.cluster
   if named.token ~= nil then
      return pending.new(cluster, CONVERT[operation], cluster:_client_fenced(id, named.token, asked))
   end
   return pending.new(cluster, CONVERT[operation], cluster:_client_read(id, named.read, asked))
end

local function perform(client, named, operation, key, value, expected)
   local reads = operation == "get" or operation == "scan" or operation == "read"
   local fenced = operation == "put" or operation == "delete" or operation == "append" or operation == "cas"
   named = arguments.named(named, operation, reads and "read, timeout" or fenced and "timeout, token" or "timeout")
   return pending.wait(named.timeout, submit(client, operation, named, key, value, expected))
end

function Client:start(operation, key, value, expected, named)
   named = arguments.named(named, "start", "read", "token")
   arguments.need(CONVERT[operation], "there is no operation '%s'; there are get, put, delete, append, cas, scan, "
      .. "read, write, add, acquire, release", operation)
   return submit(self, operation, named, key or "", value or "", expected)
end

for _, operation in ipairs { "get", "delete" } do
   Client[operation] = function(self, key, named)
      return perform(self, named, operation, key, "")
   end
end

for _, operation in ipairs { "put", "append", "acquire", "release" } do
   Client[operation] = function(self, key, value, named)
      return perform(self, named, operation, key, value)
   end
end

function Client:cas(key, expected, value, named)
   return perform(self, named, "cas", key, value, expected)
end

function Client:scan(start, finish, limit, named)
   return perform(self, named, "scan", start or "", limit and string.format("%d", limit) or "", finish or "")
end

function Client:wait(key, since, named)
   return blocking.block(blocking.start_wait(self, key, since, named))
end

Client.start_wait = blocking.start_wait

function Client:lock(name, named)
   return blocking.block(start_lock(self, name, named))
end

Client.start_lock = start_lock

local held_locks = converted(function(given)
   local list, at = {}, 1
   while at <= #given do
      local lock = {}
      lock.name, lock.owner, lock.token, lock.ttl, lock.waiters, at = string.unpack("<s4s4i8i8I4", given, at)
      lock.owner, lock.ttl = lock.owner ~= "" and lock.owner or nil, lock.ttl / 1e9
      list[#list + 1] = lock
   end
   return list
end)

function Client:locks(named)
   local timeout = arguments.named(named, "locks", "timeout").timeout
   return pending.wait(timeout, pending.new(self.cluster, held_locks, self.cluster:_client_locks(self:_open_id())))
end

function Client:read(named)
   return perform(self, named, "read", "", "")
end

function Client:write(value, named)
   return perform(self, named, "write", "", value)
end

function Client:add(delta, named)
   arguments.need(delta == nil or math.tointeger(delta), "a counter adds whole numbers, not %s", delta)
   return perform(self, named, "add", "", string.format("%d", delta or 1))
end

local values_of = converted(function(given)
   local list, at = {}, 1
   while at <= #given do
      local there, value
      there, value, at = string.unpack("<Bs4", given, at)
      list[#list + 1] = there == 1 and value
   end
   return list
end)

local function step(operation, key, value, expected)
   return { operation = core.operation[operation], key = key, value = value or "", expected = expected }
end

local function commit(client, steps, again, timeout)
   local cluster, id = client.cluster, client:_open_id()
   return pending.wait(timeout, pending.new(cluster, values_of, cluster:_client_transact(id, steps, again)))
end

function Client:get_many(keys, named)
   arguments.is(keys, "table", "get_many takes a list of keys, not a")
   local steps = {}
   for i, key in ipairs(keys) do
      steps[i] = step("read", key)
   end
   return commit(self, steps, false, arguments.named(named, "get_many", "timeout").timeout)
end

--- A key as the core stores it: a number is its text, in any locale.
local function key_of(given)
   return type(given) == "number" and tostring(given):gsub(",", ".") or given
end

--- One try of a transaction: a packed list of what `work` returns; or nil, message, name.
local function attempt(client, work, again, timeout)
   local steps, writes, known, failed, ended = {}, {}, {}, nil, false
   local function open_key(key)
      arguments.need(not ended, "this transaction has ended: use its keys only in the function that transact runs")
      return key_of(key)
   end
   local keys = setmetatable({}, {
      __index = function(_, key)
         key = open_key(key)
         if known[key] == nil then
            local seen, why, name = client:get(key, { timeout = timeout })
            failed = not seen and name ~= "not-found" and { nil, why, name } or failed
            assert(not failed, why)
            known[key], steps[#steps + 1] = seen or false, step("get", key, nil, seen)
         end
         return known[key] or nil
      end,
      __newindex = function(_, key, to)
         key = open_key(key)
         known[key], writes[#writes + 1] = to or false, step(to and "put" or "delete", key, to)
      end,
      __pairs = function()
         arguments.misuse "a transaction cannot list the keys of the store: read each key by its name, as in t.a"
      end,
   })
   local returned, given = pcall(function() return table.pack(work(keys)) end)
   -- `nil, message` is a failure. A boolean is no message: `return old, created` commits.
   local worked = returned and (given[1] ~= nil or given[2] == nil or type(given[2]) == "boolean")
   ended = true
   if failed then
      return table.unpack(failed, 1, 3)
   end
   table.move(writes, 1, worked and #writes or 0, #steps + 1, steps)
   local sent, message, name = true, nil, nil
   if #steps > (worked and 0 or 1) then -- a failure may come from inconsistent reads; then it is a conflict
      sent, message, name = commit(client, steps, again, timeout)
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
function Client:transact(work, named)
   arguments.is(work, "function", "transact takes a function of keys, not a")
   local timeout = arguments.named(named, "transact", "timeout").timeout
   local deadline = self.cluster:_deadline(timeout)
   local given, message, name
   repeat
      given, message, name = attempt(self, work, name ~= nil, timeout)
   until name ~= "conflict" or self.cluster:_now() >= deadline
   if not given then
      return nil, message, name
   end
   return table.unpack(given, 1, given.n)
end

function Client:call(command, named)
   named = arguments.named(named, "call", "read", "timeout")
   return pending.wait(named.timeout, self:start_call(command, { read = named.read }))
end

function Client:start_call(command, named)
   local read = arguments.named(named, "start_call", "read").read
   read = read == true and "linearizable" or read or nil
   return pending.new(self.cluster, answer, self.cluster:_client_read_raw(self:_open_id(), read, command))
end

arguments.guard(Client, "client")

local metamethods = {
   __name = "quorate.client",
   __close = Client.close,
   __gc = function(client) -- the collector may run inside any call of the core
      if client._dropped then
         table.insert(client._dropped, client.id)
      end
   end,
   __tostring = function(client) return "<Client " .. client.name .. ">" end,
}

local hinting = arguments.hinting("client", Client)
local metatables = setmetatable({}, { __mode = "kv" })

--- Hints depend on the cluster. `__index` is a table, so that a program can list the methods.
local function metatable_for(cluster)
   local metatable = metatables[cluster]
   if not metatable then
      metatable = arguments.copy(metamethods)
      metatable.__index = setmetatable(arguments.copy(Client), {
         __index = function(_, name) return hinting({ cluster = cluster }, name) end,
      })
      metatables[cluster] = metatable
   end
   return metatable
end

--- The client of that id. `dropped` receives the id when the client is collected.
return function(cluster, id, dropped)
   local name = "c" .. id - 0x8000 -- client ids count from there
   return setmetatable({ cluster = cluster, id = id, name = name, owner = cluster:_client_owner(id),
      _directive_id = name, _closed = false, _dropped = dropped or false }, metatable_for(cluster))
end
