"""Schedules after which a protocol must not stall."""

import json

import pytest
import quorate as q
from checkout import data


def replay_of(name):
    """A saved run of release 0.4.0. It was stuck there, so its trace has another hash here."""
    run = json.loads(data(f"../open/services/{name}.run.json").read_text())
    return q.replay({**run, "hash": "0"})


@pytest.mark.parametrize("name", ["raft-999"])
def test_a_saved_run_makes_progress(name):
    found = replay_of(name).check()
    assert found.verdict == found["progress"].verdict == "ok"


def test_a_follower_of_raft_on_a_slow_link_does_not_depose_the_leader_that_feeds_it():
    """The detector's heartbeats wait behind the chunks, so the follower suspects the leader."""
    options = {"pre_vote": False, "check_quorum": False, "detector": "timeout", "detector_timeout": "30ms"}
    with q.Cluster("raft", snapshot_threshold=10, snapshot_keep=0, chunk_size=1024, **options) as c:
        leader, client = c.wait_leader(), c.client()
        late = leader % 3 + 1
        c.crash(late)
        for i in range(60):
            client.put(f"k{i}", "v" * 500)
        term = c.node(leader).term
        c.bandwidth(20_000, to=late)
        c.restart(late)
        c.run_until(lambda c: c.value(late, "k59"), timeout=10)
        assert c.node(leader).term == term
        c.crash(leader)  # now its suspicion is right
        client.put("after", "1")
        assert c.check().verdict == "ok"
