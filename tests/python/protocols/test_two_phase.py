"""Two-phase commit in rare schedules."""

import pytest
import quorate as q
from schedules import SEEDS


@pytest.mark.parametrize("seed", SEEDS)
def test_a_participant_of_presumed_commit_learns_the_decision_from_a_peer_that_has_committed(seed):
    """n3 misses the commit. n2 takes part in one more transaction, and then the coordinator crashes."""
    with q.Cluster("2pc", nodes=3, seed=seed, form="presumed-commit") as c:
        c.isolate(3, on="receive:vote", nth=2)
        c.transaction([2, 3], coordinator=1)
        c.transaction([2], coordinator=1)
        c.crash(1)
        c.heal()
        c.run(5)
        assert c.node(3).committed == 1, c.status().summary


def test_a_participant_of_presumed_abort_learns_the_decision_from_a_peer_that_has_aborted():
    c = q.Cluster("2pc", nodes=4)
    c.isolate(3, on="receive:vote", nth=3)
    c.slow(4, 0.01)
    c.transaction([2, 3, 4], coordinator=1, refuse=[4])
    c.run(0.01)
    c.transaction([2], coordinator=1)
    c.crash([1, 4])
    c.heal()
    assert c.node(3).aborted == 0
    c.run(5)
    assert c.node(3).aborted == 1, c.status().summary
    assert c.check().verdict == "ok"
