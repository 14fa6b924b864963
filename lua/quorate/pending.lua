--- Proposals and operations under way. A request to the cluster may not have an answer yet; once it has ended, only a
--- rollback changes it.
local arguments = require "quorate.arguments"

local Pending = {}

local abandoned = setmetatable({}, { __mode = "k" }) -- of each live cluster: tickets whose results nobody will ask for
local rollbacks = setmetatable({}, { __mode = "k" }) -- of each cluster: how many, or nil

--- Only notes the ticket, as the collector may run inside any call of the core.
local function abandon(pending)
   local tickets = abandoned[pending.cluster]
   if tickets and not pending.fetched then
      pending.fetched = true
      table.insert(tickets, pending.ticket)
   end
end

--- The core keeps an answer until it is fetched. Two tries for each new request let the queue shrink.
local function fetch_abandoned(cluster)
   local tickets = abandoned[cluster]
   for _ = 1, tickets and math.min(#tickets, 2) or 0 do
      local ticket = table.remove(tickets, 1)
      if select(2, pcall(cluster._result, cluster, ticket)) == false then
         table.insert(tickets, ticket)
      end
   end
end

--- Keeps the core's result, if there is one; false: not yet.
local function settle(pending, result, message, name)
   if result then
      pending.fetched = result.status == "ok"
      pending.outcome = table.pack(pending.convert(result))
   elseif result == nil then
      pending.outcome = table.pack(nil, message, name)
   end
   return pending.outcome ~= nil
end

--- The core keeps only its latest results. After that, a transaction's last report stays if it has a decision.
local function keep_last(pending)
   if pending.last and not pcall(pending.cluster._transaction, pending.cluster, pending.ticket) then
      pending.outcome, pending.reach, pending.last = table.pack(pending.last), nil, nil
   end
end

--- A rollback may have undone the kept outcome. It stays only if the core cannot be asked again.
local function follow_rollback(pending)
   if pending.rollbacks ~= rollbacks[pending.cluster] then
      pending.rollbacks = rollbacks[pending.cluster]
      if pcall(pending.cluster._result, pending.cluster, pending.ticket) then
         pending.outcome = nil
         settle(pending, pending.cluster:_result(pending.ticket))
      end
   end
end

function Pending:result(timeout)
   follow_rollback(self)
   keep_last(self)
   if timeout and not self.outcome then
      self.cluster:_prolong(self.ticket, timeout)
   end
   return self:await_until(self.outcome and not self.reach and 0 or self.cluster:_deadline(timeout))
end

--- As `result`, with a deadline in nanoseconds since the run began.
function Pending:await_until(deadline)
   follow_rollback(self)
   keep_last(self)
   if self.reach then -- a transaction's own wait, which also reports on blocked nodes
      return self.reach(deadline)
   elseif not self.outcome then
      settle(self, self.cluster:_await(self.ticket, deadline))
   end
   return table.unpack(self.outcome, 1, self.outcome.n)
end

arguments.guard(Pending)

local metatable = {
   __name = "quorate.pending",
   __gc = abandon,
   __close = abandon,
   __index = function(pending, key)
      if key == "done" then
         follow_rollback(pending)
         keep_last(pending)
         return pending.outcome ~= nil or settle(pending, pending.cluster:_result(pending.ticket))
      end
      return Pending[key]
   end,
   __tostring = function(pending)
      follow_rollback(pending)
      local outcome = pending.outcome
      local how = outcome and ": " .. tostring(outcome[2] or outcome[1]) or ""
      return string.format("<Pending %d%s>", pending.ticket, how)
   end,
}

local pending = {}

--- Frees this cluster's abandoned results from now on. Not for a simulation, which must not depend on the collector.
function pending.collect(cluster)
   abandoned[cluster] = {}
end

function pending.rolled_back(cluster)
   rollbacks[cluster] = (rollbacks[cluster] or 0) + 1
end

--- A ticket of the core, or the reason why there is no ticket; `convert` makes values of its result.
function pending.new(cluster, convert, ticket, message, name)
   if not ticket then
      return nil, message, name
   end
   fetch_abandoned(cluster)
   local made = { cluster = cluster, ticket = ticket, convert = convert, rollbacks = rollbacks[cluster] }
   return setmetatable(made, metatable)
end

--- The outcome within that time, or the reason why nothing was sent.
function pending.wait(timeout, sent, message, name)
   if not sent then
      return nil, message, name
   end
   local _ <close> = sent
   return sent:result(timeout)
end

return pending
