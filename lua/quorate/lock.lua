--- Locks that expire. The core counts their time and renews them.
local arguments = require "quorate.arguments"
local blocking = require "quorate.blocking"
local core = require "quorate.core"
local pending = require "quorate.pending"
local slips = require "quorate.slips"
local terminal = require "quorate.terminal"

local Lock = {}

local function done(r)
   if r.status ~= "ok" then
      return nil, r.message, r.status
   end
   return true
end

local function released(r)
   if r.status == "not-found" then
      return false
   end
   return done(r)
end

function Lock:_token()
   return self.client.cluster:_lock_token(self._ticket, self.token)
end

local function set_renewed(lock, renewed)
   lock.client.cluster:_lock_keep(lock:_token(), renewed)
end

--- Calls `f` with the lock. After Ctrl-C the caller may never see the lock again, so its renewals end.
local function guarded(f, lock, ...)
   local returned, raised = pcall(f, lock, ...)
   if not returned then
      pcall(set_renewed, lock, false)
   end
   return returned, raised
end

function Lock:keep(renewed)
   local returned, raised = guarded(set_renewed, self, renewed ~= false)
   return returned and self or error(raised, 0)
end

function Lock:renew(named)
   local cluster, timeout = self.client.cluster, arguments.named(named, "renew", "timeout").timeout
   local id = self.client:_open_id()
   return pending.wait(timeout, pending.new(cluster, done, cluster:_client_renew(id, self:_token())))
end

function Lock:release(named)
   local cluster, timeout = self.client.cluster, arguments.named(named, "release", "timeout").timeout
   local id = self.client:_open_id()
   return pending.wait(timeout, pending.new(cluster, released, cluster:_client_unlock(id, self:_token())))
end

arguments.guard(Lock)

local metatable = slips.answering {
   __name = "quorate.lock",
   __index = function(lock, key)
      if key ~= "left" and key ~= "held" then
         return Lock[key]
      end
      local left = lock.client.cluster:_lock_left(lock:_token())
      return key == "left" and left / 1e9 or key == "held" and left > 0
   end,
   __close = function(lock) -- if the release fails, it expires
      local _, raised = guarded(Lock.release, lock)
      if terminal.is_interrupt(raised) then
         error(raised, 0)
      end
   end,
   __tostring = function(lock) return string.format("<Lock '%s', token %d>", lock.name, lock.token) end,
}

--- Begins to take a lock.
return function(client, name, named)
   named = arguments.named(named, "lock", "ttl", "timeout")
   local ttl, limit = core.to_ns(named.ttl or 10, "a ttl"), blocking.limit_ns(named.timeout)
   return pending.new(client.cluster, function(r, ticket)
      if r.status ~= "ok" then
         return done(r)
      end
      local token = math.tointeger(tonumber(r.answer))
      return setmetatable({ client = client, name = name, token = token, _ticket = ticket }, metatable)
   end, client.cluster:_client_lock(client:_open_id(), name, ttl, limit))
end
