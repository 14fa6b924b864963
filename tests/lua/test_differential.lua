-- A table gets the same messages and verdicts in the simulator and in processes.
local q = require "quorate"
local slow = require "slow"

local NOTHING <const> = { name = "nothing" }
local Relay = { name = "relay", judged_by = "" }
Relay.invariants = { marked = function(nodes) return nodes[1].marker == NOTHING and nodes[1].done == false end }

function Relay:on_start()
   self.heard, self.marker, self.done = { "", "", "" }, NOTHING, false
end

function Relay:on_propose(value, ticket)
   self.done = value == "done"
   NOTHING.name = value == "share" and value or NOTHING.name
   self.thread = value == "thread" and coroutine.create(print) or nil
   for number = 1, 3 do
      self:send_all(number)
   end
   self:reply(ticket)
end

function Relay:on_message(sender, message)
   self.heard[sender] = self.heard[sender] .. message
end

local FAULTS <const> = {
   { "crash", 3 }, { "pause", 3 }, { "isolate", 3 }, { "partition", { { 1, 2 }, { 3 } } }, { "loss", 1 },
   { "corrupt", 1 }, { "delay", "1h" }, { "duplicate", 1 }, { "reorder", 0.5 }, { "bandwidth", 1 },
   { "slow", 3, "1h" }, { "skew", 3, "10ms" },
}

local function cluster(transport, plan)
   return assert(q.cluster {
      protocol = Relay, nodes = 3, timeout = "1min", plan = plan,
      runtime = transport and "live", transport = transport, log = transport and "off",
   })
end

local function heard(c, in_order)
   local all = {}
   for node = 1, 3 do
      for _, text in ipairs(c:node(node).up and c:node(node).heard or {}) do
         local items = { text:byte(1, -1) }
         if not in_order then
            table.sort(items)
         end
         all[#all + 1] = string.char(table.unpack(items))
      end
   end
   return table.concat(all, ",")
end

--- What is heard during the fault and after it, and the verdict. A live run waits until it hears what is expected.
local function relayed(fault, transport, expected)
   local c <close> = cluster(transport)
   local seen, in_order = {}, fault[1] ~= "reorder" and fault[1] ~= "duplicate"
   local undo = ({ crash = { "restart", 3 }, pause = { "resume", 3 }, slow = { "slow", 3, 0 } })[fault[1]] or { "heal" }
   for phase, step in ipairs { fault, undo } do
      assert(c[step[1]](c, table.unpack(step, 2)))
      assert(c:propose("x", { node = 1 }))
      for _ = 1, expected and 3000 or 0 do
         if heard(c, in_order) == expected[phase] then
            break
         end
         c:run "20ms"
      end
      c:run(transport and "50ms" or "1s")
      seen[phase] = heard(c, in_order)
   end
   seen[3] = c:check().verdict
   return seen
end

local function compare(fault)
   local simulated = relayed(fault)
   local live = table.concat(relayed(fault, "tcp", simulated), " / ")
   assert(live == table.concat(simulated, " / "), fault[1] .. ": " .. live)
end

compare { "delay", "1h" }

do
   local c <close> = cluster("ipc", q.plan():at(0, "crash", { node = 3 }))
   assert(not c:node(3).up and c:node(1).done == false)
   assert(c:check().properties[1].evidence == "1 moment")
   assert(c:propose("thread", { node = 2 }))
   assert(c:check().properties[1].text:find "self.thread is a thread")
   assert(c:propose("x", { node = 2 }) and c:propose("done", { node = 1 }))
   assert(c:check().verdict == "violated")
end

do
   local c <close> = cluster "ipc"
   assert(c:propose("share", { node = 1 }))
   assert(c:node(1).marker.name == "share" and c:check().verdict == "unknown")
end

local all = slow(function()
   for _, fault in ipairs(FAULTS) do
      compare(fault)
   end
end)
if all then
   all()
end
