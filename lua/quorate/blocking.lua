--- Operations that block until something happens in the store.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local pending = require "quorate.pending"

local blocking = {}

function blocking.limit_ns(timeout)
   return timeout == nil and math.maxinteger or core.to_ns(timeout, "a time to wait")
end

--- Frees the client if an error, such as Ctrl-C, ends the wait.
local cancelling = {
   __close = function(guard)
      if not guard.sent.outcome then
         pcall(guard.sent.cluster._client_cancel, guard.sent.cluster, guard.sent.ticket)
      end
   end,
}

--- The outcome, or the reason why nothing was sent. The operation has its time limit in the core.
function blocking.block(sent, message, name)
   if not sent then
      return nil, message, name
   end
   local _ <close> = setmetatable({ sent = sent }, cancelling)
   return sent:await_until(math.maxinteger - 1)
end

local function change(r)
   if r.status == "ok" or r.status == "not-found" then
      return r.status == "ok" and r.answer, r.index
   end
   return nil, r.message, r.status
end

local function prefix_change(r)
   if r.status == "ok" then
      return false, r.index
   end
   return change(r)
end

--- Whether a call has a prefix. Refuses a key beside it.
function blocking.has_prefix(call, prefix, key)
   if prefix == nil then
      return false
   end
   arguments.need(type(prefix) ~= "boolean",
      '`prefix` is the beginning of the keys, not %s: write %s { prefix = "a/" }', prefix, call)
   arguments.need(key == nil, '%s takes a key or a prefix, not both: write %s { prefix = "a/" }', call, call)
   return true
end

function blocking.start_wait(client, key, since, named)
   if type(key) == "table" and named == nil then
      key, named = nil, key
   elseif type(since) == "table" and named == nil then
      since, named = nil, since
   end
   named = arguments.named(named, "wait", "prefix", "since", "timeout")
   local cluster, id, limit = client.cluster, client:_open_id(), blocking.limit_ns(named.timeout)
   local convert, wait = change, cluster._client_wait
   if blocking.has_prefix("wait", named.prefix, key) then
      key, convert, wait = named.prefix, prefix_change, cluster._client_wait_prefix
   end
   local sent, message, name = pending.new(cluster, convert, wait(cluster, id, key, since or named.since or 0, limit))
   if not sent then
      return nil, message, name
   end
   sent.client = client -- a dropped client is closed, which would end the wait
   return sent
end

return blocking
