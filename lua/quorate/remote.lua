--- A client's view of a cluster of standalone nodes, each on its host: the cluster, a client of its own
--- for `put`, `get` and the like, and what only such nodes answer.
local arguments = require "quorate.arguments"
local client = require "quorate.client"
local cluster = require "quorate.cluster"
local core = require "quorate.core"
local machine = require "quorate.machine"
local plan = require "quorate.plan"
local results = require "quorate.results"
local slips = require "quorate.slips"

local Remote = {}

-- Every operation of a client but `add`, which adds a node here.
for verb in ([[get put delete append cas scan wait start_wait lock start_lock locks read write acquire release get_many
   transact call start_call start]]):gmatch "%S+" do
   Remote[verb] = function(remote, ...) return remote.own[verb](remote.own, ...) end
end

function Remote:fault(verb, fields)
   return self.cluster:_fault(plan.typed(self.cluster, verb, fields or {}))
end

function Remote:last_events(node, count)
   return results.through(function(answer)
      for _, event in ipairs(answer.events) do
         event.time = event.time / 1e9
      end
      return answer.events
   end, self.cluster:_node_ask(node, { ask = "trace", last = count or 50 }))
end

function Remote:backup(file)
   return results.through(function() return core.backup_read(file) end, self.cluster:_backup(file))
end

function Remote:stop(node)
   return results.done(self.cluster:_node_ask(node, { ask = "stop" }))
end

function Remote:close()
   self.cluster:close()
end

local metatable = slips.answering { __name = "quorate.remote", __close = Remote.close }
arguments.guard(Remote)

--- Everything else comes from the cluster; its methods are called with the cluster as their self.
function metatable.__index(remote, key)
   if Remote[key] ~= nil then
      return Remote[key]
   end
   local found = rawget(remote, "cluster")[key]
   if type(found) ~= "function" then
      return found
   end
   return function(self, ...)
      if self ~= nil and core.slip(false, true, self) then -- without arguments, a dot does no harm
         slips.dot("cluster", key, self)
      end
      return found(remote.cluster, ...)
   end
end

local remote = { keygen = core.keygen, read_backup = core.backup_read, restore = core.restore }

function remote.connect(file, named)
   named = arguments.named(named, "connect", "history", "key")
   local history = named.history or "last"
   arguments.need(history == "last" or history == "all", 'history is "last" or "all", not %s', history)
   return results.through(function(made)
      if history == "all" then
         made:_keep_history()
      end
      local own = client(made, 0) -- 0: any free client
      return setmetatable({ cluster = made, own = own, owner = own.owner }, metatable)
   end, cluster.connect(file, named.key))
end

function remote.serve(file, node, named)
   named = arguments.named(named, "serve", "key", "lost_data", "machine", "signals")
   local driver = named.machine ~= nil and machine.standalone(named.machine) or nil
   return core.serve_signals(file, node, named.key, named.lost_data or false, named.signals ~= false, driver, driver)
end

return remote
