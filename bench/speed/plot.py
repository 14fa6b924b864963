"""What it takes to plot a run.

``python bench/speed/plot.py [OPERATIONS]`` (default: 1000000). A simulated Raft cluster serves that many
operations while its leader crashes and is cut off. Times are processor time. "PNG" includes making the figure
and rendering it. A program imports matplotlib once, so that has a line of its own.
"""

from __future__ import annotations

import os
import sys
import tempfile
import time
from collections.abc import Callable
from importlib import import_module
from pathlib import Path

import quorate as q


def timed(name: str, call: Callable[[], object]) -> None:
    """Prints how long a call takes."""
    start = time.process_time()
    call()
    print(f"{name:<22} {time.process_time() - start:.2f} s", flush=True)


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


if __name__ == "__main__":
    main(int(sys.argv[1]) if sys.argv[1:] else 1_000_000)
