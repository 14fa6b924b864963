"""What clients cost that wait for one lock, and whether they get it in order of arrival.

``python bench/experiments/locks.py [WAITERS]`` (default: 100). All runs are simulated.
"""

from __future__ import annotations

import sys

import quorate as q


def measure(protocol: str, waiters: int) -> str:
    """Each waiter is a new client, and releases the lock at once."""
    with q.Cluster(protocol, nodes=3, seed=1) as c:
        holder, waiting, order = c.client(), {}, []
        lock = holder.lock("door", ttl=3600)
        first = holder.wait("any").index + 1  # after its own release
        for i in range(waiters):
            waiting[i] = c.client().start_lock("door")
            c.run(0.01)
        lock.release()
        while waiting:
            c.run(0.001)
            for i in [i for i in waiting if waiting[i].done]:
                waiting.pop(i).result().release()
                order.append(i)
        entries = holder.wait("any").index - first
    return f"{protocol}: {waiters} waiters, {entries} log entries, in order: {order == sorted(order)}"


if __name__ == "__main__":
    for name in ("raft", "multi-paxos"):
        print(measure(name, int(sys.argv[1]) if len(sys.argv) > 1 else 100))
