--- Where a file of your own finds its modules, how it is loaded, and the hash of its code.
--- The root of a file is the directory from which it was required, or else its own. What a file that a replay loads
--- prints goes to standard output.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local system = require "quorate.system"

local project = {}

local FORMS <const> = { ".lua", "/init.lua" }

local read = arguments.read_file
local known = {} -- each loaded module of yours, by name: its value, file and source when Quorate first saw it
local returned = setmetatable({}, { __mode = "v" }) -- by the files that project.loadfile has loaded, by path
local required_as = {} -- the names of those files as modules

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

--- Records the modules that were loaded since the last call.
function project.record()
   for name, value in pairs(package.loaded) do
      if type(name) == "string" and not (known[name] and rawequal(known[name].value, value)) then
         local file = name:match "^[^.]*" ~= "quorate" and package.searchpath(name, package.path)
         known[name] = { value = value, file = file, source = file and read(file) }
      end
   end
end

local function loaded_source(name)
   return package.loaded[name] and known[name] and known[name].source
end

--- The values of the loaded modules that come from Lua files, by name.
function project.modules()
   local modules = {}
   for name, one in pairs(known) do
      modules[name] = loaded_source(name) and one.value or nil
   end
   return modules
end

--- The sources of these modules.
function project.sources()
   local sources = {}
   project.record()
   for name in pairs(known) do
      sources[#sources + 1] = loaded_source(name) or nil
   end
   return sources
end

--- The loaded modules whose files have changed or are gone, by name: { source, file }.
function project.edited()
   local edited = {}
   project.record()
   for name, one in pairs(known) do
      edited[name] = loaded_source(name) and one.source ~= read(one.file) and { one.source, one.file } or nil
   end
   return edited
end

--- A file's source, under the name "", and those of the modules below the root that it needs.
local function sources_of(source, root, as_loaded)
   local sources, names = { [""] = source }, { "" }
   for _, name in ipairs(names) do
      for needed in sources[name]:gmatch "%f[%w_]require%s*%(?%s*[\"']([%w_.%-/]+)" do
         if not sources[needed] and needed:match "^[^.]*" ~= "quorate" then
            local stem = root .. "/" .. needed:gsub("%.", "/")
            sources[needed] = read(stem .. FORMS[1]) or read(stem .. FORMS[2])
            if as_loaded and loaded_source(needed) and (sources[needed] or not read(known[needed].file)) then
               sources[needed] = loaded_source(needed)
            end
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

--- The hash of a file and its modules, on disk or as loaded: of names and sources, without paths. nil: it is gone.
function project.hash(path, module, as_loaded)
   project.record()
   local source = as_loaded and loaded_source(module) or read(path)
   local sources, parts = sources_of(source or "", root_of(path, module), as_loaded), {}
   for i, name in ipairs(arguments.names(sources)) do
      parts[i] = string.pack("<s4s4", name, (sources[name]:gsub("\r\n", "\n")))
   end
   return source and project.hash_of_text(table.concat(parts))
end

--- Like loadfile. The file finds the modules below its root. If one of them has changed, all are loaded again.
function project.loadfile(path, module)
   local root, changed = root_of(path, module), false
   local sources = sources_of(read(path) or "", root)
   sources[""] = nil
   for name, source in pairs(sources) do
      changed = changed or (loaded_source(name) or source) ~= source
   end
   for name in pairs(changed and sources or {}) do
      package.loaded[name], known[name] = nil, nil
   end
   local patterns = root .. "/?" .. FORMS[1] .. ";" .. root .. "/?" .. FORMS[2] .. ";"
   if next(sources) and package.path:sub(1, #patterns) ~= patterns then
      package.path = patterns .. package.path -- it stays, because a handler may require a module
   end
   local chunk, why = loadfile(path)
   return chunk and function(...)
      local value = chunk(...)
      returned[path], required_as[path] = value, module
      project.record()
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

--- The same file with other code, in a copy of its project that has this folder; or nil. Both paths are absolute.
function project.copy_near(path, module, folder)
   while folder do
      for at in path:gmatch "()[/\\]" do
         local hash = project.hash(folder .. path:sub(at), module)
         if hash then
            return hash ~= project.hash(path, module) and folder .. path:sub(at) or nil
         end
      end
      folder = path:sub(1, #folder + 1) ~= folder .. "/" and system.split(folder) or nil
   end
end

--- How a script loads what a file returns, or its field `name`: see struct script_wish in the core.
function project.loading(file, name)
   local root = root_of(file, required_as[file])
   local has_modules = #arguments.names(sources_of(read(file) or "", root)) > 1
   return { file = file, source = name and ("[%q]"):format(name), path = has_modules and root .. "/?.lua" or nil }
end

--- The same for a table that is loaded, or nil.
function project.loading_of(name, thing)
   local path = project.files_with(name, thing)[1]
   local module = path and not returned[path] and project.module_of(path)
   local field = not rawequal(module and package.loaded[module] or returned[path], thing) and name or nil
   return module and { source = (field and "require(%q)[%q]" or "require(%q)"):format(module, field) }
      or path and project.loading(path, field)
end

return project
