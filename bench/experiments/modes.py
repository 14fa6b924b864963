"""What each mode of primary-backup costs: the latency of a write, and what a fail-over loses.

``python bench/experiments/modes.py [SEEDS]`` (default: 100): five nodes and 16 writing clients. After a
second the primary and one backup are cut off from the other three for half a second.
"""

from __future__ import annotations

import re
import statistics
import sys

import quorate as q


def run(mode: str, seed: int) -> tuple[float, float, int, float | None]:
    """Returns a write's latency, the time without a primary, the answered writes that were lost, and the time
    within which they were answered. Times are in ms.
    """
    with q.Cluster("primary-backup", nodes=5, seed=seed, mode=mode) as c:
        c.wait_leader()
        c.load(clients=16, operations=0, mix={"put": 1}, wait=False)
        c.run(1)
        old = c.wait_leader()
        backup, *others = (node for node in c.nodes if node != old)
        c.apply(q.Plan().at(0, "partition", groups=[[old, backup], others], for_=0.5))
        c.wait_leader(other_than=old)
        c.run(1)
        found, measures = c.check(), c.measures()
        lost = (
            re.match(r"\d+ answered .* within ([\d.]+) s", found["lost-window"].text)
            if mode != "sync"
            else None
        )
        return (
            c.load_report().latency["p50"] * 1e3,
            measures["failover_time"] * 1e3,
            int(measures["lost_writes"]),
            lost and float(lost[1]) * 1e3,
        )


def main() -> None:
    """A table of medians."""
    seeds = int(sys.argv[1]) if len(sys.argv) > 1 else 100
    print(f"{'mode':10}{'write ms':>10}{'without ms':>12}{'lost':>7}{'most':>7}{'within ms':>11}")
    for mode in ("sync", "semi-sync", "async"):
        latency, without, lost, within = zip(*(run(mode, seed) for seed in range(1, seeds + 1)), strict=True)
        times = [time for time in within if time]
        print(
            f"{mode:10}{statistics.median(latency):10.1f}{statistics.median(without):12.0f}"
            f"{statistics.median(lost):7.0f}{max(lost):7}{statistics.median(times) if times else 0:11.0f}"
        )


if __name__ == "__main__":
    main()
