"""What it takes to plot a run.

``python bench/speed/plot.py [OPERATIONS]`` (default: 1000000). A simulated Raft cluster serves that many
operations while its leader crashes and is cut off. Times are processor time. "PNG" includes making the figure
and rendering it. A program imports matplotlib once, so that has a line of its own.

The last lines are short runs, which a plot repeats to see the replicas' values. Each has 19 calls on one
key, a crash, and three simulated seconds; its times are the least of five tries.
"""

from __future__ import annotations

import os
import sys
import tempfile
import time
from collections.abc import Callable
from importlib import import_module
from itertools import product
from pathlib import Path

import quorate as q


def timed(name: str, call: Callable[[], object]) -> None:
    """Prints how long a call takes."""
    start = time.process_time()
    call()
    print(f"{name:<22} {time.process_time() - start:.2f} s", flush=True)


def short_run(protocol: str, nodes: int) -> tuple[float, float]:
    """The times of a short run, and of its SVG."""
    start = time.process_time()
    with q.Cluster(protocol, nodes=nodes) as c:
        client = c.client()
        c.crash(2, at=0.5, for_=0.5)
        for turn in range(19):
            client.get("x") if turn % 2 else client.put("x", f"v{turn}")
            c.run(0.15)
        ran = time.process_time()
        c.plot_svg()
        return ran - start, time.process_time() - ran


def main(operations: int) -> None:
    """Runs the cluster, and plots it in each way."""
    os.environ["MPLBACKEND"] = "agg"
    plan = q.Plan().every(3, "crash", node="leader", for_=1).every(7, "partition", shape="halves", for_=1)
    with q.Cluster("raft", nodes=3, record="none", check=False) as c, tempfile.TemporaryDirectory() as folder:
        c.apply(plan)
        c.load(clients=64, operations=operations, timeout="200ms")
        print(f"{len(c.history())} operations, {len(c.faults())} faults")
        timed("import matplotlib", lambda: import_module("matplotlib.pyplot"))
        timed("cluster, PNG", lambda: c.plot(Path(folder, "plot.png")))
        timed("cluster, SVG", c.plot_svg)
        timed("history, axes", c.history().plot)
    for protocol, nodes in product(("raft", "primary-backup", "versions"), (3, 20)):
        run, svg = map(min, zip(*(short_run(protocol, nodes) for _ in range(5)), strict=True))
        print(f"{protocol}, {nodes} nodes: run {run * 1e3:.0f} ms, SVG {svg * 1e3:.0f} ms")


if __name__ == "__main__":
    main(int(sys.argv[1]) if sys.argv[1:] else 1_000_000)
