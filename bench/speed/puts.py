"""Plain writes of clients to a simulated key-value store, in puts for each second of CPU time.

``python bench/speed/puts.py [PUTS]`` (default: 200000). The best of five runs counts. It also runs with
release 0.6.0.
"""

from __future__ import annotations

import sys
import time

import quorate as q


def rate(puts: int, coordinated: bool) -> float:
    with q.Cluster("raft", nodes=3, seed=1, check=False) as c, c.client() as client:
        if coordinated:
            client.lock("door", ttl=3600)
            client.wait("x")
        began = time.process_time()
        c.load(clients=16, operations=puts, keys=1000, mix={"put": 1})
        return puts / (time.process_time() - began)


if __name__ == "__main__":
    count = int(sys.argv[1]) if len(sys.argv) > 1 else 200_000
    for name, used in (("plain", False), ("after a lock and a wait", True)):
        print(f"{name}: {max(rate(count, used) for _ in range(5)):,.0f} puts/s")
