--- `c:play()`. Lua has no sockets, so `quorate play FILE.lua` serves the page. It sends each request as a line of
--- standard input, and an empty line after Ctrl-C. An answer is a line of standard output that has its mark.
local arguments = require "quorate.arguments"
local core = require "quorate.core"

local steer = {}

local mark -- nil: that command has not started this interpreter
local source -- the expression with which an exported script gets the protocol
local has_played = false

local function reply(line)
   io.stdout:write(mark, line, "\n"):flush()
end

function steer.play(cluster)
   arguments.need(mark, "this interpreter cannot serve the page, because Lua has no sockets: run `quorate play %s`",
      arg and arg[0] or "FILE.lua")
   has_played = true
   local claims = (debug.getuservalue(cluster) or {}).claims or {}
   local open = { ask = "open", language = "lua", source = source, arguments = claims.given }
   local opened = core.json_decode(cluster:_play(core.json_encode(open)))
   arguments.need(not opened.error, "%s", opened.error)
   reply ""
   for request in io.stdin:lines() do
      if request == "" then
         break
      end
      reply(cluster:_play((request:gsub("\0", " "))))
   end
   return true
end

--- The file is a script that calls `c:play()`, or it returns a protocol.
local function play_file(given)
   local found = assert(require "quorate.project".loadfile(given.file))()
   if has_played then
      return
   end
   arguments.need(type(found) == "table", "%s neither returns a protocol nor calls c:play(): add one of them",
      given.file)
   source = ("dofile(%q)"):format(given.file)
   if given.name and found.name ~= given.name then
      found, source = found[given.name], ("%s[%q]"):format(source, given.name)
      arguments.need(type(found) == "table", "the table that %s returns has no table named %s", given.file, given.name)
   end
   given.options.protocol = found
   local cluster <close> = assert(require "quorate".cluster(given.options))
   cluster:play()
end

function steer.for_command()
   local given = core.json_decode(io.stdin:read "l")
   mark, _G.arg = given.mark, { [0] = given.file }
   local done, why = pcall(play_file, given)
   if not done then
      io.stderr:write("quorate: ", (tostring(why):gsub("^%(command line%):1: ", "")), "\n")
   end
   os.exit(done, true)
end

return steer
