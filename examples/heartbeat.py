"""A short timeout notices a crash sooner, but also suspects a node that only pauses."""

import quorate as q

for timeout in (2, 6):
    with q.Cluster("heartbeat", nodes=3, detector_interval=1, detector_timeout=timeout) as c:
        c.pause(2, at=1.5, for_=4)
        c.crash(3, at=10.5)
        c.run(5)
        fooled = "suspects" if 2 in c.node(1).suspects else "trusts"
        c.run(15)
        noticed = c.measures()["detection_time"]
        print(f"timeout {timeout} s: n1 {fooled} the paused n2; the crash is noticed after {noticed:.1f} s")
