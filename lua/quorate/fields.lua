--- The fields of a user's node are its state (quorate.state): this copies, compares and describes them.
local carry = require "quorate.carry"
local core = require "quorate.core"
local state = require "quorate.state"

local fields = {}

local LIBRARY <const> = { id = true, peers = true }
local DEPTH_MAX <const>, ITEMS_MAX <const> = 8, 10000 -- of a field that is described
local ITEMS_SHORT <const> = 12
-- A page writes every field after every step. So the text of a long value has only its beginning and its end.
local ITEMS_WHOLE <const>, ITEMS_FIRST <const>, ITEMS_LAST <const> = 64, 8, 24 -- of one table
local BYTES_WHOLE <const>, BYTES_AT_END <const> = 1000, 200 -- of one string
local PARTS_MAX <const> = 5000 -- of one field
local SORTED_MAX <const> = 500 -- a table with keys has no ends until all are sorted, so a larger one shows its size
local KEYS_MAX <const> = 1000 -- a larger self.state is shown as one value, and not key by key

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

--- Whether a table counts by its identity: a class, a metatable, the globals, or a marker such as `local NIL = {}`.
local function is_code(object)
   for key, held in next, object do
      if type(held) == "function" or key == "__index" then
         return true
      end
   end
   return next(object) == nil
end

--- A live node as bytes, for its twin in the cluster's process. What cannot be state, such as a file, becomes a text.
--- changed: a shared variable that the node has changed, or nil. Then constant tables of data travel by value.
function fields.packed(node, constants, changed)
   local function name_of(value)
      local name = constants.name_of(value)
      return name and (not changed or type(value) ~= "table" or name:find "^lua:" or is_code(value)) and name or nil
   end
   constants.update()
   local graph = state.walk(node, "self", { name_of = name_of })
   local lacks = changed ~= nil
      and ("it has changed %s, which stays in its process; keep state in self"):format(changed)
   for _, entry in ipairs(graph.hidden and graph or {}) do
      if not (entry.name or entry.keys) then
         lacks = ("%s is a %s, which stays in its process"):format(state.path(entry), entry.kind)
         entry.kind, entry.name = "constant", ("<%s>"):format(entry.kind)
      end
   end
   return core.plain_encode({ carry.rows(graph), lacks }, "self", true)
end

--- Fills a new node with such bytes. Returns why it is incomplete, or nil.
function fields.unpack(twin, packed, constants)
   local rows, lacks = table.unpack(core.plain_decode(packed))
   constants.update()
   local graph = carry.graph(rows, function(name)
      local found = constants.find(name)
      lacks = lacks or not found and ("it holds %s, which this process does not have"):format(name)
      return found or name
   end, true)
   twin.state = nil
   state.build(graph, twin)
   return lacks or nil
end

--- A copy of the node's own fields, for its user.
function fields.copied(node, constants)
   return fields.own(state.build(graph_of(node, constants)))
end

local function scalar_text(value, brief)
   if type(value) ~= "string" then
      return core.format("%s", value)
   elseif not brief or #value <= BYTES_WHOLE then
      return ("%q"):format(value)
   end
   return ("%q ... (%d in all) ... %q"):format(value:sub(1, BYTES_AT_END), #value, value:sub(-BYTES_AT_END))
end

--- The texts of the first and the last items of a long list.
local function ends_of(list, write)
   local count, parts = rawlen(list), {}
   for i = ITEMS_LAST, 1, -1 do -- these change most often
      parts[ITEMS_FIRST + 1 + i] = write(rawget(list, count - ITEMS_LAST + i))
   end
   parts[ITEMS_FIRST + 1] = ("... (%d in all)"):format(count)
   for i = 1, ITEMS_FIRST do
      parts[i] = write(rawget(list, i))
   end
   return parts
end

--- Whether the table has more than so many entries, also in the tables within it.
local function exceeds(value, left)
   local function count(one, depth)
      for _, held in next, depth <= DEPTH_MAX and one or {} do
         left = left - 1
         if left < 0 or type(held) == "table" and count(held, depth + 1) then
            return true
         end
      end
   end
   return count(value, 0)
end

local function with_keys(value, depth)
   if type(value) ~= "table" then
      return scalar_text(value, true)
   elseif depth > DEPTH_MAX then
      return "{..}"
   end
   local parts = {}
   for name, held in pairs(value) do
      parts[#parts + 1] = core.format("%s = %s", name, with_keys(held, depth + 1))
   end
   table.sort(parts)
   return "{ " .. table.concat(parts, ", ") .. " }"
end

--- The number of a table's keys. It stops counting above `most`.
local function size_of(value, most)
   local count = 0
   for _ in next, value do
      count = count + 1
      if count > most then
         break
      end
   end
   return count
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

--- Gives a list as its items, shows no address, and calls no metamethod. brief: long values lose their middle.
local function text_of(field, node, items_max, brief)
   local above, left = { [node] = "self" }, items_max
   local function listed(value, depth)
      if type(value) ~= "table" then
         return state.SCALAR[type(value)] and scalar_text(value, brief) or "<" .. type(value) .. ">"
      elseif above[value] or depth > DEPTH_MAX then
         return above[value] or "{..}"
      end
      local is_long = brief and left > 0 and rawlen(value) > ITEMS_WHOLE
      local size = brief and not is_long and size_of(value, PARTS_MAX) or 0
      if size > SORTED_MAX then
         return ("{ ... (%s in all) }"):format(size > PARTS_MAX and "over " .. PARTS_MAX or size)
      end
      local parts, in_order = {}, is_long or is_list(value, left)
      above[value] = "{..}"
      if is_long then
         left = left - ITEMS_FIRST - ITEMS_LAST
         parts = ends_of(value, function(held) return listed(held, depth + 1) end)
      end
      for key, held in next, is_long and {} or value do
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
      parts = brief and #parts > ITEMS_WHOLE and ends_of(parts, tostring) or parts
      return parts[1] and "{ " .. table.concat(parts, ", ") .. " }" or "{}"
   end
   return listed(field, 1)
end

--- A node's `state` for people.
function fields.shown(value)
   local is_large = type(value) == "table" and exceeds(value, 4 * ITEMS_WHOLE)
   return is_large and text_of(value, {}, PARTS_MAX, true) or with_keys(value, 0)
end

--- A value that a user's function has returned. It may be a whole log, in every step.
function fields.short(value)
   local prints_itself = type(value) ~= "table" or rawget(debug.getmetatable(value) or {}, "__tostring")
   return prints_itself and tostring(value) or text_of(value, {}, ITEMS_SHORT)
end

--- The fields as qrt_extension.attributes gives them. compares: see qrt_reply_compares.
function fields.described(node, compares)
   local own, parts = fields.own(node), {}
   local function written(value)
      return text_of(value, node, compares and ITEMS_MAX or PARTS_MAX, not compares)
   end
   local function name_of(key)
      return type(key) == "string" and key or written(key)
   end
   local by_keys = type(own.state) == "table" and (compares or size_of(own.state, KEYS_MAX) <= KEYS_MAX)
   if by_keys and not is_list(own.state, ITEMS_MAX) then
      for key, value in next, own.state do
         own["state." .. name_of(key)] = value
      end
      own.state = nil
   end
   for key, value in next, own do
      parts[#parts + 1] = name_of(key):gsub("%z", " ") .. "\0" .. written(value):gsub("%z", " ") .. "\0"
   end
   table.sort(parts)
   return table.concat(parts)
end

return fields
