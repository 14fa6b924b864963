--- Proposals and operations under way. A request to the cluster may not have an answer yet; once it has ended, it does
--- not change.
local arguments = require "quorate.arguments"

local Pending = {}

--- Keeps the core's result, if there is one; false: not yet.
local function settle(pending, result, message, name)
   if result then
      pending.outcome = table.pack(pending.convert(result))
   elseif result == nil then
      pending.outcome = table.pack(nil, message, name)
   end
   return pending.outcome ~= nil
end

function Pending:result(timeout)
   if timeout and not self.outcome then
      self.cluster:_prolong(self.ticket, timeout)
   end
   return self:await_until(self.outcome and not self.reach and 0 or self.cluster:_deadline(timeout))
end

--- As `result`, with a deadline in nanoseconds since the run began.
function Pending:await_until(deadline)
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
   __index = function(pending, key)
      if key == "done" then
         return pending.outcome ~= nil or settle(pending, pending.cluster:_result(pending.ticket))
      end
      return Pending[key]
   end,
   __tostring = function(pending)
      local outcome = pending.outcome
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
   return setmetatable({ cluster = cluster, ticket = ticket, convert = convert }, metatable)
end

--- The outcome within that time, or the reason why nothing was sent.
function pending.wait(timeout, sent, message, name)
   if not sent then
      return nil, message, name
   end
   return sent:result(timeout)
end

return pending
