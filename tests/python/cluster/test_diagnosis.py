"""A cluster's diagnosis, compared with the injected faults.

bench/experiments/diagnosis.py has the long version.
"""

from __future__ import annotations

import runpy
from typing import Any

import pytest
import quorate as q
from checkout import ROOT
from live_support import PatientCluster, eventually
from sizes import sized

BENCH = runpy.run_path(str(ROOT / "bench/experiments/diagnosis.py"))


@pytest.mark.slow
@pytest.mark.parametrize("kind", BENCH["KINDS"], ids=lambda kind: kind.__name__)
def test_the_culprit_is_named(kind):
    runs = sized(100, 400)
    right, wrong = BENCH["tried"](runs, lambda r: [kind], 3)
    assert right >= 0.99 * runs, wrong


@pytest.mark.slow
def test_two_culprits_are_named():
    right, wrong = BENCH["tried"](100, lambda r: r.choices(BENCH["KINDS"], k=2), 5)
    assert right >= 95, wrong


def test_a_diagnosis_is_data_and_words():
    with q.Cluster("raft", nodes=5, seed=7, detector="phi") as c:
        c.run(2)
        healthy = c.diagnose()
        assert not healthy
        assert str(healthy) == "the nodes see nothing wrong"
        c.loss(1, (2, 4))
        c.run(1)
        (found,) = c.diagnose()
        assert (found.what, found.node, found.from_, found.to, found.both) == ("cut", None, (2,), (4,), False)
        c.heal()
        c.run(2)
        assert not c.diagnose()


def test_what_cannot_be_diagnosed_is_refused():
    with q.Cluster("raft", nodes=3) as c, pytest.raises(q.ArgumentError, match="failure detector"):
        c.diagnose()
    with (
        q.Cluster("raft", nodes=1, detector="phi") as c,
        pytest.raises(q.ArgumentError, match="at least two nodes"),
    ):
        c.diagnose()


def test_live_nodes_are_diagnosed():
    with PatientCluster("raft", nodes=3, runtime="live", detector="timeout", detector_timeout="300ms") as c:
        c.wait_leader()
        c.crash(2)
        # A busy machine may add other findings.
        assert eventually(lambda: ("dead", 2) in [(f.what, f.node) for f in c.diagnose()])


def watched(**options: Any) -> q.Cluster:
    """Heartbeats each second, so that hours are cheap."""
    c = q.Cluster("heartbeat", **{"nodes": 3, "seed": 1, "detector_interval": 1, "record": "none", **options})
    c.run(30)
    return c


def late_by(c: q.Cluster) -> float:
    """In ms."""
    (found,) = c.diagnose()
    assert (found.what, found.node) == ("slow", 3)
    amount, unit = str(found).split("arrive ")[1].split()[:2]
    return float(amount) * {"ms": 1, "s": 1000}[unit]


@pytest.mark.parametrize("drift", [0, 50, -50])
def test_a_slow_node_stays_diagnosed_until_it_is_healed(drift):
    """In four hours, the allowance for drift is 1.44 s, and clocks 50 ppm apart drift by 0.72 s."""
    with watched(delay="20ms", jitter="10ms") as c:
        if drift:
            c.skew(3, drift=drift)
        for peer in (1, 2):
            c.delay("700ms", (3, peer), for_="4h")
        for _ in range(4):
            c.run("59min")
            with c.fork() as f:  # a node whose wall clock is wrong is not reported as slow
                f.skew(3, offset="1ns")
                assert late_by(f) == pytest.approx(700, abs=20)
        c.run("5min")
        c.skew(3, offset="1ns")
        assert not c.diagnose()


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize(("ms", "slow"), [(450, False), (550, True), (1200, True)])
def test_a_sender_is_slow_from_half_an_interval_on(seed, ms, slow):
    with watched(nodes=5, seed=seed) as c:
        for peer in (1, 2, 4, 5):
            c.delay(f"{ms}ms", (3, peer))
        c.run(30)
        assert late_by(c) == pytest.approx(ms, abs=2) if slow else not c.diagnose()


def test_a_late_timer_is_no_slow_link():
    with watched(detector_timeout=5) as c:
        c.slow(3, "800ms")
        c.run(60)
        assert late_by(c) == pytest.approx(800, abs=2) and str(c.diagnose()).endswith("on every link to it")


def test_seconds_have_no_exponent():
    with watched(detector_timeout="10s") as c:
        c.slow(3, "3s")
        c.run(120)
        assert "heartbeats arrive 3 s later" in str(c.diagnose())
        c.skew(1, offset="1d")
        assert "the clock of n1 is wrong: 86400 s ahead" in str(c.diagnose())
