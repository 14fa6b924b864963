--- Notices when a handler changes a variable that all nodes share. A search cannot undo such a change.
--- The watch covers all that can be reached from the protocols, the globals and the loaded modules: tables,
--- metatables, upvalues, and the locals of coroutines. It leaves out Quorate's own modules.
local core = require "quorate.core"
local system = require "quorate.system"

local function same(a, b)
   return rawequal(a, b) or (math.type(a) == "float" and math.type(b) == "float" and a ~= a and b ~= b)
end

--- Each reader returns a table of the variables that a value holds. This one says where a coroutine is, too.
local function locals_of(thread)
   local found, level = { status = coroutine.status(thread) }, 0
   while found.status == "suspended" and debug.getinfo(thread, level, "l") do
      local info, i = debug.getinfo(thread, level, "lf"), 1
      found["line " .. level], found["function " .. level] = info.currentline, info.func
      while debug.getlocal(thread, level, i) do
         found[level .. " " .. i], i = select(2, debug.getlocal(thread, level, i)), i + 1
      end
      level = level + 1
   end
   return found
end

--- Of Quorate's functions only the coroutines count: it replaces coroutine.wrap.
local function upvalue_numbers(f)
   local info, numbers = debug.getinfo(f, "Su"), {}
   local ours = system.is_library(info.source)
   for i = 1, info.nups do
      numbers[#numbers + 1] = (not ours or type(select(2, debug.getupvalue(f, i))) == "thread") and i or nil
   end
   return numbers
end

local function copy_of(variables)
   local copy, count = {}, 0
   for key, value in next, variables do
      copy[key], count = value, count + 1
   end
   return copy, count
end

--- A key whose value differs from the copy's, in a table of one; nil if they are equal.
local function difference(variables, copy, count)
   for key, value in next, variables do
      if not same(value, copy[key]) then
         return { key }
      end
      count = count - 1
   end
   for key in next, count > 0 and copy or {} do
      if rawget(variables, key) == nil then
         return { key }
      end
   end
end

--- Returns a function that names a variable which has changed since, or returns nil; and the number of variables.
return function(classes)
   local queue, seen, holders, upvalues, size = {}, { [package.loaded] = true }, {}, {}, 0
   --- name: of the variable that leads to it. prefix: its keys are variables of their own, such as "the global ".
   local function reach(value, name, key, prefix)
      local kind = type(value)
      if (kind == "table" or kind == "function" or kind == "thread") and not seen[value] then
         seen[value] = true
         queue[#queue + 1] = { value = value, name = name, key = key, prefix = prefix }
      end
   end
   local function name_in(holder, key)
      return holder.prefix and holder.prefix .. tostring(key) or holder.name
   end
   local function visit(one)
      if type(one.value) == "function" then
         for _, i in ipairs(upvalue_numbers(one.value)) do
            local upvalue, held = debug.getupvalue(one.value, i)
            local name = one.key and upvalue ~= "" and ("the variable %s of %s"):format(upvalue, one.key) or one.name
            upvalues[#upvalues + 1], size = { one.value, i, held, name }, size + 1
            reach(held, name)
         end
         return
      end
      one.copy, one.count = copy_of(type(one.value) == "thread" and locals_of(one.value) or one.value)
      one.meta = debug.getmetatable(one.value)
      holders[#holders + 1], size = one, size + one.count
      reach(one.meta, one.prefix and "the metatable of " .. one.name or one.name)
      for key, value in next, one.copy do
         reach(key, name_in(one, key))
         reach(value, name_in(one, key), one.prefix and tostring(key))
      end
   end

   for _, class in ipairs(classes) do
      reach(class, "the protocol", nil, "the field ")
   end
   reach(_G, "the globals", nil, "the global ")
   reach(core.Node, "quorate.Node", nil, "quorate.Node.")
   for name, module in pairs(package.loaded) do
      if tostring(name):match "^quorate%f[.\0]" then
         seen[module] = true
      else
         reach(module, "the module " .. tostring(name), nil, tostring(name) .. ".")
      end
   end
   for _, one in ipairs(queue) do
      visit(one)
   end

   return function()
      for _, one in ipairs(holders) do
         local now = type(one.value) == "thread" and locals_of(one.value) or one.value
         local differs = difference(now, one.copy, one.count)
         if differs or not rawequal(debug.getmetatable(one.value), one.meta) then
            return differs and name_in(one, differs[1]) or one.name
         end
      end
      for _, one in ipairs(upvalues) do
         if not same(select(2, debug.getupvalue(one[1], one[2])), one[3]) then
            return one[4]
         end
      end
   end, size
end
