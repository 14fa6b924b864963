"""Ben-Or's protocol in rare schedules."""

import pytest
import quorate as q
from schedules import SEEDS


@pytest.mark.parametrize("seed", SEEDS)
def test_a_node_without_an_estimate_joins_a_round_that_suggests_nothing(seed):
    """n1 has seen two values. n2 is gone, and n3 has missed the reports. n1 and n3 are a majority."""
    with q.Cluster("benor", nodes=3, seed=seed) as c:
        c.crash(3)
        c.crash(2, on="stored", by=2)
        proposal = c.propose_later("a", node=1)
        c.propose_later("b", node=2)
        c.run(0.1)
        c.restart(3)
        assert proposal.result(timeout=30).answer in (b"a", b"b")


@pytest.mark.parametrize("nodes", [4, 5])
@pytest.mark.parametrize("seed", SEEDS)
def test_a_majority_decides_after_each_node_has_missed_another(seed, nodes):
    """Three reports are lost in a circle. Each node repeats its report to a peer that has it."""
    circle = [(1, 2), (2, 3), (3, 1)]
    with q.Cluster("benor", nodes=nodes, seed=seed) as c:
        c.crash(list(range(4, nodes + 1)))
        for link in circle:
            c.lose(on="send:benor", link=link, count=1)
        proposals = [c.propose_later("a", node=node) for node in (1, 2, 3)]
        assert [p.result(timeout=5).answer for p in proposals] == [b"a"] * 3
