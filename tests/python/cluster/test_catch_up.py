"""A member that lags catches up while writes go on; bench/experiments/catch_up.py draws more cases."""

from __future__ import annotations

import runpy

import pytest
import quorate as q
from checkout import ROOT
from schedules import own_fields

BENCH = runpy.run_path(str(ROOT / "bench/experiments/catch_up.py"))
begin, catch_up, cost, slow_down = (BENCH[name] for name in ("begin", "catch_up", "cost", "slow_down"))
SAVING = pytest.mark.parametrize("protocol", BENCH["WITH_SNAPSHOTS"])
OFTEN = {"snapshot_threshold": 100, "snapshot_keep": 10}


@pytest.mark.slow
@SAVING
@pytest.mark.parametrize("round_trip", [0, 0.2])
def test_one_snapshot_is_enough(protocol: str, round_trip: float) -> None:
    time, snapshots = catch_up(
        protocol, data=1_000_000, writes=200, size=1000, round_trip=round_trip, **OFTEN
    )
    assert time is not None and snapshots == 1


@pytest.mark.slow
@SAVING
@pytest.mark.parametrize("detector", ["none", "timeout"])
def test_a_chunk_may_take_longer_than_an_election_timeout(protocol: str, detector: str) -> None:
    options = {"detector": detector, "snapshot_threshold": 20, "snapshot_keep": 0}
    time, snapshots = catch_up(protocol, data=300_000, writes=50, size=200, round_trip=0.2, **options)
    assert time is not None and snapshots == 1


@pytest.mark.slow
@SAVING
def test_lost_chunks_and_entries_are_sent_again(protocol: str) -> None:
    options = {"chunk_size": "4KiB", "max_append_bytes": "4KiB", "loss": 0.005, **OFTEN}
    assert catch_up(protocol, data=500_000, writes=200, size=500, round_trip=0.02, **options)[0] is not None


@SAVING
@pytest.mark.parametrize(("rate", "round_trip"), [(60_000, 0), (2_000_000, 0.2)])
def test_what_is_only_slow_is_sent_once(protocol: str, rate: int, round_trip: float) -> None:
    assert 1 <= cost(protocol, data=800_000, rate=rate, round_trip=round_trip) < 1.1


@SAVING
@pytest.mark.parametrize("fault", ["loss", "reorder", "duplicate", "restart"])
def test_a_snapshot_arrives_in_spite_of_faults(protocol: str, fault: str) -> None:
    for seed in range(3):
        c, source, late = begin(
            protocol, 300_000, seed=seed, chunk_size=3000, snapshot_threshold=2, snapshot_keep=0
        )
        with c:
            slow_down(c, source, late, 1_000_000, 0.01)
            c.restart(late)
            if fault == "restart":
                c.run(0.2)
                c.crash(late)
                c.restart(late)
            else:
                getattr(c, fault)(0.2, link=[source, late], both=True)
            c.run_until(f"applied >= {c.status().nodes[source - 1].commit}", timeout=10)
            assert c.check().ok


@pytest.mark.slow
@SAVING
def test_the_log_is_not_kept_for_ever_for_a_member_that_died_on_the_way(protocol: str) -> None:
    c, source, late = begin(protocol, 500_000, snapshot_threshold=4, snapshot_keep=0, snapshot_bytes="1MiB")
    with c:
        slow_down(c, source, late, 200_000, 0)
        c.restart(late)
        c.run(1)
        c.crash(late)
        first, client = c.status().nodes[source - 1].first, c.client()
        for _ in range(20):
            client.put("blob0", "y" * 100_000)
        assert c.status().nodes[source - 1].first == first
        for _ in range(50):
            client.put("blob0", "z" * 100_000)
        assert c.status().nodes[source - 1].first > first + 50
        c.restart(late)
        c.run_until(f"applied >= {c.status().nodes[source - 1].commit}", timeout=4)


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "primary-backup"])
def test_the_window_grows_on_a_long_link(protocol: str) -> None:
    """Each round trip, the writes are more than the usual window."""
    writes, size = (1500, 1000) if protocol == "primary-backup" else (500, 4000)
    assert catch_up(protocol, data=0, writes=writes, size=size, round_trip=0.8, down=1)[0] is not None


@pytest.mark.parametrize("protocol", BENCH["PROTOCOLS"])
def test_a_member_that_restarts_in_an_idle_cluster_applies_its_log(protocol: str) -> None:
    with q.Cluster(protocol, nodes=4) as c:
        follower = c.wait_leader() % 3 + 1
        index = c.propose("x").index
        c.run(1)
        c.crash(follower)
        c.restart(follower)
        c.run(1)
        assert c.status().nodes[follower - 1].applied == index


def test_a_candidate_fetches_a_log_once() -> None:
    """The only node that reaches a quorum lags, and its links are slow."""
    options = {"nodes": 5, "election_timeout": "500ms"}
    with q.Cluster("multi-paxos", **options) as c:
        hub, client = c.wait_leader() % 5 + 1, c.client()
        others = [node for node in c.nodes if node != hub]
        c.crash(hub)
        for i in range(40):
            client.put(f"k{i}", "x" * 20_000)
        for a in others:
            c.bandwidth(400_000, link=[a, hub])
            for b in others[: others.index(a)]:
                c.cut([a, b])
        c.run(1)
        before = c.measures()["bytes"]
        c.restart(hub)
        c.run_until(lambda c: c.leader == hub, every=0.1, timeout=10)
        assert c.measures()["bytes"] - before < 1_300_000


@pytest.mark.parametrize("protocol", ["primary-backup", "chain-replication"])
def test_a_distant_member_is_taken_back_under_load(protocol: str) -> None:
    """It never has the newest write, and still enters the view or the chain."""
    chain = protocol == "chain-replication"
    c, source, late = begin(protocol, 0, **({"failure_timeout": "1s"} if chain else {}))
    with c:
        c.load(clients=32, operations=0, rate=500, mix={"put": 1}, wait=False)
        c.run(2)
        slow_down(c, source, late, 200_000, 0.2)
        c.restart(late)
        c.run(6)
        assert own_fields(c, late)["role"] == "tail" if chain else f"n{late}" in c.node(source).in_sync
        assert c.check().ok


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "primary-backup"])
def test_a_member_that_never_catches_up_makes_a_seed_stuck(protocol: str) -> None:
    """A burst of loss cuts n3 off for an hour, and no healing ends it. The other four commit."""
    burst = {"link": ["near", "far"], "every": "1ms", "lasts": "1h"}
    network = q.Topology({"near": [1, 2, 4, 5], "far": [3]}, {"near": {"far": "1ms"}}, bursts=burst)
    found = q.campaign(protocol, 1, jobs=1, nodes=5, plan=q.Plan(), network=network)
    assert [stuck["text"].split(":")[0] for stuck in found.stuck] == ["n3 does not catch up"]
