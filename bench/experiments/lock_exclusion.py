"""Whether locks exclude each other under transfers, crashes, pauses, snapshots, clock jumps and drift.

``python bench/experiments/lock_exclusion.py [SEEDS [DRIFT]]`` (default: 2000 seeds, 10000 ppm). All runs are
simulated. A drift far beyond the allowed 1 %, such as 300000, shows that these campaigns can fail.
"""

from __future__ import annotations

import random
import sys
from collections import Counter

import quorate as q

SEEDS_PER_PLAN = 10


def plan_of(number: int, nodes: int, drift: int) -> q.Plan:
    """Five faults of each kind in four seconds."""
    r, plan = random.Random(number), q.Plan()
    for _ in range(5):
        plan = plan.at(r.uniform(0.3, 4), "transfer")
        for verb in ("crash", "pause"):
            node = r.choice(["leader", "random"])
            plan = plan.at(r.uniform(0.3, 4), verb, node=node, for_=r.uniform(0.01, 0.5))
        clock = {"offset": f"{r.randint(-60, 60)}s", "drift": r.choice([drift, drift, -drift])}
        plan = plan.at(r.uniform(0, 2), "skew", node=r.randint(1, nodes), **clock)
    return plan


def measure(protocol: str, seeds: int, drift: int) -> str:
    """Most ttls outlast an election, so one leader grants a lock and another one ends it."""
    verdicts: Counter[str] = Counter()
    violated: Counter[str] = Counter()
    for number in range(seeds // SEEDS_PER_PLAN):
        nodes = 3 + 2 * (number % 2)
        found = q.campaign(
            protocol,
            seeds=range(1 + number * SEEDS_PER_PLAN, 1 + (number + 1) * SEEDS_PER_PLAN),
            nodes=nodes,
            plan=plan_of(number, nodes, drift),
            workload={"ttl": (0.15, 0.5, 1.0)[number % 3], "clients": 4, "think": "10ms"},
            election_timeout="100ms",
            heartbeat_interval="20ms",
            snapshot_threshold=20,
            snapshot_keep=2,
            jobs=1,
        )
        verdicts[found.verdict] += 1
        violated.update(name for one in found.violations for name in one.properties)
    return f"{protocol}: campaigns of {SEEDS_PER_PLAN} seeds: {dict(verdicts)}; violations: {dict(violated)}"


if __name__ == "__main__":
    given = [int(word) for word in sys.argv[1:]]
    for name in ("raft", "multi-paxos"):
        print(measure(name, *given, *(2000, 10000)[len(given) :]), flush=True)
