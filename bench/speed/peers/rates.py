"""The sides of compare.py that are Python. `rates.py FUNCTION` prints one rate, of processor time."""

from __future__ import annotations

import sys
import time
from pathlib import Path

import quorate as q

sys.path.append(str(Path(__file__).resolve().parents[1]))
from scripts import HOPS, TOKENS, Ring, python_rate

messages = python_rate


def simpy_messages() -> float:
    """The same ring. A node is a process with an inbox, and a message is a timeout with a callback."""
    import simpy

    world = simpy.Environment()
    inboxes = [simpy.Store(world) for _ in range(3)]

    def send(to, hops):
        world.timeout(0.001, hops).callbacks.append(lambda event: inboxes[to].put(event.value))

    def node(i):
        while True:
            if hops := (yield inboxes[i].get()):
                send((i + 1) % 3, hops - 1)

    for i in range(3):
        world.process(node(i))
    for _ in range(TOKENS):
        send(1, HOPS)
    began = time.process_time()
    world.run()
    return TOKENS * (HOPS + 1) / (time.process_time() - began)


def campaign(seeds: int = 300) -> float:
    """Seeds of Raft. Each release draws its own faults for them."""
    q.campaign("raft", seeds=1, jobs=1)
    began = time.process_time()
    q.campaign("raft", seeds=seeds, jobs=1)
    return seeds / (time.process_time() - began)


def start(clusters: int = 2000) -> float:
    """Clusters of three nodes of a class, started and closed."""
    q.Cluster(Ring, nodes=3).close()
    began = time.process_time()
    for seed in range(clusters):
        q.Cluster(Ring, nodes=3, seed=seed).close()
    return clusters / (time.process_time() - began)


if __name__ == "__main__":
    print(globals()[sys.argv[1]]())
