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
