--- Finds code of your own again when a run of it is repeated: by the file that returns it.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local node = require "quorate.node"
local project = require "quorate.project"
local settings = require "quorate.settings"
local specification = require "quorate.specification"
local syntax = require "quorate.syntax"
local system = require "quorate.system"
local unguarded = require "quorate.unguarded"

local owncode = {}

local UNSOUND <const> = "the run file's \"code\" does not say where its protocol and properties are found"

local met = {} -- what this Lua state's campaigns were given last, by place; a replay may be its only use
local recorded = setmetatable({}, { __mode = "k" }) -- the file, module and hash of each, from its first use

local things = setmetatable({}, { __mode = "k" }) -- the object at each place that was made or found
local loads = 0 -- of files, for replays
local told -- the files of which this replay has said that they have a copy

local named_at = setmetatable({}, { __mode = "k" }) -- the file and the name by which a command line gave an object

local read = arguments.read_file

local function absolute(path)
   local folder = core.current_folder()
   if path and not system.is_absolute(path) and folder and read(folder .. "/" .. path) then
      path = folder .. "/" .. path:gsub("^%./", "")
   end
   return path
end

local function absolute_folder(folder)
   return system.is_absolute(folder) and folder or ((core.current_folder() or ".") .. "/" .. folder):gsub("/%.$", "")
end

--- A table does not know its file. That is a file that has returned it, or else the file of its functions or its base.
local function file_of(name, thing)
   if type(thing) ~= "table" then
      return absolute(debug.getinfo(thing, "S").source:match "^@(.*)")
   end
   local found
   for key, value in pairs(thing) do
      if type(value) == "function" and (not found or tostring(key):find "^on_") then
         found = value -- prefer a handler: other functions may be defined elsewhere
      end
   end
   local base = getmetatable(thing) and getmetatable(thing).__index
   local likely = found and file_of(name, found) or type(base) == "table" and base ~= core.Node and file_of(name, base)
   local paths = project.files_with(name, thing)
   for _, path in ipairs(paths) do
      if absolute(path) == likely then
         return likely
      end
   end
   return absolute(paths[1]) or likely or nil
end

local function record_of(name, thing)
   if recorded[thing] then
      return recorded[thing]
   end
   local path = (named_at[thing] or {}).file or file_of(name, thing)
   local module = path and project.module_of(path)
   local sources = path and project.hash(path, module, true)
   return sources and { file = path, module = module, sources = sources } or {}
end

local function place_of(name, thing)
   local named = named_at[thing] or {}
   recorded[thing] = record_of(name, thing)
   local place = arguments.copy(recorded[thing])
   place.name = named.name or name
   place.line = place.file and unguarded.line_of(thing) and tostring(unguarded.line_of(thing))
   met[(place.file or "") .. ":" .. place.name], things[place] = thing, thing
   return place
end

local function has_handlers(thing)
   for key in pairs(thing) do
      if tostring(key):find "^on_" then
         return true
      end
   end
   local base = getmetatable(thing) and getmetatable(thing).__index
   return type(base) == "table" and base ~= thing and has_handlers(base)
end

local files = {} -- what each file of a command line has returned

--- The protocol (a "table") or the property (a "function") that a command line gives as { file, name }. Without a name,
--- the file must return the protocol itself.
function owncode.load(place, kind)
   local path, name = absolute(place.file), place.name
   files[path] = files[path] or assert(project.loadfile(path))()
   local found = files[path]
   arguments.need(type(found) == "table", "%s returns no table: end it with `return` and your protocol", place.file)
   local thing = name and rawget(found, name) or (not name or found.name == name) and found
   arguments.need(type(thing) == kind, "the table that %s returns has no %s named %s", place.file, kind, name)
   arguments.need(name or has_handlers(thing),
      "%s returns a table without handlers such as on_start; if it holds the protocol, write %s:NAME", place.file,
      place.file)
   named_at[thing] = { file = path, name = name }
   return thing
end

--- The functions at these places by their names, or nil if there are no places.
function owncode.load_functions(places, what)
   local found = {}
   for _, place in ipairs(places) do
      arguments.need(not found[place.name], "two %s are called %s: give each a name of its own", what, place.name)
      found[place.name] = owncode.load(place, "function")
   end
   return next(found) and found
end

