--- Finds a name in a user's protocol that Quorate never calls or reads. Such a protocol would pass another experiment
--- than its author's. In doubt, a name is accepted.
local arguments = require "quorate.arguments"
local bytecode = require "quorate.bytecode"
local core = require "quorate.core"
local node = require "quorate.node"
local requests = require "quorate.requests"
local specification = require "quorate.specification"

local unheard = {}

local DECLARED <const> = {
   "invariants", "eventually", "sometimes", "must_reach", "leads_to", "settle", "deadlock", "judged_by", "fault_model",
   "symmetric",
}
local OTHERWISE <const> = ". Quorate calls on_start (also after a restart), on_message, on_timer and on_propose: "
   .. "call it from one of them, or take it out"

--- The protocol, and the tables from which it inherits.
local function lineage(class)
   local all, seen = {}, { [core.Node] = true }
   while type(class) == "table" and not seen[class] do
      all[#all + 1], seen[class] = class, true
      class = type(getmetatable(class)) == "table" and getmetatable(class).__index
   end
   return all
end

--- Returns a function that says whether a word occurs in a protocol's functions and claims, or in the functions and
--- tables of their files that they name.
local function words_of(class)
   local tables = lineage(class)
   local words, seen, files, names = {}, { [_G] = true }, {}, {}
   local function add(value, depth)
      words[#words + 1] = type(value) == "string" and value or depth > 0 and names[value] or nil
      if seen[value] then
         return
      elseif type(value) == "table" and depth < 3 then
         seen[value] = true
         for _, part in next, value do
            add(part, depth + 1)
         end
      elseif type(value) == "function" and files[debug.getinfo(value, "S").source] then
         local strings = bytecode.read(value).strings
         seen[value] = true
         for word in pairs(strings) do
            words[#words + 1] = word
         end
         for i = 1, debug.getinfo(value, "u").nups do
            local name, outer = debug.getupvalue(value, i)
            for word in pairs(name == "_ENV" and strings or {}) do
               add(rawget(outer, word), 0)
            end
            add(name ~= "_ENV" and outer or nil, 0)
         end
      end
   end
   for _, one in ipairs(tables) do
      seen[one] = true
      for name, value in pairs(one) do
         if type(value) == "function" and debug.getinfo(value, "S").what ~= "C" then
            files[debug.getinfo(value, "S").source], names[value] = true, tostring(name)
         end
      end
   end
   tables[#tables + 1] = specification.given[class]
   for _, one in ipairs(tables) do
      for _, value in pairs(one) do
         add(value, 0)
      end
   end
   local code = table.concat(words, " ")
   return function(word)
      return code:find("%f[%w_]" .. word:gsub("%p", "%%%0") .. "%f[^%w_]")
   end
end

local function missing_in(class)
   local missing = {}
   for _, name in ipairs { "on_start", "on_message", "on_timer", "on_propose" } do
      missing[name] = not class[name] or class[name] == core.Node[name] or nil
   end
   return missing
end

--- The functions on_... that neither Quorate nor the protocol calls. A protocol that builds such names, as in
--- self["on_" .. kind], may call any; then only a near miss of a missing handler is listed.
function unheard.handlers(class, uses)
   local found = {}
   for _, one in ipairs(lineage(class)) do
      for name, value in pairs(one) do
         if type(name) == "string" and name:find "^on_" and not core.Node[name] and not node.HANDLERS[name]
            and type(value) == "function" then
            uses = uses or words_of(class)
            local is_near = not uses(name:sub(4)) and arguments.hint("", name, missing_in(class)) ~= ""
            found[name] = not uses(name) and (is_near or not uses "on_") or nil
         end
      end
   end
   return arguments.names(found)
end

--- Whether the two differ by at most one letter, or by the order of two neighbours.
local function is_near(a, b)
   local at = 1
   while at <= #a and a:byte(at) == b:byte(at) do
      at = at + 1
   end
   a, b = a:sub(at), b:sub(at)
   return a:sub(2) == b:sub(2) or a:sub(2) == b or a == b:sub(2) or a:sub(1, 2):reverse() .. a:sub(3) == b
end

local function refuse_misspelt(class, title)
   for _, one in ipairs(lineage(class)) do
      for name in pairs(one) do
         local own = type(name) ~= "string" or name:find "^_" or name:find "ed$" -- such as "settled"
         for _, meant in ipairs(own and {} or DECLARED) do
            arguments.need(rawget(one, meant) ~= nil or not is_near(name:lower(), meant) or words_of(class)(name),
               "%s has %s, which Quorate never reads; did you mean '%s'? If not, rename it", title, name, meant)
         end
      end
   end
end

local function refuse_in(class, is_liar)
   local title, missing, uses = class.name or "the protocol", missing_in(class), nil
   local function lazily(word)
      uses = uses or words_of(class)
      return uses(word)
   end
   for _, name in ipairs(unheard.handlers(class, lazily)) do
      local hint, handler = arguments.hint("", name, missing), class[name]
      local parameters = debug.getinfo(handler, "u").nparams
      local takes_request = parameters == 2 and requests.are_served(class, true)
      local is_built = lazily "on_" and debug.getlocal(handler, 3) ~= "ticket"
      arguments.need(takes_request or is_built, "%s has %s, which nothing calls%s", title, name,
         hint ~= "" and hint or OTHERWISE)
   end
   local is_reader = not is_liar and missing.on_propose and class.on_read and not node.is_register(class)
   arguments.need(not is_reader or requests.are_served(class) or lazily "on_read" or lazily "on_",
      "%s takes no requests: on_read of a register has one parameter, the ticket", title)
   refuse_misspelt(class, title)
end

--- Raises an error for a slip in the protocol of this driver, or in that of a Byzantine node. Returns the driver.
function unheard.refuse(driver)
   refuse_in(driver.class)
   for _, id in ipairs(arguments.names(driver.class.byzantine or {})) do
      refuse_in(driver.class.byzantine[id], true)
   end
   return driver
end

return unheard
