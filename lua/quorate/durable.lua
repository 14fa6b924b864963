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

local UNKNOWN <const> = "durable of %s has '%s', which no method uses; assign it in init, or leave it out"

local function unknown_fields(class, names)
   local unknown = {}
   for _, name in ipairs(names) do
      unknown[#unknown + 1] = class[name] == nil and not figure.uses(class, name) and name or nil
   end
   return unknown
end

--- The names that the protocol declares, or nil if it uses `durable` for something else, or not at all.
function durable.declared(class, title, warn)
   local names = class.durable
   local unknown = is_list_of_names(names) and unknown_fields(class, names)
   if figure.paper(class) then
      arguments.need(unknown, 'durable of %s is a list of names, such as { "term" }', title)
      arguments.need(#unknown == 0, UNKNOWN, title, unknown[1])
      return names
   elseif not unknown then
      return nil
   end
   local reads, persists = figure.uses(class, "durable"), figure.uses(class, "persist")
   if #unknown == #names and (reads or persists or figure.uses(class, "decide")) then
      return nil -- they are no fields, and the protocol does not rely on them
   elseif persists then
      if not reads then
         warn("%s calls persist(), so Quorate does not save its `durable`; use one of the two", title)
      end
      return nil
   end
   for _, name in ipairs(unknown) do
      warn(UNKNOWN, title, name)
   end
   return names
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
