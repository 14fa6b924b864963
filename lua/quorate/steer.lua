--- `c:script()` and `c:play()`. Lua has no sockets, so `quorate play FILE.lua` serves the page. Each request is a line
--- of standard input, and Ctrl-C an empty line. An answer is a line of standard output that has its mark.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local project = require "quorate.project"

local steer = {}

local mark -- nil: that command has not started this interpreter
local loading -- how an exported script gets the protocol
local has_played = false

local function reply(line)
   io.stdout:write(mark, line, "\n"):flush()
end

local function ask(cluster, request)
   return core.json_decode(cluster:_play(core.json_encode(request)))
end

--- Until its result is closed, the code of a replay has the settings with which it ran.
local function with_settings(cluster)
   local driver = debug.getuservalue(cluster) or {}
   return driver.with_settings and driver.with_settings()
end

local function code_of(cluster)
   local driver = debug.getuservalue(cluster) or {}
   return driver.written and require "quorate.owncode".code_of_test(driver)
end

local function open(cluster)
   local driver = debug.getuservalue(cluster) or {}
   local request = arguments.copy(loading or driver.written and project.loading_of(driver.name, driver.written) or {})
   request.ask, request.language, request.arguments = "open", "lua", driver.claims and driver.claims.given
   request.code = code_of(cluster)
   return ask(cluster, request)
end

--- A field that is gone counts as empty.
local function difference(saved, now, entry)
   local fields = arguments.copy(now[entry] or {})
   for name in pairs(saved[entry] or {}) do
      fields[name] = fields[name] or ""
   end
   local text = core.code_difference({ language = "lua", [entry] = saved[entry] },
      { language = "lua", [entry] = fields })
   return text ~= "" and text or nil
end

function steer.changes_since(cluster, record)
   local _ <close> = with_settings(cluster)
   local saved, now = core.json_decode(record), code_of(cluster) or {}
   arguments.is(saved, "table", "changes_since takes the record of an exported test, not a")
   return difference(saved, now, "protocol") ~= nil, difference(saved, now, "settings")
end

function steer.script(cluster, named)
   local regression = arguments.named(named, "script", "regression").regression and true or nil
   local _ <close> = with_settings(cluster)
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
   local _ <close> = with_settings(cluster)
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
   loading = project.loading(given.file)
   if given.name and found.name ~= given.name then
      found, loading = found[given.name], project.loading(given.file, given.name)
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
