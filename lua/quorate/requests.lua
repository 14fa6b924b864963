--- How a table serves a named workload: what it declares, and its requests. See docs/reference/named-workloads.md.
local arguments = require "quorate.arguments"
local carry = require "quorate.carry"
local core = require "quorate.core"
local state = require "quorate.state"
local values = require "quorate.values"

local KEYS <const> = { 0, 1, 2 } -- what an argument named `key` is drawn from

local requests = {}

local HANDLERS <const> = {
   "on_request", "on_echo", "on_generate", "on_broadcast", "on_add", "on_write", "on_txn", "on_poll",
}

--- Whether the table declares a workload or a model, or has a handler with one parameter: `request`, or with
--- `any` of any name.
function requests.are_served(class, any)
   for _, name in ipairs(HANDLERS) do
      local handler = class[name]
      local own = type(handler) == "function" and handler ~= core.Node[name] and not debug.getlocal(handler, 3)
      if own and (any or debug.getlocal(handler, 2) == "request") then
         return true
      end
   end
   return type(class.workload) == "string" or type(class.model) == "table"
end

--- The client and the number of a request, and then the other values.
function requests.address(request, ...)
   arguments.need(type(request.client) == "string" and math.type(request.msg_id) == "integer",
      "a reply needs the request, or its client and msg_id")
   return request.client, request.msg_id, ...
end

--- Calls the handler of a request, or of a service's answer.
function requests.deliver(own, value)
   local body, context = value:match "^([^\n]*)\n(.*)$"
   if body then
      own:on_answer(core.json_decode(body), core.plain_decode(context))
   else
      local request = core.json_decode(value)
      if own.signed_requests then
         request.signature = core.Node._sign_request(own, core.plain_encode(request, "the request"))
      end
      own:on_request(request)
   end
end

--- The names of a method's parameters, without self.
local function parameters_of(method)
   local names = {}
   for i = 2, debug.getinfo(method, "u").nparams do
      names[i - 1] = debug.getlocal(method, i)
   end
   return names
end

--- The fields of a model, with those that it inherits. A base's constructor `new` is left out.
local function members_of(model)
   local meta = getmetatable(model)
   local members = type(meta) == "table" and type(meta.__index) == "table" and meta.__index ~= model
      and members_of(meta.__index) or {}
   if type(members.new) == "function" then
      members.new = nil
   end
   for name, value in pairs(model) do
      members[name] = value
   end
   return members
end

--- The operations that a table declares, or else the functions of its model.
local function operations_of(class)
   arguments.is(class.operations, "table nil", "operations are given by name, not as a")
   for name in pairs(class.operations or {}) do
      arguments.need(type(class.model[name]) == "function", "the model has no function for the operation '%s'", name)
   end
   local found = {}
   for name, method in pairs(class.operations and {} or members_of(class.model)) do
      if type(method) == "function" and not name:find "^_" then
         found[name] = {}
         for _, parameter in ipairs(parameters_of(method)) do
            found[name][parameter] = parameter == "key" and KEYS or "unique"
         end
      end
   end
   return class.operations or found
end

--- The file and the line of the table's first function.
local function source_of(class)
   local first
   for _, value in pairs(class) do
      local info = type(value) == "function" and debug.getinfo(value, "S")
      first = info and (not first or info.linedefined < first.linedefined) and info or first
   end
   return first and first.short_src .. ":" .. first.linedefined
end

--- The fault model, with what the table says about its clients. proposes: the names `model` and `clients` may be the
--- table's own, because it takes proposals.
function requests.declared(class, proposes, fault_model)
   local modelled = type(class.model) == "table" and not proposes
   local clients = { workload = type(class.workload) == "string" and class.workload or modelled and "model" or nil }
   if type(class.clients) == "table" and (clients.workload or not proposes and requests.are_served(class, true)) then
      for name, value in pairs(class.clients) do
         clients[name] = core.format("%s", value)
      end
   end
   if not next(clients) and (proposes or not requests.are_served(class)) then
      return fault_model
   end
   local fields = arguments.copy(fault_model)
   fields.clients, fields.source = next(clients) and clients or { workload = "none" }, source_of(class)
   fields.operations = modelled and operations_of(class) or nil
   return fields
end

--- The fields of a model that are no functions. Each copy of the model has its own.
local function data_of(model)
   local data = {}
   for name, value in pairs(members_of(model)) do
      if type(value) ~= "function" and name ~= "__index" then
         data[name] = value
      end
   end
   return data
end

--- The graph of a model's data. Its tables count by value, also those that are constants.
local function graph_of(data, constants)
   local graph = state.walk(data, "the model", { name_of = function(value)
      local name = constants.name_of(value)
      return name and (type(value) ~= "table" or name:find "^lua:") and name or nil
   end })
   for _, entry in ipairs(graph) do
      if entry.kind ~= "table" and not entry.name then
         error(("%s is a new %s, which cannot be copied; keep data there"):format(state.path(entry), entry.kind), 0)
      end
      entry.like = entry.keys and constants.name_of(entry.value)
   end
   return graph
end

--- "t" and plain data, or "g" and rows.
local function model_bytes(data, constants)
   local plain, bytes = state.tree(data, constants.name_of)
   if plain then
      plain, bytes = pcall(core.plain_encode, data, "the model")
   end
   return plain and "t" .. bytes or "g" .. core.plain_encode(carry.rows(state.order(graph_of(data, constants))))
end

--- A model's data from these bytes; "": as it is written. It may hold constants, unless the bytes begin with "t".
local function model_data(model, constants, bytes)
   local data = bytes == "" and data_of(model) or core.plain_decode(bytes:sub(2))
   if not bytes:find "^g" then
      return data
   end
   local graph = carry.graph(data, constants.find)
   for _, entry in ipairs(graph) do
      entry.value = entry.value or entry.like and constants.find(entry.like)
   end
   return values.build(graph)
end

--- Executes one operation on a model in that state. Returns the result as JSON, a line feed, and the next state.
function requests.model_step(model, constants, bytes, call)
   local request, given, own = core.json_decode(call), {}, model_data(model, constants, bytes)
   local before = not bytes:find "^t" and graph_of(own, constants)
   local _ <close> = before and setmetatable({}, { __close = function() values.undo(before) end }) -- for the constants
   setmetatable(own, { __index = function(_, name)
      return type(model[name]) == "function" and model[name] or nil -- data stays removed
   end })
   local names = parameters_of(model[request.type])
   for i, name in ipairs(names) do
      given[i] = request[name]
   end
   local result = model[request.type](own, table.unpack(given, 1, #names))
   return core.json_encode(result) .. "\n" .. model_bytes(setmetatable(own, nil), constants)
end

return requests
