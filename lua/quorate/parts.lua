--- Parts that need no cluster: placement, quorum rules, failure detectors. The objects are C's.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local results = require "quorate.results"

local need, is = arguments.need, arguments.is

local parts = {
   ring_options = core.ring_options, jump = core.jump, detector_load = core.detector_load,
   detector_options = core.detector_options, nfd_quality = core.nfd_quality,
}

--- Names for primitives; `chained` ones give the object back.
local function methods(class, chained, renamed)
   for name in chained:gmatch "%S+" do
      local verb = class["_" .. name]
      class[name] = function(self, ...)
         verb(self, ...)
         return self
      end
   end
   for name, primitive in pairs(renamed) do
      class[name] = class[primitive]
   end
   return class
end

-- Placement.

--- The names of nodes, and their weights, from a list or the fields of a table.
local function members(given)
   is(given, "table", "nodes are a table, { \"a\", \"b\" } or { a = 1, b = 2 }, not a")
   local names, weights = {}, {}
   for name, weight in pairs(given) do
      local listed = type(name) == "number"
      names[#names + 1], weights[#weights + 1] = listed and weight or name, listed and 1 or weight
   end
   return names, weights
end

local Ring = methods(core.Ring.__index, "remove", { fingerprint = "_fingerprint", svg = "_svg" })

--- The bytes that `lookup` hashes for a key. A ring's user value is its options.
local function hashed(ring, key)
   local binary = math.type(key) == "integer" and debug.getuservalue(ring).dialect:find "^xxh3"
   return binary and string.pack("<i8", key) or key
end

function Ring:copy()
   return debug.setuservalue(self:_clone(), (debug.getuservalue(self)))
end

function parts.hash_ring(given)
   is(given, "table nil", "a ring is made from a table, { \"a\", \"b\" }, not from a")
   local options, zones, names, weights = { dialect = "xxh3-twice" }, {}, members(given and given.nodes or {})
   for key, value in pairs(given or {}) do
      if type(key) == "number" then
         names[#names + 1], weights[#weights + 1] = value, 1
      elseif key ~= "nodes" and key ~= "zones" then
         options[key] = value
      end
   end
   for i, name in ipairs(names) do
      zones[i] = type(given.zones) == "table" and given.zones[name] or ""
   end
   local ring = core.ring(options)
   ring:_add(names, weights, zones)
   return debug.setuservalue(ring, options)
end

function Ring:add(name, weight, zone)
   arguments.need(type(weight) ~= "table", 'a weight is a number, not a table; a correct call: ring:add("c", 2)')
   self:_add({ name }, { weight or 1 }, { zone or "" })
   return self
end

function Ring:replicas(key, count)
   local slots = self:_replicas(hashed(self, key), count)
   for i, slot in ipairs(slots) do
      slots[i] = self:_node(slot)
   end
   return slots
end

--- A value for each node, by its name.
local function by_name(ring, value)
   local found = {}
   for slot = 0, ring:_slots() - 1 do
      local name = ring:_node(slot)
      if name then
         found[name] = value(slot)
      end
   end
   return found
end

function Ring:nodes()
   return by_name(self, function(slot) return self:_weight(slot) end)
end

function Ring:balance()
   local shares, balance = self:_measure()
   balance.shares = by_name(self, function(slot) return shares[slot + 1] end)
   return balance
end

local function named_points(ring, points)
   for _, point in ipairs(points) do
      point.node, point.slot = ring:_node(point.slot), nil
   end
   return points
end

function Ring:points()
   local points = named_points(self, self:_points())
   for _, point in ipairs(points) do
      point.distance = nil
   end
   return points
end

function Ring:distances(key)
   local position, points = self:_distances(hashed(self, key))
   return named_points(self, points), position
end

local Moves = results.printed("moves", function(moves) -- the user may have added fields
   local rows = {}
   for i, move in ipairs(moves) do
      rows[i] = { source = move.source, target = move.target, share = move.share }
   end
   return rows
end)
Moves[core.Printable] = true -- a list of moves is plain data
local rings_of = setmetatable({}, { __mode = "k" }) -- by list of moves: the two results of `remembered`

--- A function that makes the ring again as it is now. The user's ring may change, and a copy would be large.
local function remembered(ring)
   local options, names, weights, zones = debug.getuservalue(ring), {}, {}, {}
   by_name(ring, function(slot) -- the order of the slots decides the colours
      local i = #names + 1
      names[i], weights[i], zones[i] = ring:_node(slot), ring:_weight(slot), ""
   end)
   return function()
      local again = core.ring(options)
      again:_add(names, weights, zones)
      return debug.setuservalue(again, options)
   end
end

function Moves.__index:svg(keys)
   need(rings_of[self], "svg is called with a colon, as moves:svg()")
   is(keys, "table nil", "keys are a list, { \"x\", \"y\" }, not a")
   local before, after = rings_of[self][1](), rings_of[self][2]()
   local names, positions = {}, {}
   for i, key in ipairs(keys or {}) do
      is(key, "string number", "a key is a string or a whole number, not a")
      names[i] = core.shown((tostring(key):gsub("\0", "\\u0000")))
      positions[i] = select(2, after:_lookup(hashed(after, key)))
   end
   return before:_moves_svg(after, names, positions)
end

function Ring:moves(after)
   local moves = self:_moves(after)
   for _, move in ipairs(moves) do
      local keys = move.last - move.first
      move.share = ((keys >> 1) * 2.0 + (keys & 1) + 1) * 2.0 ^ -64
      move.source, move.target = self:_node(move.from), after:_node(move.to)
      move.from, move.to = nil, nil
   end
   rings_of[moves] = { remembered(self), remembered(after) }
   return setmetatable(moves, Moves)
end

--- The names for these numbers, which count from 0.
local function chosen(names, numbers)
   for i, number in ipairs(numbers) do
      numbers[i] = names[number + 1]
   end
   return numbers
end

function parts.maglev(names, size)
   local backends, weights = members(names)
   return chosen(backends, core.maglev_weighted(backends, weights, size))
end

function parts.rendezvous_many(nodes, keys)
   local names, weights = members(nodes)
   is(keys, "table", "keys are a table of whole numbers, not a")
   return chosen(names, core.rendezvous_many(names, weights, keys))
end

-- Quorum rules.

local Quorum = {}
Quorum.__index = Quorum
Quorum.to_json = results.to_json

function Quorum:met(ids, phase)
   need(phase == nil or phase == "read" or phase == "write", "a phase is \"read\" or \"write\", not %s", phase)
   is(ids, "table", "nodes are a list of ids, not a")
   local inside = {}
   for i = 1, self.nodes do
      inside[i] = false
   end
   for _, node in ipairs(ids) do
      local id = type(node) == "string" and core.node(nil, node) or node
      need(inside[id] ~= nil, "there is no node %s among %d; ids count from 1", id, self.nodes)
      inside[id] = true
   end
   return core.quorum_met(self.rule, self.nodes, phase == "read" and 0 or 1, inside)
end

function Quorum:__tostring()
   return self.text
end

function parts.quorum(rule, nodes, needs)
   needs = arguments.named(needs, "quorum", "reads_meet", "writes_meet")
   local quorum = core.quorum_rule(rule, nodes, (needs.reads_meet and 1 or 0) | (needs.writes_meet and 2 or 0))
   quorum.rule, quorum.size = rule, quorum.write
   return setmetatable(quorum, Quorum)
end

-- Failure detectors.

local Detector = methods(core.Detector.__index, "ping set_parameter", {
   evaluate_many = "_evaluate_many", poll = "_poll", copy = "_clone", save = "_save", fingerprint = "_fingerprint",
   observe_many = "_observe_many",
})

--- How many ns its unit of time has, which is its user value.
local function unit_of(detector)
   local unit = debug.getuservalue(detector) or "s"
   return unit, core.times_to_ns({ 1 }, unit)[1]
end

function parts.detector(kind, options)
   if type(kind) == "userdata" and type(options) == "table" then
      local given = arguments.named(options, "detector", "healthy", "false_alarms")
      is(given.healthy, "table", "healthy is a list of samples, not a")
      return core.detector_of_healthy(kind, given.healthy, given.false_alarms or 0.01)
   elseif type(kind) == "userdata" then
      return core.detector_of_mixture(kind, options or 0.5)
   end
   is(options, "table nil", "a detector's options are named: { threshold = 8 }, not a")
   local given = arguments.copy(options)
   local unit = given.unit
   given.unit = nil
   core.times_to_ns({}, unit or "s") -- raises for an unknown unit
   local made = core.detector(kind, given)
   return unit and debug.setuservalue(made, unit) or made
end

function Detector:suspicion(now)
   return (self:_evaluate(now))
end

function Detector:deadline()
   local deadline = self:_deadline()
   return deadline ~= math.maxinteger and deadline / select(2, unit_of(self)) or nil
end

function Detector:window()
   local count, mean, variance = self:_window()
   return { count = count, mean = mean / 1e9, variance = variance / 1e18 }
end

--- A time in ns, or `standard` for nil.
local function time_or(time, unit, standard)
   return time == nil and standard or core.times_to_ns({ time }, unit)[1]
end

local function measured(detector, times, given, numbers, crashes)
   local unit = given.unit or unit_of(detector)
   return detector:_measure(core.times_to_ns(times, unit), numbers, given.values,
      time_or(given.begin, unit, math.mininteger), time_or(given.stop, unit, math.mininteger),
      time_or(given.crash, unit, math.maxinteger), core.times_to_ns(crashes or {}, unit))
end

function Detector:measure(times, given)
   given = arguments.named(given, "measure", "begin", "crash", "stop", "unit", "values")
   return measured(self, times, given, given.values)
end

function parts.detector_kinds()
   local kinds = {}
   repeat
      kinds[#kinds + 1] = core.detector_kind(#kinds)
   until not core.detector_kind(#kinds)
   return kinds
end

function parts.measure_opinions(times, suspected, given)
   given = arguments.named(given, "measure_opinions", "begin", "crash", "stop", "unit")
   local unit = given.unit or "s"
   local moments = core.times_to_ns(times, unit)
   local opinions = type(suspected) == "table" and #suspected or "no"
   need(#moments == opinions, "%d times and %s opinions: there must be as many", #moments, opinions)
   local begin = time_or(given.begin, unit, moments[1] or 0)
   local meter <close> = core.meter(begin, time_or(given.crash, unit, math.maxinteger))
   for i, moment in ipairs(moments) do
      meter:_opinion(moment, suspected[i])
   end
   return meter:_read(time_or(given.stop, unit, moments[#moments] or begin))
end

function parts.compare_detectors(arrivals, detectors, crashes, given)
   given = arguments.named(given, "compare_detectors", "numbers")
   local result = {}
   for name, detector in pairs(detectors) do
      is(detector, "userdata", "compare_detectors takes detectors by their names, not a")
      local fresh <close> = detector:copy()
      result[name] = measured(fresh, arrivals, given, given.numbers, crashes)
   end
   return result
end

function parts.phi(elapsed, mean, deviation)
   return deviation and core.phi_normal(elapsed, mean, deviation) or core.phi_exponential(elapsed, mean)
end

function parts.measure_network(times, given)
   given = arguments.named(given, "measure_network", "numbers", "unit")
   return core.network_measure(core.times_to_ns(times, given.unit or "s"), given.numbers)
end

function parts.nfd_configure(network, wanted)
   wanted = arguments.named(wanted, "nfd_configure", "delay_mean", "detection", "duration", "recurrence")
   is(network, "table", "a network is a table, { loss = 0.01, delay_variance = 0.02 }, not a")
   local delay_mean = wanted.delay_mean or network.delay_mean
   arguments.need(delay_mean, "the mean delay is unknown, and it adds to the detection time; arrival times cannot "
      .. "show it: give delay_mean, for example half of a ping's round trip, or all of it to be safe")
   network = { interval = 0, loss = network.loss or 0, delay_mean = delay_mean,
      delay_variance = network.delay_variance or 0 }
   return core.nfd_configure(network, wanted.detection or 0, wanted.recurrence or 0, wanted.duration or math.huge)
end

-- Gaussian mixtures.

local Mixture = methods(core.Mixture.__index, "set label_by",
   { score = "_score", bic = "_bic", failure_probability = "_failure", to_json = "_text" })

function parts.mixture(components, dimensions, covariance)
   if type(components) == "string" then
      return core.mixture_read(components)
   end
   need(covariance == nil or covariance == "full" or covariance == "diag",
      "covariances are \"full\" or \"diag\", not %s", covariance)
   return core.mixture(components, dimensions, covariance == "diag")
end

function Mixture:fit(samples, given)
   given = arguments.named(given, "fit", "iterations", "regularisation", "seed", "tolerance")
   self:_fit(samples, given.regularisation or 1e-6, given.tolerance or 1e-3, given.iterations or 100, given.seed or 0)
   return self
end

function Mixture:label(component, failed)
   arguments.whole(component, "a component")
   self:_label((component or 0) - 1, failed ~= false)
   return self
end

arguments.guard(Ring, nil, { lookup_many = 2, remove = 2, fingerprint = 1, svg = 1, close = 1 })
arguments.advising("ring", Ring)
arguments.advising("list of moves", Moves.__index)
arguments.guard(Quorum)
arguments.guard(Detector, nil, {
   ping = 2, set_parameter = 2, evaluate_many = 2, poll = 2, copy = 1, save = 1, fingerprint = 2, observe_many = 3,
   close = 1,
})
arguments.guard(Mixture, nil,
   { set = 4, label_by = 3, score = 2, bic = 2, failure_probability = 2, info = 1, to_json = 1, close = 1 })

function core.Ring:__tostring()
   return self:_closed() and "a closed ring" or ("a ring with the weights %s"):format(self:nodes())
end

function core.Detector:__tostring()
   return self:_closed() and "a closed failure detector" or "a failure detector"
end

function core.Mixture:__tostring()
   return self:_closed() and "a closed mixture" or ("a Gaussian mixture: %s"):format(self:info())
end

return parts
