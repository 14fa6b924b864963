-- Transactions over shards: a bank keeps its money while leaders crash and accounts move.
local q = require "quorate"

local c <close> = q.cluster { protocol = "raft", nodes = 6, shards = 3, seed = 3 }
c:wait_leader()
local client = c:client()
assert(client:put("anna", "100"))
assert(client:put("ben", "100"))

local function transfer(t)
   t.anna = tostring(t.anna - 5)
   t.ben = tostring(t.ben + 5)
end

c:load({ transactions = "bank", keys = 12, operations = 600 }, { wait = false }) -- eight more clients
for turn = 0, 5 do
   c:crash(1 + turn)
   if turn < 2 then
      c:move("anna", 2 + turn) -- from shard 1
   end
   assert(client:transact(transfer))
   c:restart(1 + turn)
end
c:run_until "idle"
print(table.unpack(assert(client:get_many { "anna", "ben" }))) -- 70 130
print(c:load_report())

local balance = assert(c:balance())
print(balance)
for _, move in ipairs(balance.moves) do
   c:move(move.slot, move.to)
end
c:run_until "idle"

local result = assert(c:check())
print(result)
assert(result.ok)
