--- The settings of your code in a run file: the booleans, numbers and strings that it reaches through fields and
--- upvalues, as in { ["protocol.eager"] = "true", ["protocol.on_propose&LIMITS.n"] = "3" }.
--- A replay sets the saved values, and restores the previous ones afterwards. In the script that ran the campaign, it
--- does so only if a first replay differs.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local project = require "quorate.project"
local state = require "quorate.state"
local system = require "quorate.system"

local settings = {}

local MORE <const> = "..." -- a name that stands for the settings that the file lacks
local HOLDER <const> = "{}" -- is saved for a table at its first path
local HIDDEN <const> = "hidden" -- for a password, or a string that your source lacks; a replay leaves it as it is
local VARIABLES_MAX <const> = 2000 -- that are looked at
local VALUE_MAX <const> = 8000 -- bytes; of a larger value only "#" and its hash are saved

--- A literal in ASCII, or nil if the value is no setting.
local function written(value)
   if type(value) == "string" then
      return '"' .. value:gsub('[\0-\31"\\\127-\255]', function(c) return ("\\%03d"):format(c:byte()) end) .. '"'
   end
   return (type(value) == "number" or type(value) == "boolean") and ("%q"):format(value) or nil
end

local function read(text)
   local done, value = pcall(load("return " .. tostring(text), "=a setting", "t", {}))
   arguments.need(done, "the run file has a setting that is no value: %s", text)
   return value
end

local function is_yours(f)
   return debug.getinfo(f, "S").what ~= "C" and not system.is_library(debug.getinfo(f, "S").source)
end

--- The keys of a table or the upvalues of a function, by the steps that lead to them.
local function steps_of(holder)
   local steps = {}
   if type(holder) == "table" then
      for key in next, holder do
         if written(key) then
            local is_name = type(key) == "string" and key:find "^[A-Za-z0-9_]+$"
            steps[is_name and "." .. key or "[" .. written(key) .. "]"] = key
         end
      end
   elseif is_yours(holder) then
      for i = 1, debug.getinfo(holder, "u").nups do
         steps["&" .. debug.getupvalue(holder, i)] = i
      end
   end
   return steps
end

local function get(holder, key)
   if type(holder) == "table" then
      return rawget(holder, key)
   end
   return (select(2, debug.getupvalue(holder, key)))
end

