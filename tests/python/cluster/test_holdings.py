"""What nodes hold: logs, values, states, decisions; and how long they agreed."""

from __future__ import annotations

from itertools import pairwise

import pytest
import quorate as q
from live_support import PatientCluster


class Counter(q.Node):
    """Counts what it is told, in a state of several parts."""

    def on_start(self):
        self.state = {"count": 0, "seen": []}

    def on_propose(self, value, ticket):
        self.state["count"] += 1
        self.state["seen"].append(value)
        self.reply(ticket, "ok")


def test_how_long_they_agreed_is_a_series():
    with q.Cluster("raft", nodes=3, seed=4) as c:
        leader = c.wait_leader()
        cut = next(n for n in c.nodes if n != leader)
        c.isolate(cut)
        c.client().put("x", "1")
        c.run(1)
        c.heal()
        c.run(1)
        rows = c.trace.agreement()
        assert rows[0] == {"time": 0, "same": True} and rows[-1]["same"] and len(rows) > 3
        lasts = [(a["time"], b["time"] - a["time"]) for a, b in pairwise(rows) if not a["same"]]
        told = c.check()
        assert lasts[0][0] == told.consistency["first_inconsistent"] and max(last for _, last in lasts) > 1
        assert 1 - sum(last for _, last in lasts) / told.time == pytest.approx(told.consistency["share"])
    with q.Cluster("ring", seed=1) as c:
        c.run(1)
        assert c.trace.agreement() == []


def test_a_follower_behind_a_partition_holds_less():
    with q.Cluster("raft", nodes=3, seed=4) as c:
        leader = c.wait_leader()
        client, cut = c.client(), next(n for n in c.nodes if n != leader)
        client.put("x", "1")
        c.run(0.5)
        c.isolate(cut)
        client.put("x", "2")
        client.append("x", "3")
        assert (c.value(leader, "x"), c.value(cut, "x")) == ("23", "1")
        assert c.value(leader, "y") is None
        log = c.log(leader)
        assert [row["says"] for row in log if row["kind"] == "command"] == [
            "put x = 1",
            "put x = 2",
            "append x = 3",
        ]
        assert all(row["committed"] for row in log) and len(c.log(cut)) < len(log)
        assert [row["index"] for row in c.log(leader, 2, 3)] == [2, 3]
        assert "append x = 3" in str(log) and "append x = 3" in log._repr_html_()
        assert c.node(leader).role == "leader"
        before = c.hash
        c.crash(cut)
        with pytest.raises(q.NodeDownError):
            c.log(cut)
        with pytest.raises(q.NotFoundError, match="no node 9"):
            c.value(9, "x")
        assert c.hash != before  # by the crash; asking changes nothing


@pytest.mark.parametrize("protocol", ["paxos", "benor", "floodset"])
def test_what_was_decided_is_known_by_instance(protocol):
    with q.Cluster(protocol, nodes=3, seed=1) as c:
        c.propose("tea")
        c.propose("cake")
        c.run(1)
        assert [c.value(2, 1), c.value(2, 2), c.value(2), c.value(2, 3)] == ["tea", "cake", "cake", None]
        assert [row["says"] for row in c.log(3)] == ["tea", "cake"]
        result = c.check()
        assert 0 < result.consistency["share"] < 1 and result.consensus["at"] > 0
        assert "the nodes' decisions agreed" in result.details()


@pytest.mark.parametrize("protocol", ["primary-backup", "chain-replication"])
def test_replicas_hold_what_was_written(protocol):
    with q.Cluster(protocol, nodes=4, seed=1) as c:
        c.client().put("k", "v")
        c.run(1)
        assert "v" in [c.value(n, "k") for n in c.nodes]
        assert c.check().consistency["share"] > 0


def test_a_script_has_a_state_and_no_log():
    with q.Cluster(Counter, nodes=3, seed=1) as c:
        c.propose("a", node=2)
        assert c.state(2) == {"count": 1, "seen": ["a"]}
        c.state(2)["seen"].clear()  # a copy
        assert c.state(2)["seen"] == ["a"] and c.state(1)["count"] == 0
        with pytest.raises(q.UnsupportedError, match="Counter has no log"):
            c.log(1)


@pytest.mark.slow
def test_live_nodes_are_asked_too():
    options = {"nodes": 3, "runtime": "live", "transport": "ipc"}
    with PatientCluster("raft", **options) as c:
        leader = c.wait_leader()
        c.client().put("x", "1")
        assert c.value(leader, "x") == "1" and "put x = 1" in str(c.log(leader))
    with PatientCluster(Counter, **options) as c:
        c.propose("a", node=2)
        assert c.state(2) == {"count": 1, "seen": ["a"]}


def test_a_ring_says_how_far_its_nodes_are():
    ring = q.HashRing(["a", "b", "c"], vnodes=4)
    points, far = ring.points(), ring.distances("key")
    assert len(points) == 12 and [p["position"] for p in points] == sorted(p["position"] for p in points)
    assert far[0]["node"] == ring.lookup("key") and len(far) == 3
    assert abs((ring.position("key") + far[0]["distance"]) % 1 - far[0]["position"]) < 1e-9
    near = q.HashRing(["a", "b", "c"], vnodes=4, rule="nearest")
    keys = [f"key {i}" for i in range(50)]
    assert [near.distances(k)[0]["node"] for k in keys] == [near.lookup(k) for k in keys]
