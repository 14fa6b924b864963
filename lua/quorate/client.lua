--- A client: its own id, links and session. It runs one operation at a time, exactly once however often it is resent.
local arguments = require "quorate.arguments"
local blocking = require "quorate.blocking"
local core = require "quorate.core"
local pending = require "quorate.pending"
local results = require "quorate.results"
local start_lock = require "quorate.lock"
local slips = require "quorate.slips"
local transaction = require "quorate.transaction"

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
   local open, message = self.cluster:_client_serial(self.id, self._serial)
   arguments.need(open, "%s", message)
   return self.id
end

function Client:close()
   pcall(function() self.cluster:_client_close(self:_open_id()) end) -- it or its cluster may be closed
   self._dropped = false
end

local asked <const> = {} -- reused by all calls: the core reads it at once

local function token_of(lock, token)
   arguments.need(type(lock) == "table" and lock.token,
      "`lock` is the lock that client:lock(name) returns, not %s", lock)
   arguments.need(token == nil or token == lock.token,
      "a put with `lock` is fenced by that lock, and by no other: leave out `token`")
   return lock._token and lock:_token() or lock.token
end

local function submit(client, operation, named, key, value, expected)
   if (operation == "acquire" or operation == "release") and (value or "") == "" then
      value = client.owner
   end
   local id = client:_open_id()
   asked.operation, asked.key, asked.value, asked.expected = core.operation[operation], key, value, expected
   local cluster = client.cluster
   if named.lock ~= nil then
      return pending.new(cluster, done, cluster:_client_bound(id, token_of(named.lock, named.token), asked))
   elseif operation == "scan" and blocking.has_prefix("scan", named.prefix) then
      return pending.new(cluster, pairs_of, cluster:_client_scan_prefix(id, named.read, named.prefix, asked))
   elseif operation == "delete" and blocking.has_prefix("delete", named.prefix, key) then
      return pending.new(cluster, integer,
         cluster:_client_delete_prefix(id, named.prefix, named.token ~= nil, named.token or 0))
   elseif named.token ~= nil then
      return pending.new(cluster, CONVERT[operation], cluster:_client_fenced(id, named.token, asked))
   end
   return pending.new(cluster, CONVERT[operation], cluster:_client_read(id, named.read, asked))
end

local NAMED <const> = {
   get = "read, timeout", read = "read, timeout", scan = "limit, prefix, read, start, timeout",
   put = "lock, timeout, token", delete = "prefix, timeout, token", append = "timeout, token", cas = "timeout, token",
}

local function perform(client, named, operation, key, value, expected)
   named = arguments.named(named, operation, NAMED[operation] or "timeout")
   return pending.wait(named.timeout, submit(client, operation, named, key, value, expected))
end

function Client:start(operation, key, value, expected, named)
   named = arguments.named(named, "start", "read", "token")
   arguments.need(CONVERT[operation], "there is no operation '%s'; there are get, put, delete, append, cas, scan, "
      .. "read, write, add, acquire, release", operation)
   return submit(self, operation, named, key or "", value or "", expected)
end

function Client:get(key, named)
   return perform(self, named, "get", key, "")
end

function Client:delete(key, named)
   if type(key) == "table" and named == nil then
      key, named = nil, key
   end
   return perform(self, named, "delete", key, "")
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
   if type(start) == "table" and named == nil then
      start, named = nil, start
   end
   if type(named) == "table" then
      start, limit = start or named.start, limit or named.limit
   end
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

function Client:get_many(keys, named)
   return transaction.get_many(self, keys, named)
end

function Client:transact(work, named)
   return transaction.transact(self, work, named)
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

local metamethods = slips.answering {
   __name = "quorate.client",
   __close = Client.close,
   __gc = function(client) -- the collector may run inside any call of the core
      if client._dropped then
         table.insert(client._dropped, client)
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

--- The client of that id. `dropped` receives it when it is collected.
return function(cluster, id, dropped)
   local name = "c" .. id - 0x8000 -- client ids count from there
   return setmetatable({ cluster = cluster, id = id, name = name, owner = cluster:_client_owner(id),
      _directive_id = name, _serial = cluster:_client_serial(id, 0), _dropped = dropped or false },
      metatable_for(cluster))
end
