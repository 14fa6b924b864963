--- Says whether handlers can touch anything outside their nodes, such as a file or a socket. A handler can use only
--- what its protocol reaches, and only code in C leads outside. What is not known to be harmless counts as outside.
local bytecode = require "quorate.bytecode"
local core = require "quorate.core"
local state = require "quorate.state"
local system = require "quorate.system"

local outside = {}

local HARMLESS <const> = { [_G] = true, [core.Node] = true } -- globals count where a function names them
for _, functions in ipairs {
   string, table, math, utf8, coroutine, { os.clock, os.date, os.difftime, os.getenv, os.time },
   { assert, error, getmetatable, ipairs, next, pairs, pcall, rawequal, rawget, rawlen, rawset },
   core.Node, { select, setmetatable, tonumber, tostring, type, xpcall },
} do
   for _, f in pairs(functions) do
      HARMLESS[f] = true
   end
end

--- The globals that a function names. What it prints does not count, as that can be discarded.
local function globals_of(f)
   local words, found = bytecode.read(f).strings, {}
   for word in pairs(words) do
      found[#found + 1] = word ~= "print" and word ~= "os" and rawget(_G, word) or nil
      found[#found + 1] = words.os and os[word] or nil
   end
   return words._G and { io } or found
end

--- Names the values that a walk need not enter.
local function harmless_name(value)
   local is_ours = type(value) == "function" and system.is_library(debug.getinfo(value, "S").source)
   return (is_ours or HARMLESS[value] or rawequal(value, package.loaded.quorate)) and "" or nil
end

--- Whether the code of a protocol may.
function outside.may_touch(class)
   local how = { name_of = harmless_name }
   local graph = state.walk(class, "", how)
   for _, entry in ipairs(graph) do
      if entry.kind == "function" and not graph.hidden then
         state.walk(globals_of(entry.value), "", how, graph)
      end
   end
   return graph.hidden ~= nil
end

return outside
