--- The fields of a user's node are its state (quorate.state): this copies, compares and describes them.
local core = require "quorate.core"
local state = require "quorate.state"

local fields = {}

local LIBRARY <const> = { id = true, peers = true }
local DEPTH_MAX <const>, ITEMS_MAX <const> = 8, 10000 -- of a field that is described
local ITEMS_SHORT <const> = 12

--- The fields that the user's code has made, with `state`.
function fields.own(node)
   local own = {}
   for name, value in next, node do
      if not LIBRARY[name] then
         own[name] = value
      end
   end
   return own
end

--- constants, here and below: from shared.constants.
local function graph_of(node, constants)
   constants.update()
   return state.walk(node, "self", constants)
end

--- The same, but raises an error if a field cannot be state.
local function whole_graph(node, constants)
   local graph = graph_of(node, constants)
   if graph.hidden then
      error(("%s of n%d holds a %s, whose state cannot be copied or compared; keep data there")
         :format(state.path(graph.hidden), node.id, graph.hidden.kind), 0)
   end
   return graph
end

local function as_it_is(graph)
   local root, meta = graph.root, graph.root.meta
   root.meta = nil
   local text = state.form(graph)
   root.meta = meta
   return text
end

--- The node as text for people, in the order of `pairs`.
function fields.form(node, constants)
   return as_it_is(graph_of(node, constants))
end

--- The node's whole state as text that is the same for equal states.
function fields.whole(node, constants)
   return state.form(state.order(whole_graph(node, constants)))
end

--- Whether `pairs` may give the keys of a table within the node in another order in another process. The keys of the
--- graph are in order, so strings and objects are the last.
local function is_unordered(graph)
   for _, entry in ipairs(graph) do
      local keys = entry.kind == "table" and entry ~= graph.root and entry.keys
      local last = keys and keys[2] ~= nil and type(keys[#keys])
      if last == "string" or last == "table" then
         return true
      end
   end
   return false
end

--- What `form` and `whole` return, from one walk; and whether the order of a table differs between processes.
function fields.both(node, constants)
   local graph = whole_graph(node, constants)
   return as_it_is(graph), state.form(state.order(graph)), is_unordered(graph)
end

--- What a fingerprint hashes. A node with only a plain `self.state` has the same bytes in Python.
function fields.saved(node, constants)
   local own = fields.own(node)
   own.state = nil
   constants.update()
   if next(own) == nil and state.tree(node.state, constants.name_of) then
      local plain, bytes = pcall(core.plain_encode, node.state, "self.state")
      if plain then
         return bytes
      end
   end
   return fields.whole(node, constants)
end

--- Gives a new node a copy of the fields of another.
function fields.copy(node, original, constants)
   local graph = whole_graph(original, constants)
   node.state = nil
   state.build(graph, node)
end

--- A copy of the node's own fields, for its user.
function fields.copied(node, constants)
   return fields.own(state.build(graph_of(node, constants)))
end

--- A value for people.
function fields.shown(value, depth)
   if type(value) ~= "table" then
      return type(value) == "string" and string.format("%q", value) or core.format("%s", value)
   elseif depth > 8 then
      return "{..}"
   end
   local parts = {}
   for name, held in pairs(value) do
      parts[#parts + 1] = core.format("%s = %s", name, fields.shown(held, depth + 1))
   end
   table.sort(parts)
   return "{ " .. table.concat(parts, ", ") .. " }"
end

local function is_list(value, items_max)
   local count = 0
   for _ in next, value do
      count = count + 1
      if rawget(value, count) == nil or count > items_max then
         return count > items_max
      end
   end
   return true
end

--- As `shown`, but it gives a list as its items, shows no address, and calls no metamethod.
local function text_of(field, node, items_max)
   local above, left = { [node] = "self" }, items_max or ITEMS_MAX
   local function listed(value, depth)
      if type(value) ~= "table" then
         return state.SCALAR[type(value)] and fields.shown(value) or "<" .. type(value) .. ">"
      elseif above[value] or depth > DEPTH_MAX then
         return above[value] or "{..}"
      end
      local parts, in_order = {}, is_list(value, left)
      above[value] = "{..}"
      for key, held in next, value do
         left = left - 1
         if left < 0 then
            parts = { ".." }
            break
         end
         local name = in_order and "" or (type(key) == "string" and key or listed(key, depth + 1)) .. " = "
         parts[in_order and key or #parts + 1] = name .. listed(held, depth + 1)
      end
      above[value] = nil
      if not in_order then
         table.sort(parts)
      end
      return parts[1] and "{ " .. table.concat(parts, ", ") .. " }" or "{}"
   end
   return listed(field, 1)
end

--- A value that a user's function has returned. It may be a whole log, in every step.
function fields.short(value)
   local prints_itself = type(value) ~= "table" or rawget(debug.getmetatable(value) or {}, "__tostring")
   return prints_itself and tostring(value) or text_of(value, {}, ITEMS_SHORT)
end

--- The fields as qrt_extension.attributes gives them.
function fields.described(node)
   local own, parts = fields.own(node), {}
   local function name_of(key)
      return type(key) == "string" and key or text_of(key, node)
   end
   if type(own.state) == "table" and not is_list(own.state, ITEMS_MAX) then
      for key, value in next, own.state do
         own["state." .. name_of(key)] = value
      end
      own.state = nil
   end
   for key, value in next, own do
      parts[#parts + 1] = name_of(key):gsub("%z", " ") .. "\0" .. text_of(value, node):gsub("%z", " ") .. "\0"
   end
   table.sort(parts)
   return table.concat(parts)
end

return fields
