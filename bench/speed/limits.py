"""Does time and memory stay in proportion? Each case at 1, 10 and 100 times its usual size.

``python bench/speed/limits.py [CASE...]`` (default: all). Every size runs in a process of its own; reported
are its processor time and the most memory that it had beyond what Python and the library need. The last two
columns say how much the cost grew in the last tenfold step, divided by ten: about 1 or less is in proportion.
"""

from __future__ import annotations

import json
import resource
import subprocess
import sys
import time
from collections.abc import Callable

import quorate as q


def overwrites(count: int) -> None:
    """One key, written with 200 kB again and again."""
    with q.Cluster(seed=7, record="none") as c:
        client = c.client()
        for i in range(count):
            client.put("k", f"{i:08d}" * 25_000)


def scan(count: int) -> None:
    """A store with that many keys, filled and read whole."""
    with q.Cluster(seed=7, record="none", check=False) as c:
        client = c.client()
        for i in range(count):
            client.put(f"{i:08d}", "v" * 1000)
        assert len(client.scan()) == count


def clients(count: int) -> None:
    """Loads of ten clients, one after another, on one cluster."""
    with q.Cluster(seed=7, record="none") as c:
        for _ in range(count):
            c.load(clients=10, operations=10)


def proposals(count: int) -> None:
    """Answered proposals on one live cluster with its default recording."""
    with q.Cluster(runtime="live") as c:
        for _ in range(count // 1000):
            c.propose_many(["x = 1"] * 1000, timeout=60)


def plan(count: int) -> None:
    """A plan built directive by directive, and carried out."""
    steps = q.Plan()
    for i in range(count):
        steps = steps.at(1 + i / 1000, "crash", node=1 + i % 5, for_="500us")
    with q.Cluster(nodes=5, seed=7, record="none", check=False) as c:
        c.apply(steps)
        c.run(2 + count / 1000)


def ring(count: int) -> None:
    """A ring built node by node, and asked once."""
    nodes = q.HashRing()
    for i in range(count):
        nodes.add(f"node-{i}")
    nodes.lookup("key")


def history(count: int) -> None:
    """Operations of clients, as JSON and back."""
    with q.Cluster(seed=7, record="none", check=False) as c:
        c.load(clients=10, operations=count, keys=1000)
        text = c.history().to_json()
    assert len(q.History.parse(text)) == count


def campaign(count: int) -> None:
    """Seeds of Raft."""
    assert q.campaign("raft", seeds=count, jobs=1).ok


CASES: dict[str, tuple[Callable[[int], None], int]] = {
    "overwrites": (overwrites, 80),
    "scan": (scan, 1000),
    "clients": (clients, 100),
    "proposals": (proposals, 10_000),
    "plan": (plan, 300),
    "ring": (ring, 100),
    "history": (history, 10_000),
    "campaign": (campaign, 20),
}


def used() -> tuple[float, float]:
    """Seconds of the processor, and the most MiB so far."""
    usage = resource.getrusage(resource.RUSAGE_SELF)
    return time.process_time(), usage.ru_maxrss / 1024


def one(name: str, count: int) -> None:
    """Runs one case once, in its own process, and prints what it took."""
    q.Cluster().close()
    before = used()
    CASES[name][0](count)
    after = used()
    print(json.dumps([a - b for a, b in zip(after, before, strict=True)]))


def row(name: str) -> str:
    """A case, measured at its three sizes."""
    usual = CASES[name][1]
    taken = []
    for count in (usual, 10 * usual, 100 * usual):
        words = [sys.executable, __file__, "--one", name, str(count)]
        taken.append(json.loads(subprocess.run(words, capture_output=True, check=True).stdout))
    cells = "".join(f"{seconds:9.2f} s {memory:6.0f} MiB" for seconds, memory in taken)
    ratios = [
        large / (10 * max(small, least)) for small, large, least in zip(*taken[1:], (0.05, 5), strict=True)
    ]
    return f"{name:12}{usual:>7}{cells}{ratios[0]:7.1f}{ratios[1]:7.1f}"


if __name__ == "__main__":
    if sys.argv[1:2] == ["--one"]:
        one(sys.argv[2], int(sys.argv[3]))
    else:
        print(f"{'case':12}{'usual':>7}{'x 1':>22}{'x 10':>22}{'x 100':>22}{'time':>7}{'memory':>7}")
        for case in sys.argv[1:] or CASES:
            print(row(case), flush=True)
