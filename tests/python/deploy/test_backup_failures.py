"""A backup whose snapshot fails leaves the cluster serving."""

from contextlib import closing
from pathlib import Path

import pytest
import quorate as q
from machines_by_hand import Served

pytestmark = pytest.mark.slow


class Unsavable(Served):
    machine = "Unsavable"


class SlowlyUnsavable(Served):
    machine = "SlowlyUnsavable"


def test_the_leader_refuses_and_keeps_running(tmp_path: Path):
    more = ("[options]", 'election_timeout = "1s"')
    with closing(Unsavable(tmp_path, more=more)) as hand, hand.connect() as r:
        r.client().call("5")
        with pytest.raises(q.ScriptError, match=r"no backup was made.*it cannot save"):
            r.backup(tmp_path / "backup")
        assert r.client().call("6") == b"11"
        assert all(node.poll() is None for node in hand.running.values())


def test_no_second_node_is_asked_after_a_snapshot_has_stopped_one(tmp_path: Path):
    with closing(SlowlyUnsavable(tmp_path)) as hand, hand.connect() as r:
        r.client().call("5")
        with pytest.raises(q.NodeDownError, match=r"snapshot\(\) has probably failed"):
            r.backup(tmp_path / "backup")
        assert r.client().call("6") == b"11"
