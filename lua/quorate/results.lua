--- Results of calls: tables that print themselves as the core words them. Times are seconds, node ids count from 1.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local slips = require "quorate.slips"

local results = {}

local kinds = {}

--- A result's data: without private fields and handles, and with a null for each number that is not finite.
local function json_of(value)
   if type(value) == "string" then
      return core.json_encode(utf8.len(value) and value or core.shown((value:gsub("\0", "\\u0000"))), true)
   elseif type(value) == "boolean" or type(value) == "number" and math.abs(value + 0.0) < math.huge then
      return core.json_encode(value, true)
   elseif type(value) ~= "table" then
      return "null"
   end
   local parts, names, last = {}, {}, 0
   for name, one in next, value do
      local kept = type(one) ~= "function" and type(one) ~= "userdata" and not tostring(name):find "^_"
      names[#names + 1] = kept and name or nil
      last = math.max(last, math.type(name) == "integer" and name > 0 and name or math.huge)
   end
   if last <= #names + 2 then -- a list; the ends of an interval may be nil
      for i = 1, last do
         parts[i] = json_of(value[i])
      end
      return "[" .. table.concat(parts, ",") .. "]"
   end
   table.sort(names, function(a, b) return tostring(a) < tostring(b) end)
   for i, name in ipairs(names) do
      parts[i] = json_of(tostring(name)) .. ":" .. json_of(value[name])
   end
   return "{" .. table.concat(parts, ",") .. "}"
end

--- The method `to_json` of every result.
function results.to_json(result)
   arguments.is(result, "table", "to_json is called with a colon, as result:to_json(); it got a")
   return json_of(result)
end

--- The method `details` of a report: its text, with the statistics and rows that `print` leaves out.
function results.details(report)
   arguments.need(type(report) == "table" and (getmetatable(report) or {}).kind,
      "details is called with a colon, as result:details()")
   local metatable = getmetatable(report)
   return core.report_details(metatable.kind, metatable.data(report))
end

--- The method `assert_ok` of a result with a verdict. Raises unless the verdict is "ok" and has no caveat.
function results.assert_ok(result)
   arguments.need(not core.slip(false, true, result), "assert_ok is called with a colon, as result:assert_ok()")
   local outcome = result.outcome or core.json_decode(core.report_text("outcome", { parts = { result } }))
   if outcome.failure ~= "" then
      error(("%s\n\n%s"):format(outcome.failure, result), 0)
   end
end

--- A metatable for reports of a kind. Its function `data` returns what the core gets of a report.
function results.printed(kind, data)
   local metatable = slips.answering { kind = kind, data = data or function(report) return report end }
   metatable.__index = { to_json = results.to_json, details = results.details }
   metatable.__tostring = function(report) return core.report_text(kind, metatable.data(report)) end
   return metatable
end

--- The metatable of all reports of a kind.
function results.kind(kind)
   kinds[kind] = kinds[kind] or results.printed(kind)
   return kinds[kind]
end

--- A report as one of that kind; or nil, message, name.
function results.as(kind, report, message, name)
   if not report then
      return nil, message, name
   end
   return setmetatable(report, results.kind(kind))
end

local list = slips.answering {}

function list:__tostring()
   local lines = {}
   for i, report in ipairs(self) do
      lines[i] = tostring(report)
   end
   return #lines > 0 and table.concat(lines, "\n") or "{}"
end

--- The same for each of a list. The list prints its reports, one below the other.
function results.each(kind, reports)
   for _, report in ipairs(reports) do
      results.as(kind, report)
   end
   return setmetatable(reports, list)
end

-- For `quorate run`: the file QUORATE_CHECKS gets a line for each outcome. Checks of one cluster share an id.
local CHECKS <const> = (os.getenv "QUORATE_CHECKS" or ""):match ".+"
local ids, noted = setmetatable({}, { __mode = "k" }), 0

local function note_outcome(owner, outcome)
   noted = noted + 1
   ids[owner] = ids[owner] or ("%p %d"):format(ids, noted) -- workers write to the same file
   local file <close> = assert(io.open(CHECKS, "ab"))
   assert(file:write(json_of { id = ids[owner], outcome = outcome } .. "\n"))
end

--- Gives a report the fields `ok` and `caveats` of its outcome, which the core has decided.
function results.checked(report, cluster)
   if CHECKS then
      note_outcome(cluster or report, report.outcome)
   end
   report.ok, report.caveats = report.outcome.ok, results.each("text", report.outcome.caveats)
   return report
end

for _, kind in ipairs { "campaign", "exploration", "property" } do
   results.kind(kind).__index.assert_ok = results.assert_ok
end
results.kind "property".__index.caveats = {}

local ITEMS_SHOWN <const> = 100

local function key_order(a, b)
   if math.type(a) and math.type(b) then
      return a < b
   end
   return type(a) .. tostring(a) < type(b) .. tostring(b)
end

--- A table as Lua writes it. above: the tables that contain it. keyed: a list shows its keys too.
local function contents(values, above, keyed)
   local keys, parts = {}, {}
   for key in next, values do
      keys[#keys + 1] = key
   end
   table.sort(keys, key_order)
   above[values] = true
   for i = 1, keyed and #keys or math.min(#keys, ITEMS_SHOWN) do
      local key, value = keys[i], values[keys[i]]
      local is_data = type(value) == "table" and not (core.metatable(value) or {}).__tostring
      local text = above[value] and "{..}" or is_data and contents(value, above)
         or (type(value) == "string" and "%q" or "%s"):format(value)
      keyed = keyed or key ~= i
      parts[i] = keyed and (type(key) == "string" and "%s = %s" or "[%s] = %s"):format(key, text) or text
   end
   above[values] = nil
   parts[#parts + 1] = #parts < #keys and ("... (%d in all)"):format(#keys) or nil
   return parts[1] and "{ " .. table.concat(parts, ", ") .. " }" or "{}"
end

--- The `__tostring` of a table whose keys matter, even if they are 1, 2, 3.
function results.fields(values)
   return contents(values, {}, true)
end

function core.Printable.__tostring(values)
   return contents(values, {})
end

--- True where a call has done its work; or nil, message, name.
function results.done(value, message, name)
   if value then
      return true
   end
   return nil, message, name
end

--- Applies `convert` to a value, if there is one.
function results.through(convert, value, message, name)
   if not value then
      return nil, message, name
   end
   return convert(value)
end

results.kind "committed".data = function(report)
   local shown = arguments.copy(report)
   shown.answer = core.shown((report.answer:gsub("\0", "\\u0000"))) -- which may be any bytes
   return shown
end

--- An operation that was executed, whatever its answer; or nil, message, name.
function results.committed(result)
   local status = result.status
   if status ~= "ok" and status ~= "cas-mismatch" and status ~= "not-found" then
      return nil, result.message, status
   end
   result.message = nil
   return results.as("committed", result)
end

--- The number with its noun: "1 node", "2 nodes".
function results.counted(count, noun)
   return ("%d %s%s"):format(count, noun, count == 1 and "" or "s")
end

--- The outcome of an election; or nil, message, name.
function results.elected(result, crashed)
   if result.status ~= "ok" then
      return nil, result.message, result.status
   end
   return results.as("elected",
      { leader = result.leader, epoch = result.term, latency = result.latency, node = result.node, crashed = crashed })
end

--- Why a property is violated, from the object `explained` of a report; nil if the report has no such object.
function results.explanation(name, explained)
   if not explained then
      return nil
   end
   local copy = arguments.copy(explained)
   copy.property, copy.text = name, copy.text:gsub("%s+$", "")
   for _, moment in ipairs { "event", "against", "act" } do
      results.as("text", copy[moment])
   end
   return results.as("text", copy)
end

function results.balance(report)
   report.svg = core.report_text("balance-picture", report)
   return results.as("balance", report)
end

local fields <const> = { votes = "vote", states = "state", blocked = "blocked" }

--- What the participants say, by their nodes.
results.kind "transaction".__index = function(transaction, key)
   local field, found = fields[key], {}
   for _, p in ipairs(field and transaction.participants or {}) do
      found[p.node] = p[field] ~= 0 and p[field] or nil
   end
   return field and core.printable(found) or key == "to_json" and results.to_json or nil
end

local Check = { to_json = results.to_json, details = results.details, assert_ok = results.assert_ok }

--- Default: the property that a replay's bug is known for, otherwise the first violated one.
function Check:explain(name)
   local found, least
   for _, p in ipairs(self.violations) do
      local known = name == nil and p.explained and p.explained.act
      local order = (p.time or 0) + (known and 0 or math.maxinteger)
      if (name == nil or p.name == name) and (not found or order < least) then
         found, least = p, order
      end
   end
   return found and results.explanation(found.name, found.explained)
end

arguments.guard(Check)

--- A property by its name.
results.kind "check".__index = function(check, key)
   for _, p in ipairs(rawget(check, "properties")) do
      if p.name == key then
         return p
      end
   end
   return Check[key]
end

function results.check(report, cluster)
   report.verdicts, report.violations = {}, {}
   for _, p in ipairs(results.each("property", report.properties)) do
      report.verdicts[p.name] = p.verdict
      report.violations[#report.violations + 1] = p.verdict == "violated" and p or nil
   end
   return results.as("check", results.checked(report, cluster))
end

return results
