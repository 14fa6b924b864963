--- Runs the nodes of a hand-in for an exam in Python; python/quorate/_marking/lua_nodes.py is the other side.
--- Each node loads the file again, with globals and modules of its own, so nodes share nothing.
local core = require "quorate.core"

local STEP <const>, LOADING <const> = 10000000, 1000000000 -- instructions

local input, output = io.stdin, io.stdout
local calls, silent = {}, {}

local function receive()
   local head = input:read(4)
   return head and core.plain_decode(input:read((string.unpack("<I4", head)))) or os.exit(0)
end

local function send(answer)
   answer.calls, calls = calls, {}
   output:write(string.pack("<s4", core.plain_encode(answer, "self.state")))
   output:flush()
end

--- Calls the core in the other process. Calls without a result wait for the next frame.
local function call(name, ...)
   local made = { name, ... }
   for i = 2, select("#", ...) + 1 do
      made[i] = math.type(made[i]) == "float" and math.tointeger(made[i]) or made[i] or 0
   end
   core.plain_encode(made, "an argument") -- so the error names the hand-in's line
   calls[#calls + 1] = made
   if not silent[name] then
      send { waits = true }
      return receive()[1]
   end
end

-- The driver of each node. A hand-in may also run a cluster of its own as it loads.
local hosted_nodes = setmetatable({}, { __mode = "k" })
local draw, clock = core.Node.random, core.clock

for name, native in pairs(core.Node) do
   if name:find "^_%l" then
      core.Node[name] = function(own, ...)
         if hosted_nodes[own] then
            return call(name, ...)
         end
         return native(own, ...)
      end
   end
end

function core.clock(id, wall, own)
   if not hosted_nodes[own] then
      return clock(id, wall)
   end
   return wall and call "_wall" / 1e9 or call "_now"
end

function core.Node.random(own, low, high)
   if not hosted_nodes[own] then
      return draw(own, low, high)
   end
   if not low then
      return (call "_random" >> 11) * 2.0 ^ -53
   end
   low, high = high and low or 1, high or low
   if low > high then
      error(("there is no whole number from %s to %s"):format(low, high), 2)
   end
   return low + call("_below", high - low + 1)
end

local node = require "quorate.node" -- it keeps the functions above
local fields = require "quorate.fields"
local requests = require "quorate.requests"
local unheard = require "quorate.unheard".handlers

local hand_in -- its folder, its file, and the names that it may not use

local compiled = setmetatable({}, {
   __index = function(known, name)
      local file <close> = io.open(hand_in.folder .. name)
      local text = file and file:read "a"
      known[name] = text and string.dump(assert(load((text:gsub("^\239\187\191", ""):gsub("^#", "--")), "@" .. name)))
      return rawget(known, name)
   end,
})

--- The file and the line of the hand-in that runs.
local function where()
   local level, place = 2, debug.getinfo(2, "Sl")
   while place and not rawget(compiled, place.source:sub(2)) do
      level = level + 1
      place = debug.getinfo(level, "Sl")
   end
   return place and ("%s, line %d"):format(place.source:sub(2), place.currentline) or ""
end

local function refuse_forbidden(name)
   for module in pairs(hand_in.forbidden) do
      if (name .. "."):sub(1, #module + 1) == module .. "." then
         send { forbidden = module, where = where() }
         os.exit(0)
      end
   end
end

local in_handler = false

--- A file would survive every crash, and all nodes would see it. A log that a hand-in opens as it loads is dropped.
local function guard_files()
   local open, tmpfile, redirect = io.open, io.tmpfile, io.output
   local function refuse()
      error(("a node has no files: keep what must survive a crash with self:persist() (%s)"):format(where()), 0)
   end
   rawset(io, "open", function(name, mode)
      if not (mode or "r"):find "[wa+]" then
         return open(name, mode)
      end
      return in_handler and refuse() or tmpfile()
   end)
   rawset(io, "output", function(file) return redirect(type(file) == "string" and io.open(file, "w") or file) end)
   rawset(core, "file_save", function() return not in_handler or refuse() end)
   rawset(io, "popen", refuse)
   for _, name in ipairs { "execute", "remove", "rename" } do
      rawset(os, name, refuse)
   end
end

local PATH <const> = package.path

--- The hand-in's file of a module. Relative patterns begin in its folder.
local function file_of(module)
   for pattern in ("?.lua;?/init.lua;" .. package.path):gmatch "[^;]+" do
      local file = pattern:gsub("^%.[/\\]", ""):gsub("%?", { ["?"] = module:gsub("%.", "/") })
      if not file:find "^/" and compiled[file] then
         return file
      end
   end
end

local function load_class()
   package.path = PATH -- each load may add to it
   local globals, modules = {}, {}
   for name, value in pairs(_G) do
      globals[name] = not hand_in.forbidden[name] and value or nil
   end
   local function run(name, ...)
      return assert(load(compiled[name], "@" .. name, "b", globals))(...)
   end
   if globals.dofile then
      function globals.dofile(name)
         return (name and compiled[name] and run or dofile)(name)
      end
   end
   function globals.require(name)
      refuse_forbidden(name)
      if modules[name] == nil then
         local file = file_of(name)
         modules[name] = (file and { run(file, name) } or { require(name) })[1] or true
      end
      return modules[name]
   end
   globals._G = globals
   local class = run(hand_in.file, (hand_in.file:gsub("%.%a+$", "")))
   return type(class) == "table" and class or error("it returns no protocol: end it with `return YourTable`", 0)
end

local function describe(request)
   local folder, file = request.load:match "^(.*[/\\])(.*)$"
   hand_in = { folder = folder, file = file, forbidden = {} }
   for _, name in ipairs(request.forbidden) do
      hand_in.forbidden[name] = true
   end
   for _, name in ipairs(request.silent) do
      silent[name] = true
   end
   local class = load_class()
   local driver, handlers = node.driver(class), {}
   if driver.durable then
      error(driver.name .. " has `durable`, which a submission in Lua cannot use: save its state with persist()", 0)
   end
   local operations = " " .. (driver.judged_by or "") .. " "
   for name in pairs(node.HANDLERS) do
      local operation = name == "on_read" or name == "on_write" or name == "on_cas"
      if class[name] ~= core.Node[name] and (not operation or operations:find(" " .. name:sub(4) .. " ")) then
         handlers[#handlers + 1] = name
      end
   end
   local claims = {}
   for i, claim in ipairs(driver.claims.claims) do
      claims[i] = claim.name
   end
   return {
      name = driver.name, judged_by = class.judged_by, declared = driver.fault_model, handlers = handlers,
      claims = claims, unheard = unheard(class),
   }
end

local DEPTH <const>, LARGEST <const> = 32, 0x1.fffffffffffffp1023

--- Plain data that stands for any value. `above` has the tables that contain it.
local function as_plain(value, above, depth)
   if value == math.huge or value == -math.huge then
      return value > 0 and LARGEST or -LARGEST
   elseif type(value) ~= "table" then
      return not pcall(core.plain_encode, value, "") and ("<%s>"):format(type(value)) or value
   elseif above[value] or depth == DEPTH then
      return "<table>"
   end
   local copy = {}
   above[value] = true
   for key, item in next, value do
      if type(key) == "string" or math.type(key) == "integer" then
         copy[key] = as_plain(item, above, depth + 1)
      end
   end
   above[value] = nil
   return copy
end

local function answer(request, nodes)
   if request.load then
      return describe(request)
   elseif request.create then
      local driver = node.driver(load_class())
      nodes[request.create] = driver[driver.create(request.id, request.peers)]
      hosted_nodes[nodes[request.create]] = driver
   elseif request.copy then
      local original = nodes[request.original]
      local copy, driver = setmetatable({}, getmetatable(original)), hosted_nodes[original]
      fields.copy(copy, original, driver.known)
      nodes[request.copy], hosted_nodes[copy] = copy, driver
   elseif request.state then
      local value = nodes[request.state][request.field]
      if value ~= core.Node[request.field] then
         local is_plain, data = pcall(core.plain_encode, value, "")
         return core.plain_decode(is_plain and data or core.plain_encode(as_plain(value, {}, 0), request.field))
      end
   elseif request.handler == "on_request" then
      requests.deliver(nodes[request.node], request.json)
   else
      local own, given = nodes[request.node], {}
      for i = 1, request.given.n do
         given[i] = request.given[tostring(i)]
      end
      given[1] = request.json and core.json_decode(request.json) or given[1]
      if request.handler == "on_start" then
         return node.start(own, request.how, request.stored)
      end
      own[request.handler](own, table.unpack(given, 1, request.given.n))
   end
end

local function stop_loop()
   send { loop = where() }
   os.exit(0)
end

local hosted = {}

--- Answers requests until the input ends.
function hosted.serve()
   local nothing = assert(io.tmpfile())
   io.input(nothing)
   io.output(io.stderr)
   rawset(io, "stdin", nothing)
   rawset(io, "stdout", io.stderr)
   rawset(_G, "print", function() end)
   guard_files()
   math.randomseed(tonumber(os.getenv "PYTHONHASHSEED") or 0)
   local nodes = {} -- not in the module: what a module holds is a constant, and is not copied
   while true do
      local request = receive()
      for _, number in ipairs(request.gone) do
         nodes[number] = nil
      end
      in_handler = request.handler ~= nil
      debug.sethook(stop_loop, "", request.handler and STEP or LOADING)
      local done, result = pcall(answer, request, nodes)
      debug.sethook()
      send(done and { result = result } or { error = tostring(result) })
   end
end

return hosted
