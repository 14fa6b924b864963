--- Plans of faults: data, saved as JSON, built by hand or drawn from a seed; the same in every runtime.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local results = require "quorate.results"
local slips = require "quorate.slips"

local plan = {}

local Plan = {} -- an immutable list of directives; every verb returns a longer plan

local takes_distribution = {} -- by verb: its first value may be a table with a name, such as { uniform = { a, b } }
for _, verb in ipairs(core.verbs()) do
   takes_distribution[verb.verb] = verb.fields[1] and verb.fields[1].type == "delay"
end

--- The JSON of the directive that a user's call means: values by place, then a table of named ones. cluster: nil for a
--- plan. Warns of likely mistakes.
function plan.typed(cluster, verb, ...)
   local given, count = { ... }, select("#", ...)
   for i = 1, count do
      given[i] = type(given[i]) == "table" and rawget(given[i], "up") ~= nil and given[i].node or given[i] -- a status
   end
   local last = given[count]
   local named = type(last) == "table" and rawget(last, 1) == nil and not rawget(last, "_directive_id")
      and not rawget(last, "says") -- a row of under_way
      and (count > 1 or not takes_distribution[verb] or last.delay ~= nil)
   local call = arguments.copy(named and last or nil)
   if named then
      given[count], count = nil, count - 1
   end
   call["do"], call.given = verb, count > 0 and given or nil
   local text, message = core.call_directive(call, cluster)
   arguments.need(text, "%s", message)
   core.warn()
   return text
end

local metatable = { __index = setmetatable(Plan, { __index = arguments.hinting "plan" }), __name = "quorate.plan" }

-- Each plan that a verb has returned and that was not used yet, with the plan from which it was made. `unused` of that
-- plan counts these, also after they are collected.
local made_from = setmetatable({}, { __mode = "k" })

local function use(self)
   if made_from[self] then
      made_from[self].unused, made_from[self] = made_from[self].unused - 1, nil
   end
end

--- Raises an error if a plan that was made from this one is gone unused: its directive was probably meant for this one.
local function refuse_lost(self)
   local lost = self.unused
   if lost > 0 then
      collectgarbage()
      for _, shorter in pairs(made_from) do
         lost = lost - (rawequal(shorter, self) and 1 or 0)
      end
   end
   arguments.need(lost <= 0, "a step of this plan was lost: a plan never changes, so write plan = plan:at(..)")
end

local MOST <const> = 65536 -- directives of a plan; the core refuses more

