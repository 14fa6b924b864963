"""Checkpoints on request and on a timer: simulated, live, and with crashes."""

from __future__ import annotations

import pytest
import quorate as q
from live_support import PatientCluster


def saved(c: q.Cluster) -> list[int]:
    """Up to where each node has saved its log."""
    return [c.node(node).snapshot for node in c.nodes]


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_every_node_that_is_up_saves_what_it_has_applied(protocol: str) -> None:
    with q.Cluster(protocol, nodes=3, seed=7) as c:
        down = c.wait_leader() % 3 + 1
        c.load(q.Workload(clients=2, operations=100))
        c.crash(down)
        written = c.propose("x")
        index = c.checkpoint()
        assert index >= written.index and c.checkpoint() == index  # nothing new, nothing written
        up = [node for node in c.nodes if node != down]
        assert all(c.node(node).snapshot == index for node in up)
        for node in up:
            c.crash(node)
        for node in c.nodes:
            c.restart(node)
        c.wait_leader()
        assert c.check().ok


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_by_the_clock(protocol: str) -> None:
    with q.Cluster(protocol, nodes=3, seed=7, snapshot_interval="1s") as c:
        c.wait_leader()
        written = c.propose("x")
        c.run(0.5)
        assert saved(c) == [0, 0, 0]
        c.run(1)
        assert min(saved(c)) >= written.index
        before = saved(c)
        c.run(5)
        assert saved(c) == before  # nothing new, nothing written


@pytest.mark.slow
def test_drawn_checkpoints_among_crashes() -> None:
    """A node dies between any two effects of the step in which it saves, and nothing is lost."""
    for seed in range(30):
        protocol = ("raft", "multi-paxos")[seed % 2]
        plan = q.Plan().every({"exponential": "20ms"}, "checkpoint", node="random", until=2)
        crash = {"node": "random", "effect": seed % 5, "for_": "60ms"}
        plan = plan.every({"exponential": "150ms"}, "crash", until=2, **crash)
        with q.Cluster(protocol, nodes=3, seed=seed, snapshot_keep=seed % 3, snapshot_interval="70ms") as c:
            c.apply(plan)
            c.load(q.Workload(clients=3, operations=0), wait=False)
            c.run(2.5)
            c.stop_load()
            c.wait_leader()
            verdict = c.check()
            assert verdict.ok, f"{protocol}, seed {seed}: {verdict}"


@pytest.mark.slow
@pytest.mark.parametrize("transport", ["inproc", "ipc"])
def test_live(transport: str) -> None:
    with PatientCluster("raft", nodes=3, runtime="live", transport=transport) as c:
        c.wait_leader()
        client = c.client()
        client.put("x", "1")
        assert c.checkpoint() > 0
        for node in c.nodes:
            c.crash(node)
        for node in c.nodes:
            c.restart(node)
        c.wait_leader()
        assert client.get("x") == "1"


def test_what_cannot_be_is_refused_with_the_reason() -> None:
    those = "chain-replication has no checkpoints; raft"
    with q.Cluster("chain-replication", nodes=4, seed=1) as c, pytest.raises(q.UnsupportedError, match=those):
        c.checkpoint()
    with q.Cluster("raft", nodes=3, seed=1) as c:
        for node in c.nodes:
            c.crash(node)
        with pytest.raises(q.NodeDownError, match="no node is up"):
            c.checkpoint()
