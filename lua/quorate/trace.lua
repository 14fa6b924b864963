--- The trace of a run: an immutable snapshot of the recorded events, as columns of C memory, lines for people, and
--- pictures.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local node = require "quorate.node"
local results = require "quorate.results"
local system = require "quorate.system"

local COLUMNS = { "time", "node", "group", "kind", "detail", "peer", "term", "index", "link", "value" }

local metatable = core.Trace
local primitives = metatable.__index

local Trace = { line = primitives._line, agreement = primitives._agreement }

function Trace:column(name)
   return self:_column(name)
      or arguments.misuse("a trace has no column '%s'; there are %s", name, table.concat(COLUMNS, ", "))
end

function Trace:event(i)
   local event = {}
   for _, name in ipairs(COLUMNS) do
      event[name] = self:_column(name)[i]
   end
   arguments.need(event.kind, "the trace holds %d events; there is no number %s", #self, i)
   event.what = core.kind_name(event.kind)
   return event
end

function Trace:lines(start, stop)
   arguments.whole(start, "the first event")
   arguments.whole(stop, "the last event")
   local i, last = (start or 1) - 1, math.min(stop or #self, #self)
   return function()
      i = i + 1
      if i <= last then
         return i, self:_line(i)
      end
   end
end

function Trace:svg(around, last)
   local driver, draw = debug.getuservalue(self), last and self._svg_between or self._svg
   if driver then
      return node.again(driver, draw, self, around, last)
   end
   return draw(self, around, last)
end

function Trace:picture(named)
   named = arguments.named(named, "picture", "around", "between", "wide")
   local between, driver = named.between or { 0, 0 }, debug.getuservalue(self)
   arguments.need(type(between) == "table" and #between == 2,
      '`between` takes two times, such as { "10ms", "40ms" }')
   local from, to = core.to_ns(between[1], "a time"), core.to_ns(between[2], "a time")
   if driver then
      return node.again(driver, self._picture, self, named.around, from, to, named.wide or false)
   end
   return self:_picture(named.around, from, to, named.wide or false)
end

function Trace:html(around, events, beside, play)
   arguments.need(beside == nil or getmetatable(beside) == getmetatable(self), "`beside` takes a trace, not a %s",
      type(beside))
   local driver, other = debug.getuservalue(self), beside and beside ~= self and debug.getuservalue(beside)
   local page = play and self._page_play or self._page_beside
   local function draw()
      if driver then
         return node.again(driver, page, self, beside, around, events)
      end
      return page(self, beside, around, events)
   end
   return other and node.again(other, draw) or draw()
end

function Trace:save(path, named)
   arguments.text(path, "the path")
   named = getmetatable(named) == getmetatable(self) and { beside = named }
      or arguments.named(named, "save", "beside", "between", "wide", "play")
   local name, form = select(2, system.split(path)):match "(.*)(%.[^.]*)$"
   form = form and form:lower()
   arguments.need(form ~= ".png" and form ~= ".pdf", "Lua saves pictures as SVG: name the file %s.svg", name)
   arguments.need(not form or form == ".svg" or form == ".html" or form == ".htm",
      "a run is saved as a picture (.svg) or as a page (.html), and %s is neither", path)
   if form ~= ".svg" then
      arguments.need(not named.between and not named.wide,
         "`between` and `wide` are for pictures: name the file %s.svg", name or path)
      return arguments.write_file(path, self:html(nil, nil, named.beside, named.play))
   end
   return arguments.write_file(path, self:picture { between = named.between, wide = named.wide })
end

function Trace:ballots()
   return results.each("ballot", self:_ballots())
end

arguments.guard(Trace, nil, { line = 2, agreement = 1 })

local function names_of(name)
   local unknown, names = name(255), {}
   for i = 1, 127 do
      names[i] = name(i) ~= unknown and name(i) or nil
   end
   return names
end

function metatable.__index(trace, key)
   if key == "first" then
      return trace:_first()
   elseif key == "kinds" or key == "messages" then
      return names_of(key == "kinds" and core.kind_name or core.message_name)
   end
   return Trace[key] or primitives[key] or Trace.column(trace, key)
end

metatable.__len = primitives._count

--- `cluster:trace()` is `cluster.trace`.
function metatable.__call(trace)
   return trace
end

function metatable.__tostring(trace)
   return string.format("<Trace of %s from number %d>", results.counted(#trace, "event"), trace:_first())
end
