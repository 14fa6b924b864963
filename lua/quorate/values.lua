--- The values in a graph of quorate.state, apart from which tables are identical.
local core = require "quorate.core"
local state = require "quorate.state"

local values = {}

local MOST <const>, DEEPEST <const> = 1 << 24, 200 -- of a tree in which each table stands wherever it is held
local ROUNDS <const> = 3

--- About how many bytes that tree has; endless if it is not plain data.
local function size_of(item, sizes, depth)
   if type(item) ~= "table" then
      return type(item) == "string" and #item or 0
   elseif not sizes[item] then
      sizes[item] = math.huge
      if item.keys and not item.meta and depth < DEEPEST then
         local size = 1.0
         for _, held in next, item.held do
            size = size + 1 + size_of(held, sizes, depth + 1)
         end
         sizes[item] = size
      end
   end
   return sizes[item]
end

--- The hash by which nodes compare their machines. Right nodes may differ in which tables are identical, as when one
--- has restarted with an empty cache. It is the hash of the plain data; or else of all the different tables, each to a
--- depth of ROUNDS.
function values.hash(graph)
   if size_of(graph.root, {}, 0) < MOST then
      local plain, bytes = pcall(core.plain_encode, graph.root.value, "self", true)
      if plain then
         return core.hash(bytes)
      end
   end
   local marks = {}
   local function mark(item)
      return type(item) ~= "table" and state.step(item) or item.name or ("<%x>"):format(marks[item] or 0)
   end
   for _ = 1, ROUNDS do
      local new = {}
      for _, entry in ipairs(graph) do
         new[entry] = core.hash(mark(entry.meta))
         for key, held in next, entry.held or {} do
            new[entry] = new[entry] + core.hash(mark(key) .. "=" .. mark(held))
         end
      end
      marks = new
   end
   local sum, seen = 0, {}
   for _, one in next, marks do
      sum, seen[one] = sum + (seen[one] or one), 0
   end
   return sum
end

--- The hash of the fields that are plain data. A standalone node stops if it differs, so it has nothing that newer
--- code may change, such as a class's name. graph: one that has the fields, unless they are a tree.
--- Also returns the hash of each of these fields; the first result is their sum.
function values.plain_hash(fields, graph)
   local sum, each = 0, {}
   for key, variable in next, fields do
      if not graph or size_of(graph.entry[variable], {}, 0) < MOST then
         local plain, bytes = pcall(core.plain_encode, { [key] = variable }, "self", true)
         each[key] = plain and core.hash(bytes) or nil
         sum = sum + (each[key] or 0)
      end
   end
   return sum, each
end

local function object(item)
   return type(item) == "table" and item.value or item
end

--- Whether the table in `entry.value` has what the entry has.
local function fits(entry)
   local count = 0
   for _ in next, entry.value do
      count = count + 1
   end
   for key, held in next, entry.held do
      local now = rawget(entry.value, object(key))
      if type(held) == "number" and state.step(held) ~= state.step(now)
         or type(held) ~= "number" and not rawequal(now, object(held)) then
         return false
      end
   end
   return count == #entry.keys and rawequal(core.metatable(entry.value), object(entry.meta))
end

--- The root of a graph. An entry's `value` is used if it has the entry's contents, to any depth; else a new table is.
function values.build(graph)
   local taken, holders, unfit, queue = {}, {}, {}, {}
   local function reject(entry)
      if not unfit[entry] then
         unfit[entry], queue[#queue + 1] = true, entry
      end
   end
   local function hold(entry, item)
      if type(item) == "table" then
         holders[item] = holders[item] or {}
         table.insert(holders[item], entry)
      end
   end
   for _, entry in ipairs(graph) do
      if entry.refill then
         taken[entry.value] = true
      elseif entry.kind == "table" and type(entry.value) == "table" and not taken[entry.value] and fits(entry) then
         taken[entry.value] = true
         hold(entry, entry.meta)
         for key, held in next, entry.held do
            hold(entry, key)
            hold(entry, held)
         end
      elseif entry.kind == "table" then
         reject(entry)
      end
   end
   for _, entry in ipairs(queue) do
      for _, holder in ipairs(holders[entry] or {}) do
         reject(holder)
      end
   end
   return state.build(graph, nil, function(entry) return not unfit[entry] end)
end

--- Gives the tables of a walk the pairs that they had then.
function values.undo(graph)
   for _, entry in ipairs(graph) do
      if entry.kind == "table" and not fits(entry) then
         for key in next, entry.value do
            rawset(entry.value, key, nil)
         end
         for key, held in next, entry.held do
            rawset(entry.value, object(key), object(held))
         end
      end
   end
end

return values
