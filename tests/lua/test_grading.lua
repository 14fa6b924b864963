-- Grades: the same cases as in Python (tests/scenarios/grades.json), and hand-ins.
local core = require "quorate.core"
local lu = require "luaunit"
local q = require "quorate"
local slow = require "slow"

TestGrading = {}

local function protocol(way, checkers)
   local Small = { name = "Small", judged_by = checkers or "" }
   function Small:on_propose(value, ticket)
      if way == "raises" then
         error("no idea", 0)
      end
      if way == "decides" then
         self:decide(16 * ticket + self.id, value)
      end
      if way ~= "waits" then
         self:reply(ticket, value)
      end
   end
   return Small
end

local function cases()
   local path = arg[0]:gsub("lua/[^/]*$", "scenarios/grades.json")
   local file <close> = assert(io.open(path))
   return core.json_decode(file:read "a").cases
end

function TestGrading:test_the_cases_of_every_language()
   for _, case in ipairs(cases()) do
      local options = { seeds = 2, events = 300 }
      for name, value in pairs(case.options or {}) do
         options[name] = value
      end
      local done, grade = pcall(q.grade, protocol(case.way, case.judged_by), options)
      if case.refused then
         lu.assertFalse(done)
         lu.assertStrContains(tostring(grade), case.refused)
      else
         assert(done, grade)
         lu.assertEquals({ grade.points, grade.of }, { case.points, case.of }, tostring(grade))
         for _, row in ipairs(grade.properties) do
            for name, value in pairs(case.row and case.row.name == row.name and case.row or {}) do
               lu.assertEquals(row[name], value, tostring(grade))
            end
         end
      end
   end
end

function TestGrading.test_a_grade_warns_if_fresh_processes_cannot_run_the_protocol()
   local path, warn, texts = os.tmpname(), core.warn, {}
   local file = assert(io.open(path, "w"))
   file:write "assert(package.loaded.luaunit, 'no helper') return { judged_by = '', on_start = function() end }"
   file:close()
   function core.warn(text)
      texts[#texts + 1] = text
   end
   local done = pcall(q.grade, path, { seeds = 1, events = 100 })
   core.warn = warn
   os.remove(path)
   lu.assertTrue(done)
   lu.assertStrMatches(table.concat(texts), ".*determinism was tested only within this process.*no helper.*")
end

-- An endless loop, a syntax error, a misspelt handler: each has a grade, and a reason.
TestGrading.test_hand_ins = slow(function()
   local function grade(text)
      local path = os.tmpname()
      local file = assert(io.open(path, "w"))
      file:write(text)
      file:close()
      local found = q.grade(path, { seeds = 2, events = 300, properties = { calm = function() return true end } })
      os.remove(path)
      return found
   end

   local sound = [[
      local C = { judged_by = '' }
      function C:%s(value, ticket) print(ticket) self:reply(ticket, value) end
      return C]]
   lu.assertEquals(grade(sound:format "on_propose").points, 4)
   local misspelt = grade(sound:format "on_propse")
   lu.assertEquals(misspelt.points, 0)
   lu.assertStrContains(table.concat(misspelt.hints, " "), "nothing calls on_propse; did you mean 'on_propose'?")
   local wrong = grade "local C = {\nreturn C"
   lu.assertEquals({ wrong.points, wrong.of, wrong.seeds }, { 0, 4, 0 })
   lu.assertStrContains(wrong.hints[1], ":2:")
   local endless = grade "local C = { judged_by = '' } function C:on_propose() while true do end end return C"
   lu.assertEquals(endless.points, 0)
   lu.assertStrContains(tostring(endless), "an endless loop?")
   lu.assertStrContains(grade "while true do end".hints[1], "while it is loaded")
end)

-- Each loop is stopped early; together they end the grade long before its last seed.
TestGrading.test_loops_end_a_grade = slow(function()
   local Loops = { judged_by = "" }
   function Loops:on_propose()
      while true do
      end
   end
   local grade = q.grade(Loops, { seeds = 100000, events = 1 })
   lu.assertEquals(grade.points, 0)
   lu.assertTrue(grade.seeds < 100000)
   lu.assertStrContains(grade.hints[1], "in handlers that failed; at last on_propose() raised")
end)

os.exit(lu.LuaUnit.run())
