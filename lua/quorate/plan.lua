--- Plans of faults: data, saved as JSON, built by hand or drawn from a seed; the same in every runtime.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local results = require "quorate.results"

local plan = {}

local Plan = {} -- an immutable list of directives; every verb returns a longer plan

--- One directive as the core reads it.
function plan.directive(verb, fields)
   local directive = arguments.copy(fields)
   directive["do"] = verb
   return directive
end

local metatable = { __index = Plan, __name = "quorate.plan" }

local MOST <const> = 65536 -- directives of a plan; the core refuses more

--- A plan is the first `count` directives of its list. A longer plan shares the list with the one it was made from,
--- unless another has already extended it: so a step costs the same at any length.
local function keep(directives)
   local last = 0
   for _, directive in ipairs(directives) do
      last = math.max(last, directive.id)
   end
   return setmetatable({ directives = directives, count = #directives, last = last }, metatable)
end

local function adopt(text)
   return keep(core.json_decode(text).directives)
end

local function own(self, apart)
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

local function longer(self, when, time, verb, fields)
   arguments.is(fields, "table nil", "a directive's fields are a table, { node = 1 }, not a")
   local directive = plan.directive(verb, fields)
   directive[when] = time
   if self.count < MOST and not directive.id then
      directive.id = self.last + 1
      local text = canonical { directive }
      if text then
         local directives = own(self)
         directives[self.count + 1] = core.json_decode(text).directives[1]
         return setmetatable({ directives = directives, count = self.count + 1, last = self.last + 1 }, metatable)
      end
      directive.id = nil
   end
   local whole = own(self, true)
   whole[#whole + 1] = directive
   return sound(canonical(whole)) -- if this is refused, the error gives the position in the whole plan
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

function metatable.__len(self)
   return self.count
end

function metatable.__concat(a, b)
   local directives = own(a, true)
   for _, directive in b:each() do
      directive.id = nil
      directives[#directives + 1] = directive
   end
   return sound(canonical(directives))
end

function metatable.__eq(a, b)
   return a:to_json() == b:to_json()
end

metatable.__tostring = Plan.to_json

function plan.new(directives)
   arguments.is(directives, "table nil", "a plan is made from a list of directives, not from a")
   return sound(canonical(directives and directives.directives or directives or {}))
end

function plan.from_json(text, nodes)
   return results.through(adopt, core.plan_canonical(text, nodes))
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
      return given:to_json()
   end
   return type(given) == "table" and plan.new(given):to_json() or given
end

--- The same as a table, for calls that take a plan among other things. Raises an error for anything else.
function plan.data(given)
   arguments.is(given, "string table", "a plan is a quorate.plan, its JSON text or a list of directives, not a")
   return { directives = sound(core.plan_canonical(plan.text(given))).directives }
end

return plan
