--- What users give: arguments and files. What is wrong with an argument raises misuse: one sentence, at the place of
--- the user's call.
local core = require "quorate.core"
local slips = require "quorate.slips"
local arguments, slip = {}, core.slip

function arguments.misuse(format, ...)
   core.raise(core.format(format, ...))
end

--- Raises misuse unless the condition holds.
function arguments.need(condition, format, ...)
   if not condition then
      arguments.misuse(format, ...)
   end
end

--- Raises misuse unless the value is of one of these types, as in "table nil"; its own ends the message.
function arguments.is(value, types, message)
   if not types:find(type(value), 1, true) then
      core.raise(message .. " " .. type(value))
   end
end

local function shown(value)
   return type(value) == "number" and value or "a " .. type(value)
end

function arguments.text(value, what)
   arguments.need(type(value) == "string", "%s is text, not %s", what, shown(value))
end

function arguments.whole(value, what)
   arguments.need(value == nil or math.type(value) == "integer", "%s is a whole number, not %s", what, shown(value))
end

--- The named arguments of a call that knows these names; an empty table by default.
function arguments.named(given, call, ...)
   if given == nil then
      return {}
   end
   local known = table.concat({ ... }, ", ")
   arguments.need(type(given) == "table", "%s takes its further arguments by name (%s), not a %s", call, known,
      type(given))
   for name in pairs(given) do
      if not string.find(", " .. known .. ",", ", " .. tostring(name) .. ",", 1, true) then
         arguments.misuse("%s has no argument '%s'; there are: %s%s", call, name, known,
            arguments.hint("argument", name))
      end
   end
   if given.timeout ~= nil then -- before a request is sent, so that a refused call does nothing
      arguments.wait_ns(given.timeout)
   end
   return given
end

function arguments.wait_ns(seconds)
   local wait = core.to_ns(seconds, "a time to wait")
   arguments.need(wait >= 0, "a time to wait must not be negative: %s", seconds)
   return wait
end

local function pass(...)
   return ...
end

--- Asks the cluster of a cluster or a client for a hint or an example that works on it. Nil: there is no open cluster.
local function ask_cluster(object, method, ...)
   local cluster = type(object) == "table" and rawget(object, "cluster") or object
   if getmetatable(cluster) == core.Cluster and not cluster:_closed() then
      local asked, text = pcall(cluster[method], cluster, ...)
      return asked and text or nil
   end
end

--- Makes the public functions of a table warn of surplus arguments, which Lua would drop. Their errors about arguments
--- then show a correct call, if the core has one for that owner. counts: of the functions that are written in C.
--- The tables that they return print their contents. Unless `are_plain`, they are methods, and refuse a dot.
function arguments.guard(functions, owner, counts, are_plain)
   for name, f in pairs(functions) do
      local info = type(f) == "function" and not name:find "^_" and debug.getinfo(f, "u")
      local most = info and (counts and counts[name] or not info.isvararg and info.nparams)
      local usual = info and core.example(owner or "", name, true)
      if most or info and (usual ~= "" or not are_plain and functions ~= core.Node) then
         local function example(self) -- errors.c finds this upvalue by its name
            return ask_cluster(self, "_example", owner or "", name, true) or usual
         end
         local give = name == "transact" and pass or core.printable -- a transaction returns the user's own tables
         functions[name] = function(...)
            if slip(most, not are_plain, ...) then
               arguments.slipped(functions == core.Node and "node" or owner, name, most, not are_plain, example, ...)
            end
            return give(f(...)) -- not a tail call, so this function stays on the stack
         end
      end
   end
   return rawget(functions, "__index") == functions and slips.answering(functions) or functions
end

--- Answers a call in which `guard` has found a slip.
function arguments.slipped(owner, name, most, is_method, example, ...)
   if slip(most, is_method, ...) == "dot" then
      slips.dot(owner, name, (...))
   end
   if most then
      local surplus = select(most + 1, ...)
      local hint = type(surplus) == "table" and arguments.hint(name .. "()", (next(surplus))) or ""
      core.at_most(most, name, hint .. example(...), ...)
   end
