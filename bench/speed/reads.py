"""What a read costs by what it promises: three nodes over TCP, and clients that only read, each kind in turn.

``python bench/speed/reads.py [SECONDS]`` (default: 2 a turn, five turns each).
"""

from __future__ import annotations

import statistics
import sys

import quorate as q

KINDS = ("linearizable", "leased", "follower", "stale")
CLIENTS = 32


def turn(c: q.Cluster, read: str, seconds: float) -> float:
    """Reads a second."""
    c.load(clients=CLIENTS, operations=0, mix={"get": 1}, read=read, wait=False)
    c.run(seconds)
    c.stop_load()
    c.run_until("idle")
    return c.load_report().ok / seconds


def main() -> None:
    """A table, with the median of the turns and their range."""
    seconds = float(sys.argv[1]) if len(sys.argv) > 1 else 2.0
    rates: dict[str, list[float]] = {read: [] for read in KINDS}
    for _ in range(5):
        for read in KINDS:
            with q.Cluster("raft", nodes=3, runtime="live", transport="tcp", lease="150ms") as c:
                c.client().put("k0", "1")
                rates[read].append(turn(c, read, seconds))
    base = statistics.median(rates["linearizable"])
    print(f"{'read':14}{'a second':>10}{'range':>20}{'ratio':>7}")
    for read, seen in rates.items():
        middle = statistics.median(seen)
        print(f"{read:14}{middle:10,.0f}{min(seen):11,.0f} to {max(seen):,.0f}{middle / base:7.2f}")


if __name__ == "__main__":
    main()
