--- Campaigns run thousands of seeds on all cores, inside C, and judge each run. And what else runs many clusters:
--- comparisons and benchmarks.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local machine = require "quorate.machine"
local node = require "quorate.node"
local owncode = require "quorate.owncode"
local ownruns = require "quorate.ownruns"
local plan = require "quorate.plan"
local reachable = require "quorate.reachable"
local results = require "quorate.results"
local terminal = require "quorate.terminal"
local unheard = require "quorate.unheard"
local workers = require "quorate.workers"

--- Without the rows and runs, of which there may be very many.
results.kind "campaign".data = function(result)
   local report = arguments.copy(result)
   report.rows = nil
   for _, name in ipairs { "violations", "stuck" } do
      report[name] = {}
      for i, entry in ipairs(result[name]) do
         report[name][i] = arguments.copy(entry)
         report[name][i].run = nil
      end
   end
   return report
end

local campaign = {}

--- A function that tells the user's function the progress. If that returns false, so does it, and `made` ends early.
function campaign.teller(made, progress, total)
   arguments.need(type(progress) ~= "table" or getmetatable(progress),
      "all named arguments go into the first table; the second argument is a function that is told the progress")
   return function(done, of)
      if progress and progress(done, of or total) == false then
         made:_stop()
         return false
      end
   end
end

--- A value to close. After Ctrl-C, the error prints what `result_of` makes of `made`, and has it as its field `result`.
function campaign.keeper(made, result_of)
   return setmetatable({}, { __close = function(_, raised)
      if terminal.is_interrupt(raised) and made:_stop() then
         local so_far = result_of(made)
         error(terminal.interrupt(raised .. "\n" .. tostring(so_far), so_far))
      end
   end })
end

--- Runs a campaign or a sweep to its end. runs: of the user's own code, see ownruns.all; there are `total`.
function campaign.finish(made, progress, runs, total)
   local teller = campaign.teller(made, progress, total)
   local function tell(done, of)
      teller(done, of)
   end
   if runs then
      return ownruns.all(made, "_next", "_enter", runs, tell)
   end
   debug.setuservalue(made, tell, 2)
   local done, of, name = made:_run()
   if done then
      tell(done, of)
   end
   return done, of, name
end

--- Lists of an option's values, as the core reads them.
function campaign.texts(given)
   local lists = {}
   for name, values in pairs(given) do
      lists[name] = {}
      local is_list = type(values) == "table" and (values[1] ~= nil or not next(values))
      for i, one in ipairs(is_list and arguments.whole_list(name, values) or { values }) do
         lists[name][i] = core.option(name, one)
      end
   end
   return next(lists) and lists or nil
end

--- The core knows only options, so it cannot say that "duration" means the argument `time`.
local function check_name(name, known)
   if arguments.hint("", name, known) == "" then
      return
   end
   local options = {}
   for _, protocol in ipairs(core.protocols()) do
      for _, option in ipairs(core.options(protocol.name)) do
         options[option.name] = true
      end
   end
   if not options[name] then
      local hint = arguments.hint("", name, known, options)
      core.raise(core.format("there is no option '%s'%s", name, hint), hint ~= "")
   end
end

--- The names in one of the core's tables of arguments that users give. Options of clusters are given beside them.
function campaign.known(section)
   local known = {}
   for _, row in ipairs(core.arguments()) do
      if row.section == section and not row.internal and row.name ~= "options" then
         known[row.name] = true
      end
   end
   return known
end

--- What a spec takes as it is, by names that are true in `known`; options of clusters are all others that it lacks.
--- lists: the core judges an option that is a list.
function campaign.spec(given, known, lists)
   local spec, options = {}, {}
   for name, value in pairs(given) do
      if known[name] then
         spec[name] = value
      elseif known[name] == nil and type(name) == "string" then
         check_name(name, known)
         local is_list = lists and type(value) == "table" and value[1] ~= nil
         options[name] = is_list and campaign.texts { [name] = value }[name] or core.option(name, value)
      end
   end
   spec.options = next(options) and options or nil
   return spec
end

local function spec_of(given)
   arguments.is(given, "table nil",
      "campaign takes its arguments by name, { protocol = \"raft\", seeds = 1000 }, not a")
   local spec, options = arguments.with_protocol(given), arguments.copy(given and given.options)
   options.machine, spec.machine = spec.machine or options.machine, nil
   local own_machine = machine.take(options)
   spec.protocol, spec.seeds = spec.protocol or "raft", spec.seeds or not spec.seconds and 1000 or nil
   spec.plan, spec.options = spec.plan and plan.data(spec.plan, true), campaign.texts(options)
   return spec, own_machine
end

local function start(spec, own)
   if own then
      return (own.machine and core.campaign_new_machine or core.campaign_new_script)(own.driver, spec)
   end
   return core.campaign(spec)
end

