-- What the answer of a user's function means, wherever one is read. tests/python/user/test_returns.py is the same for
-- Python.
local lu = require "luaunit"
local q = require "quorate"
local slow = require "slow"

TestReturns = {}

local function protocol(role, f)
   local Asked = { name = "Asked", judged_by = "", fault_model = { crashes = "0" }, settle = 0.1 }
   Asked[role or "nothing"] = f and { it = f }
   function Asked:on_propose(_, ticket)
      self.asked = true
      self:reply(ticket)
   end
   return Asked
end

--- Whether n1 has had a proposal. Every run of a campaign has one.
local function asked(given)
   return getmetatable(given) ~= nil or given[1].asked
end

local function returning(...)
   local values = table.pack(...)
   return function() return table.unpack(values, 1, values.n) end
end

-- ok: it holds. warns: it holds with a warning. no: it is false. wrong: it is refused, or violated, with its name.
local ROLES <const> = { "invariants", "eventually", "sometimes", "constraint", "properties" }
local TABLE <const> = {
   ["true"] = { returning(true), "ok ok ok ok ok" },
   ["false"] = { returning(false), "no no no no no" },
   ["false and why"] = { returning(false, "why"), "no no no no no" },
   ["nil and why"] = { returning(nil, "why"), "no no no no no" },
   text = { returning "why", "no no no ok no" },
   ["empty text"] = { returning "", "warns warns warns no ok" },
   ["0"] = { returning(0), "wrong wrong ok ok no" },
   ["empty table"] = { returning {}, "wrong wrong ok ok no" },
   pair = { returning { false, "why" }, "wrong wrong wrong wrong wrong" },
   iterator = { function(given) return pairs(given) end, "wrong wrong wrong wrong wrong" },
   assertion = { function() assert(false) end, "no no no wrong no" },
   error = { function(given) return #given + {} end, "wrong wrong wrong wrong wrong" },
   asserts = { function(given) assert(given) end, "ok ok ok no ok" },
   forgets = { function(given) asked(given) end, "wrong wrong wrong no wrong" },
   objects = { function(given) if not given then return "return true" end end, "ok ok ok no ok" },
   ["objects with nil"] = { function(given) if not given then return nil, "no" end end, "ok ok ok no ok" },
   ["never a value"] = { function(given) if not given then return given end end, "warns no no no ok" },
   ["never affirms"] = { function(it) assert(it) if not it then return true end end, "wrong no no no wrong" },
   ["no source"] = { load "assert(...)", "ok ok ok no ok" },
   conjunction = { function(given) return assert(given) and nil end, "warns no no no ok" },
   ["affirms late"] = { function(given) if asked(given) then return true end end, "wrong ok ok no ok" },
   ["affirms early"] = { function(given) if not asked(given) then return true end end, "wrong no ok ok wrong" },
}

local function cell(holds, text, warnings)
   if not holds then
      return (text:gsub("warning: it", ""):find "it%(%) r" or text:find "constraint.* failed") and "wrong" or "no"
   end
   return next(warnings or {}) and "warns" or "ok"
end

local function of_report(result, text)
   local reached = (result.sometimes or {}).it -- a `sometimes` has no verdict of its own
   local holds = result.verdict == "ok" and not reached or result.verdict ~= "violated" and reached == 1
   return cell(holds, text, result.warnings)
end

local function in_a_run(role, f)
   local c <close> = q.cluster { protocol(role, f), nodes = 1 }
   assert(c:propose "a")
   c:run(0.3)
   local result = c:check()
   return of_report(result, tostring(result))
end

local function in_a_search(role, f)
   local spec = { protocol = protocol(role ~= "constraint" and role, f), nodes = 1, proposals = { "a" } }
   spec.constraint = role == "constraint" and f or nil
   local done, result, message = pcall(q.explore, spec)
   if not done or not result or spec.constraint then
      return cell(done and result, tostring(message or result))
   end
   return of_report(result, tostring(result))
end

local function in_a_campaign(_, f)
   local result = q.campaign { protocol(), seeds = 1, first = 1, nodes = 1, events = 20, properties = { it = f } }
   return cell(result.ok, result.ok and "" or result.violations[1].text, result.warnings)
end

TestReturns.test_the_table = slow(function()
   local wrong = {}
   for name, row in pairs(TABLE) do
      local cells = row[2]:gmatch "%a+"
      for at, role in ipairs(ROLES) do
         local expected = cells()
         for _, tool in ipairs(at <= 3 and { in_a_run, in_a_search } or { at == 4 and in_a_search or in_a_campaign }) do
            local done, found = pcall(tool, role, row[1])
            found = done and found or cell(false, tostring(found))
            wrong[#wrong + 1] = found ~= expected and ("%s, %s: %s"):format(name, role, found) or nil
         end
      end
   end
   table.sort(wrong)
   lu.assertEquals(table.concat(wrong, "\n"), "")
end)

function TestReturns.test_a_run_that_never_affirms_replays_as_a_violation()
   local function both(nodes)
      if not nodes[1].asked and nodes[2].asked then
         return true
      end
   end
   local found = q.explore { protocol = protocol("eventually", both), nodes = 2, proposals = { "a" } }
   lu.assertEquals({ found.verdict, found.confirmed }, { "violated", true })
   local c <close> = assert(q.replay(found.violations[1].run))
   lu.assertEquals(c:check().verdicts.it, "violated")
end

function TestReturns.test_the_row_of_a_function_that_returned_nothing_says_so()
   local c <close> = q.cluster { protocol("invariants", function(nodes) assert(nodes[1]) end), nodes = 1 }
   lu.assertStrContains(tostring(c:check()), "1 state without a return value")
end

function TestReturns.test_an_invariant_whose_search_finds_nothing_is_violated()
   for _, search in ipairs {
      function(nodes) for _, n in pairs(nodes) do if not n.asked then return n.id > 0 end end end,
      function(nodes) for _, n in pairs(nodes) do assert(n.id) if not n.asked then return true end end end,
      function(nodes) for _, n in pairs(nodes) do if not n.asked then return true end assert(n.id) end end,
   } do
      lu.assertEquals(in_a_run("invariants", search), "wrong")
   end
end

function TestReturns.test_an_invariant_may_call_a_helper_in_a_table()
   local checks = { has_nodes = function(nodes) assert(nodes[1]) end }
   lu.assertEquals(in_a_run("invariants", function(nodes) checks.has_nodes(nodes) end), "ok")
end

--- Lua's compiler says on which lines each function begins and ends.
function TestReturns.test_the_syntax_of_each_function_of_the_library_is_found()
   local syntax, count = require "quorate.syntax", 0
   for name, module in pairs(package.loaded) do
      for key, f in pairs((name == "luaunit" or name:find "^quorate%.") and type(module) == "table" and module or {}) do
         if type(f) == "function" and debug.getinfo(f, "S").source:find "^@" then
            count = count + 1
            lu.assertNotNil(syntax.candidates(f)[1], name .. "." .. key)
         end
      end
   end
   lu.assertTrue(count > 200)
end

-- A node's field that has one of the library's names works, or is refused by that name.

local function names_of_a_node()
   local names = { id = true, peers = true, state = true, how = true, stored = true }
   for name in pairs(require("quorate.core").Node) do
      names[name] = not name:find "^on_" or nil
   end
   return names
end

local function keeper(name, in_class)
   local Node, Keeper = require("quorate.core").Node, { judged_by = "" }
   Keeper[name] = in_class and 77 or nil
   function Keeper:on_start()
      self[name] = not in_class and 77 or rawget(self, name)
   end
   function Keeper:on_propose(_, ticket)
      Node.send_all(self, Node.now(self) + Node.wall(self) + Node.sign(self, 1))
      Node.set_timer(self, "t", 0.01)
      Node.persist(self, 1)
      Node.become(self, "leader")
      Node.decide(self, 1, "a")
      Node.reply(self, ticket, tostring(self[name]))
   end
   function Keeper.on_message() end
   function Keeper.on_timer() end
   return Keeper
end

TestReturns.test_a_field_with_one_of_our_names_works_or_is_refused = slow(function()
   local refused = {}
   for name in pairs(names_of_a_node()) do
      for _, in_class in ipairs { false, true } do
         local done, why = pcall(function()
            local c <close> = q.cluster { keeper(name, in_class), nodes = 2 }
            lu.assertEquals(assert(c:propose("a", { node = 1 })).answer, "77")
            local f <close> = c:fork()
            lu.assertEquals(assert(f:propose("a", { node = 1 })).answer, "77")
         end)
         refused[#refused + 1] = not done and name or nil
         assert(done or tostring(why):find("has " .. name), name .. ": " .. tostring(why))
      end
   end
   lu.assertItemsEquals(refused, { "id", "peers" })
end)

function TestReturns.test_stored_stays_if_the_node_assigns_it()
   local Keeps = { judged_by = "" }
   function Keeps:on_start() self.stored = self.stored or {} end
   function Keeps:on_propose(value, ticket)
      table.insert(self.stored, value)
      self:persist(self.stored)
      self:reply(ticket, table.concat(self.stored))
   end
   local c <close> = q.cluster { Keeps, nodes = 1 }
   assert(c:propose "a")
   c:crash(1)
   c:restart(1)
   lu.assertEquals(assert(c:propose "b").answer, "ab")
end

os.exit(lu.LuaUnit.run())
