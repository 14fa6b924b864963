--- Finds in a protocol's table what a campaign should reach: its handlers, and the kinds of messages that it sends.
local arguments = require "quorate.arguments"
local figure = require "quorate.figure"
local node = require "quorate.node"

local KIND <const> = "[\"']([%w_%-]+)[\"']"

--- The text of a function, without comments; "" if it is in no file.
local function source_of(method)
   local info = debug.getinfo(method, "S")
   local lines = arguments.source_lines(info.source)
   return lines[info.lastlinedefined] and table.concat(lines, "\n", info.linedefined, info.lastlinedefined) or ""
end

--- The methods of a table, with those that it inherits through tables.
local function methods_of(class)
   local methods = {}
   while type(class) == "table" and class ~= node.Base do
      for name, value in pairs(class) do
         if type(name) == "string" and type(value) == "function" then
            methods[name] = methods[name] or value
         end
      end
      class = (getmetatable(class) or {}).__index
   end
   return methods
end

--- The field "reach" of a campaign. A kind of message counts if it is written out in a call of `send` or `send_all`.
--- A method such as `on_vote` is a handler if the table sends that kind.
return function(class)
   local methods, sent, handlers = methods_of(class), {}, {}
   for _, method in pairs(methods) do
      for _, call in ipairs { ":send%s*%([^,{]*,%s*(%b{})", ":send_all%s*%(?%s*(%b{})" } do
         for message in source_of(method):gmatch(call) do
            local kind = message:match("^{%s*" .. KIND .. "%s*[,}]")
               or message:match("^{[^{]-%f[%w_]type%s*=%s*" .. KIND)
               or message:match("^{[^{]-%f[%w_]kind%s*=%s*" .. KIND)
            sent[kind or ""] = kind
         end
      end
   end
   local operations = " " .. (node.judged_by(class) or "") .. " "
   for name in pairs(methods) do
      local event = name:match "^on_(.*)"
      local called = event and (" message timer propose opinion " .. operations):find(" " .. event .. " ", 1, true)
      handlers[name] = (called or sent[event] and not node.HANDLERS[name]) or nil
   end
   handlers, sent = arguments.names(handlers), arguments.names(sent)
   local unused = figure.unused_functions(class)
   return (handlers[1] or sent[1])
      and { handlers = handlers[1] and handlers, messages = sent[1] and sent, methods = unused[1] and unused }
end
