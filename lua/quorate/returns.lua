--- Reads from the syntax of a user's goal what it means if it returns nothing (docs/reference/specification.md).
local syntax = require "quorate.syntax"

local returns = {}

local ENDS <const> = { ["end"] = true, ["else"] = true, ["elseif"] = true, ["until"] = true, [";"] = true }
local NESTING <const> = { ["("] = 1, ["["] = 1, ["{"] = 1, [")"] = -1, ["]"] = -1, ["}"] = -1 }
local KINDS <const> = { -- of an expression that has this token outside of brackets
   ["true"] = "truth", ["not"] = "truth", ["=="] = "truth", ["~="] = "truth", ["<"] = "truth", ["<="] = "truth",
   [">"] = "truth", [">="] = "truth",
}

local function is_string(token)
   return token:find "^[\"']" or token:find "^%[[=[]"
end

--- What the `return` at that token gives: "truth", a "reason" for a failure, an "unknown" value, or "nothing".
local function result_at(tokens, at)
   local kind, depth, operand = nil, 0, at + 1
   for i = at + 1, #tokens do
      if ENDS[tokens[i]] then
         break
      end
      depth = depth + (NESTING[tokens[i]] or 0)
      if depth == 0 and tokens[i] == "and" and is_string(tokens[tokens[i + 1] == "(" and i + 2 or i + 1]) then
         return "reason"
      end
      kind = kind or depth == 0 and KINDS[tokens[i]]
   end
   local first = tokens[tokens[operand] == "(" and operand + 1 or operand]
   local is_reason = first == "false" or is_string(first) or first == "string" and tokens[operand + 2] == "format"
      or first == "nil" and tokens[operand + 1] == ","
   return kind or is_reason and "reason" or (ENDS[first] or first == "nil") and "nothing" or "unknown"
end

--- Whether it calls `error` or an assertion, such as `assert` or LuaUnit's `assertEquals`; from that token on.
local function raises(tokens, from)
   for i = from or 1, #tokens - 1 do
      local is_called = tokens[i + 1] == "(" or tokens[i + 1] == "{" or is_string(tokens[i + 1])
      if tokens[i] == "assert" or is_called and (tokens[i] == "error" or tokens[i]:find "^assert") then
         return true
      end
   end
   return false
end

--- The same for a function, with the local functions that it uses.
local function may_raise(f, seen)
   seen[f] = true
   for i = 1, debug.getinfo(f, "u").nups do
      local _, used = debug.getupvalue(f, i)
      if type(used) == "function" and not seen[used] and may_raise(used, seen) then
         return true
      end
   end
   return raises(syntax.candidates(f)[1] or {})
end

local function meaning_of(f, tokens)
   local gives, parameters_end = {}, nil -- gives: the last `return` of each kind
   for at, token in ipairs(tokens.own) do
      gives[token == "return" and result_at(tokens.own, at)] = at
      parameters_end = parameters_end or token == ")" and at
   end
   if gives.truth and not raises(tokens.own) or parameters_end == #tokens - 1 then
      return "none-value"
   end
   local last_value = math.max(gives.truth or 0, gives.unknown or 0)
   local holds = raises(tokens.own, last_value + 1) or last_value == 0 and (gives.reason or may_raise(f, {}))
   return holds and "none-holds" or "nothing"
end

--- A name of core.returned. It is "nothing" if the syntax leaves the meaning open.
function returns.meaning_of_nothing(f)
   local meaning
   for _, tokens in ipairs(syntax.candidates(f)) do
      local one = meaning_of(f, tokens)
      meaning = (meaning or one) == one and one or "nothing"
   end
   return meaning or "nothing"
end

return returns
