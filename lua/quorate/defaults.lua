--- Notices when a new default replaces a variable that a snapshot omits. A command may have written that first value.
---
--- A standalone node notes a hash of the value. quorate.standalone goes further.
local core = require "quorate.core"
local state = require "quorate.state"
local syntax = require "quorate.syntax"
local watch = require "quorate.watch"

local defaults = {}

local MOST <const>, DEPTH <const> = 256, 6 -- of the parts of one table

local CHANGED <const> = "%s has changed by loading a snapshot: the snapshot omits it because it had its initial value, "
   .. "and the machine now begins with a different value; if commands write it, keep the old initial value, and change "
   .. "it in migrate()"

--- The names in these functions: "assigned" if one may assign to it, else "used".
local function names_in(functions)
   local names = {}
   for _, f in ipairs(functions) do
      for _, tokens in ipairs(syntax.candidates(f)) do
         for at, token in ipairs(tokens.own) do
            local after = tokens.own[at + 1]
            names[token] = (after == "=" or after == ",") and "assigned" or names[token] or "used"
         end
      end
   end
   return names
end

--- Whether a function has no source, or computes the names of fields.
local function may_write_any(f)
   return not syntax.candidates(f)[1] or syntax.text_of(f):find "self %["
end

--- The variables with plain first values, as { group, key, hash, writable }, by name.
--- first: the variables of a new machine. functions: those that may run later.
function defaults.of(first, apply, functions)
   local found, names, any = {}, names_in(functions), may_write_any(apply)
   for group, prefix in next, { fields = "self.", upvalues = "" } do
      for key, variable in next, first[group] do
         local plain, bytes = pcall(core.plain_encode, variable, "self", true)
         if plain and type(key) == "string" then
            local use = names[key:match "[^&]*$"]
            local writable = any or use == "assigned" or use and type(variable[1]) == "table"
            found[prefix .. key] = { group = group, key = key, hash = core.hash(bytes), writable = writable }
         end
      end
   end
   return found
end

--- The hashes of the writable variables that `saved` omits, or nil.
function defaults.notes(known, saved)
   local notes = {}
   for name, one in next, known do
      notes[name] = one.writable and not saved[one.group][one.key] and one.hash or nil
   end
   return next(notes) and notes
end

function defaults.check(known, saved)
   for name, hash in next, saved.omitted or {} do
      local one = known[name]
      if one and one.hash ~= hash and not saved[one.group][one.key] then
         watch.warn(CHANGED:format(name:match "[^&]*$"))
      end
   end
end

--- The hashes of the simple parts of tables that no command assigns, by their paths. A snapshot has the whole table,
--- so it keeps an old default there. values: lists of one value, by name. only: an earlier result, for its paths.
function defaults.inside(values, commands, only)
   local found, room = {}, 0
   local function add(value, path, word, depth)
      if commands.assign_field(word) or commands.assign(word) or only and only[path] == nil then
         return
      end
      found[path] = depth > 0 and state.SCALAR[type(value)] and core.hash(tostring(value)) or false
      for key, held in next, type(value) == "table" and depth < DEPTH and value or {} do
         room = room - 1
         if type(key) == "string" and (only or room > 0) then
            add(held, path .. state.step(key), key, depth + 1)
         end
      end
   end
   for name, one in next, values do
      room = MOST
      add(one[1], name, name:match "[%w_]*$", 0)
   end
   return found
end

return defaults
