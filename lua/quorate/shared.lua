--- The variables that code can reach without a node: through its protocol or state machine, the globals and the loaded
--- modules. All nodes of a process share them. Their objects are the constants of quorate.state, and a handler that
--- changes one of them acts on other nodes without the network.
local core = require "quorate.core"
local state = require "quorate.state"
local system = require "quorate.system"

local shared = {}

local MOST <const> = 2000 -- pairs that a cluster looks at in one global or module which the protocol does not hold

local STANDARD <const> = {} -- Lua's own modules
for name in ("coroutine debug io math os package string table utf8"):gmatch "%S+" do
   STANDARD[name] = package.loaded[name]
end

local getupvalue = debug.getupvalue

local function weak(mode)
   return setmetatable({}, { __mode = mode })
end

local function is_ours(module)
   return module == "quorate" or module:sub(1, 8) == "quorate."
end

--- The names of the loaded modules that are wanted, in order.
local function modules(wanted)
   local names = {}
   for name, module in next, package.loaded do
      if type(name) == "string" and name ~= "_G" and not state.SCALAR[type(module)] and wanted(name, module) then
         names[#names + 1] = name
      end
   end
   table.sort(names)
   return names
end

-- Names.

--- For each upvalue: whether its name stands for no other upvalue (`alone`), and for no other value (`clear`). Those
--- that the first root reaches without the globals are compared only with each other.
local function upvalue_names(graph, root)
   local near, seen, verdicts = { root }, {}, {}
   local function add(item)
      if type(item) == "table" and not seen[item] and item.key ~= "_ENV" and item.key ~= "_G" then
         near[#near + 1], seen[item] = item, true
      end
   end
   for _, entry in ipairs(near) do
      add(entry.meta)
      for _, held in next, entry.held or {} do
         add(held)
      end
   end
   for _, entries in ipairs { graph, near } do
      local by_name = {}
      for _, entry in ipairs(entries) do
         if entry.index and entry.held then
            local all = by_name[entry.key] or { first = entry, clear = true }
            all.alone, all.clear = all.first == entry, all.clear and all.first.held[1] == entry.held[1]
            by_name[entry.key], verdicts[entry] = all, all
         end
      end
   end
   return verdicts
end

--- The step to an item. A position says which function or marker is meant only while the list keeps its length.
local function step_to(entry, key)
   local held = entry.held[key]
   local by_position = math.type(key) == "integer" and entry.held[1] ~= nil
   local has_code = held.kind ~= "table" or not next(held.held or {})
   for _, part in next, by_position and held.held or {} do
      has_code = has_code or type(part) == "table" and part.kind ~= "table"
   end
   return by_position and has_code and ("[%d of %d]"):format(key, #entry.keys) or state.step(key)
end

--- Names the entries of a graph by their variables, alike in every process. roots: { name, entry } for each place to
--- begin. Returns the name of each entry, and the entry of each name; an entry with two variables has both names there.
--- A name begins with "?" if only a table as a key leads to the entry, so that another process may name it otherwise.
--- An upvalue is "&n"; if that could mean several, the name of its function comes first.
function shared.names(graph, roots)
   local names, named, queue, upvalues = {}, {}, {}, upvalue_names(graph, roots[1][2])
   local function give(entry, name)
      if type(entry) ~= "table" or entry.name then
         return
      end
      local free, count = name, 1
      while named[free] and named[free] ~= entry do
         count = count + 1
         free = name .. "#" .. count
      end
      named[free] = entry
      if not names[entry] then
         names[entry], queue[#queue + 1] = free, entry
      end
   end
   local function enter(entry)
      if entry.index then
         return give(entry.held[1], upvalues[entry].clear and entry.key or "*" .. names[entry])
      end
      state.sort(entry)
      for _, key in ipairs(entry.keys) do
         local held = entry.held[key]
         if upvalues[held] then
            give(upvalues[held].alone and held, "&" .. held.key)
            give(held, names[entry] .. "&" .. held.key)
         elseif type(held) == "table" and type(key) ~= "table" then
            give(held, names[entry] .. step_to(entry, key))
         end
      end
      give(entry.meta, "getmetatable(" .. names[entry] .. ")")
   end
   local function drain()
      for _, entry in ipairs(queue) do
         if entry.keys then
            enter(entry)
         end
      end
      queue = {}
   end
   for _, root in ipairs(roots) do
      give(root[2], root[1])
   end
   local begun = queue
   for _, entry in ipairs(begun) do
      queue = { entry }
      drain()
   end
   for _, entry in ipairs(graph) do
      for key, held in next, names[entry] and entry.held or {} do
         if names[key] and not names[held] then
            give(held, names[entry] .. "[" .. names[key] .. "]")
         end
      end
      drain()
   end
   for number, entry in ipairs(graph) do
      give(not names[entry] and entry, "?" .. number)
   end
   return names, named
end

--- Makes a graph hold its objects weakly, in `graph.object`: one of them may be an earlier cluster.
local function loosen(graph)
   graph.object, graph.changeable = weak "v", {}
   setmetatable(graph.entry, { __mode = "k" })
   for _, entry in ipairs(graph) do
      graph.object[entry], entry.value = entry.value, nil
      if entry.held and not entry.kind:find "^function" then
         table.insert(graph.changeable, entry)
      end
   end
   return graph
end

-- Constants.

local Constants = {}
Constants.__index = Constants

--- The objects and upvalues of a graph as constants. All their names begin with the prefix.
function shared.constants_of(graph, roots, prefix)
   return setmetatable({ graph = loosen(graph), roots = roots, prefix = prefix }, Constants)
end

function Constants:named()
   if not self.names then
      self.names, self.entries = shared.names(self.graph, self.roots)
   end
   return self.names, self.entries
end

--- The name of an object, or of an upvalue's id; nil if it is not one of these.
function Constants:name(value)
   local entry = self.graph.entry[value]
   return entry and not entry.name and self.graph.object[entry] and self.prefix .. self:named()[entry] or nil
end

--- The object of that name, or nil.
function Constants:find(name)
   local entry = name:sub(1, #self.prefix) == self.prefix and select(2, self:named())[name:sub(#self.prefix + 1)]
   return entry and not entry.index and self.graph.object[entry] or nil
end

local library

--- The constants of Lua and of Quorate. Weak tables are caches, and may hold a user's objects.
local function library_constants()
   if library then
      return library
   end
   local graph, roots = { entry = {} }, {}
   local function name_of(value)
      local meta = type(value) == "table" and core.metatable(value)
      local foreign = type(value) == "function" and debug.getinfo(value, "S")
      foreign = foreign and foreign.what ~= "C" and not system.is_library(foreign.source)
      return (foreign or rawequal(value, _G) or rawequal(value, package.loaded) or meta and rawget(meta, "__mode"))
         and ""
   end
   for _, name in ipairs(modules(function(name) return STANDARD[name] or is_ours(name) end)) do
      state.walk(package.loaded[name], name, { name_of = name_of }, graph)
      table.insert(roots, STANDARD[name] and 1 or #roots + 1, { name, graph.root })
   end
   library = shared.constants_of(graph, roots, "lua:")
   return library
end

--- Whether a function is Quorate's. What its coroutine.wrap returns is the user's.
local function is_library(f)
   local info = debug.getinfo(f, "Su")
   local ours = info.what ~= "C" and system.is_library(info.source)
   for i = 1, ours and info.nups or 0 do
      ours = ours and type(select(2, getupvalue(f, i))) ~= "thread"
   end
   return ours
end

--- A `name_of` that ends a walk at Quorate; without `standard`, also at Lua's own modules and at quorate.Node.
local function borders(standard)
   local ends = { [package.loaded] = "", [core.Node] = not standard and "" or nil }
   for name, module in next, package.loaded do
      if type(name) == "string" and type(module) == "table" and (is_ours(name) or not standard and STANDARD[name]) then
         ends[module] = ""
      end
   end
   return function(value)
      return ends[value] or type(value) == "function" and is_library(value) and "" or nil
   end
end

--- The variables of a coroutine, and where it is.
local function locals_of(thread)
   local found, level = { status = coroutine.status(thread) }, 0
   while found.status == "suspended" and debug.getinfo(thread, level, "l") do
      local info, i = debug.getinfo(thread, level, "lf"), 1
      found["line " .. level], found["function " .. level] = info.currentline, info.func
      while debug.getlocal(thread, level, i) do
         found[level .. " " .. i], i = select(2, debug.getlocal(thread, level, i)), i + 1
      end
      level = level + 1
   end
   return found
end

--- The graph of the shared variables as they are now, and its roots. owners: { name, value } for each protocol or
--- machine. whole: also Lua's own modules, and globals and modules of any size.
local function survey(owners, whole)
   local graph, roots = { entry = {} }, {}
   local how = { name_of = borders(whole), inside = locals_of }
   local function add(name, value, prefix, most)
      how.most = most
      local entry = state.walk(value, name, how, graph).root
      roots[#roots + 1] = { name, entry }
      entry.prefix = entry.prefix or entry.kind == "table" and prefix
      return entry
   end
   local globals = add("_G", _G, "the global ", 0)
   table.remove(roots)
   for _, owner in ipairs(owners) do
      local entry = add(owner[1], owner[2], "the field ")
      while entry.meta and type(entry.meta.held and entry.meta.held.__index) == "table" do -- what it inherits from
         entry = entry.meta.held.__index
         if entry.prefix or entry.kind ~= "table" or rawequal(entry.value, core.Node) then
            break
         end
         entry.prefix = "the field "
      end
   end
   roots[#roots + 1], how.most = { "_G", globals }, not whole and MOST or nil
   for _, held in next, globals.held do
      if type(held) == "table" and (held.kind ~= "function of C" or getupvalue(held.value, 1)) then
         state.walk(held.value, "_G", how, graph)
      end
   end
   for _, name in ipairs(modules(function(_, module) return not how.name_of(module) end)) do
      add(name, package.loaded[name], name .. ".", how.most)
   end
   if whole then
      add("quorate.Node", core.Node, "quorate.Node.")
   end
   return graph, roots
end

local numbered, numbers = weak "k", 0

--- Names a function of C that has no variable and holds nothing, such as the first result of ipairs.
local function anonymous(value)
   if type(value) == "function" and not getupvalue(value, 1) and debug.getinfo(value, "S").what == "C" then
      numbers = numbers + (numbered[value] and 0 or 1)
      numbered[value] = numbered[value] or "?C" .. numbers
      return numbered[value]
   end
end

--- The constants of protocols or of a machine; call it before any node runs. owners: as for `survey`. Returns a table:
--- `name_of` for state.walk; `find(name)`, its inverse; `update()`, which adds the modules that were loaded since, and
--- says whether there was one; `graph`, the variables as they were at first, and `first`, their names.
function shared.constants(owners)
   local graph, roots = survey(owners)
   local all, loaded = { shared.constants_of(graph, roots, "") }, {}
   local constants = { owners = owners, graph = graph, first = all[1] }
   for name in next, package.loaded do
      loaded[name] = true
   end

   function constants.name_of(value)
      for i = 1, #all do
         local name = all[i].graph.entry[value] and all[i]:name(value)
         if name then
            return name
         end
      end
      local ours = library or library_constants()
      return ours.graph.entry[value] and ours:name(value) or rawequal(value, package.loaded) and "lua:loaded"
         or anonymous(value)
   end

   function constants.find(name)
      local found = library_constants():find(name)
      for _, some in ipairs(all) do
         found = found or some:find(name)
      end
      return found
   end

   function constants.update()
      local count = #all
      for name, module in next, package.loaded do
         if not loaded[name] and not state.SCALAR[type(module)] then
            loaded[name] = true
            local later = state.walk(module, name, { name_of = constants.name_of })
            all[#all + 1] = shared.constants_of(later, { { "", later.root } }, "?" .. tostring(name))
         end
      end
      return #all > count
   end

   return constants
end

-- Changes.

local function same(was, now)
   return rawequal(was, now) or math.type(was) == "float" and math.type(now) == "float" and was ~= was and now ~= now
end

--- How an entry's object differs from the graph: the keys that do, which may be none; nil if it does not.
function shared.difference(graph, entry)
   local object, held, entry_of = graph.object[entry], entry.held, graph.entry
   if entry.index and object then
      local _, now = getupvalue(object, entry.index)
      return not same(held[1], entry_of[now] or now) and {} or nil
   elseif not (object and held) or entry.kind ~= "table" and entry.kind ~= "thread" then
      return nil
   end
   local variables, count, meta = entry.kind == "thread" and locals_of(object) or object, 0, core.metatable(object)
   local keys
   for key, now in next, variables do
      local was = held[entry_of[key] or key]
      if was == nil or was ~= entry_of[now] and not same(was, now) then
         keys = keys or {}
         keys[#keys + 1] = key
      end
      if was ~= nil then
         count = count + 1
      end
   end
   for i = 1, count < #entry.keys and #entry.keys or 0 do
      local key = entry.keys[i]
      if rawget(variables, graph.object[key] or key) == nil then
         keys = keys or {}
         keys[#keys + 1] = key
      end
   end
   return keys or not rawequal(entry.meta, entry_of[meta] or meta) and {} or nil
end

--- Whether an entry is an upvalue that the user has named.
local function is_variable(graph, entry)
   local f = entry.index and entry.key ~= "" and graph.object[entry]
   return f and not system.is_library(debug.getinfo(f, "S").source)
end

--- The variable that leads to a changed entry: its description, its bare name, and its entry if it is an upvalue.
--- key: what differs in the entry.
local function variable(graph, entry, key)
   local below
   while entry.above and not (entry.prefix or is_variable(graph, entry)) do
      entry, below = entry.above, entry
   end
   if entry.index then
      local f = entry.above
      local of = f.above and (f.above.index and f.above.key or (state.key_of(f) or {})[1])
      of = type(of) == "string" and of ~= "" and " of " .. of or ""
      return "the variable " .. entry.key .. of, entry.key, entry
   end
   key = (below and (state.key_of(below) or {}) or { key })[1]
   if entry.prefix and key ~= nil then
      local name = state.SCALAR[type(key)] and core.format("%s", key) or "[an object]"
      return entry.prefix .. name, name
   end
   return "the metatable of " .. (entry.key or "the protocol"), ""
end

shared.variable = variable

--- The name of the root from which the walk first reached an entry.
local function root_of(entry)
   return entry.above and root_of(entry.above) or entry.key
end

--- What has changed since a graph was made: { entry, text, name, upvalue, root } for each, in the order of the texts.
function shared.changes(graph)
   local found, difference = {}, shared.difference
   for _, entry in ipairs(graph.changeable) do
      local keys = difference(graph, entry)
      for i = 1, not keys and 0 or entry.prefix and math.max(#keys, 1) or 1 do
         local text, name, upvalue = variable(graph, entry, keys[i])
         found[#found + 1] = { entry = entry, text = text, name = name, upvalue = upvalue, root = root_of(entry) }
      end
   end
   table.sort(found, function(a, b) return a.text < b.text end)
   return found
end

--- The number of variables in a graph.
function shared.size(graph)
   local size = 0
   for _, entry in ipairs(graph) do
      size = size + (entry.keys and #entry.keys or 0)
   end
   return size
end

--- The shared variables as they are now, for shared.changes. owners, whole: as for `survey`.
function shared.now(owners, whole)
   return loosen((survey(owners, whole)))
end

--- Returns a function that gives one of the changes since this call, or nil; and the number of variables.
function shared.watch(owners, whole)
   local graph = shared.now(owners, whole)
   local first = core.shallow_digest(graph.changeable, graph.object)
   return function()
      if first and core.shallow_digest(graph.changeable, graph.object) == first then
         return nil
      end
      return shared.changes(graph)[1]
   end, shared.size(graph)
end

--- Gives the variables of a graph the values that it has noted. object: of an entry.
local function restore(graph, object)
   local function value_of(item)
      if type(item) == "table" then
         return object(item)
      end
      return item
   end
   for _, entry in ipairs(graph) do
      local one = entry.held and object(entry)
      if one and entry.index then
         debug.setupvalue(one, entry.index, value_of(entry.held[1]))
      elseif one and entry.kind == "table" and not rawequal(one, package.loaded) then
         for key in next, one do
            if entry.held[graph.entry[key] or key] == nil then
               rawset(one, key, nil)
            end
         end
         for key, held in next, entry.held do
            if value_of(key) ~= nil then
               rawset(one, value_of(key), value_of(held))
            end
         end
      end
   end
end

--- Returns a function that gives the shared variables their present values again.
function shared.restorer(owners)
   local graph = survey(owners, true)
   return function()
      restore(graph, function(entry) return entry.value end)
   end
end

-- Private copies. A node stands for a machine, but in one process it can read what another node wrote to a shared
-- variable. A run in which every node has its own copy of the variables shows whether that mattered.

--- The entries from which one of the given entries can be reached, with these.
local function reaching(graph, given)
   local holders, found, queue = {}, {}, {}
   local function note(entry, item)
      if type(item) == "table" then
         holders[item] = holders[item] or {}
         table.insert(holders[item], entry)
      end
   end
   for _, entry in ipairs(graph) do
      for key, held in next, entry.held or {} do
         note(entry, key)
         note(entry, held)
      end
      note(entry, entry.meta)
      queue[#queue + 1], found[entry] = given[entry] and entry or nil, given[entry]
   end
   for _, entry in ipairs(queue) do
      for _, holder in ipairs(holders[entry] or {}) do
         queue[#queue + 1], found[holder] = not found[holder] and holder or nil, true
      end
   end
   return found
end

--- The graph of a protocol and of the globals. It ends at the modules that only the globals lead to.
local function with_globals(class)
   local ends, loaded = borders(), {}
   for _, module in next, package.loaded do
      loaded[module] = type(module) == "table" and "" or nil
   end
   loaded[_G], loaded[class] = nil, nil
   local how = { name_of = function(value) return loaded[value] or ends(value) end, most = 0 }
   local graph = state.walk(_G, "_G", how)
   local globals, root = graph.root, state.walk(class, "the protocol", { name_of = ends }, graph).root
   how.most = nil
   for _, held in next, globals.held do
      if type(held) == "table" then
         state.walk(held.value, "_G", how, graph)
      end
   end
   graph.root = root
   return graph
end

--- Returns two functions. `copy()` makes a protocol as the given one is now, with its own globals. `look()` notes
--- which variables of the given protocol have changed. After a look, `copy` shares all that leads to none of them.
function shared.copier(class)
   local graph = with_globals(class)
   local changed, private
   graph.object = setmetatable({}, { __index = function(_, entry) return type(entry) == "table" and entry.value end })
   local function copy()
      private = private or changed and reaching(graph, changed)
      return state.build(graph, nil, private and function(entry) return not private[entry] end)
   end
   local function look()
      changed = changed or {}
      for _, entry in ipairs(graph) do
         changed[entry] = changed[entry] or entry.held and shared.difference(graph, entry) and true
      end
   end
   return copy, look
end

--- The same `copy` for the first of these owners, as it was when `past` was made by `shared.now`. A table of data that
--- has grown since begins empty: an earlier run may have written what it had.
function shared.copier_of_past(owners, past)
   local _ <close> = setmetatable({}, { __close = shared.restorer(owners) })
   local grown = {}
   for _, entry in ipairs(past.changeable) do
      local one, count = entry.kind == "table" and not entry.prefix and past.object[entry], 0
      for _ in next, one or {} do
         count = count + 1
      end
      grown[#grown + 1] = count > #entry.keys and one or nil
   end
   restore(past, function(entry) return past.object[entry] end)
   for _, one in ipairs(grown) do
      for key in next, one do
         rawset(one, key, nil)
      end
   end
   return (shared.copier(owners[1][2]))
end

return shared
