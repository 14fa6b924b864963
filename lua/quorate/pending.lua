--- Proposals and operations in flight. Each keeps its last outcome, and the core says whether that still stands.
local arguments = require "quorate.arguments"
local slips = require "quorate.slips"

local Pending = {}

local abandoned = setmetatable({}, { __mode = "k" }) -- of each cluster: tickets whose results the user will not ask for

--- Only notes the ticket, as the collector may run inside any call of the core.
local function abandon(pending)
   local tickets = abandoned[pending.cluster]
   if tickets and not (pending.outcome and pending.outcome[1]) then
      table.insert(tickets, pending.ticket)
   end
end

local function stands(pending)
   local cluster = pending.cluster
   return pending.outcome and not pending.undecided and (cluster:_closed() or not cluster:_outdated(pending.ticket))
end

--- Keeps the core's result, if there is one; false: not yet.
local function settle(pending, result, message, name)
   if result ~= false then
      pending.outcome = result and table.pack(pending.convert(result, pending.ticket)) or table.pack(nil, message, name)
   end
   return result ~= false
end

function Pending:result(timeout)
   if stands(self) or timeout and not pcall(arguments.wait_ns, timeout) and self.done then
      return self:await_until(0)
   end
   local deadline = self.cluster:_deadline(timeout)
   if timeout then
      self.cluster:_extend(self.ticket, arguments.wait_ns(timeout))
   end
   return self:await_until(deadline)
end

--- As `result`, with a deadline in nanoseconds since the run began.
function Pending:await_until(deadline)
   if not stands(self) then
      settle(self, self.cluster[self._wait](self.cluster, self.ticket, deadline))
   end
   return table.unpack(self.outcome, 1, self.outcome.n)
end

arguments.guard(Pending)

local metatable = slips.answering {
   __name = "quorate.pending",
   __gc = abandon,
   __close = abandon,
   __index = function(pending, key)
      if key == "done" then
         return stands(pending) or settle(pending, pending.cluster:_result(pending.ticket))
      end
      return Pending[key]
   end,
   __tostring = function(pending)
      local outcome = pending.outcome and (pending.undecided or pending.done) and pending.outcome
      local how = outcome and ": " .. tostring(outcome[2] or outcome[1]) or ""
      return string.format("<Pending %d%s>", pending.ticket, how)
   end,
}

local pending = {}

--- A ticket of the core, or the reason why there is no ticket; `convert` makes values of its result.
function pending.new(cluster, convert, ticket, message, name)
   if not ticket then
      return nil, message, name
   end
   abandoned[cluster] = abandoned[cluster] or {}
   while abandoned[cluster][1] do
      cluster:_abandon(table.remove(abandoned[cluster]))
   end
   return setmetatable({ cluster = cluster, ticket = ticket, convert = convert, _wait = "_await" }, metatable)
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
