--- What the code of a state machine may write, as far as its source shows.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local syntax = require "quorate.syntax"

local Kind = require "quorate.inventory".Kind

local writes = {}

-- Patterns for tokens with a space between them.
-- x = 1; x, y = 1, 2; Class.x = 1
local ASSIGNS <const> = { "[^.{,] NAME = ", "[^{,] NAME , [%w_ ,.]*= ", "[^f] %. NAME = " }
-- self.x = 1; self.x, y = 1, 2; self[name] = 1
local ASSIGNS_FIELD <const> = { "%. NAME = ", "%. NAME , [%w_ ,.]*= ", " self %b[] = " }
-- x[key] = 1; x.total = 1; table.insert(self.x, 1)
local CHANGES <const> = {
   " NAME %b[] = ", " NAME %. [%w_]+ = ", " NAME %b[] %b[] = ", " NAME %b[] %. [%w_]+ = ", " NAME %. [%w_]+ %b[] = ",
   " NAME %. [%w_]+ %. [%w_]+ = ", " insert %( [%w_ .]-NAME ", " remove %( [%w_ .]-NAME ",
}
-- x:deposit(1); local alias = self.x; helper(self.x), but not pairs(self.x)
local ESCAPES <const> = { " NAME : ", "[=,] self %. NAME [^.[]", "[^s] %( self %. NAME [^.[]" }
-- self[name]; pairs(self)
local ANY_FIELD <const> = { " self %[", "[(,] self [,)]" }

