--- Downtime and data loss at real failure rates.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local results = require "quorate.results"
local slips = require "quorate.slips"
local sweep = require "quorate.sweep"

local studies = setmetatable({}, { __mode = "k" }) -- by row: a function that gives its finished study

local Row = {}
Row.__index = Row

--- A cluster that has run the episode that costs most, without its quiet time.
function Row:episode()
   return studies[self]():_episode(0)
end

slips.answering(arguments.guard(Row, "row"))

local Result = { details = results.details }
local metatable = results.kind "availability"

function metatable.data(result)
   local rows = { table.unpack(result) }
   return { over = result.over, combinations = result.combinations, notes = result.notes, rows = rows }
end

function Result:to_json()
   return results.to_json(metatable.data(self))
end

metatable.__index = Result

--- The core reads the values of an axis as texts.
local function with_failure_texts(over)
   local axes = arguments.copy(over)
   for axis, values in pairs(axes) do
      if type(axis) == "string" and axis:find "_failure$" and type(values) == "table" then
         axes[axis] = {}
         for name, value in pairs(values) do
            axes[axis][name] = type(value) == "table" and table.concat(value, ",") or value
         end
      end
   end
   return axes
end

--- Gives the class the fields of a combination, which counts from 0. The last axis changes first.
local function prepare(grid, axes, point)
   local texts = {}
   for i = #axes, 1, -1 do
      local values = grid.spec.over[axes[i].name]
      texts[axes[i].name], point = values[point % #values + 1], point // #values
   end
   grid.set_parameters(function(axis) return texts[axis] end)
end

local function new(grid, spec)
   if not grid.driver then
      return core.availability(spec)
   end
   return (grid.machine and core.availability_new_machine or core.availability_new_script)(grid.driver, spec)
end

--- The core studies each combination on its own, because each may set other fields of the class.
local function add_row(result, grid, progress)
   local point, spec = #result, arguments.copy(grid.spec)
   spec.from, spec.to = point, point + 1
   prepare(grid, result.over, point)
   local study, message, name = new(grid, spec)
   if not study then
      return nil, message, name
   end
   debug.setuservalue(study, function(done)
      return progress and progress(point + done / 100, result.combinations)
   end, 2)
   local done, why, what = study:_run()
   if not done then
      return nil, why, what
   end
   result[point + 1] = setmetatable(study:_report().rows[1], Row)
   studies[result[point + 1]] = function()
      prepare(grid, result.over, point)
      return study
   end
   return true
end

--- A list of rows, one for each combination. `progress(done, total)` counts rows.
return function(given, progress)
   arguments.is(given, "table",
      "availability takes its arguments by name, { nodes = 5, node_failure = { \"30d\", \"4h\" } }, not a")
   arguments.is(progress, "function nil", "all named arguments go into the first table; progress is a function, not a")
   given = arguments.with_protocol(given)
   given.over = given.over and with_failure_texts(given.over)
   local grid = sweep.grid(given, "availability")
   local checked, message, name = new(grid, grid.spec)
   if not checked then
      return nil, message, name
   end
   local result = checked:_report()
   result.rows = nil
   for _ = 1, result.combinations do
      local added, why, what = add_row(result, grid, progress)
      if not added then
         return nil, why, what
      end
   end
   return results.as("availability", result)
end
