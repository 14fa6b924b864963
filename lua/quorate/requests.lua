--- How a table serves a named workload: what it declares, and its requests. See docs/reference/requests.md.
local arguments = require "quorate.arguments"
local core = require "quorate.core"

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

--- The operations that a table declares, or else the functions of its model.
local function operations_of(class)
   arguments.is(class.operations, "table nil", "operations are given by name, not as a")
   for name in pairs(class.operations or {}) do
      arguments.need(type(class.model[name]) == "function", "the model has no function for the operation '%s'", name)
   end
   local found = {}
   for name, method in pairs(class.operations and {} or class.model) do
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

--- The fields of a model that are plain data. Each copy of the model has its own.
local function data_of(model)
   local meta = getmetatable(model)
   local data = type(meta) == "table" and type(meta.__index) == "table" and meta.__index ~= model
      and data_of(meta.__index) or {}
   for name, value in pairs(model) do
      if name == "state" or pcall(core.plain_encode, value, "a field") then
         data[name] = value
      end
   end
   return data
end

--- Executes one operation on a model in that state ("": as it is written). Returns the result as JSON, a line feed,
--- and the next state.
function requests.model_step(model, state, call)
   local request, values = core.json_decode(call), {}
   state = state ~= "" and state or core.plain_encode(data_of(model), "the model's state")
   local own = setmetatable(core.plain_decode(state), { __index = function(_, name)
      return not pcall(core.plain_encode, model[name], "a field") and model[name] or nil -- data stays removed
   end })
   local names = parameters_of(model[request.type])
   for i, name in ipairs(names) do
      values[i] = request[name]
   end
   local result = model[request.type](own, table.unpack(values, 1, #names))
   return core.json_encode(result) .. "\n" .. core.plain_encode(setmetatable(own, nil), "the model's state")
end

return requests
