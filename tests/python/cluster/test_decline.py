"""Nodes that fail gradually; bench/experiments/decline.py has the long version."""

from __future__ import annotations

import runpy

import pytest
import quorate as q
from checkout import ROOT
from live_support import PatientCluster
from sizes import sized

BENCH = runpy.run_path(str(ROOT / "bench/experiments/decline.py"))


@pytest.mark.slow
@pytest.mark.parametrize("strain", BENCH["STRAINS"])
def test_who_fails_by_and_by_is_given_up_before_it_dies(strain):
    for seed in range(sized(1, 3)):
        warned, _, accused = BENCH["declined"]("threshold", strain, seed)
        assert warned and not accused, f"seed {seed}"


def test_heartbeats_say_what_the_machine_is_like():
    with q.Cluster("raft", nodes=3, seed=7, detector="threshold", detector_limits="processor=0.5") as c:
        c.wait_leader()
        c.hog(2, within=4)
        c.run(2.5)
        status = c.status()
        sample = status.nodes[1].sample
        assert sample and 0.5 < sample["processor"] < 0.7 and sample["queue"] == 0
        assert status.nodes[0].suspects == (2,)
        assert "processor  memory" in str(status)
        c.relieve(2)
        c.run(0.5)
        assert c.status().nodes[0].suspects == ()


def test_a_mixture_of_the_users_own_is_a_detector():
    samples = [(0.05 + i % 7 / 100, 0.1 + i % 5 / 100) for i in range(200)]
    samples += [(0.05 + i % 7 / 100, 0.5 + i % 9 / 20) for i in range(50)]
    with q.GaussianMixture(2, 2).fit(samples, seed=1) as mixture:
        mixture.label_by(samples, [memory > 0.4 for _, memory in samples])
        text = mixture.to_json()
        assert q.GaussianMixture.from_json(text).to_json() == text
        with q.Cluster("raft", nodes=3, seed=7, detector=mixture) as c:
            c.wait_leader()
            c.leak(2, within=4)
            c.run(2.5)
            assert c.status().nodes[0].suspects == (2,)


@pytest.mark.slow
def test_campaigns_take_these_detectors():
    report = q.campaign("raft", seeds=20, detector=["threshold", "mixture"])
    assert report.ok


def test_plans_wear_nodes_down():
    plan = q.Plan().at(0.5, "leak", node=2, within=1).at(2, "restart", node=2)
    with q.Cluster("raft", nodes=3, seed=7, detector="phi") as c:
        c.apply(plan)
        c.run(1.8)
        assert c.status().nodes[1].state == "down"
        assert c.status().nodes[1].sample is None
        c.run(2)
        assert c.status().nodes[1].up
        assert c.check().ok


@pytest.mark.slow
@pytest.mark.parametrize(
    ("transport", "strain", "end"), [("inproc", "hog", "paused"), ("tcp", "leak", "down")]
)
def test_live_nodes_read_their_machine(transport, strain, end):
    """Live nodes report the system's own figures, plus what a plan adds."""
    options = {
        "transport": transport,
        "detector_interval": "50ms",
        "detector_limits": "processor=0.8 memory=0.8",
    }

    def is_sampled(sample) -> bool:
        return sample is not None and None not in (sample["processor"], sample["memory"])

    def warned(within: float) -> bool:
        """Whether the others suspected the node while it still ran."""
        with PatientCluster("raft", nodes=3, runtime="live", detector="threshold", **options) as c:
            victim = c.wait_leader() % 3 + 1
            c.propose("x")
            c.run_until(lambda c: all(is_sampled(n.sample) for n in c.status().nodes), every=0.05)
            for node in c.status().nodes:
                assert 0 <= node.sample["processor"] <= 1 and 0 < node.sample["memory"] < 1
            getattr(c, strain)(victim, within=within)
            c.run(0.8 * within)
            c.run_until(lambda c: all(victim in n.suspects for n in c.status().nodes if n.node != victim))
            in_time = c.status().nodes[victim - 1].state != end
            c.run_until(lambda c: c.status().nodes[victim - 1].state == end, every=0.05)
            return in_time

    assert any(warned(within) for within in (2, 8, 64))  # a busy machine may miss a steep decline
