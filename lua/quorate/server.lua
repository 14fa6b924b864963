--- An unchanged server as the nodes of a simulated cluster: see docs/reference/servers.md.
local arguments = require "quorate.arguments"
local core = require "quorate.core"

local renamed = { "file", env = "environment", cwd = "folder" }

--- q.server "etcd.toml", q.server { "etcd.toml", "--unsafe-no-fsync" }, or q.server { command = "...", ... }.
--- The result is a name, which stands wherever that of a protocol does.
return function(given)
   arguments.is(given, "string table", "server takes the path of a description, or a table of its fields, not a")
   given = type(given) == "table" and given or { given }
   local fields = { arguments = given[2] and { table.unpack(given, 2) } }
   for key, value in pairs(given) do
      if key == 1 or not math.type(key) then
         fields[renamed[key] or key] = value
      end
   end
   local defined = table.pack(core.server(fields))
   core.warn()
   return table.unpack(defined, 1, defined.n)
end
