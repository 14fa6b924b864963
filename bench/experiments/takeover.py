"""What the loss of one node costs a sharded cluster.

python bench/experiments/takeover.py [KEYS] [live] [multi-paxos]: nine nodes of Raft or Multi-Paxos hold four
shards, with 20,000 values of 1,000 bytes. Clients begin 1,000 operations a second. n3 dies for good, and is
replaced after a second. Simulated nodes have network cards of 1 Gbit/s. Prints which replicas were built, and
the latency of each shard before and after the crash. Ends with 1 if other replicas than those of n3 were
built, or a property is violated.
"""

from __future__ import annotations

import sys
from collections import defaultdict
from typing import Any

import quorate as q

LOST = 3


def events(c: q.Cluster, since: float) -> list[tuple[float, str, int, int]]:
    """Time, kind, node and shard of each."""
    trace = c.trace
    kinds, columns = trace.kinds, (trace.column(name) for name in ("time", "kind", "node", "group"))
    rows = zip(*columns, strict=True)
    return [(ns / 1e9, kinds[kind], node, shard) for ns, kind, node, shard in rows if ns >= since * 1e9]


def latencies(c: q.Cluster, since: float) -> list[tuple[float, int, float]]:
    """Of each operation that has ended: when it began, which shard it was sent to first, how long it took."""
    began: dict[int, float] = {}
    asked: dict[int, int] = {}
    ended = []
    for time, kind, client, shard in events(c, since):
        if kind == "invoke":
            began[client] = time
        elif kind == "send" and client in began:
            asked.setdefault(client, shard)
        elif kind == "return" and client in began:
            at = began.pop(client)
            ended.append((at, asked.pop(client), time - at))
    return ended


def measure(protocol: str, keys: int, **options: Any) -> dict[str, Any]:
    with q.Cluster(protocol, nodes=9, shards=4, replace_after="1s", seed=1, record="all", **options) as c:
        c.wait_leader()
        client = c.client()
        for i in range(keys):
            client.put(f"stored {i}", "x" * 1000)
        before = {s["shard"]: set(s["nodes"]) for s in c.status().shards}
        c.load(clients=64, operations=0, rate=1000, keys=1000, wait=False)
        c.run(0.5)  # clients open their sessions
        begun = c.now
        c.run(1)
        crashed = c.now
        c.crash(LOST, disk="gone")
        c.run_until("replicated", timeout=60)
        took = c.now - crashed
        after = {s["shard"]: set(s["nodes"]) for s in c.status().shards}
        times = defaultdict(list)
        for at, shard, latency in latencies(c, begun):
            times[shard, at + latency >= crashed].append(latency)
        built = [(shard, node) for _, kind, node, shard in events(c, crashed) if kind == "start"]
        return {
            "before": before,
            "after": after,
            "built": built,
            "took": took,
            "times": times,
            "ok": c.check().ok,
        }


def summary(times: list[float]) -> str:
    times = sorted(times)
    return " ".join(f"{1000 * times[int(share * (len(times) - 1))]:7.2f}" for share in (0.5, 0.99, 1))


def main() -> int:
    keys = int(next((a for a in sys.argv[1:] if a.isdigit()), 20_000))
    protocol = "multi-paxos" if "multi-paxos" in sys.argv else "raft"
    m = measure(
        protocol,
        keys,
        **({"runtime": "live", "log": "error"} if "live" in sys.argv else {"card": 125_000_000}),
    )
    print(f"every shard had three replicas again {m['took']:.2f} s after the crash")
    print("built:", ", ".join(f"shard {shard} on n{node}" for shard, node in m["built"]))
    print("shard  nodes                   ms before: p50, p99, max    after: p50, p99, max")
    for shard, nodes in m["before"].items():
        change = f"{sorted(nodes)} -> {sorted(m['after'][shard])}"
        print(f"{shard:5}  {change}  {summary(m['times'][shard, False])}  {summary(m['times'][shard, True])}")
    held = [shard for shard, nodes in m["before"].items() if LOST in nodes]
    return int(sorted(shard for shard, _ in m["built"]) != held or not m["ok"])


if __name__ == "__main__":
    sys.exit(main())
