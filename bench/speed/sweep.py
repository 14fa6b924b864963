"""A researcher's sweep against the process pool that one would write by hand: the same runs and numbers.

python bench/speed/sweep.py [SEEDS]: 6 x 6 options, each on SEEDS seeds (default: 100), time without a leader.
"""

from __future__ import annotations

import itertools
import os
import statistics
import sys
import time
from concurrent.futures import ProcessPoolExecutor

import quorate as q

TIMEOUTS = ["50ms", "100ms", "150ms", "200ms", "300ms", "400ms"]
DELAYS = ["1ms", "2ms", "5ms", "10ms", "15ms", "20ms"]
PLAN = q.Plan().every(2.0, "crash", node="leader", for_=0.5)


def one(task: tuple[str, str, int]) -> float:
    timeout, delay, seed = task
    with q.Cluster("raft", seed=seed, election_timeout=timeout, delay=delay) as c:
        c.apply(PLAN)
        c.run(10.0)
        return c.measures()["leaderless"] or 0.0


def by_hand(seeds: int) -> list[float]:
    tasks = list(itertools.product(TIMEOUTS, DELAYS, range(1, seeds + 1)))
    with ProcessPoolExecutor(os.cpu_count()) as pool:
        found = list(pool.map(one, tasks, chunksize=25))
    return [statistics.median(found[i : i + seeds]) for i in range(0, len(found), seeds)]


def by_sweep(seeds: int) -> list[float]:
    over = {"election_timeout": TIMEOUTS, "delay": DELAYS}
    return q.sweep("raft", over=over, seeds=seeds, plan=PLAN).median("leaderless").ravel().tolist()


def main() -> None:
    seeds = int(sys.argv[1]) if len(sys.argv) > 1 else 100
    for name, run in (("by hand", by_hand), ("q.sweep", by_sweep)) * 2:
        begun = time.perf_counter()
        medians = run(seeds)
        seconds = time.perf_counter() - begun
        told = f"medians {min(medians):.4f} to {max(medians):.4f} s"
        print(f"{name}: {36 * seeds} runs in {seconds:.2f} s, {told}")


if __name__ == "__main__":
    main()