--- The places of the claims that a protocol carries as arguments, or nil.
local function places_of_claims(given)
   local places = {}
   for _, kind in ipairs(specification.KINDS) do
      for _, name in ipairs(arguments.names(given[kind] or {})) do
         places[#places + 1] = place_of(name, given[kind][name])
         places[#places].kind = kind
      end
   end
   return places[1] and places
end

--- The objects at a run's places, by the names with which their settings begin.
local function roots_of(code)
   local places, roots = { protocol = code.protocol, machine = code.machine }, {}
   for _, entry in ipairs { "properties", "specification", "byzantine" } do
      for i, place in ipairs(type(code[entry]) == "table" and code[entry] or {}) do
         places[("%s[%d]"):format(entry, i)] = place
      end
   end
   for name, place in pairs(places) do
      roots[name] = things[place]
   end
   return roots
end

--- The entry about your own code in a run file. specified: the protocol as node.specified returns it.
function owncode.code(class, names, functions, byzantine, machine, specified)
   local given = specification.given[specified or class] or {}
   local places, liars, entry_of = {}, {}, {}
   for i, name in ipairs(names) do
      places[i] = place_of(name, functions[name])
   end
   for _, id in ipairs(arguments.names(byzantine or {})) do
      local liar = byzantine[id]
      if not entry_of[liar] then
         entry_of[liar] = place_of(rawget(liar, "name") or "n" .. id, liar)
         liars[#liars + 1] = entry_of[liar]
      end
      entry_of[liar].nodes = (entry_of[liar].nodes and entry_of[liar].nodes .. " " or "") .. id
   end
   local code = {
      language = "lua", protocol = class and place_of(class.name or "script", class), properties = places,
      byzantine = liars[1] and liars, specification = places_of_claims(given),
      machine = machine and place_of(type(machine) == "table" and machine.name or "machine", machine),
   }
   code.settings = settings.to_save(roots_of(code))
   return code
end

--- The record for a sweep, of these entries. Its script often has its code too, and is edited to ask for more seeds.
function owncode.code_of_sweep(entries)
   local code = { language = "lua", settings = settings.values(entries, true) }
   for entry, thing in pairs(entries) do
      local texts = {}
      for i, f in ipairs(select(2, settings.to_save { [entry] = thing })) do
         texts[i] = syntax.text_of(f)
      end
      code[entry] = { functions = project.hash_of_text(table.concat(texts, "\n")) }
   end
   return code
end

--- The record for a regression test, which gets its code in another way and place than the run did.
function owncode.code_of_test(driver)
   local roots, hashes = { protocol = driver.written }, {}
   for id, liar in pairs(driver.class and driver.class.byzantine or {}) do
      roots["n" .. id] = liar
   end
   for _, kind in ipairs(specification.KINDS) do
      for name, claim in pairs((specification.given[driver.class] or {})[kind] or {}) do
         roots[kind .. "." .. name] = claim
      end
   end
   local code = owncode.code_of_sweep(roots)
   for i, root in ipairs(arguments.names(roots)) do
      hashes[i] = code[root].functions .. (record_of(driver.name, roots[root]).sources or "")
   end
   local protocol = { name = driver.name, sources = project.hash_of_text(table.concat(hashes)) }
   return { language = "lua", protocol = protocol, settings = code.settings }
end

--- The test whether a variable of a script holds the object of a place. Several may have one name, so the line decides,
--- unless the file was edited.
local function test_for(place, path, line)
   return function(key, value)
      local own_line = (type(value) == "table" or type(value) == "function") and unguarded.line_of(value)
      if not own_line or line and tostring(own_line) ~= line or file_of(place.name, value) ~= absolute(path) then
         return false
      end
      local name = type(value) == "table" and (rawget(value, "name") or rawget(value, "apply") and "machine"
         or has_handlers(value) and "script")
      return key == place.name or name == place.name
   end
end

--- The object at a place, which gets the hashes of that object's code.
local function find(place, beside)
   arguments.need(type(place) == "table" and type(place.name) == "string" and type(place.file or "") == "string",
      UNSOUND)
   local thing = met[(place.file or "") .. ":" .. place.name]
   local path = place.file
   things[place] = thing
   if not path then
      return thing or arguments.misuse("the run needs %s, which was in no file: pass it as protocol or properties",
         place.name)
   end
   if not read(path) and beside then
      path = beside .. "/" .. path:match "[^/\\]*$" -- another system may have saved the run
   end
   local text, saved_sources = read(path), place.sources
   place.sources = text and project.hash(path, place.module) or thing and recorded[thing].sources
   place.hash = text and project.hash_of_text(text) or place.hash
   local here = package.searchpath(tostring(place.module), "./?.lua;./?/init.lua") or "./" .. path:match "[^/\\]*$"
   local differs_here = (project.hash(here, place.module) or place.sources) ~= place.sources
   local copy = text and beside and not differs_here and project.copy_near(path, place.module, absolute_folder(beside))
   if copy and not told[path] then
      told[path] = true
      io.stderr:write(core.shown(("quorate: the replay has loaded %s, and not %s, which has other code")
         :format(path, copy)), "\n")
   end
   if thing and recorded[thing].sources == place.sources then
      return thing
   end
   arguments.need(text, "the run needs %s in %s, and that file is gone: put it back, or beside the run's file",
      place.name, place.file)
   if differs_here then
      core.warn(("the replay loads %s, and not %s, which has other code: to check that code, write its path as "
         .. "\"file\" in the run's file"):format(path, absolute(here)))
   end
   local is = test_for(place, path, saved_sources == place.sources and place.line)
   local found, met_early = unguarded.run(assert(project.loadfile(path, place.module)), is, place.module)
   thing = met_early
      or type(found) == "table" and (rawget(found, place.name) or (found.name or "script") == place.name and found)
      or place.name == "machine" and (type(found) == "function" or type(found) == "table" and found.apply) and found
   arguments.need(thing, "%s returns neither %s nor a table that has it under that name", path, place.name)
   things[place], loads = thing, loads + 1
   return thing
end

--- The protocol with the claims that were arguments of the saved run, or with those that are given now.
local function with_claims(class, code, given, beside)
   local named = { settle = given.settle }
   arguments.need(type(code.specification or {}) == "table", UNSOUND)
   for _, kind in ipairs(specification.KINDS) do
      named[kind] = given[kind]
      for _, place in ipairs(not given[kind] and code.specification or {}) do
         if type(place) ~= "table" or place.kind == kind then
            local found = find(place, beside)
            named[kind] = named[kind] or {}
            named[kind][place.name] = found
         end
      end
   end
   return node.specified(class, named)
end

local function find_all(code, given, beside)
   local machine = given.machine or code.machine and find(code.machine, beside)
   local class, properties = given.protocol or code.protocol and find(code.protocol, beside), given.properties
   if class and code.byzantine and not class.byzantine then
      local liars = {}
      arguments.need(type(code.byzantine) == "table", UNSOUND)
      for _, place in ipairs(code.byzantine) do
         local liar = find(place, beside)
         for id in tostring(place.nodes):gmatch "%d+" do
            liars[tonumber(id)] = liar
         end
      end
      class = node.mixed(class, liars)
   end
   class = with_claims(class, code, given, beside)
   for _, place in ipairs(not properties and code.properties or {}) do
      local found = find(place, beside)
      properties = properties or {}
      properties[place.name] = found
   end
   return class, properties, machine
end

--- Finds the code of a run, unless it is `given`, and returns the core's decision (qrt_run_recall). That also gets the
--- `class`, `properties` and `machine`, the `variables` of the settings, and whether a file was `loaded`.
function owncode.recall(text, code, given, beside)
   arguments.need(type(code) == "table" and type(code.properties or {}) == "table", UNSOUND)
   arguments.need((code.language or "lua") == "lua",
      "the run needs code in %s: replay it from that language, or by `quorate replay`", code.language)
   local before = loads
   told = {}
   local variables
   local class, properties, machine = find_all(code, given, beside)
   local found = { code = code, given = { settle = given.settle and core.to_ns(given.settle, "settle") .. "ns" } }
   for _, name in ipairs { specification.arguments("protocol", "properties", "machine") } do
      found.given[name] = given[name] and true or nil
   end
   code.settings, found.restorable, variables = settings.present(code.settings, roots_of(code))
   local decision = assert(core.run_recall(text, core.json_encode(found, true)))
   decision.class, decision.properties, decision.machine = class, properties, machine
   decision.variables, decision.loaded = variables, loads > before
   return decision
end

return owncode
