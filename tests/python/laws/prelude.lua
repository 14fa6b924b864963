-- What a script in Lua may name: own_code.py again, and `call`, which prints a line for each call.
local names = { q = require "quorate" }

local Gossip = { name = "Gossip", judged_by = "" }
names.Gossip = Gossip

function Gossip:on_start()
   self.state = self.stored or 0
   self:become(self.id == 1 and "hub" or "spoke")
   self:set_timer("gossip", 0.05)
end

function Gossip:on_propose(_, ticket)
   self.state = self.state + 1
   self:persist(self.state)
   self:reply(ticket, tostring(self.state))
end

function Gossip:on_timer()
   self:send_all(self.state)
   self:set_timer("gossip", 0.2)
end

function Gossip:on_message(_, message)
   self.state = math.max(self.state, message)
end

names.Tape = { name = "Tape", state = "" }

function names.Tape:query() return self.state end
function names.Tape:snapshot() return self.state end
function names.Tape:restore(snapshot) self.state = snapshot end

function names.Tape:apply(_, command)
   self.state = self.state:sub(-40) .. command
   return self.state
end

function names.Copy(source, target, suffix)
   return function(t)
      local seen = t[source] or ""
      t[target] = seen:sub(1, 20) .. suffix
      return seen
   end
end

function names.restart_the_dead(request) return request.what == "dead" and "restart" or nil end
function names.has_leader(cluster) return cluster.leader ~= nil end
function names.join(values) return table.concat(values, "+") end

function names.call(name, body)
   local ran, result, _, status = pcall(body)
   names[name] = ran and result or nil
   status = not ran and "raised" or result == nil and status or "ok"
   print(status, ("%.9f"):format(names.c.now), names.c.hash, (tostring(result):gsub("\n.*", "")))
end

return setmetatable(names, { __index = _G })
