"""A cluster's diagnosis, compared with the injected faults.

bench/experiments/diagnosis.py has the long version.
"""

from __future__ import annotations

import runpy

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
