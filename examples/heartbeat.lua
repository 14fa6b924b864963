-- A short timeout notices a crash sooner, but also suspects a node that only pauses.
local q = require "quorate"

for _, timeout in ipairs { 2, 6 } do
   local c <close> = assert(q.cluster { protocol = "heartbeat", detector_interval = 1, detector_timeout = timeout })
   c:pause(2, { at = 1.5, for_ = 4 })
   c:crash(3, { at = 10.5 })
   c:run(5)
   local fooled = c:node(1).suspects[1] == 2 and "suspects" or "trusts"
   c:run(15)
   print(string.format("timeout %d s: n1 %s the paused n2; the crash is noticed after %.1f s", timeout, fooled,
      c:measures().detection_time))
end