local function source_of(functions)
   local texts = {}
   for _, f in ipairs(functions) do
      texts[#texts + 1] = syntax.candidates(f)[1] and syntax.text_of(f)
   end
   return table.concat(texts, " ")
end

--- Returns a function that says whether a source has one of the patterns for a name.
local function finder(source, patterns)
   local text, known = source:gsub(" local [%w_ ,]-= ", " = "), {}
   return function(name)
      if known[name] == nil then
         known[name] = false
         for _, pattern in ipairs(name:find "^[%w_]+$" and patterns or {}) do
            known[name] = known[name] or text:find((pattern:gsub("NAME", name))) ~= nil
         end
      end
      return known[name]
   end
end

--- What these functions seem to do with a name.
function writes.of(functions)
   local source = source_of(functions)
   local calls = {
      functions = functions, source = source, use = finder(source, { " NAME " }),
      assign = finder(source, ASSIGNS), assign_field = finder(source, ASSIGNS_FIELD),
      change = finder(source, CHANGES), pass_on = finder(source, ESCAPES),
      reach_any_field = source == "" or finder(source:gsub("function[%w_ .:]*%( self", ""), ANY_FIELD) "self",
   }
   local unreset = source:gsub(" [%w_]+ = { }", ""):gsub(" [%w_]+ = %d+ %f[%a;]", " "):gsub(" [%w_]+ = nil ", " ")
   calls.rebuild = finder(unreset, { " NAME " }) -- they do more than give it a constant value
   function calls.replace(name)
      return calls.assign(name) or calls.assign_field(name)
   end
   function calls.write(name)
      return calls.replace(name) or calls.change(name)
   end
   return calls
end

--- Whether each block of statements that assigns a variable also assigns one of the others, which are keys.
function writes.assign_only_with(calls, name, others)
   local found, borders = false, { ["then"] = "\0", ["else"] = "\0", ["do"] = "\0", ["end"] = "\0" }
   local blocks = calls.source:gsub("[%w_]+", borders)
   for block in blocks:gmatch "[^\0]+" do
      local assign, with = finder(block, { " NAME = ", " NAME , [%w_ ,.]*= " }), false
      for other in next, others do
         with = with or assign(other)
      end
      if assign(name) and not with then
         return false
      end
      found = found or assign(name)
   end
   return found
end

--- The same for a method, with the functions that it reaches by their names. without: another such result.
function writes.of_method(keeper, method, without)
   local found, left, named = {}, {}, {}
   local function reach(f)
      if left[f] then
         found[#found + 1], left[f] = f, nil
      end
   end
   for _, f in ipairs(keeper.functions) do
      left[f] = true
   end
   for _, f in ipairs(without and without.functions or {}) do
      left[f] = nil
   end
   for _, graph in ipairs { keeper.born, keeper.constants.graph } do
      for _, entry in ipairs(graph) do
         for key, held in next, entry.kind == "table" and entry.held or {} do
            local f = type(key) == "string" and graph.object[held]
            named[#named + 1] = left[f] and { name = key, f = f } or nil
         end
      end
   end
   reach(keeper.machine[method])
   for _, f in ipairs(found) do
      local use = finder(source_of { f }, { " NAME " })
      for _, one in ipairs(named) do
         reach(use(one.name) and one.f)
      end
      for i = 1, debug.getinfo(f, "u").nups do
         reach((select(2, debug.getupvalue(f, i))))
      end
   end
   return writes.of(found)
end

--- The same for all functions that commands may call. `fields` has the names of the fields in the source.
function writes.of_commands(keeper)
   local functions, machine, files = {}, keeper.machine, {}
   for _, f in ipairs(keeper.functions) do
      functions[#functions + 1] = f ~= machine.query and f ~= machine.snapshot and f ~= machine.restore and f or nil
      files[debug.getinfo(f, "S").source] = true
   end
   local commands, query, all = writes.of(functions), writes.of { machine.query }, source_of(keeper.functions)
   commands.queries = writes.of_method(keeper, "query")
   local unfed = all:gsub("([%w_]+) = self %. %1 %+", "%1 = "):gsub("([%w_]+) = %1 %+", "%1 = ")
   unfed = unfed:gsub(" ([%w_]+ %. [%w_]+) = %1 %+", " %1 = ")
   commands.read = finder(all, { " NAME [^=]", " NAME == " })
   commands.need = finder(unfed, { " NAME [^=]", " NAME == " }) -- for more than counting
   commands.are_unknown = not syntax.candidates(machine.apply)[1]
   function commands.leave_to_query(name)
      return not commands.use(name) and (query.assign(name) or query.change(name))
   end
   --- Whether they use a variable only as in `name.key`, and so assign one of the keys in `held`.
   function commands.name_keys(name, held)
      local assigns, word = false, " " .. name:gsub("%p", "%%%0") .. " "
      for key in commands.source:gmatch(word .. "%. ([%w_]+) = ") do
         assigns = assigns or held[key] ~= nil
      end
      return assigns and not commands.source:find(word .. "[^.]")
   end
   commands.fields, commands.source_hash, commands.code_hash = {}, 0, 0 -- no comment changes the second hash
   for name in all:gmatch " self %. ([%w_]+)" do
      commands.fields[name] = true
   end
   for file in next, files do
      local source = table.concat(arguments.source_lines(file), "\n")
      commands.source_hash = commands.source_hash + core.hash(source)
      commands.code_hash = commands.code_hash + core.hash(syntax.without_comments(source))
   end
   return commands
end

-- Data that no snapshot has: commands may write it through a handle or a file, and the machine reads it back.

--- For an object that commands use by that name: OMITTED for a handle of such data, UNSURE for another file.
function writes.kind_of_handle(commands, word, object)
   local source = commands.source .. " " .. commands.queries.source
   if io.type(object) then
      local is_written = finder(source, { " NAME : write " })(word)
      commands.hold_output = commands.hold_output or is_written and object ~= io.stdout and object ~= io.stderr
      local is_read = finder(source, { " NAME : read ", " NAME : lines " })(word)
      return is_written and is_read and Kind.OMITTED or Kind.UNSURE
   end
   local has_methods, close = pcall(function() return object.close or object.flush end)
   return type(object) == "userdata" and has_methods and close and Kind.OMITTED or nil
end

--- Whether the machine writes to the file of that name, and does not read from it.
function writes.is_log(commands, word)
   local source = commands.source .. " " .. commands.queries.source
   return finder(source, { " NAME : write " })(word) and not finder(source, { " NAME : read ", " NAME : lines " })(word)
end

--- The calls that open a file or a database, as { path, reads, writes, is_local }.
local function openings(source)
   local found = {}
   for owner, verb, at in source:gmatch "([%w_]+) %. (%a+) ()%(" do
      local given = source:match("^%b()", at) or ""
      local path, mode = given:match "^%( (.-) , [\"']([rwab+]+)[\"'] %)$"
      path, mode = path or given:sub(3, -3), mode or verb == "output" and "w" or "r"
      local is_file = owner == "io" and (" open lines input output "):find(" " .. verb .. " ") and path ~= ""
      local is_store = not is_file and (verb == "open" or verb == "connect")
         and not (source:find("function [%w_ .:]*" .. verb) or source:find(verb .. " = function"))
      found[#found + 1] = (is_file or is_store) and {
         path = is_store and owner or path,
         reads = is_store or mode:find "[r+]", writes = is_store or mode:find "[wa+]",
         is_local = finder(source:gsub(" local ", " function ( "), { "function[%w_ .:]*%([%w_ ,]* NAME " })(path),
      } or nil
   end
   return found
end

--- The names of the files and databases with such data, as keys. Call `kind_of_handle` first.
function writes.files(commands, keeper)
   local factory, found = keeper.constants.owners[1][2], {}
   local all = table.concat({ commands.source, commands.queries.source, source_of { factory } }, " ")
   all = all:gsub(" io %. (%a+) (%b\"\")", " io . %1 ( %2 )")
   for _, writer in ipairs(openings(commands.hold_output and all or commands.source)) do
      for _, reader in ipairs(writer.writes and openings(all) or {}) do
         if reader.reads and (reader.is_local or writer.is_local or writer.path:find(reader.path, 1, true)) then
            found["the data in " .. writer.path:gsub(" ", "")] = Kind.OMITTED
         end
      end
   end
   return found
end

return writes
