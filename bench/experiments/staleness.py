"""Stale reads of the versioned store, beside Bailis and others, "Probabilistically Bounded Staleness", 2012.

python bench/experiments/staleness.py [TRIALS]
"""

from __future__ import annotations

import random
import sys
from collections.abc import Callable
from math import comb
from typing import Any, cast

import quorate as q

Delay = Callable[[random.Random], float]  # draws milliseconds
BARE: dict[str, Any] = {"read_repair": False, "anti_entropy": 0, "record": "none"}


def predicted(copies: int, reads: int, writes: int, k: int) -> float:
    """The chance that a read misses all of the last k writes."""
    return (comb(copies - writes, reads) / comb(copies, reads)) ** k


def stale(copies: int, reads: int, writes: int, k: int, trials: int) -> float:
    """The same, measured: each of k writes reaches a random write quorum, and no other replica."""
    quorums = {"copies": copies, "read_quorum": reads, "write_quorum": writes}
    with q.Cluster("versions", nodes=copies + 2, ask="quorum", **quorums, **BARE) as c:
        client, missed = cast(q.VersionedClient, c.client()), 0
        for trial in range(trials):
            for version in range(k):
                client.put(f"k{trial}", str(version))
            missed += not client.get(f"k{trial}").values
        return missed / trials


def mixture(share: float, least: float, shape: float, rate: float) -> Delay:
    """A Pareto body with an exponential tail: the form of the paper's fits."""
    return lambda r: least * r.paretovariate(shape) if r.random() < share else r.expovariate(rate)


SSD = mixture(0.9122, 0.235, 10, 1.66)
DISK = mixture(0.38, 1.05, 1.51, 0.183)


def fresh(write: Delay, other: Delay, trials: int) -> float:
    """The share of reads that see a write which was acknowledged just before, with N = 3 and R = W = 1.

    As in the paper, coordinators are no replicas and ask all three; all time is spent between them.
    """
    ring = q.HashRing([f"n{n}" for n in range(1, 6)], vnodes=16, dialect="xxh3")  # that of the cluster
    draw, seen = random.Random(1), 0
    key = next(k for k in map(str, range(1000)) if set(ring.replicas(k, 3)) == {"n1", "n2", "n3"})
    instant = {"delay": "1ns", "delay_kind": "constant", "write": 0, "sync": 0, "disk_jitter": 0}
    options: dict[str, Any] = {"read_quorum": 1, "write_quorum": 1, "forward": False, "upkeep": "1h"}
    with q.Cluster("versions", nodes=5, **options, **instant, **BARE) as start:
        writer, reader = start.client(), start.client()
        for client, node in (writer, 4), (reader, 5):  # a client stays with the node that has answered it
            for n in set(start.nodes) - {node}:
                start.loss(1, link=[client, n])
            client.get(key)
        start.run(1)
        for _ in range(trials):
            with start.fork() as c:
                for n in 1, 2, 3:
                    for link, delay in ((4, n), write), ((n, 4), other), ((5, n), other), ((n, 5), other):
                        c.delay(delay(draw) / 1000, link=link)
                q.VersionedClient(c, writer.id).put(key, "new")
                seen += q.VersionedClient(c, reader.id).get(key).value == "new"
    return seen / trials


def main(trials: int) -> None:
    print("N  R  W  k  stale   formula")
    for case in (
        (3, 1, 1, 1),
        (3, 1, 1, 2),
        (3, 1, 1, 3),
        (3, 1, 2, 1),
        (3, 2, 1, 2),
        (3, 2, 2, 1),
        (5, 2, 2, 1),
    ):
        print(*case, f"{stale(*case, trials):.4f}", f"{predicted(*case):.4f}", sep="  ")
    print(f"fresh at once, SSDs:  {fresh(SSD, SSD, trials):.1%} (published: 97.4%)")
    print(f"fresh at once, disks: {fresh(DISK, SSD, trials):.1%} (published: 43.9%)")


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 20000)
