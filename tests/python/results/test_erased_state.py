"""Results and pictures show no state that has ended."""

import re

import pytest
import quorate as q


@pytest.mark.parametrize("seed", range(1, 21))
def test_a_commit_that_a_crash_has_erased_is_not_shown(seed):
    with q.Cluster("2pc", nodes=3, seed=seed) as c:
        c.crash(1, on="receive:vote", nth=2)
        pending = c.transaction_later([2, 3], coordinator=1)
        assert "; blocked: n2 for" in str(pending.result(1))
        assert "committed" not in c.status().summary
        c.restart(1)
        c.run(1)
        assert ", but" not in c.status().summary
        assert "blocked" not in str(pending.result()) and "; had to wait: n2 for" in str(pending.result())


@pytest.mark.parametrize("protocol", ["bully", "ring", "timestamp"])
def test_an_election_says_that_its_winner_has_crashed(protocol):
    said = set()
    for step in range(1, 12):
        with q.Cluster(protocol, nodes=4, seed=1) as c:
            c.crash(4, at=step * 0.0003)
            elected = c.elect(2)
            said.add(crashed := "but has crashed" in str(elected))
            assert crashed == (not c.node(elected.leader).up)
    assert said == {False, True}


def test_a_client_does_not_wait_for_an_answer_that_the_picture_leaves_out():
    with q.Cluster(seed=1) as c:
        c.load(clients=3, duration=1, think="50ms", read="stale")
        picture = c.trace.svg(1445)  # no operation is open at that event
    ends = [(int(y), life) for life, y in re.findall(r'"qrt-(\w+)" d="M\d+ \d+V(\d+)"', picture)]
    assert max(y for y, life in ends if life == "asks") < max(ends)[0]
