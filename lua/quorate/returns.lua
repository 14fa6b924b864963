--- What a user's function can return, by its bytecode. So a verdict does not depend on a source file. The core decides
--- what a result means (docs/reference/specification.md).
local arguments = require "quorate.arguments"
local bytecode = require "quorate.bytecode"
local core = require "quorate.core"

local returns = {}

-- Of lopcodes.h. These numbers are the same in Lua 5.4 and 5.5.
local LOADK <const>, LOADFALSE <const>, LOADTRUE <const>, LOADNIL <const> = 3, 5, 7, 8
local GETFIELD <const>, SELF <const>, NOT <const>, CONCAT <const> = 14, 20, 51, 53
local JMP <const>, CALL <const> = 56, 68
local TAILCALL <const>, RETURN <const>, RETURN0 <const>, RETURN1 <const> = 69, 70, 71, 72
local KINDS <const> = { -- of the value that an instruction gives. A comparison ends with LOADTRUE too
   [LOADK] = "complaint", [LOADFALSE] = "complaint", [CONCAT] = "complaint", [LOADTRUE] = "truth", [NOT] = "truth",
   [LOADNIL] = "nothing",
}

--- Its instructions, without those of inner functions.
local function code_of(f)
   local code, bytes = {}, bytecode.read(f).code
   for i = 1, #bytes // 4 do
      local word = string.unpack("I4", bytes, 4 * i - 3)
      code[i] = { op = word & 127, a = word >> 7 & 255, b = word >> 16 & 255, to = i + 1 + (word >> 7) - 0xffffff }
   end
   return code
end

--- The last instruction before that place with the same register, and its place.
local function setter(code, at)
   for i = at - 1, 1, -1 do
      if code[i].a == code[at].a then
         return code[i], i
      end
   end
   return {}
end

--- Whether the call at that place is of a field or method, and has a constant string first: ("n%d"):format(id).
local function formats(code, at)
   local callee, place = setter(code, at)
   local first = callee.op == SELF and code[place - 1] or callee.op == GETFIELD and code[place + 1]
   return first and first.op == LOADK
end

--- How many values an instruction returns; -1: those of a call; nil: it is no return.
local function count_of(step)
   return step.op == RETURN and step.b - 1 or step.op == RETURN1 and 1 or step.op == RETURN0 and 0 or nil
end

--- Which of "nothing", "complaint" (false or a string), "truth" and "computed" it can return, as keys.
local function results_of(f)
   local code, found = code_of(f), {}
   for at, step in ipairs(code) do
      local count = count_of(step)
      local value, place = setter(code, count and at or 0)
      if count == 0 then
         found.nothing = true
      elseif count and (value.op == CALL or value.op == TAILCALL) then
         found[bytecode.read(f).strings.format and formats(code, place) and "complaint" or "computed"] = true
      elseif count == 1 then
         found[place == at - 1 and KINDS[value.op] or "computed"] = true
      elseif count then -- a value and a reason
         found[value.op == LOADNIL and "complaint" or KINDS[value.op] or "computed"] = true
      elseif step.op == JMP and count_of(code[step.to]) == 1 then
         found.computed = true -- as the first part of `a and b`
      end
   end
   return found
end

--- Whether it calls `error` or an assertion, such as LuaUnit's `assertEquals`; or code does that it names.
local function may_raise(f, class, seen)
   if f == assert or f == error or seen[f] or debug.getinfo(f, "S").what == "C" then
      return f == assert or f == error
   end
   seen[f] = true
   local names, used = bytecode.read(f).strings, {}
   for i = 1, debug.getinfo(f, "u").nups do
      used[#used + 1] = select(2, debug.getupvalue(f, i))
   end
   for name in pairs(names) do
      used[#used + 1] = rawget(_G, name)
   end
   used[#used + 1] = class
   for _, owner in ipairs(table.move(used, 1, #used, 1, {})) do
      for key, value in next, type(owner) == "table" and owner or {} do
         used[#used + 1] = (names[key] or math.type(key)) and value or nil
      end
   end
   for name in pairs(names) do
      used[#used + 1] = name:find "^assert" and assert or class and class[name] or nil
   end
   for _, one in ipairs(used) do
      if type(one) == "function" and may_raise(one, class, seen) then
         return true
      end
   end
   return false
end

--- The number of core.returned that stands for a property's nil. Refuses a function that can neither fail nor object.
--- class: the protocol, whose methods it may call, or nil.
function returns.of_nothing(name, f, class)
   local info = debug.getinfo(f, "S")
   local can = info.what == "C" and { computed = true } or results_of(f)
   arguments.need(can.truth or can.computed or can.complaint or may_raise(f, class, {}),
      "%s() returns nothing and asserts nothing, so it checks nothing; let it return true or false (%s:%d)", name,
      info.short_src, info.linedefined)
   return core.returned[can.truth and "none-value" or can.computed and "nothing" or "none-holds"]
end

return returns
