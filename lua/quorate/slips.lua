--- Answers to Lua's usual slips: a field that is called, a method that is not, a dot for a colon, and a result in a
--- concatenation. Quorate's own objects answer through their metatables. Numbers, strings and functions keep theirs,
--- so a message handler adds the hint to the interpreter's error: that of `quorate run`, and that of a user's code.
local core = require "quorate.core"

local slips = {}

local HOME <const> = debug.getinfo(1, "S").source:gsub("slips%.lua$", "")
local LEVELS <const> = 40 -- of the stack that are read; it may have overflowed

local function is_field(name)
   return ("'%s' is a field, not a method: write .%s, without parentheses"):format(name, name)
end

local function called()
   local call = debug.getinfo(1, "n")
   local is_named = call.namewhat == "method" or call.namewhat == "field"
   core.raise(is_named and is_field(call.name) or "this value is not a function: leave out the parentheses", true)
end

function slips.concatenated()
   core.raise("'..' joins only strings and numbers: write tostring(x), or use a field of x", true)
end

--- Lets the objects of a metatable answer a call and a concatenation, unless they support it.
function slips.answering(metatable)
   metatable.__call = metatable.__call or called
   metatable.__concat = metatable.__concat or slips.concatenated
   return metatable
end

slips.answering(core.Printable)
for name, metatable in pairs(debug.getregistry()) do -- the types of the binding
   if type(name) == "string" and name:find "^quorate%." and metatable.__name then
      slips.answering(metatable)
   end
end

--- Answers a method that got no object. A node's action needs none, so it may be called without any argument.
function slips.dot(owner, name, object)
   local variable = owner == "cluster" and "c" or owner == "node" and "self" or owner or "x"
   local text = ("%s is called as a method, with a colon: %s:%s(..); it got a %s"):format(name, variable, name,
      type(object))
   if owner ~= "node" or object ~= nil then
      core.raise(text, true)
   end
end

--- The functions of the user's code on the stack, the innermost first.
local function frames()
   local found = {}
   for level = 2, LEVELS do
      local frame = debug.getinfo(level, "Sln")
      if frame and frame.currentline > 0 and frame.source:sub(1, #HOME) ~= HOME then
         found[#found + 1] = frame
      end
   end
   return found
end

local FUNCTION_FOR_VALUE <const> = {
   "attempt to [%a ]+ a function value", "attempt to compare function with", "attempt to compare %S+ with function",
   "attempt to compare two function values", "attempt to %a+ a '%a+' with a 'function'",
   "attempt to %a+ a 'function' with", "expected, got function", ", not a function",
}

--- In a message handler: the end of the message, or "". It reads the interpreter's error.
function slips.hint(message)
   local kind, how, name = message:match "attempt to call a (%S+) value %((%a+) '([%w_]+)'%)"
   if how == "method" or how == "field" then
      return kind ~= "nil" and "; " .. is_field(name) or ""
   elseif message:find "attempt to index a %a+ value %(local 'self'%)" then
      return "; `self` is not an object here: call a method with a colon, not with a dot"
   end
   for _, pattern in ipairs(FUNCTION_FOR_VALUE) do
      if message:find(pattern) then
         name = message:match "function value %(field '([%w_]+)'%)"
         return ("; to get the value of a method, call it with a colon and parentheses: :%s()"):format(name or "name")
      end
   end
   return ""
end

--- In the message handler of a user's code: the message with its hint, its place, and the handler's name if the stack
--- has it. See callback.c.
function slips.describe(message)
   local stack, handler = frames(), nil
   for _, frame in ipairs(stack) do
      handler = frame.name and frame.name:match "^on_.*"
   end
   local at = stack[1]
   local prefix = at and ("%s:%d: "):format(at.short_src, at.currentline) or ""
   local line = message:sub(message:sub(1, #prefix) == prefix and #prefix + 1 or 1):match "[^\n]*"
   local place = at and ("%s, line %d"):format(at.short_src:match "^%[.*" or at.short_src:match "[^/\\]*$",
      at.currentline)
   return line .. slips.hint(line), place, handler
end

return slips
