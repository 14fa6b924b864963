--- Reads from the source of a user's function what it means if it returns nothing (docs/reference/specification.md).
local arguments = require "quorate.arguments"

local returns = {}

local OPENS <const> = { ["function"] = true, ["if"] = true, ["do"] = true, ["repeat"] = true }

--- The lines of a function, without comments and with empty texts; "" if it is in no file.
local function source_of(f)
   local info = debug.getinfo(f, "S")
   local lines = arguments.source_lines(info.source)
   local text = lines[info.linedefined] and lines[info.lastlinedefined]
      and table.concat(lines, "\n", info.linedefined, info.lastlinedefined) or ""
   return (text:gsub("\\.", ""):gsub("([\"'])[^\n]-%1", '""'))
end

--- The code of the function that begins at `from`, without its parameters and its inner functions.
local function body_at(text, from)
   local body, depth, inner = {}, 1, nil
   for word, rest in text:gmatch("([%w_]+)([^%w_]*)", text:find(")", from, true)) do
      depth = depth + (OPENS[word] and 1 or (word == "end" or word == "until") and -1 or 0)
      inner = inner or word == "function" and depth
      if depth == 0 then
         break
      end
      body[#body + 1] = not inner and word .. rest or nil
      inner = inner and depth >= inner and inner
   end
   return table.concat(body)
end

--- Whether it can return true: as such, or from a condition.
local function affirms(body)
   for at in body:gmatch "%f[%w_]return%f[^%w_]%s*()" do
      local result = body:match("[^\n]*", at):gsub("%f[%w_]end%f[^%w_].*", ""):gsub("%f[%w_]else.*", "")
      local is_condition = result:find "^not%f[^%w_]" or result:gsub("%b()", ""):find "[=<>]"
      if result:find "^true%f[^%w_]" or is_condition and not result:find ' and [("]' then
         return true
      end
   end
   return false
end

--- True if the function asserts nothing, and can return true or is empty. If several functions begin in its line,
--- that must apply to all of them.
local function nothing_is_false(f)
   local text, found = source_of(f), false
   for from in text:match "[^\n]*":gmatch "()%f[%w_]function%f[^%w_]" do
      local body = body_at(text, from)
      if body:find "%f[%w_]assert" or body:find '%f[%w_]error%s*[("{]' or body ~= "" and not affirms(body) then
         return false
      end
      found = true
   end
   return found
end

local known = {} -- by the function's bytecode, so that a later edit of its file changes nothing

function returns.nothing_is_false(f)
   local dumped, code = pcall(string.dump, f)
   if dumped and known[code] == nil then
      known[code] = nothing_is_false(f)
   end
   return dumped and known[code]
end

return returns
