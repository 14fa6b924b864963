--- Reads a function's stripped bytecode, in the layout of Lua 5.4 or 5.5 (ldump.c).
local bytecode = {}

local IS_54 <const> = _VERSION == "Lua 5.4"
local FIRST_LINE_AT <const> = IS_54 and 34 or 42
local INTEGER <const>, FLOAT <const>, STRING <const> = 3, 19, 4 -- tags of constants; a long string's has another bit

local known = setmetatable({}, { __mode = "k" })

local function parse(dump)
   local at, found = FIRST_LINE_AT, { strings = {} }
   local function number()
      local value = 0
      repeat
         local byte = dump:byte(at)
         value, at = value << 7 | byte & 127, at + 1
      until (byte > 127) == IS_54
      return value
   end
   local function take(size)
      at = at + size
      return dump:sub(at - size, at - 1)
   end
   local function text()
      local size = number()
      if size > 0 then
         found.strings[take(size - (IS_54 and 1 or 0)):sub(1, size - 1)] = true
      elseif not IS_54 then
         number() -- that of an earlier string
      end
   end
   local function read_function()
      local _, _ = number(), number() -- its first and last line
      found.body = found.body or dump:sub(at)
      take(3)
      local count = number()
      take(IS_54 and 0 or -(at - 1) % 4)
      local code = take(4 * count)
      found.code = found.code or code
      for _ = 1, number() do
         local tag = take(1):byte()
         if tag & 15 == STRING then
            text()
         elseif tag == FLOAT or tag == INTEGER and IS_54 then
            take(8)
         elseif tag == INTEGER then
            number()
         end
      end
      take(3 * number()) -- upvalues
      for _ = 1, number() do
         take(IS_54 and 1 or 0) -- the name of its source, which is stripped
         read_function()
      end
      take(IS_54 and 4 or 6) -- in 5.5 that name; and four empty lists for debuggers
   end
   read_function()
   return found
end

--- `strings`: its names and strings as keys, also those of inner functions. `code`: its own instructions, of 4 bytes
--- each. `body`: all but its lines. nil for any value but a function in Lua.
function bytecode.read(f)
   if type(f) == "function" and not known[f] and debug.getinfo(f, "S").what ~= "C" then
      known[f] = parse(string.dump(f, true))
   end
   return known[f]
end

return bytecode
