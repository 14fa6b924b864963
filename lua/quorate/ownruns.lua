--- Runs your own protocol or properties: in this process, one run after another.
local arguments = require "quorate.arguments"
local cluster = require "quorate.cluster"
local core = require "quorate.core"
local machine = require "quorate.machine"
local node = require "quorate.node"
local returns = require "quorate.returns"
local shared = require "quorate.shared"
local running = require "quorate.running"
local specification = require "quorate.specification"
local terminal = require "quorate.terminal"

-- A finished run, as properties see it: first with faults, then healed with a demand for progress, then drained.

local Run = {}
Run.__index = Run

local function run_of(made)
   local driver = debug.getuservalue(made)
   return setmetatable({
      seed = math.tointeger(tonumber(made:status().options.seed)), cluster = made, report = made:_seed_report(),
      driver = driver or {},
   }, Run)
end

--- The state of each honest node that runs, by its id, as `cluster:state` returns it.
function Run:states()
   local states = {}
   for _, n in ipairs(self.cluster:status().nodes) do
      if n.up and self.driver.has_nodes and n.role ~= "byzantine" then
         local own = self.driver[self.cluster:_own(n.node) or 0]
         states[n.node] = own and own.state
      elseif n.up and not self.driver.has_nodes then
         states[n.node] = self.cluster:_inspect(n.node)
      end
   end
   return running.guard(states)
end

