--- A page in which people click a cluster's nodes, messages and links.
local arguments = require "quorate.arguments"
local core = require "quorate.core"
local system = require "quorate.system"

--- Writes it to the file `html`, or shows it in the browser. The other fields are options of a cluster, and `touches`.
return function(given)
   arguments.is(given, "table nil", "options are named: play { protocol = \"raft\", nodes = 5 }, not a")
   local options = arguments.with_protocol(given)
   local protocol, touches, path = options.protocol or "raft", options.touches, options.html
   options.protocol, options.touches, options.html = nil, nil, nil
   options.nodes, options.seed = options.nodes or 5, options.seed or 7
   local page, message, name = core.play_page(protocol, options, touches)
   if not page then
      return nil, message, name
   end
   local file = path or os.tmpname()
   local written, problem, kind = arguments.write_file(file, page)
   if written and not path then
      file = os.rename(file, file .. ".html") and file .. ".html" or file -- a rename follows no link of another user
      system.show(file)
   end
   return written and file, problem, kind
end
