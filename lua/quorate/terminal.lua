--- A long call and the user's terminal: a line of progress, and Ctrl-C.
local core = require "quorate.core"

local terminal = {}

local Line = {}
Line.__index = Line

local function draw(line, text)
   line.width = math.max(line.width, #text)
   io.stderr:write("\r", text, (" "):rep(line.width - #text), "\r")
end

function Line:show(text)
   if os.time() ~= self.second then
      self.second = os.time()
      draw(self, text)
   end
end

function Line:__close()
   if self.width > 0 then
      draw(self, "")
   end
end

--- A line that is redrawn once a second, and erased when it is closed; false if there is no terminal.
function terminal.line()
   local redraws = core.errors_to_device() and os.getenv "TERM" ~= "dumb"
   return redraws and setmetatable({ second = os.time(), width = 0 }, Line)
end

--- Whether the interpreter has raised that error for Ctrl-C. A message handler may have added a traceback.
function terminal.is_interrupt(raised)
   return type(raised) == "string" and raised:match "[^\n]*":find "interrupted!$" ~= nil
end

local Interrupt = { -- acts like its message, which is what programs expect of an interrupt
   __tostring = function(stop) return stop.message end,
   __concat = function(a, b) return tostring(a) .. tostring(b) end,
   __index = function(_, name)
      return string[name] and function(stop, ...) return string[name](stop.message, ...) end
   end,
}

--- The interpreter's error, with the field `result`.
function terminal.interrupt(raised, result)
   return setmetatable({ message = raised, result = result }, Interrupt)
end

return terminal
