"""`quorate health` and `quorate wait` fail while replicas differ."""

from contextlib import closing
from pathlib import Path

import pytest
from commands import said, said_here
from live_support import PATIENCE, eventually
from machines_by_hand import Served

pytestmark = pytest.mark.slow
CAUSE = "is not deterministic"


class Clock(Served):
    machine = "Clock"


def wait_names_the_cause(hand: Served) -> bool:
    code, _, err = said(hand, "wait", "--timeout", "2")
    assert code == 4
    return CAUSE in err


def test_both_fail_if_no_majority_agrees(tmp_path: Path):
    with closing(Clock(tmp_path)) as hand, hand.connect() as r:
        r.client().call("5")
        assert eventually(lambda: all(CAUSE in node.warning for node in r.status().nodes))
        assert said_here(hand, "health")[0] == 1
        assert eventually(lambda: CAUSE in said_here(hand, "health")[2])
        assert eventually(lambda: wait_names_the_cause(hand))


def test_wait_never_approves_a_node_that_restarts_with_other_data(tmp_path: Path):
    with closing(Served(tmp_path)) as hand, hand.connect() as r:
        client = r.client()
        for _ in range(40):
            client.call("8")
        assert said(hand, "wait", "--timeout", str(PATIENCE))[0] == 0
        follower = r.wait_leader() % 3 + 1
        hand.kill(follower)
        hand.machine = "OtherSum"
        hand.start(follower)
        assert eventually(lambda: wait_names_the_cause(hand))
        assert eventually(lambda: said_here(hand, "health")[0] == 0)  # the majority serves
