--- Where a file of your own finds its modules, how it is loaded, and the hash of its code.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local system = require "quorate.system"

local project = {}

local FORMS <const> = { ".lua", "/init.lua" }

local read = arguments.read_file
local known = {} -- the source of each module, by name, from when it was loaded or first hashed
local returned = setmetatable({}, { __mode = "v" }) -- by the files that project.loadfile has loaded, by path

--- The folder from which `require(module)` finds that file, or nil.
local function root_by(path, module)
   for _, form in ipairs(FORMS) do
      local tail = "/" .. module:gsub("%.", "/") .. form
      if path:gsub("\\", "/"):sub(-#tail) == tail then
         return path:sub(1, -#tail - 1)
      end
   end
end

local function root_of(path, module)
   return type(module) == "string" and root_by(path, module) or system.split(path) or "."
end

--- The name under which a file was required, or nil.
function project.module_of(path)
   local found
   for name in pairs(package.loaded) do
      if type(name) == "string" and #name > #(found or "") and root_by(path, name) then
         found = name
      end
   end
   return found
end

--- The source of a file, under the name "", and of the modules below the root that it needs.
local function sources_of(path, root)
   local sources, names = { [""] = read(path) or "" }, { "" }
   for _, name in ipairs(names) do
      for needed in sources[name]:gmatch "%f[%w_]require%s*%(?%s*[\"']([%w_.%-/]+)" do
         if not sources[needed] and needed:match "^[^.]*" ~= "quorate" then
            local stem = root .. "/" .. needed:gsub("%.", "/")
            sources[needed] = read(stem .. FORMS[1]) or read(stem .. FORMS[2])
            names[#names + 1] = sources[needed] and needed or nil
         end
      end
   end
   return sources
end

--- Run files up to 0.5.0 have this hash of a single file.
function project.hash_of_text(text)
   return string.format("%016x", core.hash(text))
end

--- The hash of a file and its modules as they are on disk: of names and sources, without paths.
function project.hash(path, module)
   local sources, parts = sources_of(path, root_of(path, module)), {}
   for i, name in ipairs(arguments.names(sources)) do
      known[name] = known[name] or sources[name]
      parts[i] = string.pack("<s4s4", name, (sources[name]:gsub("\r\n", "\n")))
   end
   return project.hash_of_text(table.concat(parts))
end

--- Like loadfile. The file finds the modules below its root. If one of them has changed, all are loaded again.
function project.loadfile(path, module)
   local root, changed = root_of(path, module), false
   local sources = sources_of(path, root)
   sources[""] = nil
   for name, source in pairs(sources) do
      changed, known[name] = changed or (known[name] or source) ~= source, source
   end
   for name in pairs(changed and sources or {}) do
      package.loaded[name] = nil
   end
   local patterns = root .. "/?" .. FORMS[1] .. ";" .. root .. "/?" .. FORMS[2] .. ";"
   if next(sources) and package.path:sub(1, #patterns) ~= patterns then
      package.path = patterns .. package.path -- it stays, because a handler may require a module
   end
   local chunk, why = loadfile(path)
   return chunk and function(...)
      local value = chunk(...)
      returned[path] = value
      return value
   end, why
end

--- The loaded files that have returned this table, or a table that has it under that name; sorted.
function project.files_with(name, thing)
   local paths = {}
   local function has(value)
      return rawequal(value, thing) or type(value) == "table" and rawequal(rawget(value, name), thing)
   end
   for module, value in pairs(package.loaded) do
      paths[#paths + 1] = type(module) == "string" and has(value) and package.searchpath(module, package.path) or nil
   end
   for path, value in pairs(returned) do
      paths[#paths + 1] = has(value) and path or nil
   end
   table.sort(paths)
   return paths
end

return project
