-- A campaign has themes unless its plan rules them out.
local lu = require "luaunit"
local q = require "quorate"

local function fills_disks(spec)
   for seed = 6, 80 do
      if assert(q.run_file(spec, seed)):find('"fill"', 1, true) then
         return true
      end
   end
   return false
end

TestThemes = {}

function TestThemes.test_properties_leave_a_campaign_its_themes()
   lu.assertTrue(fills_disks { protocol = "raft" })
   lu.assertTrue(fills_disks { protocol = "raft", properties = { holds = function() return true end } })
end

os.exit(lu.LuaUnit.run(), true)
