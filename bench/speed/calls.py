"""The requests of a script in two builds: ``python bench/speed/calls.py OURS THEIRS [ROUNDS]``.

Each build is a directory with an optimised package; `make build/bench/site build/bench/commits/COMMIT/site`
makes two. They take turns in each round. Simulations count CPU time, and live clusters real time.
"""

from __future__ import annotations

import os
import subprocess
import sys
from statistics import median

LIVE = 'runtime="live", disk="memory", record="none", check=False'
ROWS = {  # the cluster's options, a statement, and its number of requests
    "simulated load of puts": ("", 'c.load(clients=16, operations=n, keys=1000, mix={"put": 1})', 60000),
    "simulated put": ("", 'for i in range(n): client.put("k", i)', 15000),
    "simulated propose": ("", "for i in range(n): c.propose(i)", 15000),
    "live propose": (LIVE, "for i in range(n): c.propose(i)", 4000),
    "live propose_many": (LIVE, "for _ in range(n // 100): c.propose_many(range(100))", 20000),
}
PROGRAM = """
import time, quorate as q
with q.Cluster("raft", {0}) as c, c.client() as client:
    client.put("k", "warm")
    clock, n = time.process_time if c.status().runtime == "sim" else time.perf_counter, {2}
    began = clock()
    {1}
    print(n / (clock() - began))
"""


def rate(build: str, program: str) -> float:
    environment = os.environ | {"PYTHONPATH": build}
    return float(subprocess.check_output([sys.executable, "-S", "-c", program], env=environment))


if __name__ == "__main__":
    ours, theirs = builds = sys.argv[1:3]
    for name, row in ROWS.items():
        orders = [builds[:: (-1) ** i] for i in range(int(sys.argv[3]) if sys.argv[3:] else 11)]
        rounds = [{build: rate(build, PROGRAM.format(*row)) for build in order} for order in orders]
        ratios = [one[ours] / one[theirs] for one in rounds]
        spread = f"{median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"
        print(f"{name:24}{median(one[ours] for one in rounds):9,.0f} a second   ratio {spread}", flush=True)
