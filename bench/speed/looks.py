"""Looks at a run, in two builds: ``python bench/speed/looks.py OURS THEIRS [ROUNDS]``.

OURS and THEIRS are Python programs that import the two builds, such as ``.venv/bin/python`` of two checkouts.
They take turns, and count CPU time. A ratio above 1 means that OURS is faster.
"""

from __future__ import annotations

import sys
from statistics import median
from subprocess import PIPE, Popen

LOADED = 'c = q.Cluster("raft", nodes=5); c.load(clients=4, operations=1000)'
ROWS = {  # what is prepared once, and what is timed
    "iterating a trace": (LOADED, "for e in c.trace: pass"),
    "polling node()": (
        'c = q.Cluster("raft", nodes=5)',
        "end = c.now + 5; c.run_until(lambda: any(c.node(i).term > 9 for i in c.nodes) or c.now >= end, 20)",
    ),
    "a phi detector in a loop": (
        "times = [i + i % 7 / 70 for i in range(20000)]",
        "d = q.PhiDetector()\n    for t in times: d.observe(t); d.suspicion(t + 0.5)",
    ),
    "a sweep with clients": (
        "",
        'q.sweep("raft", over={"nodes": [3, 5]}, seeds=1, workload={}, measure=["p99"])',
    ),
}
PROGRAM = """
import sys, time, quorate as q
{0}
for _ in sys.stdin:
    began = time.process_time()
    {1}
    print(time.process_time() - began, flush=True)
"""


def turn(process: Popen[bytes]) -> float:
    assert process.stdin and process.stdout
    process.stdin.write(b"\n")
    return float(process.stdout.readline())


def main(ours: str, theirs: str, rounds: str = "9") -> None:
    for name, parts in ROWS.items():
        arguments = ["-c", PROGRAM.format(*parts)]
        with (
            Popen([ours, *arguments], stdin=PIPE, stdout=PIPE, bufsize=0) as first,
            Popen([theirs, *arguments], stdin=PIPE, stdout=PIPE, bufsize=0) as second,
        ):
            pairs = [(turn(first), turn(second)) for _ in range(int(rounds) + 1)][1:]  # after a warm-up
        ratios = sorted(other / own for own, other in pairs)
        own, other = (median(times) * 1e3 for times in zip(*pairs, strict=True))
        spread = f"{ratios[0]:.2f} to {ratios[-1]:.2f}"
        print(f"{name:26} {own:7.1f} ms {other:7.1f} ms  ratio {median(ratios):.2f} ({spread})", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
