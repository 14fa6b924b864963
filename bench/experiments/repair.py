"""What clients notice of a cluster that repairs itself while its nodes crash.

python bench/experiments/repair.py [SECONDS] [live]: five nodes of Raft with spares and repair="replace",
simulated for ten minutes, or live for one. Every 2 seconds a node crashes, every tenth of them for good; the
benchmark restarts no node itself. Clients begin 200 operations a second. Each is resent after 250 ms of
silence, and given up after another 250 ms. Exits with 1 if less than 99 % succeeded, or a property is
violated.
"""

from __future__ import annotations

import sys
import time

import quorate as q

PERIOD = 2.0  # seconds from crash to crash
WORKLOAD = q.Workload(clients=8, operations=0, rate=200, timeout="500ms", retry="250ms", keys=1000)


def crashes(until: float) -> q.Plan:
    """Nine crashes after which the host can restart, and one that loses the host for good."""
    plan = q.Plan()
    for k in range(10):
        disk = "gone" if k == 9 else "unsynced"
        plan = plan.every(10 * PERIOD, "crash", start=(k + 1) * PERIOD, until=until, node="random", disk=disk)
    return plan


def main() -> int:
    live = "live" in sys.argv
    seconds = float(next((a for a in sys.argv[1:] if a != "live"), 60 if live else 600))
    options = {"runtime": "live", "transport": "tcp", "log": "error"} if live else {"record": "none"}
    began = time.monotonic()
    with q.Cluster("raft", nodes=5, spares=int(seconds / 20) + 4, seed=1, repair="replace", **options) as c:
        c.wait_leader()
        c.apply(crashes(seconds))
        c.load(WORKLOAD, wait=False)
        c.run(seconds)
        report, counts = c.load_report(), c.status().counts
        gone = counts["crashes"] - counts["restarts"]
        verdict = c.check()
    share = report.ok / (report.ok + report.failed + report.unknown)
    print(verdict)
    print(report)
    print(f"{counts['crashes']} crashes, {counts['restarts']} restarts, {gone} nodes gone or not yet back")
    print(f"{share:.3%} succeeded at the first try or one retry; it took {time.monotonic() - began:.0f} s")
    return int(share < 0.99 or not verdict.ok)


if __name__ == "__main__":
    sys.exit(main())
