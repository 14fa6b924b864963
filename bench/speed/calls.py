"""The requests of a script in two builds: ``python bench/speed/calls.py OURS THEIRS [ROUNDS]``.

Each build is a directory with an optimised package; `make build/bench/site build/bench/commits/COMMIT/site`
makes two. They take many short turns, as a machine's speed drifts.
Simulations count CPU time, and live clusters real time.
"""

from __future__ import annotations

import os
import sys
from statistics import median, quantiles
from subprocess import PIPE, Popen

LIVE = 'runtime="live", disk="memory", record="none", check=False'
ROWS = {  # the cluster's options, a statement, and its number of requests
    "simulated load of puts": ("", 'c.load(clients=16, operations=n, keys=1000, mix={"put": 1})', 3000),
    "simulated put": ("", 'for i in range(n): client.put("k", i)', 750),
    "simulated propose": ("", "for i in range(n): c.propose(i)", 750),
    "live propose": (LIVE, "for i in range(n): c.propose(i)", 400),
    "live propose_many": (LIVE, "for _ in range(n // 100): c.propose_many(range(100))", 2000),
}
PROGRAM = """
import sys, time, quorate as q
for _ in sys.stdin:
    with q.Cluster("raft", {0}) as c, c.client() as client:
        client.put("k", "warm")
        clock, n = time.process_time if c.status().runtime == "sim" else time.perf_counter, {2}
        began = clock()
        {1}
        took = clock() - began
    print(n / took, flush=True)
"""


def started(build: str, program: str) -> Popen[bytes]:
    environment = os.environ | {"PYTHONPATH": build}
    return Popen([sys.executable, "-S", "-c", program], env=environment, stdin=PIPE, stdout=PIPE, bufsize=0)


def rate(process: Popen[bytes]) -> float:
    assert process.stdin and process.stdout
    process.stdin.write(b"\n")
    return float(process.stdout.readline())


if __name__ == "__main__":
    for name, row in ROWS.items():
        program = PROGRAM.format(*row)
        with started(sys.argv[1], program) as ours, started(sys.argv[2], program) as theirs:
            rounds = [(rate(ours), rate(theirs)) for _ in range(int(sys.argv[3]) if sys.argv[3:] else 75)]
        low, middle, high = quantiles(a / b for a, b in rounds)
        spread = f"{middle:.2f} (quartiles {low:.2f} and {high:.2f})"
        print(f"{name:24}{median(a for a, _ in rounds):9,.0f} a second   ratio {spread}", flush=True)
