--- What the user's own snapshot() and restore() forget, on a standalone node. Neither is called for that.
---
--- A written value is omitted if the code of restore() does not reach it, or only resets it. The core also compares
--- a loose hash of each value across a restart.
---
--- Tables are compared by their contents, so it does not show which of several empty tables a field holds. If restore()
--- uses a table through a second name, a forgotten key may show only after a restart, or never.
local aliases = require "quorate.aliases"
local inventory = require "quorate.inventory"
local small_hashes = require "quorate.values".small_hashes
local standalone = require "quorate.standalone"
local writes = require "quorate.writes"

local Kind = inventory.Kind

local custom = {}

local SMALL <const> = 1000 -- pairs

local function word_of(name)
   return name:match "[%w_]*$"
end

--- A shared table that restore() uses only as in `Bank.total` is like a class: each key is a variable of its own.
--- Returns { variable, key } for each such key, by its name. filled: the aliases of restore().
local function parts_of(values, commands, restore, filled)
   local parts = {}
   for name, one in next, values do
      local alias = not name:find "[^%w_]" and filled[one[1]]
      local is_used = alias and not alias.is_whole or not alias and restore.use(name)
      if is_used and not restore.source:find(" " .. name .. " [^.]") then
         for key in commands.source:gmatch("%f[%w_]" .. name .. " %. ([%w_]+)") do
            parts[name .. "." .. key] = { variable = name, key = key }
         end
      end
   end
   return parts
end

--- The node's values. A table that commands know only by an alias goes by that, unless restore() replaces it there.
--- applied: the aliases of apply().
local function values_of(node, applied, restore)
   local values, named = node:values(), {}
   for name, one in next, values do
      local alias = not (name:find "^self" or node.commands.use(name)) and (applied[one[1]] or {}).name
      local is_free = alias and not (values[alias] or values["self." .. alias] or restore.replace(alias))
      named[is_free and alias or name] = one
   end
   return named
end

--- Returns a function that gives the inventory. node: of quorate.standalone, for a machine that has just been made.
local function watch(node)
   local keeper, commands, first, losses = node.keeper, node.commands, {}, {}
   local snapshot, restore = writes.of_method(keeper, "snapshot"), writes.of_method(keeper, "restore")
   local apply = writes.of_method(keeper, "apply")
   local queries, saving = writes.of_method(keeper, "query", apply), writes.of_method(keeper, "snapshot", apply)
   local applied, filled = aliases.of(apply, keeper.machine), aliases.of(restore, keeper.machine)
   local parts = parts_of(values_of(node, applied, restore), commands, restore, filled)

   local function all_values()
      local values = values_of(node, applied, restore)
      for name, part in next, parts do
         local holder = (values[part.variable] or {})[1]
         values[name] = type(holder) == "table" and { rawget(holder, part.key) } or {}
      end
      return values
   end

   local function is_restored(name, value)
      if filled[value] and not commands.replace(word_of(name)) then
         return true
      end
      local is_saved = snapshot.use(word_of(name)) or name:find "^self" and snapshot.reach_any_field
      local sets = (parts[name] or commands.queries.write(word_of(name))) and restore.use or restore.rebuild
      return sets(word_of(name)) or is_saved and restore.reach_any_field
   end

   local function is_data(word)
      local is_read = commands.need(word) or commands.queries.reach_any_field
      local is_memo = queries.write(word) or saving.write(word)
      return (commands.use(word) or commands.reach_any_field) and is_read and not is_memo
   end

   --- Restored tables inside a value do not count.
   local function look(name, values, deadline)
      local closed = { [keeper.machine] = true }
      for other, one in next, is_restored(name, values[name][1]) and {} or values do
         if type(one[1]) == "table" and is_restored(other, one[1]) then
            closed[one[1]] = true
         end
      end
      return small_hashes(values[name][1], SMALL, closed, deadline)
   end

   local born = all_values()
   for name in next, born do
      first[name] = select(2, look(name, born)) or commands.change(word_of(name))
   end
   for name, kind in next, node.hidden do
      local is_rewritten = name:find "^the data in " and restore.use "open"
      losses[name] = kind == Kind.OMITTED and not (is_rewritten or is_restored(name)) or nil
   end

   return function(time_left_us)
      local deadline = time_left_us > 0 and os.clock() + time_left_us / 1e6
      node.variables:look()
      local values, lines = all_values(), {}
      for name in next, values do
         if is_data(word_of(name)) then
            local loose, strict = look(name, values)
            local is_written = first[name] ~= (strict or false)
            losses[name] = losses[name] or is_written and not is_restored(name, values[name][1]) or nil
            if not parts[name] and not commands.queries.write(word_of(name)) then
               local kind = is_written and Kind.CUSTOM or Kind.INITIAL
               lines[#lines + 1] = loose and inventory.line(kind, name .. "\0" .. commands.source_hash, loose)
               if not loose and deadline and (is_written or is_restored(name, values[name][1])) then
                  loose = math.tointeger((select(2, pcall(look, name, values, deadline)))) -- it may be too deep
               end
               -- Without a hash, nothing is compared with the name, but the core allows for the time.
               kind = is_written and loose and Kind.LASTING or Kind.LASTING_INITIAL
               lines[#lines + 1] = inventory.line(kind, loose and name or name .. "\0", loose)
            end
         end
      end
      for name in next, losses do
         lines[#lines + 1] = inventory.line(Kind.OMITTED, name)
      end
      table.sort(lines)
      return inventory.of(lines)
   end
end

--- The same for a keeper of quorate.snapshot. The user's metamethods may raise anything.
function custom.watch(keeper)
   local is_watched, look = pcall(function() return watch(standalone.new(keeper)) end)
   return function(time_left_us)
      local done, text = pcall(is_watched and look, time_left_us)
      return done and text or inventory.of { inventory.line(Kind.UNSURE, "any data") }
   end
end

return custom