--- The specification for the core; and the runs of the user's code, if there is any.
local function prepare(given)
   local spec, own_machine = spec_of(given)
   local own
   local class = type(spec.protocol) == "table" and spec.protocol or nil
   local byzantine = spec.byzantine
   spec.byzantine = nil
   local specified = node.specified(node.mixed(class, byzantine), spec)
   if class or spec.properties or byzantine or own_machine then
      own = ownruns.new(specified, spec.properties, spec.grade and spec, own_machine)
      spec.protocol, spec.properties = class and own.driver.name or spec.protocol, nil
      if spec.grade then
         own.differs, spec.differs = spec.differs, nil
      elseif class then
         unheard.refuse(own.driver)
      end
      spec.reach = class and reachable(class)
      spec.code = not spec.grade and owncode.code(class, own.names, own.functions, byzantine, own_machine, specified)
         or nil
   end
   return spec, own
end

--- Runs the seeds in this process, and tells the core of a variable that the nodes share.
local function run_here(made, progress, own, seeds)
   local done, message, name = campaign.finish(made, progress, own, seeds)
   local watch = done and own and not own.graded and own.driver and own.driver.watch
   if watch then
      watch:catch_up()
   end
   if watch and (own.has_missed or watch.is_blamed) and watch:shared_variable() then
      made:_shares(watch.variable)
   end
   return done, message, name
end

--- What a worker returns: the results of its seeds, as text.
function campaign.part(given, task)
   local spec, own = prepare(given)
   for name, value in pairs(task) do
      spec[name] = value
   end
   local made <close>, message, name = start(spec, own)
   if not made then
      return nil, message, name
   end
   return results.through(function() return made:_part() end, run_here(made, nil, own, spec.seeds))
end

local function run_seeds(made, given, spec, own, progress)
   local sent = arguments.copy(given)
   sent.plan = spec.plan
   local pool <close> = own and not spec.grade and workers.pool("quorate.campaign", sent)
   if pool then
      return workers.run(made, "quorate.campaign", sent, pool, campaign.teller(made, progress, spec.seeds))
   end
   return run_here(made, progress, own, spec.seeds)
end

local function result_of(made)
   local report = core.json_decode(made:_report())
   report.rows = made:_rows()
   results.each("violation", report.violations)
   return results.as("campaign", results.checked(report))
end

function campaign.run(given, progress)
   local spec, own = prepare(given)
   local made <close>, message, name = start(spec, own)
   if not made then
      return nil, message, name
   end
   local _ <close> = campaign.keeper(made, result_of)
   local done, why, what = run_seeds(made, given, spec, own, progress)
   if not done then
      return nil, why, what
   end
   return result_of(made)
end

--- For `quorate campaign`: returns the report as JSON; after Ctrl-C, that of the seeds so far. The file has the
--- arguments as JSON, in which a custom protocol and each property is { file, name }.
function campaign.for_command(path)
   local given = core.json_decode(assert(arguments.read_file(path)))
   given.properties = owncode.load_functions(given.properties, "properties")
   given.protocol = type(given.protocol) == "table" and owncode.load(given.protocol, "table") or given.protocol
   local spec, own = prepare(given)
   local made <close> = assert(start(spec, own))
   local ran, done, why = pcall(run_seeds, made, given, spec, own)
   if not ran and terminal.is_interrupt(done) then
      made:_stop()
   elseif not (ran and done) then
      error(why or done, 0)
   end
   return made:_report()
end

function campaign.run_file(given, seed)
   local spec, own = prepare(given)
   if not own then
      return core.campaign_run_file(spec, seed)
   end
   spec.save = nil
   local made <close>, message, name = start(spec, own)
   return results.through(function() return made:_seed_file(seed) end, made, message, name)
end

function campaign.bench(benchmark)
   local made <close>, message, name = core.bench(benchmark or "sim")
   if not made then
      return nil, message, name
   end
   return results.through(function() return made:_report().results end, made:_run())
end

--- One report for each protocol, in the given order. Prints as a table with one column for each protocol.
function campaign.compare(given)
   arguments.is(given, "table", "compare takes a list of protocols, { \"raft\", \"paxos\" }, not a")
   arguments.need(#given > 0, "a comparison needs at least one protocol")
   local known = campaign.known "comparison"
   known.protocol, known.plan = nil, false
   given = arguments.copy(given)
   local own = machine.take(given)
   local driver = own and machine.driver(own)
   local spec, result = campaign.spec(given, known), {}
   spec.plan = given.plan and plan.data(given.plan)
   spec.among = table.move(given, 1, #given, 1, {})
   for _, protocol in ipairs(given) do
      arguments.need(type(protocol) ~= "table", "compare takes only the names of built-in protocols; for your own, use "
         .. "q.sweep { over = { protocol = { a = A, b = B } }, workload = {}, measure = { \"messages\" } }")
   end
   for i, protocol in ipairs(given) do
      spec.protocol = protocol
      local report, message, name = core.compare_machine(driver, spec)
      if not report then
         return nil, message, name
      end
      result[i] = report
   end
   return results.as("comparison", result)
end

return campaign
