--- Reads from the syntax of a user's function what it means if it returns nothing (docs/reference/specification.md).
--- The core infers the meaning from other answers in two cases: a goal that returns neither `true` nor a comparison,
--- and an invariant that can return true and has no bare `return`, because its loop may have found nothing.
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

--- What the `return` at that token gives: "truth", a "reason" for a failure, an "unknown" value, or "nothing". Also
--- returns its last token.
local function result_at(tokens, at)
   local kind, depth, operand, last = nil, 0, at + 1, nil
   for i = at + 1, #tokens do
      if ENDS[tokens[i]] then
         break
      end
      depth, last = depth + (NESTING[tokens[i]] or 0), tokens[i]
      if depth == 0 and tokens[i] == "and" and is_string(tokens[tokens[i + 1] == "(" and i + 2 or i + 1]) then
         return "reason"
      end
      kind = kind or depth == 0 and KINDS[tokens[i]]
   end
   local first = tokens[tokens[operand] == "(" and operand + 1 or operand]
   local is_reason = first == "false" or is_string(first) or first == "string" and tokens[operand + 2] == "format"
      or first == "nil" and tokens[operand + 1] == ","
   return kind or is_reason and "reason" or (ENDS[first] or first == "nil") and "nothing" or "unknown", last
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

--- Whether a function has no source, or uses a table or a method that may hold a helper which asserts.
local function is_opaque(f, tokens, class)
   for i = 1, debug.getinfo(f, "u").nups do
      local name, value = debug.getupvalue(f, i)
      if type(value) == "table" and name ~= "_ENV" then
         return true
      end
   end
   for i, token in ipairs(tokens) do
      local is_unknown_call = tokens[i - 1] == ":" and not class[token] or tokens[i - 1] == "." and tokens[i + 1] == "("
      if is_unknown_call or type(rawget(_G, token)) == "table" then
         return true
      end
   end
   return not tokens[1] and debug.getinfo(f, "S").what ~= "C"
end

--- Whether a function raises, or one of the functions and the methods of `class` that it uses. `unless_clear`: an
--- opaque function counts too.
local function may_raise(f, class, seen, unless_clear)
   local tokens, used = syntax.candidates(f)[1] or {}, {}
   seen[f] = true
   for i = 1, debug.getinfo(f, "u").nups do
      used[#used + 1] = select(2, debug.getupvalue(f, i))
   end
   for i, token in ipairs(tokens) do
      if tokens[i + 1] == "(" then
         used[#used + 1] = tokens[i - 1] == ":" and class[token] or rawget(_G, token)
      end
   end
   for _, one in ipairs(used) do
      if type(one) == "function" and not seen[one] and may_raise(one, class, seen, unless_clear) then
         return true
      end
   end
   return raises(tokens) or unless_clear and is_opaque(f, tokens, class)
end

--- Whether it assigns to a variable around it, as a function does that only observes.
local function records(f, tokens)
   local text = table.concat(tokens, " ")
   for i = 1, debug.getinfo(f, "u").nups do
      if text:find(" " .. debug.getupvalue(f, i) .. " = ", 1, true) then
         return true
      end
   end
   return false
end

--- The place of the last `return` of each kind. `affirms` is that of a plain true, `computes` that of a value
--- which is no call's result, and `bare` that of a `return` without an expression.
local function results_of(own)
   local gives = {}
   for at, token in ipairs(own) do
      if token == "return" then
         local kind, last = result_at(own, at)
         local is_value = kind == "truth" or kind == "unknown"
         gives[kind] = at
         gives.bare = not last and at or gives.bare
         gives.affirms = own[at + 1] == "true" and at or gives.affirms
         gives.computes = is_value and last ~= ")" and at or gives.computes
      end
   end
   return gives
end

local function meaning_of(f, tokens, class, is_goal)
   local gives, asserts = results_of(tokens.own), raises(tokens.own)
   local last_value = math.max(gives.truth or 0, gives.unknown or 0)
   local is_empty = table.concat(tokens):find "^[^)]*%)end$"
   if is_empty or gives.affirms and not asserts then
      return "none-value"
   elseif not is_goal and last_value > 0 then -- without a guard, it may be a search that has found nothing
      return gives.bare and "none-guarded" or "nothing"
   elseif raises(tokens.own, last_value + 1) or last_value == 0 and (gives.reason or may_raise(f, class, {})) then
      return is_goal and "none-holds" or "nothing" -- which an invariant's evidence mentions
   elseif is_goal then -- an unknown value may be a reason, which only its calls can show
      return gives.truth and not asserts and "none-guarded" or "nothing"
   elseif not records(f, tokens) and not may_raise(f, class, {}, true) then
      return "none-value"
   end
   return gives.bare and "none-guarded" or "nothing"
end

--- Two names of core.returned: for no value, and for nil. They are "nothing" and "none-passed" if the syntax leaves the
--- meaning open.
function returns.meanings(f, class, is_goal)
   local meaning, computes
   for _, tokens in ipairs(syntax.candidates(f)) do
      local one, gives = meaning_of(f, tokens, class, is_goal), results_of(tokens.own)
      meaning = (meaning or one) == one and one or "nothing"
      computes = computes ~= false and gives.computes ~= nil and not gives.nothing
   end
   return meaning or "nothing", computes and "none-value" or "none-passed"
end

return returns
