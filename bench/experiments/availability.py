"""Measured availability against the formula for independent nodes.

python bench/experiments/availability.py [RUNS]: Raft with 3 and 5 nodes at four failure rates, each in RUNS
runs (default: 10) of 2,000 failures. The measured value is the share of time in which a leader had a quorum,
plus the time that elections took. The prediction is the chance that a majority is up, if each node is up for
MTTF / (MTTF + MTTR) of the time. Exits with 1 if the two differ by more than 1 %. Then 3 to 15 nodes that are
up for two thirds of the time, which may differ by two points.
"""

from __future__ import annotations

import math
import sys

import quorate as q

FAILURES = 2000  # of a run: its log grows with every election, and each restart reads it
MTTR = 2.0
RATES = [8.0, 18.0, 38.0, 98.0]  # MTTF in seconds: nodes that are up for 80, 90, 95 and 98 % of the time


def formula(nodes: int, mttf: float, mttr: float) -> float:
    up = mttf / (mttf + mttr)
    return sum(
        math.comb(nodes, k) * up**k * (1 - up) ** (nodes - k) for k in range(nodes // 2 + 1, nodes + 1)
    )


def measured(
    nodes: int, mttf: float, mttr: float, seed: int = 1, failures: int = FAILURES
) -> tuple[float, float]:
    """The share of time in which a leader had a quorum, and the share that elections took."""
    options = {"election_timeout": "1s", "heartbeat_interval": "500ms", "record": "none"}  # few events
    with q.Cluster("raft", nodes=nodes, seed=seed, **options) as c:
        c.apply(q.Plan.random(mttf, mttr))
        c.run(failures / nodes * (mttf + mttr))
        found = c.check().availability
        assert found is not None
        return found["time"], found["fail_over"]


def main() -> int:
    runs = int(sys.argv[1]) if len(sys.argv) > 1 else 10
    worst = 0.0
    print("nodes  MTTF s  available  elections      sum  formula   apart")
    for nodes in (3, 5):
        for mttf in RATES:
            found = [measured(nodes, mttf, MTTR, seed) for seed in range(1, runs + 1)]
            time, elections = (sum(share) / runs for share in zip(*found, strict=True))
            wanted = formula(nodes, mttf, MTTR)
            apart = abs(time + elections - wanted) / wanted
            worst = max(worst, apart)
            shares = f"{time:10.5f} {elections:10.5f} {time + elections:8.5f} {wanted:8.5f}"
            print(f"{nodes:5} {mttf:7g} {shares} {apart:7.3%}")
    points = 0.0
    print("nodes      sum  formula")
    for nodes in range(3, 16):
        share = sum(sum(measured(nodes, 2, 1, seed)) for seed in range(1, runs + 1)) / runs
        points = max(points, abs(share - formula(nodes, 2, 1)))
        print(f"{nodes:5} {share:8.5f} {formula(nodes, 2, 1):8.5f}")
    return int(worst > 0.01 or points > 0.02)


if __name__ == "__main__":
    sys.exit(main())
