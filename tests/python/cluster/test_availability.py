"""Failures at random, and the availability that they leave.

bench/experiments/availability.py has the long version.
"""

from __future__ import annotations

import runpy
from itertools import product

import pytest
import quorate as q
from checkout import ROOT

BENCH = runpy.run_path(str(ROOT / "bench/experiments/availability.py"))


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [3, 5])
@pytest.mark.parametrize("mttf", BENCH["RATES"])
def test_availability_is_what_the_formula_says(nodes, mttf):
    """Availability matches the formula once the time of elections is discounted."""
    time, elections = BENCH["measured"](nodes, mttf, BENCH["MTTR"], failures=round(60000 / mttf))
    wanted = BENCH["formula"](nodes, mttf, BENCH["MTTR"])
    assert elections > 0
    assert time + elections == pytest.approx(wanted, rel=0.01)


def test_seeds_draw_other_times():
    plan = q.Plan.random("2s", "200ms", nodes=3)
    assert q.Plan.from_json(plan.to_json()) == plan
    hashes = []
    for seed in (1, 1, 2):
        with q.Cluster("raft", nodes=3, seed=seed) as c:
            c.apply(plan)
            c.run(10)
            hashes.append(c.check().hash)
    assert hashes[0] == hashes[1] != hashes[2]


def test_reports_say_availability():
    with q.Cluster("raft", nodes=3, seed=3, detector="timeout") as c:
        c.apply(q.Plan.random(3, 1, nodes=3, distribution={"weibull": 2}, repair="fixed"))
        load = c.load(q.Workload(clients=2, rate=20, operations=400))
        found = c.check()
    a = found.availability
    assert a["operations"] == load.ok / load.operations == load.availability["operations"]
    assert a["time"] < 1 and a["mttr"] == pytest.approx(1) and 0 < a["detect"] < 0.2
    assert a["text"] in found.details()
    assert "if nodes failed independently, a majority would be up " in a["text"]


def test_campaigns_end_what_fails_at_random():
    """Random failures stop before the end of a run; otherwise its progress could not be checked."""
    result = q.campaign("raft", seeds=10, nodes=3, plan=q.Plan.random("1s", "300ms", nodes=3))
    assert result.ok


def test_a_failure_of_nothing_is_refused():
    with pytest.raises(q.RangeError, match="'mttf'"):
        q.Plan.random(0, 1)
    with pytest.raises(q.RangeError, match="no links"):
        q.Plan.random(1, 1, of="links", nodes=1)
    with pytest.raises(q.RangeError, match="'mttf'"):
        q.Plan.random("90000h", 1)


@pytest.mark.slow
@pytest.mark.parametrize("rule, nodes", [("two-thirds", 5), ("weighted:2,1,1,1", 4), ("grid:2x3", 6)])
def test_predictions_count_the_sets_of_nodes_that_decide(rule, nodes):
    with q.Cluster("multi-paxos", nodes=nodes, quorum=rule) as c:
        c.apply(q.Plan.random("10s", "3s", nodes=nodes))
        c.run(600)
        found = c.check().availability
    up, wanted = found["mttf"] / (found["mttf"] + found["mttr"]), 0.0
    for bits in product((0, 1), repeat=nodes):
        members = [node for node, bit in enumerate(bits, 1) if bit]
        if q.quorum(rule, nodes).met(members):
            wanted += up ** len(members) * (1 - up) ** (nodes - len(members))
    assert found["predicted"] == pytest.approx(wanted, abs=0.002)


@pytest.mark.parametrize(("crashed", "share"), [((4,), 1), ((3,), 0.985), ((4, 3), 0.1), ((4, 2), 0.1)])
def test_a_chain_is_available_while_it_has_no_gap(crashed: tuple[int, ...], share: float) -> None:
    """Only the master, n4, can close a gap. The head stays up in each case."""
    with q.Cluster("chain-replication", nodes=4) as c:
        c.run(1)
        for node in crashed:
            c.crash(node)
        c.run(9)
        assert c.check().availability["time"] == pytest.approx(share, abs=0.004)
        assert "a whole chain was up" in c.check().details()


def test_durations_take_days_and_years():
    assert q.Plan.random(mttf="1y", mttr="1.5 d") == q.Plan.random(mttf=365 * 86400, mttr=36 * 3600)
    with q.Cluster("heartbeat", nodes=3, seed=1, detector_interval="1h", record="none") as c:
        c.apply(q.Plan.random(mttf="30d", mttr="4h"))
        c.run("1y")
        assert c.now == 365 * 86400 and 20 < c.status().counts["crashes"] < 55  # 36 are expected
