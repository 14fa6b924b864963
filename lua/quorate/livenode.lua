--- Nodes of a live cluster that run a protocol or state machine of your own: each is an interpreter of its own.
---
--- The cluster's process packs the table once (quorate.carry); every interpreter that it starts, the first time and
--- after each crash, unpacks it and becomes the node. The interpreter is the one that runs this script, or what
--- the environment variable QUORATE_LUA names.
local arguments = require "quorate.arguments"
local carry = require "quorate.carry"
local core = require "quorate.core"

local livenode = {}

local CARGO = "/proc/self/fd/7"

--- The program that runs this script: before all arguments, in `arg`.
function livenode.interpreter()
   local first = 0
   while type(arg) == "table" and arg[first - 1] do
      first = first - 1
   end
   return os.getenv "QUORATE_LUA" or first < 0 and arg[first] or "lua5.4"
end

--- The command that starts a node's interpreter, and what that has to unpack. kind: "protocol" or "machine".
function livenode.launch(given, kind)
   local place = tostring(type(given) == "table" and given.name or "the " .. kind)
   local done, cargo = pcall(function()
      return core.plain_encode { carry.pack(given, place), carry.pack(given, place, true) }
   end)
   arguments.need(done, "the %s cannot run live: %s", kind, cargo)
   local begin = string.format("package.path, package.cpath = %q, %q; require('quorate.livenode').main(%q)",
      package.path, package.cpath, kind)
   return { livenode.interpreter(), "-e", begin }, cargo
end

--- Makes this interpreter a node; it is one until the cluster's process ends it.
function livenode.main(kind)
   io.stdout:setvbuf "line"
   local done, driver = xpcall(function()
      local by_name, copied = table.unpack(core.plain_decode(assert(arguments.read_file(CARGO))))
      carry.unpack(by_name) -- requires the modules, which may extend `string` or set up a library
      local given, difference = carry.unpack(copied)
      arguments.need(not difference, "%s", difference)
      return kind == "machine" and require "quorate.machine".live(given) or require "quorate.node".driver(given)
   end, debug.traceback)
   if done then
      driver.apart = true
      os.exit((kind == "machine" and core.node_machine or core.node_main)(driver), false)
   end
   core.node_traceback(driver)
   core.node_fail(driver)
   os.exit(1, false)
end

return livenode
