--- While a script is loaded for a saved run, what it writes goes to copies of the user's files. Otherwise a script that
--- is stopped half way would leave them empty.
local open, output, lines, remove, rename = io.open, io.output, io.lines, os.remove, os.rename

--- Returns a value to close. Until then, these five functions act on copies.
return function()
   local copies, active = {}, true
   local before = { io.open, io.output, io.lines, os.remove, os.rename, output() }

   local function copy_of(path, is_read)
      if not active or type(path) ~= "string" or path:find "^/dev/" then
         return path
      elseif not copies[path] then
         copies[path] = os.tmpname()
         local old <close> = open(path, "rb")
         if old then
            assert(open(copies[path], "wb")):write(is_read and old:read "a" or ""):close()
         else
            remove(copies[path])
         end
      end
      return copies[path]
   end

   local function install(...)
      for i, name in ipairs { "open", "output", "lines", "remove", "rename" } do
         rawset(i <= 3 and io or os, name, (select(i, ...)))
      end
   end

   install(function(path, mode)
      local is_spared = copies[path] or type(mode) == "string" and mode:find "[wa+]"
      return open(is_spared and copy_of(path, not (mode or ""):find "w") or path, mode)
   end, function(...)
      return output(... and copy_of((...)))
   end, function(path, ...)
      return lines(active and copies[path] or path, ...)
   end, function(path)
      return remove(copy_of(path))
   end, function(old, new)
      return rename(copy_of(old, true), copy_of(new))
   end)

   return setmetatable({}, { __close = function()
      active = false
      install(table.unpack(before))
      pcall(output, before[6])
      for _, copy in pairs(copies) do
         remove(copy)
      end
   end })
end
