"""Does a member that lags catch up, and what does its snapshot cost? Simulated.

python bench/experiments/catch_up.py [CASES]: draws CASES of each kind for each protocol, 25 by default.

Catching up: a member is down while the others store up to 12 MB and take writes for 5 s. It returns over a
link that carries twice the bytes of the writes, with a round trip of up to 200 ms. The writes go on. It has
caught up when it lags by less than half a second.

Cost: the bytes that an idle cluster sends, beyond its heartbeats, until such a member has a snapshot.

Exits with 1 if a member does not catch up or needs a second snapshot, or if a snapshot costs more than 1.3
times its size.
"""

from __future__ import annotations

import random
import sys
from typing import Any

import quorate as q

WITH_SNAPSHOTS = ("raft", "multi-paxos")
PROTOCOLS = (*WITH_SNAPSHOTS, "primary-backup", "chain-replication")
OVERHEAD = 120  # bytes that a write puts on a link beside its value
BLOB = 100_000


def begin(protocol: str, data: int, **options: Any) -> tuple[q.Cluster, int, int]:
    """A cluster with that many bytes; the node that feeds the late member; that member, which is down."""
    chain = protocol == "chain-replication"
    c = q.Cluster(protocol, nodes=4 if chain else 3, **options)
    leader = c.wait_leader()
    source, late = (2, 3) if chain else (leader, leader % 3 + 1)
    c.crash(late)
    client = c.client()
    for i in range(data // BLOB):
        client.put(f"blob{i}", "x" * BLOB)
    return c, source, late


def slow_down(c: q.Cluster, source: int, late: int, rate: float, round_trip: float) -> None:
    c.bandwidth(int(rate), link=[source, late], both=True)
    if round_trip:
        c.delay(round_trip / 2, link=[source, late], both=True)


def catch_up(
    protocol: str,
    *,
    data: int,
    writes: int,
    size: int,
    round_trip: float,
    loss: float = 0,
    down: float = 5,
    **options: Any,
) -> tuple[float | None, int]:
    """The seconds until the member has caught up, or None; and how many snapshots it has installed."""
    c, source, late = begin(protocol, data, **options)
    with c:
        c.load(clients=64, operations=0, rate=writes, mix={"put": 1}, keys=100, value_size=size, wait=False)
        c.run(down)
        written = writes * (size + OVERHEAD)
        slow_down(c, source, late, 2 * written, round_trip)
        if loss:
            c.loss(loss, link=[source, late], both=True)
        c.restart(late)
        took = None
        for step in range(1, int(4 * (30 + 2 * data / written))):
            c.run(0.25)
            nodes = c.status().nodes
            if nodes[source - 1].commit - nodes[late - 1].applied < writes * max(0.5, round_trip):
                took = step / 4
                break
        assert c.check().ok
        trace = c.trace
        restore = next(number for number, name in trace.kinds.items() if name == "restore")
        return took, trace.column("kind").tobytes().count(restore)


def cost(protocol: str, *, data: int, rate: int, round_trip: float, **options: Any) -> float:
    """The bytes that a snapshot takes, divided by its size."""
    c, source, late = begin(protocol, data, snapshot_threshold=8, snapshot_keep=0, **options)
    with c:
        c.checkpoint()
        c.run(0.5)
        slow_down(c, source, late, rate, round_trip)
        before, time = c.measures()["bytes"], 10 + 2 * data / rate
        c.restart(late)
        c.run(time)
        assert c.status().nodes[late - 1].applied == c.status().nodes[source - 1].commit
        after = c.measures()["bytes"]
        c.run(time)
        idle = c.measures()["bytes"] - after
        return (after - before - idle) / data


def main() -> int:
    cases, failed = int(sys.argv[1]) if sys.argv[1:] else 25, False
    for protocol in PROTOCOLS:
        r, stuck, slowest, most, dearest = random.Random(1), 0, 0.0, 0, 0.0
        for seed in range(1, cases + 1):
            round_trip = r.choice((0, 0.01, 0.05, 0.1, 0.2, 0.2))
            writes, size = r.choice(
                ((100, 1000), (500, 8), (1000, 200), (1000, 1000), (500, 4000), (2000, 4000))
            )
            data = min(r.choice((1, 3, 12)) * 1_000_000, 20 * writes * (size + OVERHEAD))
            load: dict[str, Any] = {"data": data, "writes": writes, "size": size, "round_trip": round_trip}
            load |= {"failure_timeout": "1s"} if protocol == "chain-replication" else {}
            if protocol in WITH_SNAPSHOTS:
                load |= r.choice(
                    ({}, {"snapshot_threshold": 200, "snapshot_keep": 20}, {"chunk_size": "16KiB"})
                )
            time, snapshots = catch_up(protocol, seed=seed, **load)
            if time is None or snapshots > 1:
                print(f"{protocol}, seed {seed}, {load}: {time} s, {snapshots} snapshots")
            stuck, slowest, most = stuck + (time is None), max(slowest, time or 0), max(most, snapshots)
            if protocol in WITH_SNAPSHOTS:
                data, rate = (
                    r.choice((1, 2, 8)) * 1_000_000,
                    r.choice((60_000, 500_000, 2_000_000, 100_000_000)),
                )
                dearest = max(dearest, cost(protocol, seed=seed, data=data, rate=rate, round_trip=round_trip))
        snapshot = f"; at most {most} snapshot, for {dearest:.3f} times its size" if dearest else ""
        print(f"{protocol}: {cases - stuck} of {cases} caught up, within {slowest:g} s{snapshot}")
        failed |= stuck > 0 or most > 1 or dearest > 1.3
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
