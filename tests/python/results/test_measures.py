"""Figures count pending operations as pending, and know every shard."""

from __future__ import annotations

import json
import random
from contextlib import suppress
from itertools import pairwise

import pytest
import quorate as q


def test_operations_under_way_are_pending_and_cost_no_availability():
    with q.Cluster("raft") as c:
        c.wait_leader()
        c.load(clients=8, operations=0, wait=False)
        c.run(0.1)
        load, measures, result = c.stop_load(), c.measures(), c.check()
        assert (load.pending, load.unknown, load.ok) == (8, 0, load.operations - 8)
        assert (measures["pending"], measures["unknown"], measures["availability"]) == (8, 0, 1)
        assert (result.history["pending"], result.history["unknown"]) == (8, 0)
        assert result.availability["operations"] == 1
        assert "0 unknown, 8 pending" in str(load) and "0 unknown, 8 pending" in str(result)
        c.run_until("idle")
        assert c.load_report().ok == load.operations and "pending" not in str(c.load_report())


def test_operations_that_time_out_cost_their_time():
    with q.Cluster("raft") as c:
        c.wait_leader()
        begun = c.now
        c.load(clients=1, operations=30)
        served = c.now - begun
        c.crash("all")
        c.load(clients=1, operations=10, timeout=0.1)
        assert c.measures()["availability"] == pytest.approx(served / (c.now - begun))
        assert (c.check().availability["operations"], c.measures()["pending"]) == (0.75, 0)


def test_a_sweep_without_faults_is_always_available():
    load = {"workload": {"clients": 4}, "measure": ["availability", "pending"]}
    rows = q.sweep("raft", seeds=1, time=0.5, warmup=0.4, **load)
    assert (rows["availability"][0], rows["pending"][0]) == (1, 4)


@pytest.mark.parametrize("shard", [1, 2])
def test_leaderless_is_the_time_in_which_any_shard_has_no_leader(shard):
    with q.Cluster("raft", nodes=6, shards=2) as c:
        c.wait_leader()
        begun = c.now
        assert c.measures()["leaderless"] == c.measures()["first_leader"] == pytest.approx(begun)
        for node in c.status().shards[shard - 1]["nodes"]:
            c.crash(node)
        c.run(2)
        assert c.measures()["leaderless"] == pytest.approx(begun + 2)


def test_a_node_that_follows_in_one_shard_still_leads_another():
    with q.Cluster("raft", nodes=3, shards=3) as c:
        c.wait_leader()
        begun = c.now
        c.run(2)
        status = c.status()
        assert {shard["leader"] for shard in status.shards} == {1, 2, 3}
        assert [(node.role, node.ready) for node in status.nodes] == [("leader", True)] * 3
        assert c.measures()["leaderless"] == pytest.approx(begun)


def test_stale_reads_are_judged_beside_transactions_and_may_see_their_writes():
    with q.Cluster("raft", nodes=6, shards=2) as c:
        client = c.client()
        client.transact(lambda t: t.__setitem__("a", 'one "1"'))
        c.run(1)
        assert client.get("a", read="stale") == 'one "1"'
        verdicts = c.check().verdicts
        assert verdicts["read-committed"] == verdicts["strict-serializability"] == "ok"


def test_an_endless_load_counts_its_failures_in_an_outage_as_a_long_one_does():
    found = []
    for operations in (0, 20000):
        with q.Cluster("raft", nodes=5, seed=7) as c:
            c.apply(q.Plan().at(1, "crash", node="all"))
            c.load(clients=4, operations=operations, rate=100, wait=False)
            c.run(30)
            measures, report = c.measures(), c.load_report()
            assert (report.failed, report.operations) == (measures["failed"], measures["operations"])
            assert report.goodput == pytest.approx(measures["goodput"])
            assert measures["unavailable"] == pytest.approx(29, abs=0.3)
            found.append(measures["failed"])
    assert found[0] == pytest.approx(found[1], rel=0.07) and found[0] > 40


def test_a_slow_first_election_does_not_change_goodput():
    load = {"clients": 2, "rate": 500}
    result = q.sweep(election_timeout="1s", seeds=3, time=4, workload=load, measure=["goodput"])
    assert list(result["goodput"]) == pytest.approx([500] * 3, rel=0.05)


def test_goodput_after_a_warmup_counts_the_time_between_rare_operations():
    result = q.sweep(seeds=5, time=5, warmup=1, workload={"rate": 1}, measure=["ok", "goodput"])
    assert list(result["goodput"]) == [ok / 4 for ok in result["ok"]]


@pytest.mark.parametrize("verb", ["crash", "pause", "partition"])
def test_a_directive_that_finds_no_leader_is_named(verb: str):
    plan = q.Plan().at(1, verb, **{"shape" if verb == "partition" else "node": "leader"})
    for timeout, idle in (("150ms", False), ("2s", True)):
        with q.Cluster(seed=7, election_timeout=timeout) as c:
            c.apply(plan)
            c.run(2)
            assert ("did nothing: it found no node that was the leader at 1 s" in str(c.check())) == idle
    told = str(q.sweep(over={"election_timeout": ["150ms", "2s"]}, seeds=3, time=2, plan=plan))
    assert "did nothing in 3 of 6 runs (first election_timeout=2s: seed 1)" in told


