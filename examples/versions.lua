-- A versioned store: both sides of a partition take a write, and a reader makes one value of the siblings.
local q = require "quorate"

local c <close> = assert(q.cluster { protocol = "versions", nodes = 5, seed = 3, sloppy = true })
local ann, ben = c:client(), c:client()
local before = assert(ann:put("basket", "tea"))

c:partition { { 1, 2 }, { 3, 4, 5 } }
for node = 1, 5 do -- each client reaches one side
   c:loss(1, { link = { node <= 2 and ben or ann, node } })
end
assert(ann:put("basket", "tea and milk", { context = before.context }))
assert(ben:put("basket", "tea and eggs", { context = before.context }))
c:heal()
c:run(1)

local both = assert(ann:get "basket")
print("siblings: " .. table.concat(both.values, " | "))
print("merged: " .. assert(ann:put("basket", "tea, milk and eggs", { context = both.context })).value)

assert(ben:delete "basket")
c:run(1)
print("tombstones left: " .. c:check().writes.tombstones)
print(c:check())
