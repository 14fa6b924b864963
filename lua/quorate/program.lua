--- A program in any language as the nodes of a simulated cluster: see docs/reference/programs.md.
local arguments = require "quorate.arguments"
local core = require "quorate.core"

--- q.program "./node", or q.program { "python3", "node.py", env = { DEBUG = "1" }, cwd = "folder" }. The result is a
--- name, which stands wherever that of a protocol does.
return function(given)
   arguments.is(given, "string table", "program takes a path, or a list of the path and its arguments, not a")
   local command, named = {}, {}
   for key, value in pairs(type(given) == "table" and given or { given }) do
      (math.type(key) and command or named)[key] = value
   end
   named = arguments.named(named, "program", "cwd", "env")
   local env = named.env ~= nil and (type(named.env) ~= "table" or next(named.env)) and named.env or nil
   return core.program { command = command, environment = env, folder = named.cwd }
end
