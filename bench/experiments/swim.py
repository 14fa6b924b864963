"""SWIM's promises: the time to the first suspicion and a member's traffic do not grow with the group.

python bench/experiments/swim.py [CRASHES [MEMBERS]]: by default 1,000 crashes among 500 members, whose
periods are in step. Each crash comes just before a period. The paper expects 1 / (1 - 1/e) = 1.58 periods.
"""

from __future__ import annotations

import random
import statistics
import sys
import warnings

import quorate as q
from quorate.textbook import Swim

CRASHES_IN_A_GROUP = 5  # one after another, so that nearly all members still probe
suspected: set[int] = set()
warnings.filterwarnings("ignore", ".*suspected")  # all nodes are meant to share it


class Watched(Swim):
    """Records its suspects. Without the specification, which looks at all members after every event."""

    invariants = eventually = sometimes = ()

    def learn(self, member: int, status: str, incarnation: int) -> None:
        if status == "suspect":
            suspected.add(member)
        super().learn(member, status, incarnation)


def periods_to_suspicion(members: int, seed: int) -> list[int]:
    """For some crashes in one group: the periods that have ended when the first member suspects."""
    found, early = [], Swim.period / 100
    with q.Cluster(Watched, nodes=members, seed=seed, record="none") as c:
        suspected.clear()
        c.run(Swim.period - early)
        for victim in random.Random(seed).sample(range(1, members + 1), CRASHES_IN_A_GROUP):
            c.crash(victim)
            periods = -1  # the first step only begins a period
            while victim not in suspected:
                c.run(Swim.period)
                periods += 1
            found.append(periods)
    return found


def mean_periods(crashes: int, members: int) -> float:
    seeds = range(1, crashes // CRASHES_IN_A_GROUP + 1)
    return statistics.mean(periods for seed in seeds for periods in periods_to_suspicion(members, seed))


def traffic(members: int, periods: int = 10) -> tuple[float, float]:
    """The messages and bytes that a member sends in a period, while the news of one crash spreads."""
    with q.Cluster(Watched, nodes=members) as c:
        c.crash(members)
        c.run(Swim.period * (periods + 0.9))
        sent = c.measures()
        return sent["messages"] / members / periods, sent["bytes"] / members / periods


def main(crashes: str = "1000", members: str = "500") -> None:
    mean = mean_periods(int(crashes), int(members))
    print(f"first suspicion after {mean:.3f} periods: the mean of {crashes} crashes among {members} members")
    for size in (20, 100, 500, 1000):
        messages, size_in_bytes = traffic(size)
        print(
            f"{size:5} members: each sends {messages:.2f} messages and {size_in_bytes:.0f} bytes in a period"
        )


if __name__ == "__main__":
    main(*sys.argv[1:])
