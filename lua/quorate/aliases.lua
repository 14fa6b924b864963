--- The names by which a machine's code reaches tables. One table may have several.
local aliases = {}

--- The tables that a loop over a container would reach. A class or module is no container.
local function tables_in(container)
   local found = {}
   for _, item in next, container do
      if type(item) == "function" then
         return {}
      end
      found[#found + 1] = type(item) == "table" and item or nil
   end
   return found
end

--- calls: of quorate.writes. Returns { name, is_whole } by table. `name` is one of them. `is_whole`: the code may write
--- any key, because it does more than in `name.key`. A name that the code assigns to does not count.
function aliases.of(calls, machine)
   local found, words, holders = setmetatable({}, { __mode = "k" }), {}, { machine }
   for word in calls.source:gmatch "[%a_][%w_]*" do
      words[word] = true
   end

   local function entry_of(value)
      found[value] = found[value] or {}
      return found[value]
   end

   local function reach(name, value)
      if type(value) ~= "table" or rawequal(value, machine) or calls.replace(name) then
         return
      end
      local entry = entry_of(value)
      holders[#holders + 1] = not entry.name and value or nil
      entry.name = entry.name and entry.name < name and entry.name or name -- the same in every process
      if words[name] and calls.source:find(" " .. name .. " [^.]") then
         entry.is_whole = true
         for _, item in ipairs(tables_in(value)) do
            entry_of(item).is_whole = true
         end
      end
   end

   for _, f in ipairs(calls.functions) do
      for i = 1, debug.getinfo(f, "u").nups do
         reach(debug.getupvalue(f, i))
      end
   end
   for _, holder in ipairs(holders) do
      for word in next, words do
         reach(word, rawget(holder, word))
      end
   end
   return found
end

return aliases
