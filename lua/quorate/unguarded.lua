--- Loads a script for one protocol, machine or function of a run. The script stops at its first experiment after that
--- exists, so it does not repeat the experiment, and what it writes afterwards.
local spared_files = require "quorate.spared_files"

local unguarded = {}

local sought -- while a script is loaded: the test of what is sought, and what has passed it

local DEPTH <const> = 3 -- of the tables in a variable: options, their properties, a property

--- The first line of a function, or of a table's functions; nil if it has none.
function unguarded.line_of(thing)
   local first
   for _, f in next, type(thing) == "table" and thing or { thing } do
      local line = type(f) == "function" and debug.getinfo(f, "S").linedefined or 0
      first = line > 0 and math.min(line, first or line) or first
   end
   return first
end

local function search(key, value, depth, seen)
   if sought.is(key, value) then
      return value
   elseif type(value) == "table" and depth < DEPTH and (seen[value] or DEPTH) > depth then
      seen[value] = depth
      for inner_key, inner in next, value do
         local found = search(inner_key, inner, depth + 1, seen)
         if found then
            return found
         end
      end
   end
end

--- Call it when an experiment begins. It looks at the variables of the script, and of the calls up to this one.
function unguarded.experiment()
   if not sought then
      return
   end
   local seen = {}
   for level = 2, math.maxinteger do
      local frame = debug.getinfo(level, "f")
      if not frame or frame.func == unguarded.run then
         break
      end
      for slot = -255, 255 do -- the negative ones are `...`
         local name, value = debug.getlocal(level, slot)
         sought.found = sought.found or name and search(name, value, 1, seen)
      end
   end
   sought.found = sought.found or search("_G", _G, DEPTH - 1, seen)
   if sought.found then
      error(sought)
   end
end

--- Calls a script's chunk. Returns nil and the value for which `is(name, value)` held at an experiment; or else what
--- the chunk returns.
function unguarded.run(chunk, is, ...)
   local outer, own = sought, { is = is }
   local _ <close> = spared_files()
   sought = own
   local returned, value = pcall(chunk, ...)
   sought = outer
   if not returned and not own.found then
      error(value, 0)
   end
   return not own.found and value or nil, own.found
end

return unguarded
