"""What PBFT promises: the cost of a request, safety and progress with f Byzantine nodes, and no more.

python bench/experiments/pbft.py [SEEDS]: SEEDS seeds (default: 100) for each kind of them among 4 nodes, a
fifth among 7.
"""

from __future__ import annotations

import sys

import quorate as q
from quorate.textbook import Pbft
from quorate.textbook.pbft_byzantine import Colluding, Equivocating, Forging, Silent

KINDS = (Silent, Equivocating, Forging, Colluding)


class WithoutCheckpoints(Pbft):
    checkpoint_every = 1000


def messages_per_request(nodes: int) -> float:
    with q.Cluster(WithoutCheckpoints, nodes=nodes, time_limit=0.5) as c:
        c.load()
        return float(c.check().workload["messages_per_operation"]["all"])


def with_byzantine(kind: type[Pbft], nodes: int, count: int, seeds: int) -> q.CampaignResult:
    """The Byzantine nodes are the first primaries."""
    return q.campaign(Pbft, nodes=nodes, seeds=seeds, byzantine=dict.fromkeys(range(1, count + 1), kind))


def main(seeds: str = "100") -> None:
    for nodes in (4, 7, 10):
        print(
            f"{nodes} nodes: {messages_per_request(nodes):g} messages a request ({2 * nodes**2 - nodes + 1})"
        )
    for nodes, most in ((4, int(seeds)), (7, max(1, int(seeds) // 5))):
        f = (nodes - 1) // 3
        for kind, count, runs in [*((kind, f, most) for kind in KINDS), (Colluding, f + 1, 5)]:
            result = with_byzantine(kind, nodes, count, runs)
            broken = sorted({name for violation in result.violations for name in violation.properties})
            print(
                f"{count} of {nodes} {kind.__name__:13} {runs} seeds: "
                f"{len(result.violations)} violated {broken}, "
                f"{result.unknown} unknown, a new view in {result.sometimes['new-view']}",
                flush=True,
            )


if __name__ == "__main__":
    main(*sys.argv[1:])
