-- Only a plain campaign has themes.
local lu = require "luaunit"
local q = require "quorate"

local function fills_disks(spec)
   for seed = 101, 160 do
      if assert(q.run_file(spec, seed)):find('"fill"', 1, true) then
         return true
      end
   end
   return false
end

TestThemes = {}

function TestThemes.test_properties_keep_a_campaign_from_themes()
   lu.assertTrue(fills_disks { protocol = "raft" })
   lu.assertFalse(fills_disks { protocol = "raft", properties = { holds = function() return true end } })
end

os.exit(lu.LuaUnit.run(), true)
