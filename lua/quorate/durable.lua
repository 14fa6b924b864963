--- A protocol's `durable` fields. The core saves them; this file checks their names, and reads their changes.
local arguments = require "quorate.arguments"
local core = require "quorate.core"

local durable = {}

local function is_list_of_names(names)
   local count = 0
   for _, name in next, type(names) == "table" and names or { false } do
      if type(name) ~= "string" or not name:find "^[%a_][%w_]*$" then
         return false
      end
      count = count + 1
   end
   return count == #names
end

--- The names that the protocol declares, or nil.
function durable.declared(class, title)
   arguments.need(class.durable == nil or is_list_of_names(class.durable),
      'durable of %s names the fields that survive a crash, as in { "term" }; rename anything else', title)
   return class.durable
end

--- Calls a new node's `init`, if it has one. Returns why the node is refused, or nil. A field may begin as nil, so
--- this watches the assignments.
function durable.init(own, names, title)
   local usual, assigned = getmetatable(own), { state = true }
   local watching = arguments.copy(usual)
   function watching.__newindex(_, name, value)
      assigned[name] = true
      rawset(own, name, value)
   end
   if type(own.init) == "function" then
      setmetatable(own, watching):init()
      setmetatable(own, getmetatable(own) == watching and usual or getmetatable(own))
   end
   if assigned.durable then
      return ("init of %s sets self.durable, which is reserved: declare it in the protocol, or rename it"):format(title)
   end
   for _, name in ipairs(names) do
      if own[name] == nil and not assigned[name] then
         return ("durable of %s has '%s', which neither the protocol nor its init sets%s. Give it its first value in "
            .. "init, also if that is nil: on_start would overwrite the saved one"):format(title, name,
            arguments.hint("", name, assigned))
      end
   end
end

local UNCHANGED <const>, CHANGE <const> = "\xf7", "\x83\xf7" -- see qrt_reply_wanted
local SPLIT = {} -- the names in each text that the core has asked for
local SHADOWS = setmetatable({}, { __mode = "k" }) -- by node and name: a table's shadow, or a string itself

local encode = core.durable_encode

local function encoded_change(value, first, set)
   if set == nil and math.type(first) then
      set = table.move(value, first + 1, #value, 1, {})
   end
   return CHANGE .. encode(first) .. encode(set or {})
end

local function read_field(shadows, name, value)
   local shadow = shadows[name]
   if type(value) ~= "table" then
      local is_known = type(value) == "string" and shadow == value
      shadows[name] = type(value) == "string" and value or nil
      return is_known and UNCHANGED or encode(value, name)
   elseif type(shadow) ~= "table" then
      shadow = {}
      shadows[name] = shadow
   end
   local first, set = core.changed(shadow, value)
   if not first then
      return UNCHANGED
   elseif first == true then
      return encode(value, name)
   end
   local is_plain, change = pcall(encoded_change, value, first, set)
   return is_plain and change or encode(value, name) -- for the place in the error
end

--- These fields or their changes, as qrt_reply_wanted asks for them. A list in Lua cannot hold nil, so its head is
--- written here.
function durable.read(own, wanted, changes)
   local names = SPLIT[wanted]
   if not names then
      names = {}
      for name in wanted:gmatch "%S+" do
         names[#names + 1] = { name, "self." .. name }
      end
      SPLIT[wanted] = names
   end
   local items, shadows = { string.char(0x98, #names) }, changes and SHADOWS[own] or {}
   SHADOWS[own] = shadows
   for i, name in ipairs(names) do
      items[i + 1] = read_field(shadows, name[2], own[name[1]])
   end
   return table.concat(items)
end

return durable
