"""Nodes that fail gradually, and whether their peers suspect them before they die.

python bench/experiments/decline.py [FAULTS]: FAULTS seeded leaks, hogs and worn disks each (default: 300), in
simulated clusters under load. For each detector it prints how many victims a majority of the others suspected
while they lived, how long before their death, and how many healthy nodes any node suspected. Exits with 1 if
that was less than 99 % of the victims, or more than 1 % of the healthy nodes.
"""

from __future__ import annotations

import random
import sys
from statistics import median

import quorate as q

STRAINS = ("leak", "hog", "wear")
DETECTORS = ("timeout", "threshold", "mixture")
STEP = 0.05


def declined(detector: str, strain: str, seed: int) -> tuple[float | None, int, int]:
    """How long before its death the victim was suspected (None: never), and the numbers of healthy nodes and
    of wrongly suspected ones.
    """
    r = random.Random(seed)
    nodes, within = r.choice([3, 5, 7]), r.uniform(2, 6)
    with q.Cluster("raft", nodes=nodes, seed=seed, detector=detector, record="none", check=False) as c:
        c.wait_leader()
        c.load(wait=False, clients=r.randint(1, 8), operations=0, think=0.005)
        c.run(0.5)
        victim, warned = r.randint(1, nodes), None
        accused: set[int] = set()
        getattr(c, strain)(victim, within=within)
        for step in range(round(within / STEP) + 2):
            status = c.status().nodes
            alive = status[victim - 1].state not in ("down", "paused")
            others = [n for n in status if n.node != victim]
            accused |= {peer for n in others for peer in n.suspects if peer != victim}
            if alive and warned is None and 2 * sum(victim in n.suspects for n in others) > len(others):
                warned = within - step * STEP
            c.run(STEP)
        return warned, nodes - 1, len(accused)


def main() -> int:
    faults = int(sys.argv[1]) if len(sys.argv) > 1 else 300
    bad = 0
    for detector in DETECTORS:
        for strain in STRAINS:
            runs = [declined(detector, strain, seed) for seed in range(faults)]
            before = [warned for warned, _, _ in runs if warned is not None]
            healthy, accused = (sum(run[i] for run in runs) for i in (1, 2))
            early = f"{median(before):.2f} s before" if before else ""
            print(
                f"{detector:10}{strain:6}{len(before)} of {faults} {early}; {accused} of {healthy} healthy",
                flush=True,
            )
            bad += detector != "timeout" and (len(before) < 0.99 * faults or accused > 0.01 * healthy)
    return int(bad > 0)


if __name__ == "__main__":
    sys.exit(main())
