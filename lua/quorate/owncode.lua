--- Finds code of your own again when a run of it is repeated: by the file that returns it.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local node = require "quorate.node"
local project = require "quorate.project"
local settings = require "quorate.settings"
local specification = require "quorate.specification"
local system = require "quorate.system"

local owncode = {}

local UNSOUND <const> = "the run file's \"code\" does not say where its protocol and properties are found"
local CODE_MAX <const> = 8000 -- bytes; a little less than the core's RUN_CODE_MAX

local experiments = 0 -- the campaigns and searches of your own code so far
local met = setmetatable({}, { __mode = "v" }) -- what this Lua state's campaigns were given, by place
local hashes = setmetatable({}, { __mode = "k" }) -- of their code when it was first used; files may be edited later

local things = setmetatable({}, { __mode = "k" }) -- the object at each place that was made or found
local found_as = setmetatable({}, { __mode = "k" }) -- of a place whose file was loaded: "same" or "changed"

local named_at = setmetatable({}, { __mode = "k" }) -- the file and the name by which a command line gave an object

local read = arguments.read_file

local function absolute(path)
   local folder = core.current_folder()
   if path and not system.is_absolute(path) and folder and read(folder .. "/" .. path) then
      path = folder .. "/" .. path:gsub("^%./", "")
   end
   return path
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

local function place_of(name, thing)
   local named = named_at[thing] or {}
   local path = named.file or file_of(name, thing)
   name = named.name or name
   met[(path or "") .. ":" .. name] = thing
   local place = { name = name }
   if path and read(path) then
      place.file, place.module = path, project.module_of(path)
      hashes[thing] = hashes[thing] or project.hash(path, place.module)
      place.sources = hashes[thing]
   end
   things[place] = thing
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

--- The objects at a run's places, by the names with which their settings begin; and the set of their `found_as`.
local function roots_of(code)
   local places, roots, how = { protocol = code.protocol, machine = code.machine }, {}, {}
   for _, entry in ipairs { "properties", "specification", "byzantine" } do
      for i, place in ipairs(type(code[entry]) == "table" and code[entry] or {}) do
         places[("%s[%d]"):format(entry, i)] = place
      end
   end
   for name, place in pairs(places) do
      roots[name], how[found_as[place] or "met"] = things[place], true
   end
   return roots, how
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
      byzantine = liars[1] and liars, specification = places_of_claims(given), affirms = given.affirms,
      machine = machine and place_of(type(machine) == "table" and machine.name or "machine", machine),
   }
   code.settings = settings.to_save(roots_of(code), CODE_MAX - #core.json_encode(code))
   experiments = experiments + 1
   return code
end

--- The object at a place, and whether its code is unchanged.
local function find(place, beside)
   arguments.need(type(place) == "table" and type(place.name) == "string" and type(place.file or "") == "string",
      UNSOUND)
   local thing = met[(place.file or "") .. ":" .. place.name]
   local path = place.file
   things[place] = thing
   if not path then
      return thing or arguments.misuse("the run needs %s, which was in no file: pass it as protocol or properties",
         place.name), true
   end
   if not read(path) and beside then
      path = beside .. "/" .. path:match "[^/\\]*$" -- another system may have saved the run
   end
   local text = read(path)
   local same = text and (project.hash(path, place.module) == place.sources or project.hash_of_text(text) == place.hash)
   if thing and (same or not text) then
      return thing, true
   end
   arguments.need(text, "the run needs %s in %s, and that file is gone: put it back, or beside the run's file",
      place.name, place.file)
   local before = experiments
   local found = assert(project.loadfile(path, place.module))(place.module)
   if experiments > before then
      core.warn(path .. " ran as a whole when it was loaded: put its experiment into another file")
   end
   thing = type(found) == "table" and (rawget(found, place.name) or (found.name or "script") == place.name and found)
      or place.name == "machine" and (type(found) == "function" or type(found) == "table" and found.apply) and found
   arguments.need(thing, "%s returns neither %s nor a table that has it under that name", path, place.name)
   things[place], found_as[place] = thing, same and "same" or "changed"
   return thing, same
end

local function find_and_warn(what, place, beside)
   local thing, same = find(place, beside)
   if not same then
      core.warn(("the %s has changed since this run was saved: the replay may differ"):format(what))
   end
   return thing, same
end

--- The protocol with the claims that were arguments of the saved run, or with those that are given now.
local function with_claims(class, code, given, beside)
   local named = { settle = given.settle, affirms = type(code.affirms) == "table" and code.affirms or nil }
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

--- A saved violation of a function that an argument replaces is not missing in the replay.
local function drop_replaced(run, code, given)
   local replaced = {}
   for _, place in ipairs(given.properties and code.properties or {}) do
      replaced[tostring(place.name)] = true
   end
   for _, place in ipairs(code.specification or {}) do
      replaced[tostring(place.name):gsub("_", "-")] = given[place.kind] ~= nil
   end
   for i = type(run.violated) == "table" and #run.violated or 0, 1, -1 do
      if replaced[run.violated[i]] then
         table.remove(run.violated, i)
      end
   end
end

--- From a run's data: its protocol if it is your own, the properties that judge it, by name, whether the code is
--- unchanged, and its state machine if that is your own. What `given` has is taken from there.
function owncode.recall(run, given, beside)
   local code = run.code or {}
   arguments.need(type(code) == "table" and type(code.properties or {}) == "table", UNSOUND)
   arguments.need((code.language or "lua") == "lua",
      "the run needs code in %s: replay it from that language, or by `quorate replay`", code.language)
   local class, same, properties = given.protocol, not (given.protocol or given.machine), given.properties
   local machine = given.machine
   if not machine and code.machine then
      machine, same = find_and_warn("state machine", code.machine, beside)
   end
   if not class and code.protocol then
      class, same = find_and_warn("protocol", code.protocol, beside)
   end
   if class and code.byzantine and not class.byzantine then
      local liars = {}
      arguments.need(type(code.byzantine) == "table", UNSOUND)
      for _, place in ipairs(code.byzantine) do
         local liar, unchanged = find(place, beside)
         same = same and unchanged
         for id in tostring(place.nodes):gmatch "%d+" do
            liars[tonumber(id)] = liar
         end
      end
      class = node.mixed(class, liars)
   end
   class = with_claims(class, code, given, beside)
   -- These may change how long a run is.
   same = same and not (given.invariants or given.steps or given.eventually or given.leads_to or given.settle)
   run.settle = given.settle and core.to_ns(given.settle, "settle") .. "ns" or run.settle
   drop_replaced(run, code, given)
   if not properties and code.properties and #code.properties > 0 then
      properties = {}
      for _, place in ipairs(code.properties) do
         properties[place.name] = find(place, beside)
      end
   end
   return class, properties, same, machine
end

--- After `recall`: the settings that differ from the run's, and whether files were loaded: { same, changed }.
function owncode.settings(run)
   local roots, loaded = roots_of(run.code or {})
   return settings.differing((run.code or {}).settings, roots), loaded
end

return owncode