end

--- The end of a message about a name that none of these tables of the object has, or "".
function arguments.hint_of(object, owner, name, ...)
   local known = {}
   for _, names in ipairs { ... } do
      for _, one in ipairs(arguments.names(names)) do
         known[#known + 1] = not one:find "^_" and one or nil
      end
   end
   if type(name) ~= "string" or name:find "^_" then
      return ""
   end
   known = table.concat(known, " ")
   return ask_cluster(object, "_hint", owner, name, known, true) or core.hint_for(owner, name, known, true)
end

--- The same where no cluster is concerned.
function arguments.hint(owner, name, ...)
   return arguments.hint_of(nil, owner, name, ...)
end

--- An __index for a table. An unknown name is nil, or an error if it probably means another one.
function arguments.hinting(owner, methods)
   return function(object, name)
      if methods and methods[name] then
         return methods[name]
      end
      local hint = arguments.hint_of(object, owner, name, methods or object)
      if hint ~= "" then
         arguments.misuse("%s %s has no '%s'%s", owner == "module" and "the" or "a", owner, name, hint)
      end
   end
end

--- Makes a table of methods answer a guess for which the core has advice. Any other unknown name is nil.
function arguments.advising(owner, methods)
   local hinting = arguments.hinting(owner, {})
   return setmetatable(methods, { __index = function(_, name) return hinting(nil, name) end })
end

--- A copy of named arguments, in which the protocol may be the first value without its name: { "paxos", nodes = 5 }.
function arguments.with_protocol(given)
   local copy = arguments.copy(given)
   arguments.need(copy[2] == nil and (copy[1] == nil or copy.protocol == nil),
      "options are named: { nodes = 5 }, not %s", copy[2] or copy[1])
   copy.protocol, copy[1] = copy.protocol or copy[1], nil
   return copy
end

--- A table with the same fields.
function arguments.copy(given)
   local copy = {}
   for name, value in pairs(given or {}) do
      copy[name] = value
   end
   return copy
end

--- The names of a table's fields in order, for whatever is printed or sent.
function arguments.names(given)
   local names = {}
   for name in pairs(given) do
      names[#names + 1] = name
   end
   table.sort(names)
   return names
end

--- The contents of a file, or nil, message, "io". Only regular files are read: a pipe could block.
function arguments.read_file(path)
   local sound, why, name = core.file_check(path)
   if not sound then
      return nil, why, name
   end
   local file <close>, problem = io.open(path, "rb")
   local text = file and file:read "a"
   if text then
      return text
   end
   return nil, "cannot read " .. (problem or path), "io"
end

--- The lines of a function's file without their comments; none if it is in no file. source: from debug.getinfo.
function arguments.source_lines(source)
   local lines, path = {}, source:match "^@(.*)"
   for line in (path and arguments.read_file(path) or ""):gmatch "([^\n]*)\n?" do
      lines[#lines + 1] = line:gsub("%-%-.*", "")
   end
   return lines
end

--- What was made of a file's text. An error message names the file.
function arguments.of_file(path, made, message, name)
   if made or not message or type(path) ~= "string" or path:find "%c" or message:find(path, 1, true) then
      return made, message, name
   end
   return nil, path .. ": " .. message, name
end

--- True, or nil, message, "io".
--- Without a text, the other arguments say why.
function arguments.write_file(path, text, ...)
   arguments.text(path, "a file's path")
   if not text then
      return nil, ...
   end
   return core.file_save(path, text)
end

--- Refuses values of which `ipairs` would skip some. named: they may also all have names.
function arguments.whole_list(name, values, named)
   local listed, others, count = 0, 0, 0
   for _ in ipairs(values) do
      listed = listed + 1
   end
   for key in pairs(values) do
      count, others = count + 1, others + (type(key) == "string" and 1 or 0)
   end
   arguments.need(listed == count or named and others == count,
      "the values of '%s' have a gap or a name among them: write a list without nil%s", name,
      named and ", or name them all" or "")
   return values
end

return arguments
