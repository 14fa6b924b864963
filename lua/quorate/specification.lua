--- What must hold in a user's protocol: collects the functions, and calls them for the core. A claim is one function of
--- `invariants`, `eventually` or `sometimes` (docs/guides/specification.md).
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local fields = require "quorate.fields"

local specification = { KINDS = { "invariants", "eventually", "sometimes" } }

-- Bytes of nodes that may be compared to see that claims change nothing: in a run, and more with each call.
local COMPARED_FIRST <const>, COMPARED_EACH <const> = 1 << 20, 1024

--- The arguments that a protocol carries. They are not in its table: a search takes a change in anything that the table
--- refers to for shared state.
specification.given = setmetatable({}, { __mode = "k" })

local function place_of(f)
   local info = debug.getinfo(f, "S")
   return ("%s:%d"):format(info.short_src, info.linedefined)
end

--- A method is the protocol's own, and no specification.
local function declared(class, name)
   local value = class[name]
   local method = type(value) == "function" and (name == "settle" or name == "deadlock"
      or debug.getlocal(value, 1) == "self")
   if not method then
      return value
   elseif name ~= "settle" and name ~= "deadlock" then
      io.stderr:write(("quorate: warning: %s takes self, so it is not judged; let it take the nodes (%s)\n")
         :format(name, place_of(value)))
   end
end

--- Functions by their names. One function alone has the name of its kind.
function specification.named(kind, given)
   if type(given) == "function" and kind ~= "invariants" then
      return { [kind] = given }
   end
   for name, one in pairs(type(given) == "table" and given or { given }) do
      arguments.need(type(name) == "string" and type(one) == "function",
         "%s are named functions, { safe = function(nodes) .. end }, but %s is %s", kind,
         type(name) == "string" and name or "one", type(one) == "function" and "without a name" or "a " .. type(one))
   end
   return given or {}
end

--- In the order of KINDS, and then of their names. An argument replaces a declared function of the same name.
local function claims_of(class)
   local claims, taken, given = {}, {}, specification.given[class] or {}
   for _, kind in ipairs(specification.KINDS) do
      local all = arguments.copy(specification.named(kind, declared(class, kind)))
      for name, one in pairs(given[kind] or {}) do
         all[name] = one
      end
      for _, key in ipairs(arguments.names(all)) do
         local name = key:gsub("_", "-")
         name = taken[name] and kind .. "-" .. name or name
         claims[#claims + 1], taken[name] = { kind = kind, name = name, call = all[key] }, true
      end
   end
   return claims
end

local RETURNED <const> = core.returned

--- Tells an assertion, which says that a claim is false, from a mistake in its function.
local function caught(why)
   local raiser = debug.getinfo(2, "f").func
   return { text = tostring(why), meant = raiser == assert or raiser == error }
end

local function described(name, f, done, ...)
   local answer, message = ...
   if answer == true then
      return RETURNED["true"], ""
   elseif not done then
      return answer.meant and RETURNED.assertion or RETURNED.error,
         answer.meant and answer.text or ("%s() raised %s"):format(name, answer.text)
   elseif answer == false or answer == nil and type(message) == "string" then
      return RETURNED["false"], type(message) == "string" and message or ""
   elseif answer == nil then -- `return a and b` gives a nil; a function that just ends gives no value
      return select("#", ...) == 0 and RETURNED.nothing or RETURNED["none-passed"], ""
   elseif type(answer) == "string" then
      return RETURNED.text, answer
   elseif type(answer) == "function" or type(answer) == "thread" then
      return RETURNED.generator, place_of(f)
   elseif type(answer) == "table" and rawlen(answer) == 2 and rawget(answer, 1) == false then
      return RETURNED.pair, place_of(f)
   end
   return RETURNED.truthy, tostring(answer)
end

--- Calls a user's function. Returns what it has returned, as a number of core.returned and a text. The core decides
--- what that means (docs/reference/answers.md).
function specification.answer(name, f, argument)
   return described(name, f, xpcall(f, caught, argument))
end

local Specification = {}
Specification.__index = Specification

--- The claims of a protocol, for the runs or the search of one call. known: as for fields.whole.
function specification.new(class, known)
   local self, names = setmetatable({ claims = claims_of(class), known = known }, Specification), { places = {} }
   for _, claim in ipairs(self.claims) do
      names.places[claim.name] = place_of(claim.call)
      names[claim.kind] = names[claim.kind] or {}
      table.insert(names[claim.kind], claim.name)
   end
   local given = specification.given[class] or {}
   local settle = given.settle or declared(class, "settle")
   names.settle = settle and core.to_ns(settle, "settle") .. "ns"
   names.deadlock = given.deadlock
   if given.deadlock == nil then
      names.deadlock = declared(class, "deadlock")
   end
   names.affirms = arguments.names(given.affirms or {})
   self.json = core.json_encode(names, true)
   self:begin()
   return self
end

--- Prepares for a run. Its verdicts must not depend on earlier runs.
function Specification:begin()
   self.credit = COMPARED_FIRST
end

--- Text that differs if the node has changed. Plain data is much faster than a form.
function Specification:look(node)
   local plain, bytes = pcall(core.plain_encode, arguments.copy(node), "a node")
   return plain and bytes or fields.whole(node, self.known, true)
end

--- What the claim of that number returns for these nodes, as `answer`. Raises an error if it changes them.
function Specification:judge(number, nodes)
   local claim, before = self.claims[number + 1], {}
   self.credit = self.credit + COMPARED_EACH
   for id, node in pairs(self.credit > 0 and nodes or {}) do
      before[id] = self:look(node)
      self.credit = self.credit - #before[id]
   end
   local what, text = specification.answer(claim.name, claim.call, arguments.copy(nodes))
   for _, id in ipairs(arguments.names(before)) do
      if self:look(nodes[id]) ~= before[id] then
         error(("%s() changes n%d, but may only read the nodes (%s)"):format(claim.name, id, place_of(claim.call)), 0)
      end
   end
   return what, text
end

return specification