--- Returns a test of whether a string occurs in your modules, in the running scripts, or in the files of these
--- variables' functions, also the textbook's. They are read when first needed.
--- Code in no file has its strings in its bytecode.
local function source_test(variables)
   local texts
   local function read_all()
      local chunks = {}
      local function add(f)
         if type(f) == "function" and debug.getinfo(f, "S").what ~= "C" then
            local source = debug.getinfo(f, "S").source
            local file = source:find "^@" and source:sub(2)
            chunks[file or f] = chunks[file] or file and arguments.read_file(file) or string.dump(f, true)
         end
      end
      for level = 1, math.maxinteger do
         local frame = debug.getinfo(level, "f")
         if not frame then
            break
         end
         add(is_yours(frame.func) and frame.func)
      end
      for _, variable in ipairs(variables) do
         add(get(variable.holder, variable.key))
      end
      texts = project.sources()
      for _, text in pairs(chunks) do
         texts[#texts + 1] = text
      end
      return texts
   end
   return function(value)
      local escaped = ("%q"):format(value):sub(2, -2):gsub("\\\n", "\\n")
      for _, text in ipairs(texts or read_all()) do
         if text:find(value, 1, true) or text:find(escaped, 1, true) then
            return true
         end
      end
      return value == ""
   end
end

--- Returns a function of a name and a value: what a file has in place of that value, or nil. how: "run"; "sweep", see
--- core/src/tools/run/code.h; or nil, to hide only passwords.
local function hiding(variables, how)
   local is_in_source = how and source_test(variables)
   return function(name, value)
      if type(value) ~= "string" then
         return nil
      elseif core.is_secret(name, (value:gsub("\0", " "))) then
         return HIDDEN
      elseif how and not is_in_source(value) then
         return how == "sweep" and ("%s(%04x)"):format(HIDDEN, core.hash(value) & 0xffff) or HIDDEN
      end
   end
end

local function text_of(variable, hide)
   local value = get(variable.holder, variable.key)
   return hide(variable.path:match "[^&]*$", value) or written(value)
end

--- A path has the keys of tables, which are strings too. Gives each variable its path with these hidden, as `shown`.
local function hide_keys(variables, hide)
   for _, variable in ipairs(variables) do
      local above = variables[variable.above]
      local hidden = above and hide("", variable.key)
      variable.shown = above and above.shown .. (hidden and "[" .. hidden .. "]" or variable.path:sub(#above.path + 1))
         or variable.path
   end
end

--- Adds the variables that a root reaches, nearest first, each { holder, key, path }; also by their paths.
local function walk(roots, root, found)
   local at, seen = #found + 1, { [_G] = true, [package] = true, [math] = true, [core.Node] = true }
   for name, module in next, package.loaded do
      seen[module] = seen[module] or tostring(name):match "^[^.]*" == "quorate"
   end
   local function add(holder, key, path, above)
      local id = type(holder) == "function" and debug.upvalueid(holder, key) or path
      if not seen[id] and #found < VARIABLES_MAX then
         found[path], seen[id] = { holder = holder, key = key, path = path, above = above }, true
         found[#found + 1] = found[path]
      end
   end
   add(roots, root, root)
   while found[at] do
      local variable = found[at]
      local value = get(variable.holder, variable.key)
      if (type(value) == "table" or type(value) == "function") and not seen[value] then
         local steps = steps_of(value)
         seen[value], variable.is_table = true, type(value) == "table"
         for _, step in ipairs(arguments.names(steps)) do
            add(value, steps[step], variable.path .. step, variable.path)
         end
         if not variable.path:find "&_ENV$" then -- that would lead into a test runner
            add({ core.metatable(value) }, 1, variable.path .. "^", variable.path)
         end
      end
      at = at + 1
   end
end

--- Each root has its own walk, because a replay loads a file once for each of its roots.
local function variables_of(roots)
   local found = {}
   for _, root in ipairs(arguments.names(roots)) do
      walk(roots, root, found)
   end
   return found
end

local function collect(roots, how)
   local variables, functions = variables_of(roots), {}
   local saved, hide = { [MORE] = #variables == VARIABLES_MAX and "" or nil }, hiding(variables, how)
   hide_keys(variables, how and hide or function() end)
   for _, variable in ipairs(variables) do
      local value, text = get(variable.holder, variable.key), variable.is_table and HOLDER or text_of(variable, hide)
      if variable.shown == variable.path or how == "sweep" then
         saved[variable.shown] = text and #text > VALUE_MAX and ("#%016x"):format(core.hash(text)) or text
      end
      functions[#functions + 1] = type(value) == "function" and is_yours(value) and value or nil
   end
   return saved, functions
end

--- The settings of the named roots; and the functions of yours that they reach.
function settings.to_save(roots)
   return collect(roots, "run")
end

--- The same without the marks of tables, which only a replay needs. A protocol gets a metatable at its first use.
--- for_file: they are saved, and not only compared.
function settings.values(roots, for_file)
   local saved = collect(roots, for_file and "sweep")
   for path, text in pairs(saved) do
      saved[path] = text ~= HOLDER and text or nil
   end
   return saved
end

--- The variable for a field that its table no longer has, or nil.
local function missing(variables, path)
   local above, key = path:match "^(.*)%.([%w_]+)$"
   if not above then
      above, key = path:match "^(.*)(%b[])$"
      key = variables[above] and read(key:sub(2, -2))
   end
   local holder = variables[above] and get(variables[above].holder, variables[above].key)
   return type(holder) == "table" and key ~= nil and { holder = holder, key = key, path = path } or nil
end

--- Whether a field that is not among the saved ones was nil. Its table may also have had another path.
local function was_nil(saved, variable)
   local is_field = variable.shown == variable.path and not variable.path:find "%^$"
   return is_field and not saved[MORE] and saved[variable.above] == HOLDER
end

--- By their paths: the present text of each setting whose saved value is known, whether it can be restored, and its
--- variable. saved may be nil, as in files up to 0.6.0.
function settings.present(saved, roots)
   arguments.need(type(saved or {}) == "table", "the run file's \"settings\" must be an object of strings")
   local variables, texts, restorable = saved and variables_of(roots) or {}, {}, {}
   local hide = hiding(variables, "run")
   hide_keys(variables, hide)
   for _, path in ipairs(arguments.names(saved or {})) do
      variables[#variables + 1] = not variables[path] and missing(variables, tostring(path)) or nil
   end
   for _, variable in ipairs(variables) do
      local path, text = variable.path, saved[variable.path]
      local known = text ~= HOLDER and (text or was_nil(saved, variable))
      if known and state.SCALAR[type(get(variable.holder, variable.key))] then
         -- The file may show a string that would be hidden here: the script that had it is not loaded now.
         local plain = written(get(variable.holder, variable.key))
         local same = plain and (text == plain or text == ("#%016x"):format(core.hash(plain)))
         texts[path], variables[path], variable.saved = same and text or text_of(variable, hide) or "", variable, text
         restorable[path] = text ~= HIDDEN and not tostring(text):find "^#"
      end
   end
   return texts, restorable, variables
end

--- Gives the variables at these paths their saved values. Returns a function that undoes that.
function settings.restore(variables, paths)
   local was, now = {}, {}
   for i, path in ipairs(paths) do
      was[i], now[i] = read(variables[path].saved), get(variables[path].holder, variables[path].key)
   end
   local function assign(values)
      for i, path in ipairs(paths) do
         local set = type(variables[path].holder) == "table" and rawset or debug.setupvalue
         set(variables[path].holder, variables[path].key, values[i])
      end
   end
   assign(was)
   return function() assign(now) end
end

return settings
