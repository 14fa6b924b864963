"""A live cluster grows, shrinks and restarts under load: how long operations wait at a kill or hand-over.

``python bench/speed/growing.py [KILLS]`` (default: 10 at each size). Three nodes become five and three again;
at each size leaders are killed with -9 and come back, and leadership is handed over. Then every node is
restarted, one after the other, and a leader transfers leadership first. Clients begin operations at a fixed
rate, and each latency counts from the scheduled start.
"""

from __future__ import annotations

import statistics
import sys

import quorate as q

RATE = 400  # operations a second, of eight clients
SETTLE = 0.6  # seconds between two events


def settle(c: q.Cluster) -> None:
    """Waits until all nodes are up, one leads, and the pending operations are answered."""
    c.run(SETTLE)
    c.run_until("settled", timeout=30)


def kill(c: q.Cluster) -> float:
    """Kills and restarts the leader. Returns the time of the kill."""
    leader, at = c.wait_leader(), c.now
    c.crash(leader)
    c.wait_leader(other_than=leader)
    c.run(SETTLE / 2)
    c.restart(leader)
    settle(c)
    return at


def hand_over(c: q.Cluster) -> float:
    """Transfers leadership. Returns the time of the request."""
    at = c.now
    c.transfer()
    settle(c)
    return at


def restart(c: q.Cluster, node: int) -> float:
    """Restarts a node as for maintenance: a leader transfers leadership first."""
    at = c.now
    if c.wait_leader() == node:
        c.transfer()
    c.crash(node, disk="kept")
    c.run(SETTLE / 2)
    c.restart(node)
    settle(c)
    return at


def longest(operations: list[dict[str, int]], at: float, until: float) -> float:
    """Seconds that the slowest operation waited, of those under way at some time between the two."""
    met = [o for o in operations if o["return_ns"] > at * 1e9 and o["invoke_ns"] < until * 1e9]
    return max(o["return_ns"] - o["invoke_ns"] for o in met) / 1e9


def main() -> None:
    """A line for each kind of event: the slowest operation of each, in election timeouts."""
    kills = int(sys.argv[1]) if len(sys.argv) > 1 else 10
    timeout = 0.15
    events: dict[str, list[float]] = {"kill": [], "hand-over": [], "restart": []}
    with q.Cluster("raft", nodes=3, spares=2, runtime="live", transport="tcp", election_timeout=timeout) as c:
        c.wait_leader()
        c.load(clients=8, operations=0, rate=RATE, mix={"put": 1, "get": 1}, wait=False)
        settle(c)
        for size in (3, 5, 3):
            while sum(part == "voter" for part in c.members.values()) < size:
                c.promote(c.add())
            while len(c.members) > size:
                c.remove(max(c.members))
            settle(c)
            for _ in range(kills):
                events["kill"].append(kill(c))
                events["hand-over"].append(hand_over(c))
        for node in c.members:
            events["restart"].append(restart(c, node))
        c.stop_load()
        c.run_until("idle")
        result, load = c.check(), c.load_report()
        operations = [o for o in c.history().operations if o["outcome"] == "ok"]
    print(f"{load.ok} operations executed, {load.failed} failed, {load.unknown} unknown: {result.verdict}")
    for kind, times in events.items():
        late = [longest(operations, at, at + SETTLE / 2) / timeout for at in times]
        middle, worst = statistics.median(late), max(late)
        print(f"{kind:10}{len(late):3} times: {middle:.2f} election timeouts, {worst:.2f} at worst")


if __name__ == "__main__":
    main()
