"""The load that caches put on their leader, beside the closed form that docs/reference/keys.md derives.

``python bench/experiments/caches.py [OPERATIONS]`` (default: 100,000 a row). All runs are simulated.
"""

from __future__ import annotations

import math
import sys
from typing import NamedTuple

import quorate as q

CLIENTS_BEGIN = 32768  # in a trace, clients have the ids above this one


class Case(NamedTuple):
    """All clients share one key. Rates are a second and a client."""

    clients: int
    reads: float
    writes: float
    lease: float


CASES = [
    Case(10, 5, 0.01, 0.1),
    Case(10, 5, 0.01, 0.5),
    Case(10, 5, 0.01, 2),
    Case(10, 5, 0.01, 10),
    Case(10, 5, 0.2, 1),
    Case(2, 5, 0.2, 1),
    Case(40, 2, 0.005, 1),
]


def load(case: Case, held: float) -> float:
    """Messages a second, if a client keeps an answer for `held` seconds on average."""
    n, r, w, _ = case
    return 2 * n * r / (1 + r * held) + 2 * n * w * (n - 1) * r * held / (1 + r * held)


def predicted(case: Case) -> float:
    """The same for a lease that the first write of any client ends."""
    writes = case.clients * case.writes
    return load(case, -math.expm1(-writes * case.lease) / writes)


def measured(protocol: str, case: Case, operations: int) -> float:
    """Messages a second between the leader and its clients, without the writes and their answers."""
    seconds = operations / case.clients / (case.reads + case.writes)
    calm = {"election_timeout": "10s", "heartbeat_interval": "2s", "client_retry": "5s"}  # a shorter trace
    with q.Cluster(protocol, nodes=3, seed=1, cache_lease=f"{case.lease}s", timeout="60s", **calm) as c:
        leader = c.wait_leader(timeout=60)
        mix, think = {"get": case.reads, "put": case.writes}, 1 / (case.reads + case.writes)
        c.load(clients=case.clients, operations=0, keys=1, mix=mix, think=think, read="cached", wait=False)
        c.run(2 * case.lease + 1)  # sessions open, and caches fill
        begin, written = len(c.trace), c.load_report().by_operation.get("put", 0)
        c.run(seconds)
        written = c.load_report().by_operation["put"] - written
        t = c.trace
        kinds = {number for number, name in t.kinds.items() if name in ("send", "receive")}
        events = zip(*(t.column(name)[begin:] for name in ("node", "kind", "peer")), strict=True)
        messages = sum(
            node == leader and kind in kinds and peer > CLIENTS_BEGIN for node, kind, peer in events
        )
        assert c.check()
    return float(messages - 2 * written) / seconds


def main() -> None:
    """The table of docs/reference/results.md."""
    operations = int(sys.argv[1]) if len(sys.argv) > 1 else 100_000
    print("| N = S | R | W | t | no caches | with t | with T | Raft | Multi-Paxos |\n" + "|---" * 9 + "|")
    for case in CASES:
        form = predicted(case)
        seen = [measured(protocol, case, operations) for protocol in ("raft", "multi-paxos")]
        cells = [f"{x:g}" for x in (*case, load(case, 0))] + [f"{load(case, case.lease):.2f}", f"{form:.2f}"]
        cells += [f"{x:.2f} ({100 * (x / form - 1):+.1f} %)" for x in seen]
        print(f"| {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
