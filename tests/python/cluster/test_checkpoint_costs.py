"""Checkpoints and replays take simulated time."""

import math

import pytest
import quorate as q


def latency(c, client):
    begun = c.now
    client.put("k", "v")
    return c.now - begun


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_node_does_nothing_else_during_a_checkpoint(protocol):
    c = q.Cluster(protocol, nodes=1, checkpoint_time="3s")
    client = c.client()
    latency(c, client)
    c.apply(q.Plan().at(0, "checkpoint", node=1))
    fork = c.fork()
    c.run(1)
    assert latency(c, client) == pytest.approx(2, abs=0.01)
    assert latency(c, client) < 0.01
    assert fork.propose("x").latency == pytest.approx(3, abs=0.01)


def test_a_leader_that_saves_for_long_is_replaced():
    c = q.Cluster("raft", nodes=3, checkpoint_time="3s")
    first = c.propose("x").node
    c.apply(q.Plan().at(0, "checkpoint", node=first))
    c.run(1)
    assert c.leader not in (None, first)
    c.run(3)
    assert c.check().ok


@pytest.mark.parametrize(("saves", "entries"), [(False, 31), (True, 10)])
def test_a_restart_replays_the_entries_after_the_checkpoint(saves, entries):
    c = q.Cluster("raft", nodes=1, replay_time="1s", timeout=60)
    c.propose_many(["before"] * 20)
    if saves:
        c.checkpoint()
    c.propose_many(["after"] * 10)
    c.crash(1)
    c.restart(1)
    assert c.propose("x").latency == pytest.approx(entries, abs=0.4)


def test_a_crash_begins_the_replay_again():
    c = q.Cluster("raft", nodes=1, replay_time="1s", timeout=60)
    c.propose_many(["x"] * 9)
    for _ in range(2):
        c.crash(1)
        c.restart(1)
        c.run(4)
    assert c.propose("x").latency == pytest.approx(6, abs=0.4)


def test_a_protocol_without_checkpoints_replays_its_records():
    c = q.Cluster("versions", nodes=1, copies=1, read_quorum=1, write_quorum=1, replay_time="100ms")
    client = c.client()
    for key in range(20):
        client.put(f"k{key}", "v")
    c.crash(1)
    c.restart(1)
    assert latency(c, client) == pytest.approx(2, abs=0.15)
    with pytest.warns(UserWarning, match="takes no checkpoints"):
        q.Cluster("versions", checkpoint_time=1)


def test_a_campaign_refuses_them():
    with pytest.raises(q.UnsupportedError, match="use a sweep"):
        q.campaign("raft", 1, checkpoint_time="20s")


@pytest.mark.slow
def test_youngs_interval_is_the_best():
    """A checkpoint takes 2 minutes, and a failure comes every 6 hours."""
    young = math.sqrt(2 * 120 * 6 * 3600)
    client = {"clients": 1, "think": "30s", "timeout": "1d", "retry_after": "30s", "mix": {"put": 1}}
    result = q.sweep(
        "raft", nodes=1, over={"snapshot_interval": [f"{young * factor:.0f}s" for factor in (0.3, 1, 3)]},
        checkpoint_time="2min", replay_time="30s", election_timeout="20s", heartbeat_interval="10s",
        plan=q.Plan.random("6h", "1s"), workload=client, time="2d", seeds=8, measure=["availability"],
    )  # fmt: skip
    short, best, long = 1 - result.mean("availability")
    assert best < 0.8 * min(short, long)
    assert best == pytest.approx(120 / young + young / (12 * 3600), rel=0.25)
