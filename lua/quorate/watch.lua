--- Notices if a handler changes a variable that all nodes share. The watch looks before and after a call that runs
--- nodes, and after some early steps, so it can tell a handler's change from one that the script made. After the first
--- calls it looks less often.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local shared = require "quorate.shared"

local watch = {}

local FIRST_CALLS <const>, FIRST_MOST <const> = 32, 200000 -- are all watched, up to so many variables in all

local SPECIFICATION <const> = {
   invariants = true, eventually = true, sometimes = true, must_reach = true, model = true,
}

--- How a line changes a variable. The name replaces NAME.
local WRITES <const> = {
   "NAME%s*[%[.][^=~<>]*=[^=]", "[.%s]insert%s*%([%w_.]*NAME", "[.%s]remove%s*%([%w_.]*NAME", "NAME[%w_, ]*=[^=]",
   "NAME[%w_.]*:",
}

local warned = {}

function watch.warn(text)
   if not warned[text] then
      warned[text] = true
      core.warn(text)
   end
end

--- What debug.getinfo says of a function, with its upvalues and the lines of its file. files: the lines read so far.
local function described(graph, entry, files)
   local info = debug.getinfo(graph.object[entry], "S")
   files[info.source] = files[info.source] or arguments.source_lines(info.source)
   info.lines, info.upvalues = files[info.source], {}
   for _, upvalue in ipairs(entry.held or {}) do
      info.upvalues[upvalue] = true
   end
   return info
end

