--- What differs between Windows and the other systems: paths, and the shell.
local system = {}

local WINDOWS <const> = package.config:sub(1, 1) == "\\"
local SEPARATORS <const> = WINDOWS and "/\\" or "/"

function system.is_absolute(path)
   return path:find("^[" .. SEPARATORS .. "]") ~= nil or WINDOWS and path:find "^%a:" ~= nil
end

--- A path's folder, or nil if it names none; and the name of its file.
function system.split(path)
   local folder, name = path:match("^(.*)[" .. SEPARATORS .. "](.*)$")
   return folder, name or path
end

local HOME <const> = system.split(debug.getinfo(1, "S").source)

--- Whether a function's source, as debug.getinfo gives it, is a file of this library.
function system.is_library(source)
   return HOME ~= nil and system.split(source) == HOME
end

--- A path as one word for the shell.
function system.quoted(path)
   return WINDOWS and '"' .. path .. '"' or "'" .. path:gsub("'", "'\\''") .. "'"
end

--- Like io.popen, for a command that begins with a quoted path. With mode "r", the pipe also has the command's errors,
--- and the command has no input. with: `ended`, a file that gets a line when the command has ended; `seed`, for the
--- order of `pairs` in the package's own interpreter.
function system.start(command, mode, with)
   if with.seed then
      command = (WINDOWS and "set QUORATE_LUA_SEED=%d& %s" or "QUORATE_LUA_SEED=%d %s"):format(with.seed, command)
   end
   if with.ended then
      command = command .. (WINDOWS and " & " or "; ") .. "echo ended >" .. system.quoted(with.ended)
   end
   if mode == "r" then
      command = command .. " 2>&1 <" .. (WINDOWS and "NUL" or "/dev/null")
   end
   return io.popen(WINDOWS and '"' .. command .. '"' or command, mode) -- cmd.exe removes the outer quotes
end

--- Also makes its parents.
function system.make_folder(path)
   return os.execute((WINDOWS and "mkdir " or "mkdir -p -- ") .. system.quoted(path))
end

--- Shows a file in the program that the user has for it, and does not wait.
function system.show(path)
   os.execute(WINDOWS and 'start "" ' .. system.quoted(path)
      or '"$([ "$(uname)" = Darwin ] && echo open || echo xdg-open)" ' .. system.quoted(path) .. " >/dev/null 2>&1 &")
end

return system
