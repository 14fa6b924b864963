"""What PBFT promises: the cost of a request, safety and progress with f liars, and no more than that.

python bench/pbft.py [SEEDS]: SEEDS seeds (default: 100) for each kind of liar on 4 nodes, a fifth on 7.
"""

from __future__ import annotations

import sys

import quorate as q
from quorate.textbook import Pbft
from quorate.textbook.pbft_liars import Colluding, Equivocating, Silent, ViewLiar

LIARS = (Silent, Equivocating, ViewLiar, Colluding)


class WithoutCheckpoints(Pbft):
    checkpoint_every = 1000


def messages_per_request(nodes: int) -> float:
    with q.Cluster(WithoutCheckpoints, nodes=nodes, time_limit=0.5) as c:
        c.load()
        return float(c.check().workload["messages_per_operation"]["all"])


def with_liars(liar: type[Pbft], nodes: int, liars: int, seeds: int) -> q.CampaignResult:
    """The liars are the first primaries."""
    return q.campaign(Pbft, nodes=nodes, seeds=seeds, byzantine=dict.fromkeys(range(1, liars + 1), liar))


def main(seeds: str = "100") -> None:
    for nodes in (4, 7, 10):
        print(
            f"{nodes} nodes: {messages_per_request(nodes):g} messages a request ({2 * nodes**2 - nodes + 1})"
        )
    for nodes, count in ((4, int(seeds)), (7, max(1, int(seeds) // 5))):
        f = (nodes - 1) // 3
        for liar, liars, runs in [*((liar, f, count) for liar in LIARS), (Colluding, f + 1, 5)]:
            result = with_liars(liar, nodes, liars, runs)
            broken = sorted({name for violation in result.violations for name in violation.properties})
            print(
                f"{liars} of {nodes} {liar.__name__:13} {runs} seeds: "
                f"{len(result.violations)} violated {broken}, "
                f"{result.unknown} unknown, a new view in {result.sometimes['new-view']}",
                flush=True,
            )


if __name__ == "__main__":
    main(*sys.argv[1:])
