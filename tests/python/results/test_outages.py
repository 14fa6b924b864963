"""The measures `availability` and `unavailable` against closed forms, and against the nodes' own events."""

from __future__ import annotations

from contextlib import suppress
from math import comb
from typing import Any

import pytest
import quorate as q

MEASURES = ["availability", "unavailable"]
FAST = {"election_timeout": "30ms", "heartbeat_interval": "10ms"}


def measured(protocol: Any = "raft", measure: Any = MEASURES, **given: Any) -> dict[str, float]:
    result = q.sweep(protocol, **{"seeds": 1, "jobs": 1, **given}, measure=measure)
    return {name: float(result.mean(name)) for name in result.columns}


@pytest.mark.parametrize(
    "load",
    [
        {"clients": 2, "think": "20ms"},
        {"clients": 2, "rate": 50},
        {"clients": 8, "think": "200ms", "timeout": "20ms"},
    ],
)
def test_a_node_that_is_down_for_eight_of_ten_seconds(load):
    plan = q.Plan().crash(1, at=1, for_=8)
    found = measured(
        nodes=1, time=10, plan=plan, workload=load, measure=[*MEASURES, "put.availability"], **FAST
    )
    assert found["unavailable"] == pytest.approx(8.05, abs=0.15)
    assert found["availability"] == pytest.approx(0.19, abs=0.02)
    assert found["put.availability"] == pytest.approx(0.19, abs=0.04)


@pytest.mark.slow(but=["paxos", "raft"])
@pytest.mark.parametrize("protocol", ["paxos", "raft", "multi-paxos", "benor", "2pc"])
def test_a_fully_partitioned_cluster_is_never_available(protocol):
    plan = q.Plan().partition([1], [2], [3], at=0)
    found = measured(protocol, time=3, plan=plan, workload={"clients": 2, "think": "50ms"})
    assert found["availability"] == 0 and found["unavailable"] > 2.7


@pytest.mark.slow(but=["raft-lan"])
@pytest.mark.parametrize("profile", ["lan", "wan"])
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "chain-replication", "versions"])
def test_without_faults_there_is_no_outage(protocol, profile):
    slow = {"election_timeout": "500ms"} if protocol in ("raft", "multi-paxos") and profile == "wan" else {}
    slow |= {"failure_timeout": "1s"} if protocol == "chain-replication" else {}
    load = {"clients": 1, "think": "20ms"}
    measure = ["availability", "put.availability"]
    found = measured(protocol, measure, time=8, warmup=3, profile=profile, workload=load, **slow)
    assert found == {"availability": 1, "put.availability": 1}


def test_stale_reads_hide_no_outage_of_puts():
    load = {"clients": 20, "think": "20ms", "timeout": "30ms", "read": "stale", "mix": {"get": 9, "put": 1}}
    plan = q.Plan().heal(at=0).partition([1], [2], [3], at=1)  # the load begins with the plan's first step
    found = measured(measure=["put.availability"], time=2.5, warmup=0.5, plan=plan, workload=load)
    assert found["put.availability"] == pytest.approx(0.25, abs=0.02)


@pytest.mark.slow(but=["raft"])
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_the_longest_outage_follows_each_fail_over(protocol):
    result = q.sweep(
        protocol,
        over={"election_timeout": ["50ms", "100ms", "150ms"]},
        nodes=5,
        seeds=3,
        time=1.4,
        warmup=0.6,
        plan=q.Plan().crash("leader", at=0.8),
        workload={"clients": 4, "rate": 200},
        measure=["unavailable", "failover_time"],
    )
    assert list(result["unavailable"]) == pytest.approx(list(result["failover_time"]), abs=0.025)


def without_leader(c: q.Cluster) -> float:
    return float(c.check().availability["fail_over"])


def with_majority(c: q.Cluster) -> float:
    return float(c.check().availability["time"]) + without_leader(c)


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [1, 2, 3, 4, 5])
def test_availability_and_fail_overs_add_up_to_the_binomial_formula(nodes):
    up = 4 / (4 + 2)
    formula = sum(comb(nodes, k) * up**k * (1 - up) ** (nodes - k) for k in range(nodes // 2 + 1, nodes + 1))
    given = {"plan": q.Plan.random(mttf=4, mttr=2), "workload": {"clients": 2, "rate": 20}}
    measure = ["availability", without_leader, with_majority]
    found = measured(measure=measure, nodes=nodes, seeds=6, time=200, **given)
    assert found["availability"] + found["without_leader"] == pytest.approx(found["with_majority"], abs=0.015)
    assert found["availability"] + found["without_leader"] == pytest.approx(formula, abs=0.05)


def test_the_time_between_two_loads_is_neither_service_nor_outage():
    with q.Cluster(timeout=0.5) as c:
        c.wait_leader()
        begun = c.now
        c.load(clients=1, operations=10, think="100ms")
        served = c.now - begun
        c.crash("all")
        c.run(10)
        begun = c.now
        c.load(clients=1, operations=1)
        down = c.now - begun
        assert c.measures()["availability"] == pytest.approx(served / (served + down), abs=0.01)


def put_each_second(c: q.Cluster, seconds: float) -> None:
    client, end = c.client(), c.now + seconds
    while c.now < end:
        with suppress(q.OperatingError):
            client.put("a", "b")
        c.run(1)


@pytest.mark.parametrize("loaded", [False, True])
def test_a_loop_of_calls_measures_as_a_load_does(loaded):
    with q.Cluster(timeout=2) as c:
        c.wait_leader()
        if loaded:
            c.load(operations=10)
        put_each_second(c, 10)
        assert c.measures()["availability"] == 1
        c.crash("all", for_=30)
        put_each_second(c, 50)
        assert c.measures()["unavailable"] == pytest.approx(30, abs=1.5)
        assert c.measures()["availability"] == pytest.approx(0.5, abs=0.03)


def test_the_pause_in_which_an_outage_has_ended_does_not_count():
    with q.Cluster(timeout=2) as c:
        c.wait_leader()
        put_each_second(c, 5)
        c.crash("all", for_=3)
        put_each_second(c, 1)
        c.run(100)
        put_each_second(c, 1)
        assert c.measures()["unavailable"] == pytest.approx(2)


def test_without_a_quorum_to_elect_no_time_counts_as_an_election():
    with q.Cluster("raft", nodes=5, quorum="flexible:4,2") as c:
        c.crash([1, 2])
        c.run(2)
        found = c.check().availability
        assert (found["time"], found["fail_over"]) == (0, 0)


def test_an_older_sweep_keeps_its_numbers_and_says_what_they_meant(tmp_path):
    spec = '{"measure":["availability","unavailable"],"over":{"delay":["0"]}}'
    head = f'{{"format":1,"quorate":"0.11.0","axes":["delay"],"sweep":{spec}}}'
    (tmp_path / "rows").write_text(f"{head}\n0 1 1f 0.995 0.202\n", newline="\n")
    loaded = q.SweepResult.load(tmp_path / "rows")
    assert loaded.to_csv() == "delay,seed,availability,unavailable\n0,1,0.995,0.202\n"
    for words in ("share of operations", "retry timer", "0 is the profile's"):
        assert words in str(loaded)
