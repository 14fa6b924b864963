--- Repeats a failing run from its file, makes it smaller, and replays what a live cluster has captured.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local owncode = require "quorate.owncode"
local ownruns = require "quorate.ownruns"
local plot = require "quorate.plot"
local results = require "quorate.results"
local settings = require "quorate.settings"
local slips = require "quorate.slips"
local specification = require "quorate.specification"
local system = require "quorate.system"
local terminal = require "quorate.terminal"

local captured = slips.answering { -- the metatable of a replay of a capture
   __tostring = function(replay) return replay.text end,
   __index = arguments.guard {
      plot = plot.plot, faults = plot.faults, leaders = plot.leaders, to_json = results.to_json,
      assert_ok = results.assert_ok,
      _plot = function(replay, from, to)
         arguments.need(from == to and (to == 0 or to == -1), "a capture is plotted whole: leave out `between`")
         return replay._plotted
      end,
   },
}

local function is_capture(given)
   return type(given) == "string" and core.file_check(given .. "/capture.json") == true
end

local function replay_capture(folder, bug, record)
   local made <close>, message, name = core.replay(folder, bug)
   if not made then
      return nil, message, name
   end
   if record then
      made:_record(math.max(record, 0))
   end
   local done, why, what = made:_run()
   if not done then
      return nil, why, what
   end
   local report = results.checked(made:_report())
   report.trace = made:_trace()
   report._plotted = made:_plot()
   return setmetatable(report, captured)
end

--- Closes by a function.
local function finally(close)
   return setmetatable({}, { __close = close })
end

--- As owncode.recall. A script that it loads may remove or replace the run's file, which is then written back.
local function recall(text, code, own, beside, path)
   local content = beside and arguments.read_file(path)
   local _ <close> = finally(function()
      if content and arguments.read_file(path) ~= content then
         local saved = arguments.write_file(path, content)
            or system.make_folder(beside) and arguments.write_file(path, content)
         assert(saved, path .. " was removed by your script, and cannot be written again")
      end
   end)
   return owncode.recall(text, code, own, beside)
end

local function warn_all(warnings)
   for _, warning in ipairs(warnings or {}) do
      core.warn(warning)
   end
end

--- The replay of a run file, its text or its data, at its end; and the runs of your own code in it, if any.
--- scope.undo, if it is set, gives the variables their own values back.
--- scope.differs(cluster) may accept another hash.
local function repeated(given, what, own, scope)
   arguments.is(given, "string table", what .. " takes a run file's path, its text or its data, not a")
   local text, beside = type(given) == "table" and core.json_encode(given, true) or given, nil
   if not text:match "^%s*{" then
      local found, message, name = core.file_text(given)
      if not found then
         return nil, message, name
      end
      text, beside = found, system.split(given) or "."
   end
   arguments.is(own.env or {}, "table", "env takes a table of strings by name, not a")
   if next(own.env or {}) then
      local whole, message, name = core.run_with_environment(text, core.json_encode(own.env, true))
      if not whole then
         return nil, message, name
      end
      text = whole
   end
   local called = own.protocol or own.properties or own.machine or own.settle or text:find('"code"', 1, true)
   for _, kind in ipairs(specification.KINDS) do
      called = called or own[kind]
   end
   local data = called and core.json_decode(text) -- the core says what is wrong with a malformed text
   local code = type(data) == "table" and recall(text, data.code or {}, own, beside, given) or { run = text }
   local runs, made
   local function replayed(restores)
      if restores then
         warn_all(code.if_restored)
         scope.undo = settings.restore(code.variables, code.restore)
      end
      runs = ownruns.new(code.class, code.properties, nil, code.machine)
      if restores and runs.driver then -- for an exported script
         runs.driver.with_settings = function()
            return finally(settings.restore(code.variables, code.restore))
         end
      end
      local replayer = code.machine and core.cluster_replay_machine or core.cluster_replay_script
      local message, name
      made, message, name = replayer(runs.driver, code.run)
      if not made then
         return arguments.of_file(beside and given or "", nil, message, name)
      end
      return runs:finish(made)
   end
   warn_all(code.warnings)
   local done, why, kind = replayed(code.loaded)
   -- The caller's own variables may count or record what runs do. So they are only touched if that is needed.
   local untouched = code.restore and code.restore[1] and not code.loaded
   local expected = untouched and core.json_decode(code.run).violated or {}
   if untouched and (kind == "failed" or done and #made:_seed_report().violated < #expected) then
      done, why, kind = replayed(true)
   end
   core.warn()
   if kind == "failed" and scope.differs and scope.differs(made) then
      done, why, kind = runs:finish(made)
   end
   return done, done and called and runs or why, kind
end

local function undo_settings(scope)
   if scope.undo then
      scope.undo()
   end
end

local replays = {}

--- For the command line, whose process ends afterwards: the saved settings stay. differs: see `repeated`.
function replays.for_command(path, differs)
   return repeated(path, "replay", {}, { differs = differs })
end

function replays.replay(given, bug, record, named)
   if type(bug) == "table" and named == nil then
      named, bug = bug, nil
   end
   if is_capture(given) then
      arguments.need(not next(named or {}), "%s is for run files: a capture is checked by its protocol's checkers",
         next(named or {}))
      return replay_capture(given, bug, record)
   end
   arguments.need(bug == nil and record == nil, "bug and record are for captures: a run file has its own")
   named = arguments.named(named, "replay", "env", "machine", "properties", "protocol",
      specification.arguments "settle")
   local scope <close> = finally(undo_settings)
   local made, message, name = repeated(given, "replay", named, scope)
   if not made then
      return nil, message, name
   end
   return made
end

--- Runs all trials of shrinking. True; or nil, message, name.
local function try_all(c, runs, progress)
   if runs then -- each trial runs here, because it calls the user's code
      return ownruns.all(c, "_shrink_next", "_shrink_enter", runs, progress)
   end
   debug.setuservalue(c, progress, 2)
   local tries, directives, name = c:_shrink()
   if not tries then
      return nil, directives, name
   end
   progress(tries, directives)
   return true
end

--- progress(tries, directives): how many runs were tried, and how many faults are left. Without it, a terminal shows
--- that. After Ctrl-C, the error's `result` is the smallest run so far.
function replays.shrink(given, progress, named)
   if type(progress) == "table" and named == nil then
      named, progress = progress, nil
   end
   arguments.is(progress or print, "function", "progress of shrink is a function, not a")
   named = arguments.named(named, "shrink", "env", "keep", "machine", "properties", "protocol", "seconds",
      specification.arguments "settle")
   arguments.need(not is_capture(given),
      "a capture cannot be shrunk: a live run cannot be repeated with a smaller plan")
   local scope <close> = finally(undo_settings)
   local c <close>, runs, what = repeated(given, "shrink", named, scope)
   if not c then
      return nil, runs, what
   end
   local done, why
   done, why, what = c:_shrink_keep(named.keep)
   if done and named.seconds then
      done, why, what = c:_shrink_budget(named.seconds)
   end
   if not done then
      return nil, why, what
   end
   local line <close> = not progress and terminal.line()
   local _ <close> = finally(function(_, raised)
      if terminal.is_interrupt(raised) and c:_shrink_stop() and try_all(c, runs, function() end) then
         error(terminal.interrupt(raised, c:_shrunk()))
      end
   end)
   done, why, what = try_all(c, runs, function(tries, directives)
      if progress then
         progress(tries, directives or core.json_decode(c:_shrunk()).shrunk.to)
      elseif line then
         line:show(c:_shrink_progress())
      end
   end)
   if not done then
      return nil, why, what
   end
   return c:_shrunk()
end

return replays