--- A plan is the first `count` directives of its list. A longer plan shares the list with the one it was made from,
--- unless another has already extended it: so a step costs the same at any length.
--- named: words such as "n1" that have become numbers, and whether they were typed; a host may be named so.
local function keep(directives)
   local last = 0
   for _, directive in ipairs(directives) do
      last = math.max(last, directive.id)
   end
   local made = { directives = directives, count = #directives, last = last, unused = 0, named = false }
   return setmetatable(made, metatable)
end

--- given: directives, or the text of a stored plan. ...: the words of other plans.
local function named_in(given, ...)
   local named, typed = {}, type(given) ~= "string"
   for word in (typed and core.json_encode(given) or given):gmatch '"([nN]%d+)"' do
      named[word] = typed
   end
   for _, other in ipairs { ... } do
      for word, was_typed in pairs(other or {}) do
         named[word] = named[word] or was_typed
      end
   end
   return next(named) and named or false
end

local function adopt(text)
   return keep(core.json_decode(text).directives)
end

local function own(self, apart)
   use(self)
   local whole = not apart and self.count == #self.directives
   return whole and self.directives or table.move(self.directives, 1, self.count, 1, {})
end

local function canonical(directives)
   return core.plan_canonical { directives = directives }
end

--- What the core made of a plan that the script itself wrote: if that is malformed, it is misuse.
local function sound(text, message)
   arguments.need(text, "%s", message)
   return adopt(text)
end

local function made_of(directives, ...)
   local made = sound(canonical(directives))
   made.named = named_in(directives, ...)
   return made
end

local function extended(self, directive)
   if self.count < MOST and not directive.id then
      directive.id = self.last + 1
      local text = canonical { directive }
      if text then
         local directives, added = own(self), core.json_decode(text).directives -- one for each node of a list
         table.move(added, 1, #added, self.count + 1, directives)
         local made = { directives = directives, count = self.count + #added, last = self.last + #added, unused = 0 }
         made.named = named_in(directive, self.named)
         made_from[made], self.unused = self, self.unused + 1
         return setmetatable(made, metatable)
      end
      directive.id = nil
   end
   local whole = own(self, true)
   whole[#whole + 1] = directive
   return made_of(whole, self.named) -- an error gives the position in the whole plan
end

local function longer(self, when, time, verb, fields)
   arguments.is(fields, "table nil", "a directive's fields are a table, { node = 1 }, not a")
   local directive = core.json_decode(plan.typed(nil, verb, fields or {}))
   directive[when] = time
   return extended(self, directive)
end

-- The faults of a cluster, with the same arguments. Without a time, a fault begins with the plan.
for _, verb in ipairs(core.verbs()) do
   if verb.method then
      Plan[verb.method] = function(self, ...)
         local d = core.json_decode(plan.typed(nil, verb.method, ...))
         d.at = d.at or not (d.after or d.every or d.during or d.on) and 0 or nil
         return extended(self, d)
      end
   end
end

for _, when in ipairs { "at", "after", "every" } do
   Plan[when] = function(self, time, verb, fields) return longer(self, when, time, verb, fields) end
end

function Plan:during(begin, finish, verb, fields)
   return longer(self, "during", { begin, finish }, verb, fields)
end

function Plan:to_json()
   return (canonical(own(self)):gsub("\n$", ""))
end

function Plan:save(path)
   return arguments.write_file(path, self:to_json() .. "\n")
end

function Plan:each()
   return ipairs(core.json_decode(self:to_json()).directives)
end

arguments.guard(Plan, "plan")

function metatable.__len(self)
   return self.count
end

function metatable.__concat(a, b)
   if getmetatable(a) ~= getmetatable(b) then
      slips.concatenated()
   end
   local directives = own(a, true)
   for _, directive in b:each() do
      directive.id = nil
      directives[#directives + 1] = directive
   end
   return made_of(directives, a.named, b.named)
end

function metatable.__eq(a, b)
   return a:to_json() == b:to_json()
end

metatable.__tostring = Plan.to_json
slips.answering(metatable)

function plan.new(directives)
   arguments.is(directives, "table nil", "a plan is made from a list of directives, not from a")
   return made_of(directives and directives.directives or directives or {})
end

function plan.from_json(text, nodes)
   return results.through(function(read)
      local made = adopt(read)
      made.named = named_in(text)
      return made
   end, core.plan_canonical(text, nodes))
end

function plan.load(path)
   return arguments.of_file(path, results.through(plan.from_json, core.file_text(path)))
end

function plan.draw(named)
   named = arguments.named(named, "plan.draw", "duration", "nodes", "protocol", "seed")
   local duration, seed = core.to_ns(named.duration or 10.0, "a duration"), named.seed or 1
   if type(named.protocol) == "table" then
      local c <close> = require "quorate.cluster".new { protocol = named.protocol, nodes = named.nodes or 5 }
      return keep(c:_draw(seed, duration).directives)
   end
   return adopt(core.plan_draw(named.protocol or "raft", named.nodes or 5, seed, duration))
end

function plan.random(named)
   arguments.is(named, "table", "plan.random takes a table, { mttf = 10, mttr = 1 }, not a")
   return sound(core.plan_random(named))
end

--- The JSON of a plan, of a list of directives, or of text.
function plan.text(given)
   if getmetatable(given) == metatable then
      refuse_lost(given)
      return given.named and core.json_encode { directives = own(given), named = given.named } or given:to_json()
   end
   return type(given) == "table" and plan.text(plan.new(given)) or given
end

--- The same as a table, for calls that take a plan among other things. Raises an error for anything else.
--- warns: it also has the field for a warning, which a stored sweep must not gain.
function plan.data(given, warns)
   arguments.is(given, "string table", "a plan is a quorate.plan, its JSON text or a list of directives, not a")
   local text = plan.text(given)
   local directives = sound(core.plan_canonical(text)).directives
   return { directives = directives, named = warns and named_in(text, core.json_decode(text).named or false) or nil }
end

return plan
