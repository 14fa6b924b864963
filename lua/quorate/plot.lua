--- The methods plot, faults and leaders. The core computes every series and interval, and draws the SVG.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local results = require "quorate.results"

local plot = {}

local function intervals(self, kind)
   local text, message, name = self:_plot(-1, -1) -- only the faults and leaders of the whole run
   local all = text and core.json_decode(text)
   if all and #all[kind] == 0 and all.missing ~= "" then
      return setmetatable({}, results.printed("text", function() return { text = all.missing } end))
   elseif all and kind == "faults" and all.idle then
      local function data(rows) return { faults = rows, idle = all.idle } end
      return setmetatable(all.faults, results.printed(kind, data))
   end
   return results.as(kind, all and all[kind], message, name)
end

--- Saves the plot as SVG; without a path, returns its text.
function plot.plot(self, path, named)
   if type(path) == "table" and named == nil then
      path, named = nil, path
   end
   if path ~= nil then
      arguments.text(path, "a file's path")
      arguments.need(path:lower():match "%.svg$", "a plot is saved as SVG, which '%s' does not say: name it .svg", path)
   end
   local between = arguments.named(named, "plot", "between").between or { 0, 0 }
   arguments.need(type(between) == "table" and #between == 2, '`between` takes two times, such as { 1, "2.5s" }')
   local from, to = core.to_ns(between[1], "a time"), core.to_ns(between[2], "a time")
   local svg, message, name = results.through(core.plot_svg, self:_plot(from, to))
   if svg and not path then
      return svg
   elseif not svg then
      return nil, message, name
   end
   return arguments.write_file(path, svg)
end

function plot.faults(self)
   return intervals(self, "faults")
end

function plot.leaders(self)
   return intervals(self, "leaders")
end

return plot
