-- The versioned store.
local lu = require "luaunit"
local q = require "quorate"

TestVersions = {}

-- v1 and v2 blind, then v3 with the context of v1.
function TestVersions:test_siblings()
   local c <close> = assert(q.cluster { protocol = "versions", nodes = 5 })
   local kv = c:client()
   local first = assert(kv:put("k", "v1"))
   assert(kv:put("k", "v2"))
   assert(kv:put("k", "v3", { context = first.context }))
   lu.assertEquals(kv:get "k", { values = { "v3", "v2" }, context = first.context:gsub(":1$", ":3") })
   lu.assertEquals(assert(kv:delete "k").values, {})
   lu.assertEquals(assert(kv:start("get", "k"):result()).values, {})
   lu.assertEquals(c:check().writes.acknowledged, 4)
end

-- A function merges; one that raises loses nothing.
function TestVersions:test_merge()
   local fails = true
   local c <close> = assert(q.cluster { protocol = "versions", merge = function(values)
      assert(not fails, "cannot merge")
      return table.concat(values, "+")
   end })
   local kv = c:client()
   assert(kv:put("k", "a"))
   assert(kv:put("k", "b"))
   lu.assertErrorMsgContains("cannot merge", kv.get, kv, "k")
   fails = false
   local fork <close> = c:fork()
   lu.assertEquals(fork:client():get("k").value, "b+a")
end

function TestVersions:test_refusals()
   lu.assertErrorMsgContains("copies=4 needs 4 nodes", function()
      assert(q.cluster { protocol = "versions", copies = 4 })
   end)
   local c <close> = assert(q.cluster { protocol = "versions" })
   lu.assertErrorMsgContains("not linearizable", function()
      assert(c:client():get("k", { read = "linearizable" }))
   end)
end

os.exit(lu.LuaUnit.run(), true) -- closes the state, so that what leaks is seen
