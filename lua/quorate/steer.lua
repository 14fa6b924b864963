--- `c:script()` and `c:play()`. Lua has no sockets, so `quorate play FILE.lua` serves the page. Each request is a line
--- of standard input, and Ctrl-C an empty line. An answer is a line of standard output that has its mark.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local project = require "quorate.project"

local steer = {}

local mark -- nil: that command has not started this interpreter
local source -- the expression with which an exported script gets the protocol
local has_played = false

local function reply(line)
   io.stdout:write(mark, line, "\n"):flush()
end

local function ask(cluster, request)
   return core.json_decode(cluster:_play(core.json_encode(request)))
end

local function open(cluster)
   local driver = debug.getuservalue(cluster) or {}
   return ask(cluster, {
      ask = "open", language = "lua", arguments = driver.claims and driver.claims.given,
      source = source or driver.written and project.expression_of(driver.name, driver.written),
   })
end

function steer.script(cluster, named)
   local regression = arguments.named(named, "script", "regression").regression and true or nil
   local answer = open(cluster)
   answer = answer.error and answer or ask(cluster, { ask = "script", regression = regression })
   if answer.error then
      return nil, answer.error, "unsupported"
   end
   return answer.script
end

function steer.play(cluster)
   arguments.need(mark, "this interpreter cannot serve the page, because Lua has no sockets: run `quorate play %s`",
      arg and arg[0] or "FILE.lua")
   has_played = true
   local opened = open(cluster)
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
   local found = assert(project.loadfile(given.file))()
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
