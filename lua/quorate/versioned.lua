--- The client of a versioned store, whose keys may have several values at once (docs/protocols/versions.md).
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local pending = require "quorate.pending"
local slips = require "quorate.slips"

--- { values, context, value }; value: the only one, else nil.
local printed = slips.answering {
   __tostring = function(read) return "siblings: {" .. table.concat(read.values, ", ") .. "}" end,
}

local function siblings(r)
   if r.status ~= "ok" then
      return nil, r.message, r.status
   end
   local values, context, at = {}, string.unpack("<s4", r.answer)
   while at <= #r.answer do
      values[#values + 1], at = string.unpack("<s4", r.answer, at)
   end
   return setmetatable({ values = values, context = context, value = #values == 1 and values[1] or nil }, printed)
end

local function submit(client, operation, key, value, named)
   arguments.need(core.operation[operation], "there is no operation '%s'; there are get, put, delete", operation)
   local asked = { operation = core.operation[operation], key = key, value = value or "", expected = named.context }
   return pending.new(client.cluster, siblings, client.cluster:_client_read(client:_open_id(), named.read, asked))
end

local function start(self, operation, key, value, named)
   return submit(self, operation, key, value, arguments.named(named, "start", "context, read"))
end

local function get(self, key, named)
   named = arguments.named(named, "get", "context, read, timeout")
   local found, message, name = pending.wait(named.timeout, submit(self, "get", key, "", named))
   if found and self._merge and #found.values > 1 then
      found.value = self._merge(found.values)
      found.values = { found.value }
   end
   return found, message, name
end

local function put(self, key, value, named)
   named = arguments.named(named, "put", "context, timeout")
   return pending.wait(named.timeout, submit(self, "put", key, value, named))
end

--- Without a context, it reads the key first.
local function delete(self, key, named)
   named = arguments.named(named, "delete", "context, timeout")
   local known, message, name = named
   if not named.context then
      known, message, name = pending.wait(named.timeout, submit(self, "get", key, "", named))
   end
   if not known then
      return nil, message, name
   end
   return pending.wait(named.timeout, submit(self, "delete", key, "", known))
end

local own = arguments.guard({ start = start, get = get, put = put, delete = delete }, "client")

--- Gives a client these operations in place of its own.
return function(client, merge)
   client.start, client.get, client.put, client.delete, client._merge = own.start, own.get, own.put, own.delete, merge
   return client
end
