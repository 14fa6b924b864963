"""The CPU time of watching a prefix of 10 keys, in a small store and in a large one.

``python bench/speed/prefixes.py [ROUNDS]`` (default: 2000). In a round a client parks a wait, a write wakes
it, and it scans the prefix. The clusters are simulated, and take turns; the best of five turns counts.
"""

from __future__ import annotations

import sys
import time

import quorate as q


def store(keys: int) -> q.Cluster:
    """Takes no snapshots, whose cost grows with the store whether a client waits or not."""
    c = q.Cluster("raft", nodes=3, seed=1, check=False, snapshot_threshold=1_000_000)
    names = [f"m/{i}" if i < 10 else f"{'az'[i % 2]}/{i}" for i in range(keys)]
    with c.client() as client:
        for first in range(0, keys, 1000):
            with client.transaction() as t:
                for name in names[first : first + 1000]:
                    t[name] = "v"
    return c


def seconds_a_round(c: q.Cluster, rounds: int) -> float:
    with c.client() as watcher, c.client() as writer:
        index, began = watcher.wait(prefix="m/").index, time.process_time()
        for i in range(rounds):
            parked = watcher.start_wait(prefix="m/", since=index)
            c.run(0.01)
            writer.put(f"m/{i % 10}", i)
            index = parked.result().index
            assert len(watcher.scan(prefix="m/")) == 10
        return (time.process_time() - began) / rounds


def main(rounds: int) -> None:
    with store(1000) as small, store(100_000) as large:
        turns = [(seconds_a_round(small, rounds), seconds_a_round(large, rounds)) for _ in range(5)]
    few, many = map(min, zip(*turns, strict=True))
    print(f"1,000 keys: {few * 1e6:.1f} us; 100,000 keys: {many * 1e6:.1f} us; ratio {many / few:.2f}")


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 2000)
