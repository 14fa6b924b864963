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

--- Whether the function calls assert, and so may return nothing where it holds.
local function asserts(f)
   return debug.getinfo(f, "S").what == "C" or string.dump(f, true):find("assert", 1, true) ~= nil
end

--- For xpcall. Tells an assertion, which says that a claim is false, from a mistake in its function.
function specification.caught(why)
   local raiser = debug.getinfo(2, "f").func
   return { text = tostring(why), meant = raiser == assert or raiser == error }
end

local Specification = {}
Specification.__index = Specification

--- The claims of a protocol, for the runs or the search of one call. known: as for fields.whole.
function specification.new(class, known)
   local self, names = setmetatable({ claims = claims_of(class), known = known }, Specification), {}
   for _, claim in ipairs(self.claims) do
      claim.asserts = asserts(claim.call)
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
   self.json, self.affirms = core.json_encode(names, true), given.affirms or {}
   self:begin()
   return self
end

--- Prepares for a run. Its verdicts must not depend on earlier runs.
function Specification:begin()
   self.credit = COMPARED_FIRST
   for _, claim in ipairs(self.claims) do
      claim.affirms = self.affirms[claim.name]
      claim.affirmed, claim.passed_nil = claim.affirms, false
   end
end

--- The invariants that have returned both nil and true, by their names; nil if there is no new one.
function Specification:wavering()
   local found
   for _, claim in ipairs(self.claims) do
      if claim.affirmed and claim.passed_nil and not claim.affirms then
         found = found or arguments.copy(self.affirms)
         found[claim.name] = true
      end
   end
   return found
end

--- `a and b` is nil where b is, so nil violates an invariant that returns true for other states. One that only asserts
--- never does.
local function invariant_says(claim, answer)
   if answer ~= nil and answer ~= true then
      return answer and tostring(answer) or "it does not hold"
   end
   claim.affirmed = claim.affirmed or answer == true
   claim.passed_nil = claim.passed_nil or answer == nil
   local wrong = claim.affirmed and (answer == nil or claim.passed_nil and not claim.affirms)
   return wrong and "it returns nil, and true for other states" or nil
end

--- Why a claim is false, or nil; and whether the function itself is wrong.
local function call(claim, nodes)
   local done, answer, message = xpcall(claim.call, specification.caught, nodes)
   if not done and answer.meant then
      return answer.text
   elseif not done then -- `eventually` need not make sense in every state. If the error stays, it is the reason.
      return ("%s() raised %s"):format(claim.name, answer.text), claim.kind ~= "eventually"
   elseif type(answer) == "string" or (not answer and type(message) == "string") then
      return answer or message
   elseif claim.kind == "invariants" then
      return invariant_says(claim, answer)
   elseif answer == nil then
      return not claim.asserts and "it returns nil, not true" or nil
   end
   return not answer and "it does not hold" or nil
end

--- Text that differs if the node has changed. Plain data is much faster than a form.
function Specification:look(node)
   local plain, bytes = pcall(core.plain_encode, arguments.copy(node), "a node")
   return plain and bytes or fields.whole(node, self.known, true)
end

--- Why the claim of that number is false for these nodes, or nil. Raises an error if its function is wrong.
function Specification:judge(number, nodes)
   local claim, before = self.claims[number + 1], {}
   self.credit = self.credit + COMPARED_EACH
   for id, node in pairs(self.credit > 0 and nodes or {}) do
      before[id] = self:look(node)
      self.credit = self.credit - #before[id]
   end
   local why, failed = call(claim, arguments.copy(nodes))
   for _, id in ipairs(arguments.names(before)) do
      if self:look(nodes[id]) ~= before[id] then
         error(("%s() changes n%d, but may only read the nodes (%s)"):format(claim.name, id, place_of(claim.call)), 0)
      end
   end
   return failed and error(why, 0) or why
end

return specification