--- What the handlers can reach: the entries, the functions in the order of their places, and a function that says
--- whether they use a name. Of the globals and of a module they reach only what their source names. A function of the
--- specification is no handler, and may keep a history outside the nodes.
local function reached_from(graph, owners)
   local queue, reached, functions, files, words, modules = {}, {}, {}, {}, {}, {}
   local function reach(item)
      if type(item) == "table" and not reached[item] then
         queue[#queue + 1], reached[item] = item, true
      end
   end
   local function uses(name)
      return words[name] or words._G
   end
   local function enter(entry)
      if entry.kind == "function" and graph.object[entry] then
         local info = described(graph, entry, files)
         local has_source = info.lines[info.lastlinedefined] and info.linedefined > 0
         local text = has_source and table.concat(info.lines, " ", info.linedefined, info.lastlinedefined) or "_G"
         for word in text:gmatch "[%w_]+" do
            words[word] = true
         end
         for module in text:gmatch "require%W*([%w_.%-]+)" do
            reach(graph.entry[package.loaded[module]])
         end
         functions[#functions + 1] = info
      end
      local is_module = entry.prefix and entry.prefix ~= "the field "
      modules[#modules + 1] = is_module and entry or nil
      for key, held in next, not is_module and entry.held or {} do
         if not (entry.prefix and SPECIFICATION[key]) then
            reach(key)
            reach(held)
         end
      end
      reach(entry.meta)
   end
   for _, owner in ipairs(owners) do
      reach(graph.entry[owner[2]])
   end
   while queue[1] do
      enter(table.remove(queue))
      for _, module in ipairs(queue[1] and {} or modules) do
         for name, held in next, module.held or {} do
            reach(uses(name) and held)
         end
      end
   end
   table.sort(functions, function(a, b)
      return a.source < b.source or a.source == b.source and a.linedefined < b.linedefined
   end)
   return reached, functions, uses
end

local function place(info, line)
   return ("%s:%d"):format(info.short_src, line)
end

--- The first line from `first` to `last` that has the pattern, or nil.
local function line_with(lines, first, last, pattern)
   for number = math.max(first, 1), math.min(last, #lines) do
      if (" " .. lines[number] .. " "):find(pattern) then
         return number
      end
   end
end

--- The line before a function that makes its variable, or nil. name: a pattern.
local function line_that_makes(name, f, functions, is_local)
   for number = math.min(f.linedefined - 1, #f.lines), 1, -1 do
      local found = f.lines[number]:find(is_local and "local [%w_, ]*" .. name or name .. "[%w_, ]*=[^=]")
      for _, other in ipairs(found and functions or {}) do
         local inside = other.lines == f.lines and other.linedefined < number and number < other.lastlinedefined
         found = found and not inside
      end
      if found then
         return number
      end
   end
end

--- Where these functions seem to change a variable, or else where one of them has it, or else nil. Then whether it is
--- such a change, and where the variable is made, if the same file shows it.
local function places_of(change, functions)
   local name = "%f[%w_]" .. change.name:gsub("%p", "%%%0") .. "%f[^%w_]"
   local patterns = table.move(WRITES, 1, #WRITES, 1, {})
   patterns[#patterns + 1] = "NAME"
   for rank, pattern in ipairs(change.name ~= "" and patterns or {}) do
      pattern = pattern:gsub("NAME", function() return name end)
      for _, f in ipairs(functions) do
         local line = (not change.upvalue or f.upvalues[change.upvalue])
            and line_with(f.lines, f.linedefined, f.lastlinedefined, pattern)
         if line then
            local made = line_that_makes(name, f, functions, change.upvalue)
            return place(f, line), rank <= #WRITES, made and place(f, made)
         end
      end
   end
end

--- The place of the function in which the walk found an entry, or else of the first of these functions.
local function holder_of(graph, entry, functions)
   while entry and not (entry.kind == "function" and graph.object[entry]) do
      entry = entry.above
   end
   local info = entry and debug.getinfo(graph.object[entry], "S") or functions[1]
   return info and place(info, info.linedefined)
end

--- The warning about one of the changes and its variable, or nil. sure: the script has not run since the last look.
--- Otherwise only a variable counts that a handler seems to change.
local function warning(graph, owners, changes, sure, excused)
   local reached, functions, uses = reached_from(graph, owners)
   for _, change in ipairs(changes) do
      local of_module = change.entry.prefix and change.entry.prefix ~= "the field "
      local counts = reached[change.entry] and (not of_module or uses(change.name)) and not excused[change.name]
      local at, writes, made = places_of(change, counts and functions or {})
      if counts and (sure or writes) then
         at = at or holder_of(graph, change.entry, functions)
         local variable = change.text .. (made and " (" .. made .. ")" or "")
         return ("all nodes share %s, and a node changes it%s. Nodes on different machines cannot share a variable, "
            .. "so this run may hide a bug. Keep the data in a field of self, and make it there"):format(variable,
            at and " (" .. at .. ")" or ""), variable
      end
   end
end

watch.reached_from = reached_from

local Watch = {}
Watch.__index = Watch

--- constants: from shared.constants.
function watch.new(constants)
   local size = shared.size(constants.graph)
   return setmetatable({
      owners = constants.owners, graph = constants.graph, size = size,
      credit = math.min(FIRST_CALLS * size, FIRST_MOST), -- in variables
      step_credit = math.min(FIRST_CALLS * size, FIRST_MOST),
      alone = false, -- whether only nodes run until the next look after a call
      excused = {}, -- the names of variables that get no warning, as keys
      blind = false, -- whether nodes have run since the last look
   }, Watch)
end

--- Looks for changes. by: who has run since the last look: "nodes", "script" or "both".
function Watch:look(by)
   local changes = self.graph and shared.changes(self.graph) or {}
   local text, variable
   if changes[1] and by ~= "script" then
      text, variable = warning(self.graph, self.owners, changes, by == "nodes", self.excused)
   end
   self.blind = false
   if text then
      self.before, self.graph, self.variable, self.text = self.graph, nil, variable, text
      if not self.only_write then
         self:shared_variable()
      end
   elseif changes[1] then
      self.graph, self.credit = shared.now(self.owners), self.credit - self.size
   end
end

--- One through which the nodes have acted on each other, or nil; it warns of it once. run: the cluster of the only run
--- in which they can have done so; nil if there were others. A protocol's driver sets `only_write`.
function Watch:shared_variable(run)
   if not self.variable or self.is_blamed then
      return self.variable
   end
   if run and self.only_write then
      self.copy = self.copy or shared.copier_of_past(self.owners, self.before)
      if run.hash == self.acquitted or self.only_write(run, self.copy) then
         self.acquitted = run.hash
         return nil
      end
   end
   self.is_blamed = true
   watch.warn(self.text)
   return self.variable
end

--- Call it before nodes run. Returns whether to call `look "nodes"` afterwards. work: how many variables the call is
--- worth.
function Watch:begin(work)
   self.credit = self.credit + work
   if self.credit < 0 or not self.graph then
      self.blind = true
      return false
   end
   self.credit = self.credit - self.size
   self:look(self.blind and "both" or "script")
   return true
end

--- Looks for a change that a later step may undo, as in a lock or a queue.
function Watch:after_step()
   if self.alone and self.step_credit > self.size then
      self.step_credit = self.step_credit - self.size
      self:look "nodes"
   end
end

--- Looks at what nodes have done since the last look.
function Watch:catch_up()
   if self.blind then
      self:look "both"
   end
end

return watch