def longest_wait(operations):
    """Cuts time at each begin and end, and joins adjacent pieces in which an operation is open, or which
    lie between a failure and a put of the key "a" that fails too."""
    spans, successes, retries = [], set(), set()
    for op in operations:
        end = op["invoke_ns"] + op["waited_ns"] if op.get("waited_ns") else op["return_ns"]
        spans.append((op["invoke_ns"] - op.get("late_ns", 0), end))
        if op["outcome"] == "ok":
            successes.add(end)
        elif op["key"] == "a":
            retries.add(spans[-1][0])
    waits = [0]
    for a, b in pairwise(sorted({time for span in spans for time in span})):
        is_open = any(due <= a and b <= end for due, end in spans) or (waits[-1] > 0 and b in retries)
        waits[-1] += (b - a) * is_open
        if b in successes or not is_open:
            waits.append(0)
    return max(waits) / 1e9


@pytest.mark.parametrize("seed", range(8))
def test_unavailable_agrees_with_the_history(seed):
    draw = random.Random(seed)
    with q.Cluster(seed=seed, timeout=0.5) as c:
        for _ in range(8):
            if draw.random() < 0.5:
                c.crash("all", for_=draw.uniform(0.1, 3))
            with suppress(q.QuorateError):
                c.client().put("a", "b")
            c.run(draw.uniform(0, 4))
            if draw.random() < 0.3:
                c.load(clients=3, operations=9, rate=20)
            if seed % 2:
                c.measures()
        expected = longest_wait(json.loads(c.history().to_json())["history"])
        # The history lacks the wait for a session before a load's first operation is due: one period at most.
        assert expected - 1e-9 <= c.measures()["unavailable"] <= expected + 0.15


@pytest.mark.parametrize("earlier", [False, True])
@pytest.mark.parametrize(("node", "least", "most"), [("leader", 0.15, 0.6), ("all", 1, 1.3)])
def test_the_wait_for_a_session_is_unavailable_and_idle_time_is_not(earlier, node, least, most):
    with q.Cluster(seed=1) as c:
        c.wait_leader()
        if earlier:
            c.load(operations=8)
        c.run(5)
        c.crash(node)
        c.load(operations=8)
        c.run(5)
        assert least <= c.measures()["unavailable"] == c.fork().measures()["unavailable"] <= most
        assert c.measures()["goodput"] is not None


def test_a_load_names_the_requests_that_waited_for_a_client():
    with q.Cluster(seed=1) as c:
        c.run(3)
        c.load(operations=0, rate=100, wait=False)
        c.run(1)
        c.stop_load()
        c.run(3)
        assert "still waiting" not in str(c.load_report())
        c.crash("all", at=1)
        c.load(duration=5, rate=100, clients=2, wait=False)
        c.run(3)
        assert "still waiting" in str(c.load_report())
        c.run_until("idle")
        assert c.load_report().operations == pytest.approx(500, rel=0.15) and not c.load_report().backlog


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "primary-backup"])
@pytest.mark.parametrize("fault", ["crash", "pause"])
def test_failover_time_is_the_longest_wait_for_the_next_leader(protocol, fault):
    with q.Cluster(protocol, nodes=5, seed=2) as c:
        c.run(1)
        c.pause("leader", for_="10ms")
        c.run(1)
        assert c.measures()["failover_time"] is None
        waits = []
        for _ in range(2):
            old, began = c.leader, c.now
            getattr(c, fault)(old)
            c.wait_leader(other_than=old)
            waits.append(c.now - began)
            c.run(1)
        assert c.measures()["failover_time"] == pytest.approx(max(waits))
        getattr(c, fault)("all")
        c.run(max(waits) + 1)
        assert c.measures()["failover_time"] == float("inf")


@pytest.mark.parametrize("detector", ["timeout", "phi"])
def test_detection_time_is_that_of_the_slowest_node(detector):
    plan = q.Plan().crash(1, at=1).pause(4, at=0.5, for_=2)
    with q.Cluster(nodes=4, seed=1, detector=detector) as c:
        c.apply(plan)
        c.run(1)
        assert c.measures()["detection_time"] == float("inf")
        while not all(1 in c.node(n).suspects for n in (2, 3)):
            c.step(1)
        took = pytest.approx(c.now - 1)
        c.run(3)
        assert c.measures()["detection_time"] == took
    swept = q.sweep(nodes=4, seeds=1, detector=detector, plan=plan, time=4, measure=["detection_time"])
    assert swept.median("detection_time") == took


def test_a_sweep_names_the_measures_that_ignore_its_warmup():
    settings = {"seeds": 1, "time": 1, "warmup": 0.5, "workload": {"think": "50ms"}}
    assert "warmup: leaderless, bytes" in str(q.sweep(measure=["leaderless", "p50", "bytes"], **settings))
    assert "warmup" not in str(q.sweep(measure=["p50"], **settings))
