--- A protocol's `durable` fields. The core saves and compares them; this file reads them.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local figure = require "quorate.figure"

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

local function has_any_field(class, names)
   for _, name in ipairs(names) do
      if class[name] ~= nil or figure.uses(class, name) then
         return true
      end
   end
   return false
end

--- The names that the protocol declares, or nil if it uses `durable` for something else, or not at all.
function durable.declared(class, title, warn)
   local names = class.durable
   if figure.paper(class) then
      arguments.need(is_list_of_names(names), 'durable of %s is a list of names, such as { "term" }', title)
      for _, name in ipairs(names) do
         arguments.need(has_any_field(class, { name }),
            "durable of %s has '%s', which no method uses; assign it in init, or leave it out", title, name)
      end
      return names
   elseif not is_list_of_names(names) or not has_any_field(class, names) then
      return nil
   elseif not figure.uses(class, "persist") then
      return names
   elseif not figure.uses(class, "durable") then
      warn("%s calls persist(), so Quorate does not save its `durable`; use one of the two", title)
   end
end

local SPLIT = {} -- the names in each text that the core has asked for

--- These fields, as qrt_reply_wanted asks for them. A list in Lua cannot hold nil, so its head is written here.
function durable.read(own, wanted)
   local names = SPLIT[wanted]
   if not names then
      names = {}
      for name in wanted:gmatch "%S+" do
         names[#names + 1] = name
      end
      SPLIT[wanted] = names
   end
   local items = { string.char(0x98, #names) }
   for i, name in ipairs(names) do
      items[i + 1] = core.plain_encode(own[name], "self." .. name)
   end
   return table.concat(items)
end

return durable
