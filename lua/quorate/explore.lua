--- The search through every order of events. Of a protocol of your own, C rebuilds nodes and tests that they are
--- deterministic; what needs Lua is here: the form of a node, the variables that nodes share, and invariants.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local node = require "quorate.node"
local owncode = require "quorate.owncode"
local ownruns = require "quorate.ownruns"
local results = require "quorate.results"
local watch = require "quorate.shared"

local LARGE <const> = 5000 -- more shared variables than this are not compared after every step,
local LOOKS <const> = 100 -- but after each of the first steps, and then after every such step

--- Any value as text. how.known: what counts by its identity. how.as_it_is: for people, in the order of `pairs`;
--- otherwise sorted. how.hidden is set where the value hides its state. seen: numbers what was met; nil: a key.
local function form(value, how, seen)
   local kind, parts = type(value), {}
   if kind == "number" or kind == "boolean" or kind == "nil" or kind == "string" then
      return core.format(math.type(value) == "float" and "%#.17g" or "%q", value)
   elseif how.known[value] or not seen or kind == "thread" or kind == "userdata" then
      how.hidden = not how.known[value] and kind .. (seen and "" or " as a key") or how.hidden
      return string.format("<%s %p>", kind, value)
   elseif seen[value] then
      return "<" .. kind .. " " .. seen[value] .. ">"
   end
   seen[1] = seen[1] + 1
   seen[value] = seen[1]
   if kind == "function" then
      local info = debug.getinfo(value, "Su")
      parts[1] = info.what == "C" and tostring(value) or core.hash(string.dump(value))
      for i = 1, info.nups do
         parts[i + 1] = form(select(2, debug.getupvalue(value, i)), how, seen)
      end
      return "function(" .. table.concat(parts, ", ") .. ")"
   end
   local held = {}
   for key, one in next, value do
      local name = form(key, how)
      parts[#parts + 1], held[name] = name, one
   end
   if not how.as_it_is then
      table.sort(parts)
   end
   for i, name in ipairs(parts) do
      parts[i] = "[" .. name .. "] = " .. form(held[name], how, seen)
   end
   local meta = not how.as_it_is and debug.getmetatable(value)
   return "{" .. table.concat(parts, ", ") .. "}" .. (meta and form(meta, how, seen) or "")
end

--- The driver of a protocol, fit for a search. Its `look` raises an error if a shared variable has changed.
--- Its `aside` calls code that is not a handler, and so may change them.
local function searched(class)
   local driver, classes, known, steps = node.driver(class), { class }, { [core.Node] = true }, 0
   for _, liar in pairs(class.byzantine or {}) do
      classes[#classes + 1] = liar
   end
   for _, all in ipairs { classes, package.loaded } do
      for _, one in pairs(all) do
         known[one] = true
      end
   end
   local changed, size = watch(classes)
   local name
   function driver.look()
      name = name or changed()
      if name then
         error("a handler changes " .. name .. ", which all nodes share and a search cannot undo; "
            .. "keep what a node knows in the node itself", 0)
      end
   end
   function driver.aside(...)
      name = name or changed()
      local done, answer = pcall(...)
      changed, size = watch(classes)
      return done, answer
   end
   function driver.save(number)
      local how = { known = known }
      local text = form(driver[number], how, { 0 })
      steps = steps + 1
      if how.hidden then
         error(("n%d holds a %s, whose state cannot be compared; keep data there"):format(driver[number].id,
            how.hidden), 0)
      elseif size < LARGE or steps < LOOKS or steps % LOOKS == 0 then
         driver.look()
      end
      return text
   end
   function driver.describe(number)
      return form(driver[number], { known = known, as_it_is = true }, { 0 })
   end
   return driver
end

--- Why the nodes violate an invariant, or nil. `a and b` is nil where b is, so nil is a violation if the invariant
--- returns true for other states. One that only asserts never does. returns: what it has returned so far.
local function violation(invariant, nodes, returns)
   return ownruns.judge(function()
      local answer, message = invariant(nodes)
      if not answer and type(message) == "string" then
         return message
      end
      returns.affirmed = returns.affirmed or answer == true
      if answer == nil and returns.affirmed then
         return "it returns nil, and true for other states"
      end
      returns.passed_nil = returns.passed_nil or answer == nil
      return answer
   end)
end

--- Whether a nil has passed before its invariant first returned true.
local function passed_too_early(returned)
   for _, returns in pairs(returned) do
      if returns.affirmed and returns.passed_nil then
         return true
      end
   end
   return false
end

local function line_of(f)
   local info = debug.getinfo(f, "S")
   return string.format("%s, line %d", info.short_src:match "[^/\\]*$", info.linedefined)
end

--- Where the handlers of a protocol and these functions stand, by name. The core's errors name them.
local function lines_of(class, functions, constraint)
   local lines = { constraint = constraint and line_of(constraint) }
   for name in pairs(node.HANDLERS) do
      lines[name] = class[name] and line_of(class[name])
   end
   for name, f in pairs(functions or {}) do
      lines[name:gsub("_", "-")] = line_of(f)
   end
   return lines
end

--- Whether the nodes meet the constraint. An error in it must not pass for "false", which would hide states.
local function admits(constraint, driver, numbers, nodes)
   local function described()
      local texts = {}
      for _, number in ipairs(numbers) do
         texts[#texts + 1] = driver[number] and driver.describe(number)
      end
      return table.concat(texts, "\n")
   end
   local before = described()
   local done, answer = pcall(constraint, nodes)
   if not done then
      error(string.format("the constraint (%s) failed: %s", line_of(constraint), tostring(answer)), 0)
   elseif before ~= described() then
      error(string.format("the constraint (%s) changes a node; it may only read the nodes", line_of(constraint)), 0)
   end
   return answer
end

--- One search. returned: by invariant, as for `violation`. spent: the seconds of earlier searches of the same call.
local function search(given, progress, returned, spent)
   local spec, watcher, told, answer, driver = arguments.copy(given), {}, true, nil, nil
   local class, names = node.mixed(spec.protocol, spec.byzantine), ownruns.names(given.invariants)
   if type(class) == "table" then
      driver, spec.protocol, spec.byzantine = searched(class), nil, nil
      spec.code = owncode.code(given.protocol, {}, {}, given.byzantine)
      spec.symmetric = class.symmetric or nil
      spec.lines = spec.symmetric and lines_of(class, given.invariants, given.constraint)
      spec.invariants = names[1] and {}
      for i, name in ipairs(names) do
         spec.invariants[i] = name:gsub("_", "-")
      end
   elseif spec.invariants then
      spec.invariants = true -- the core says why not
   end
   spec.properties, spec.constraint = spec.properties and true, spec.constraint and true
   if spent > 0 and spec.seconds and core.to_ns(spec.seconds) > 0 then
      spec.seconds = math.max(core.to_ns(spec.seconds) / 1e9 - spent, 1e-6)
   end
   function watcher.progress(...)
      if progress and told then
         told, answer = (driver and driver.aside or pcall)(progress, ...)
      end
      return told and answer ~= false and not passed_too_early(returned) and 1 or 0
   end
   function watcher.judge(invariant, numbers)
      local nodes = {}
      for id, number in ipairs(numbers) do
         nodes[id] = driver[number]
      end
      if invariant == #names then
         local done, admitted = pcall(admits, given.constraint, driver, numbers, nodes)
         if told and not done then
            told, answer = false, admitted
         end
         return not (done and admitted) and "no" or nil
      end
      returned[invariant] = returned[invariant] or {}
      return violation(given.invariants[names[invariant + 1]], nodes, returned[invariant])
   end
   local ended, report, message, name = pcall(core.explore_script, driver, spec, watcher)
   if not told or not ended then
      error(told and report or answer, 0)
   elseif report and driver then
      local same, why = pcall(driver.look)
      arguments.need(same, "%s cannot be explored: %s", driver.name, why)
      for _, traceback in ipairs(driver.tracebacks) do
         if not report.traceback and report.text:find(traceback:match "[^\n]*":sub(1, 200), 1, true) then
            report.traceback, report.text = traceback, report.text .. "\n" .. traceback
         end
      end
   end
   if report and passed_too_early(returned) then
      for _, returns in pairs(returned) do
         returns.passed_nil = false
      end
      return search(given, progress, returned, spent + report.seconds)
   end
   return results.as("text", report, message, name)
end

--- If `progress(distinct, depth)` returns false, the search ends early.
return function(given, progress)
   arguments.is(given, "table", "explore takes its arguments by name, { protocol = \"paxos\" }, not a")
   arguments.is(progress, "function nil", "explore's progress is a function, not a")
   arguments.is(given.constraint, "function nil", "explore's constraint is a function of the nodes, not a")
   return search(arguments.with_protocol(given), progress, {}, 0)
end