--- The events of a kind ("crash", "decide", "state", ..), in order.
function Run:events(kind)
   local trace, found, numbers = self.cluster.trace, {}, {}
   for number, name in pairs(trace.kinds) do
      numbers[name] = number
   end
   arguments.need(numbers[kind], "there is no kind of event '%s'; there are %s", kind,
      table.concat(arguments.names(numbers), ", "))
   local kinds = trace.kind
   for i = 1, #trace do
      if kinds[i] == numbers[kind] then
         found[#found + 1] = trace:event(i)
      end
   end
   return found
end

--- The events of `note(name)` with a name of your own.
function Run:notes(name)
   local found, _, detail, link = {}, node.numbers("note", name)
   for _, event in ipairs(self:events "note") do
      found[#found + 1] = event.detail == detail and event.link == link and event or nil
   end
   return found
end

arguments.guard(Run)

local ownruns = {}

ownruns.WORTH = 5000 -- the shared variables that may be compared for each run

local Runs = {}
Runs.__index = Runs

--- The names of named functions, in order.
function ownruns.names(given)
   for name, judged in pairs(type(given) == "table" and given or { given }) do
      arguments.need(type(name) == "string" and type(judged) == "function",
         "properties are named functions: { conserves = function(run) .. end }")
   end
   return arguments.names(given or {})
end

--- One seed of a campaign over a protocol of your own, to its end. copied: makes a protocol of its own for each node.
--- each: is called after each step.
function ownruns.seed(class, spec, seed, record, copied, each)
   local driver, drawn = node.driver(class, copied), arguments.copy(spec)
   for _, name in ipairs(each and { "start", "on_message", "on_timer", "on_propose", "on_opinion" } or {}) do
      local step = driver[name] or function(number, ...) driver[number][name](driver[number], ...) end
      driver[name] = function(...)
         step(...)
         each()
      end
   end
   drawn.protocol, drawn.grade = "script", nil
   local made, message = cluster.finish(core.cluster_seed(driver, drawn, seed, record))
   return made or arguments.misuse("%s", message)
end

--- Runs of a protocol of your own (nil: of a built-in one), judged by `properties` too. graded: the spec of a campaign
--- that asks about other runs of its seeds. own_machine: nil, or a state machine of your own.
function ownruns.new(class, properties, graded, own_machine)
   arguments.need(not (class and own_machine), "a protocol of your own has no state machine: leave out machine")
   local names, nothing = ownruns.names(properties), {}
   for _, name in ipairs(names) do
      nothing[name] = returns.of_nothing(name, properties[name], class)
   end
   return setmetatable({
      machine = own_machine, driver = class and node.driver(class) or own_machine and machine.driver(own_machine),
      names = names, nothing = nothing,
      functions = properties or {}, graded = graded,
      pristine = graded and node.quietly(shared.copier, class), -- which copies the globals
   }, Runs)
end

--- Takes all runs that `of` gives by its primitive `make` to their end, one after another, and hands each to the
--- primitive `enter`, with what `runs:finish(run)` makes of it. `progress` gets how many there were. True; or nil,
--- message, name.
function ownruns.all(of, make, enter, runs, progress)
   local count = 0
   while true do
      if runs.prepare then
         runs:prepare()
      end
      local run <close>, message, name = of[make](of)
      if not run then
         return message == nil or nil, message, name
      end
      local found, why, what = runs:finish(run)
      if found then
         found, why, what = of[enter](of, run, found)
      end
      if not found then
         return nil, why, what
      end
      count = count + 1
      progress(count)
   end
end

function Runs:prepare()
   if self.driver and self.driver.claims then
      self.driver.claims:begin()
   end
   self.unwatched = not self.graded and self.driver and not self.driver.watch:begin(ownruns.WORTH)
   specification.watch_memory(self.driver, self.graded)
end

--- Takes a run to its end and judges what the core asks about; or nil, message, name.
function Runs:finish(made)
   local done, message, name
   if self.driver then
      self.driver.tracebacks = {}
   end
   if self.graded then
      done, message, name = node.quietly(cluster.finish, made)
   else
      done, message, name = cluster.finish(made)
   end
   if not done then
      return nil, message, name
   end
   if self.driver and not (self.graded or self.unwatched) then -- a grade has `no-sharing` instead
      self.driver.watch:look "nodes"
   end
   if self.driver and not self.graded then
      local watch = self.driver.watch
      watch:shared_variable(not self.has_missed and made)
      self.has_missed = not watch.variable and self.unwatched -- a run may have changed one, and was not tested
   end
   specification.check_memory(self.driver, self.graded)
   local run, asked = run_of(made), {}
   for _, question in ipairs(run.report.asks) do
      asked[question] = true
   end
   for _, property in ipairs(asked.properties and self.names or {}) do
      for _, judged in ipairs(run.report.properties) do -- the same name would hide a built-in verdict
         arguments.need(judged ~= property, "%s is checked already: give the property of your own another name",
            property)
      end
      local what, text = specification.answer(property, self.functions[property], run)
      if (what == core.returned.error or what == core.returned.assertion) and terminal.is_interrupt(text) then
         error(text, 0) -- Ctrl-C is no verdict
      end
      made:_judge_returned(property, what == core.returned.nothing and self.nothing[property] or what, text)
   end
   local difference = asked.determinism and self.differs and self.differs(run.seed, self.graded)
   if difference then -- otherwise the core repeats the seed in this process
      made:_judge("determinism", difference)
   end
   if asked["no-sharing"] then
      local text = "nodes share variables: keep what a node knows in self.state"
      made:_judge("no-sharing", self:shares(run.seed) and text or nil)
   end
   return made
end

--- Whether nodes share data without the network: then a run changes if each node has its own variables.
function Runs:shares(seed)
   local function outcome(class, copied, each)
      local made <close> = ownruns.seed(class, self.graded, seed, false, copied, each)
      local run = run_of(made)
      local plain, states = pcall(function() return core.plain_encode(setmetatable(run:states(), nil), "states") end)
      return { made.hash, plain and states, table.concat(run.report.violated, " ") }
   end
   local first = outcome(self.pristine())
   local function differs(copy)
      local apart = outcome(copy(), copy)
      for i, part in ipairs(first) do
         if apart[i] ~= part and outcome(self.pristine())[i] == part then -- else it always differs
            return true
         end
      end
      return false
   end
   local differed = differs(self.pristine)
   if differed and not self.sharing and self.driver.claims.claims[1] then
      -- An invariant does not know a node's copy of a marker. So copy only the variables that a step changes.
      local class = self.pristine()
      local copy, look = shared.copier(class)
      outcome(class, nil, look)
      differed = differs(copy)
      self.sharing = differed
   end
   return differed
end

return ownruns
