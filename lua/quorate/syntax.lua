--- The tokens of a loaded function, from a source that was recorded at the first look at its file.
local arguments = require "quorate.arguments"

local syntax = {}

local DEPTH <const> = { ["function"] = 1, ["if"] = 1, ["do"] = 1, ["repeat"] = 1, ["end"] = -1, ["until"] = -1 }

local versions = {} -- by a chunk's name: the functions of each source that was seen, the newest last
local known = {} -- by a function's bytecode

--- The position after the token or comment that begins at `at`.
local function token_end(source, at)
   local level, inside = source:match("^%[(=*)%[()", source:match("^%-%-()", at) or at)
   local quote = source:match("^[\"']", at)
   if level then
      return source:match("]" .. level .. "]()", inside)
   elseif not quote then
      return source:match("^%-%-[^\n]*()", at) or source:match("^[%w_]+()", at) or source:match("^[=~<>]=()", at)
         or at + 1
   end
   repeat
      at = source:find("[\\" .. quote .. "]", at + (source:sub(at, at) == "\\" and 2 or 1))
   until not at or source:sub(at, at) == quote
   return at and at + 1
end

--- The functions of a source, by "FIRST:LAST" of their lines. Each is the list of its tokens.
local function functions_in(source)
   local found, open, line, depth, at = {}, {}, 1, 0, 1
   while at and source:find("%S", at) do
      local from = source:find("%S", at)
      local after = token_end(source, from)
      local token = source:sub(from, (after or 0) - 1)
      line, at = line + select(2, (source:sub(at, from - 1) .. token):gsub("\n", "")), after
      open[#open + 1] = token == "function" and { line = line, depth = depth } or nil
      depth = depth + (DEPTH[token] or 0)
      local inner = open[#open]
      if inner and not token:find "^%-%-" then
         for _, one in ipairs(open) do
            table.insert(one, token)
         end
      end
      if inner and depth == inner.depth then
         local lines = inner.line .. ":" .. line
         found[lines] = found[lines] or {}
         table.insert(found[lines], table.remove(open))
      end
   end
   return found
end

--- A source without its comments, and without the space between its tokens.
function syntax.without_comments(source)
   local parts, at = {}, 1
   while at and at <= #source do
      local from = source:find("[-\"'[]", at) or #source + 1
      parts[#parts + 1] = source:sub(at, from - 1):gsub("%s+", "")
      at = token_end(source, from)
      parts[#parts + 1] = source:sub(from, from + 1) ~= "--" and source:sub(from, (at or 0) - 1) or nil
   end
   return table.concat(parts)
end

--- Bytecode has the name of each function that it calls, and of each field that it reads.
local function fits(tokens, bytecode)
   local in_body
   for i, token in ipairs(tokens) do
      local is_field = tokens[i - 1] == "." and tokens[i - 2] ~= "." and token:find "^[%a_]"
      local is_call = tokens[i + 1] == "(" and load("local " .. token) -- a keyword is no name
      if in_body and (is_field or is_call) and not bytecode:find(token, 1, true) then
         return false
      end
      in_body = in_body or token == ")"
   end
   return true
end

local function candidates_for(info, bytecode)
   local path, seen, found = info.source:match "^@(.*)", versions[info.source] or {}, {}
   local source = path and arguments.read_file(path)
   if source and not seen[source] then
      versions[info.source], seen[source], seen[#seen + 1] = seen, true, functions_in(source)
   end
   for i = #seen, 1, -1 do
      for _, tokens in ipairs(not found[1] and seen[i][info.linedefined .. ":" .. info.lastlinedefined] or {}) do
         found[#found + 1] = fits(tokens, bytecode) and tokens or nil
      end
   end
   return found
end

--- The functions of the source that `f` may be, since several may have the same lines. Empty without a source.
function syntax.candidates(f)
   local dumped, bytecode = pcall(string.dump, f)
   if dumped and not known[bytecode] then
      known[bytecode] = candidates_for(debug.getinfo(f, "S"), bytecode)
   end
   return dumped and known[bytecode] or {}
end

--- A text that changes with the function's code, but not with its comments or its position.
function syntax.text_of(f)
   local texts = {}
   for i, tokens in ipairs(syntax.candidates(f)) do
      texts[i] = table.concat(tokens, " ")
   end
   return texts[1] and table.concat(texts, "\n") or string.dump(f, true)
end

return syntax
