-- The Lua cases of protocols.py. Prints a rate by CPU time.
local q = require "quorate"

local case, examples = ...

--- The protocol of the example, without its experiments.
local function register()
   local file <close> = assert(io.open(examples .. "/register.lua"))
   return assert(load((file:read "a":gsub("\nprint%(.*", "return Register"))))()
end

local function campaign(protocol, seeds)
   return assert(q.campaign { protocol = protocol, seeds = seeds, jobs = 1 }).events
end

local CASES = {
   ["explore-register"] = function()
      assert(q.explore { protocol = register(), clients = { "write a", { "read" } }, jobs = 1 }.complete)
      return 3600 -- checks in an hour
   end,
   specification = function() return campaign(require "quorate.textbook".RicartAgrawala, 5) end,
   register = function() return campaign(register(), 10) end,
}

q.explore { protocol = register(), depth = 1, jobs = 1 } -- what a process does only once is not measured
local began = os.clock()
print(CASES[case]() / (os.clock() - began))
