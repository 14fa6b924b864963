--- The fields of a user's node are its state: this copies, compares and describes them.
local core = require "quorate.core"

local fields = {}

local LIBRARY <const> = { id = true, peers = true, how = true, stored = true }

--- Any value as text. how.known: what counts by its identity. how.as_it_is: for people, in the order of `pairs`;
--- otherwise sorted. how.hidden is set where the value hides its state. seen: numbers what was met; nil: a key.
local function form(value, how, seen)
   local kind, parts = type(value), {}
   if kind == "number" or kind == "boolean" or kind == "nil" or kind == "string" then
      return core.format(math.type(value) == "float" and "%#.17g" or "%q", value)
   elseif how.known[value] or not seen or kind == "thread" or kind == "userdata" then
      how.hidden = not how.known[value] and kind .. (seen and "" or " as a key") or how.hidden
      return string.format("<%s %p>", kind, value)
   elseif seen[value] then
      return "<" .. kind .. " " .. seen[value] .. ">"
   end
   seen[1] = seen[1] + 1
   seen[value] = seen[1]
   if kind == "function" then
      local info = debug.getinfo(value, "Su")
      parts[1] = info.what == "C" and tostring(value) or core.hash(string.dump(value))
      for i = 1, info.nups do
         parts[i + 1] = form(select(2, debug.getupvalue(value, i)), how, seen)
      end
      return "function(" .. table.concat(parts, ", ") .. ")"
   end
   local held = {}
   for key, one in next, value do
      local name = form(key, how)
      parts[#parts + 1], held[name] = name, one
   end
   if not how.as_it_is then
      table.sort(parts)
   end
   for i, name in ipairs(parts) do
      parts[i] = "[" .. name .. "] = " .. form(held[name], how, seen)
   end
   local meta = not how.as_it_is and debug.getmetatable(value)
   return "{" .. table.concat(parts, ", ") .. "}" .. (meta and form(meta, how, seen) or "")
end

fields.form = form

--- What belongs to no node, and counts by its identity: these protocols, and all modules.
function fields.known(classes)
   local known = { [core.Node] = true }
   for _, all in ipairs { classes, package.loaded } do
      for _, one in pairs(all) do
         known[one] = true
      end
   end
   return known
end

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

--- The node's whole state as text. Raises an error if a field hides its state.
function fields.whole(node, known)
   local how = { known = known }
   local text = form(node, how, { 0 })
   if how.hidden then
      error(("n%d holds a %s, whose state cannot be compared; keep data there"):format(node.id, how.hidden), 0)
   end
   return text
end

--- What a fingerprint hashes. A node with only a plain `self.state` has the same bytes in Python.
function fields.saved(node, known)
   local own = fields.own(node)
   own.state = nil
   local plain, bytes = pcall(core.plain_encode, node.state, "self.state")
   return plain and next(own) == nil and bytes or fields.whole(node, known)
end

--- A deep copy that shares metatables. made: the copies so far, by their originals, and by the ids of upvalues.
local function copy(value, known, made)
   local kind = type(value)
   if made[value] or known[value] or (kind ~= "table" and kind ~= "function") then
      return made[value] or value
   elseif kind == "table" then
      local new = {}
      made[value] = new
      for key, one in next, value do
         new[copy(key, known, made)] = copy(one, known, made)
      end
      return debug.setmetatable(new, debug.getmetatable(value))
   elseif debug.getinfo(value, "S").what == "C" then
      return value
   end
   local new = load(string.dump(value), nil, "b")
   made[value] = new
   for i = 1, debug.getinfo(value, "u").nups do
      local id = debug.upvalueid(value, i)
      if made[id] then
         debug.upvaluejoin(new, i, table.unpack(made[id]))
      else
         made[id] = { new, i }
         debug.setupvalue(new, i, copy(select(2, debug.getupvalue(value, i)), known, made))
      end
   end
   return new
end

--- Gives a new node a copy of the fields of another.
function fields.copy(node, original, known)
   local made = { [original] = node }
   fields.whole(original, known)
   node.state = nil
   for name, value in next, original do
      rawset(node, name, copy(value, known, made))
   end
end

--- A copy of the node's own fields, for its user.
function fields.copied(node, known)
   return copy(fields.own(node), known, { [node] = node })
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

local function is_list(value)
   local count = 0
   for _ in next, value do
      count = count + 1
   end
   return count == rawlen(value)
end

--- The same, with a list as its items, in their order.
local function listed(value)
   if type(value) ~= "table" or not is_list(value) then
      return fields.shown(value, 4)
   end
   local parts = {}
   for i = 1, rawlen(value) do
      parts[i] = fields.shown(rawget(value, i), 5)
   end
   return parts[1] and "{ " .. table.concat(parts, ", ") .. " }" or "{}"
end

--- The fields as qrt_extension.attributes gives them.
function fields.described(node)
   local own, parts = fields.own(node), {}
   local state = own.state
   own.state = nil
   for name, value in next, type(state) == "table" and not is_list(state) and state or {} do
      own["state." .. tostring(name)] = value
   end
   for name, value in next, own do
      parts[#parts + 1] = tostring(name):gsub("%z", " ") .. "\0" .. listed(value) .. "\0"
   end
   table.sort(parts)
   return table.concat(parts)
end

return fields
