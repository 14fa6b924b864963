"""A cluster's detectors behave as the same detectors do alone."""

from __future__ import annotations

import random

import pytest
import quorate as q
from lua_support import run_lua


def heard(c):
    """When the heartbeats reached n1, and when its opinion changed. Heartbeat 1 has no phase yet."""
    rows = [row for row in c.tell() if row["node"] == 1]
    arrivals, opinions = ([r["time"] for r in rows if r["kind"] == kind] for kind in ("receive", "opinion"))
    return arrivals[1:], opinions


@pytest.mark.parametrize(
    "make",
    [
        lambda: q.PhiDetector(threshold=3, min_deviation=0.01, learn_late=True),
        lambda: q.PhiDetector(first_interval="100ms", pause="50ms", window=10),
        lambda: q.PhiExponentialDetector(threshold=1, interval=0.5),
        lambda: q.TimeoutDetector(timeout=0.3),
        lambda: q.TimeoutDetector(interval=0.5, nodes=5),
        lambda: q.NfdEDetector(interval=0.5, shift=0.2),
        lambda: q.BertierDetector(interval=0.5, phi=6),
    ],
)
def test_a_cluster_suspects_when_its_detector_does_alone(make):
    given, alone = make(), make()
    with q.Cluster("heartbeat", nodes=2, detector=given, jitter="15ms") as c:
        c.run(8.2)
        c.crash(2)
        c.run(0.1)
        alone.observe_many(heard(c)[0])
        assert c.node(1).suspicion == {2: pytest.approx(alone.suspicion(c.now), rel=1e-5, abs=1e-30)}
        c.run(10)
        assert heard(c)[1][-1] == pytest.approx(alone.deadline, abs=1e-6)
        assert "suspicion of n2" in str(c.node(1)) and c.node(2).suspicion is None
    assert given.save() == make().save()


@pytest.mark.parametrize(("interval", "least"), [(1, 0.1), (0.2, 0.05)])
def test_phi_by_name_has_a_quarter_of_the_interval_and_at_most_the_default(interval, least):
    alone = q.PhiDetector(first_interval=interval, min_deviation=least)
    with q.Cluster("heartbeat", nodes=2, detector="phi", detector_interval=interval) as c:
        c.crash(2, at=30.1 * interval)
        c.run(40 * interval)
        alone.observe_many(heard(c)[0])
        assert heard(c)[1] == [pytest.approx(alone.deadline, abs=1e-6)]


@pytest.mark.parametrize(
    ("options", "why"),
    [
        ({"detector": "nfd-s()"}, "synchronized clocks"),
        ({"detector": "threshold(beta=3)"}, "detector_limits"),
        ({"detector": "phi()", "detector_threshold": 3}, "leave out detector_threshold"),
        ({"detector": "nfd-e()", "detector_interval": 0.1}, "expects a heartbeat every 1 s"),
        ({"detector": "timeout(timeout=10ms)"}, "before its next heartbeat"),
        ({"detector": "phi(treshold=3)"}, "did you mean 'threshold'"),
        ({"detector": "phi(3"}, "write it as"),
    ],
)
def test_what_a_cluster_would_not_do_is_refused(options, why):
    with pytest.raises(q.QuorateError, match=why):
        q.Cluster("heartbeat", **options)


def test_a_campaign_refuses_a_tuned_detector():
    with pytest.raises(q.UnsupportedError, match="only the name"):
        q.campaign("raft", 1, detector=q.PhiDetector())


def test_false_suspicions_follow_the_closed_form():
    """A timeout of k + 1/2 intervals errs after each heartbeat that arrives and is followed by k losses."""
    detectors = [q.TimeoutDetector(timeout=timeout) for timeout in (0.03, 0.05)]
    fields = {"nodes": 2, "seeds": 4, "time": 20, "plan": q.Plan().loss(0.3, at=0)}
    result = q.sweep("heartbeat", over={"detector": detectors}, measure=["false_suspicions"], **fields)
    assert result.over == {"detector": ["timeout(timeout=0.03s)", "timeout(timeout=0.05s)"]}
    assert list(result.mean("false_suspicions")) == pytest.approx(
        [2000 * 0.7 * 0.3**k for k in (1, 2)], rel=0.08
    )


def test_the_suspicion_of_a_crashed_node_is_not_false():
    with q.Cluster("heartbeat") as c:
        c.crash(3, at=0.1)
        c.pause(2, at=0.3, for_=0.2)
        c.run(0.45)
        assert c.measures()["false_suspicions"] == 1
    assert q.Cluster().measures()["false_suspicions"] is None


@pytest.mark.parametrize("rate", [0.1, 0.01])
def test_healthy_samples_alone_give_the_rate_of_false_alarms(rate):
    draw = random.Random(1)
    fitted, held, fresh = (
        [(draw.expovariate(1), draw.random()) for _ in range(n)] for n in (300, 5000, 5000)
    )
    mixture = q.GaussianMixture(components=2, dimensions=2).fit(fitted)
    detector, alarms = q.MixtureDetector(mixture, healthy=held, false_alarms=rate), 0
    for time, sample in enumerate(fresh):
        detector.observe_sample(time, sample)
        alarms += detector.suspected(time)
    assert alarms / 5000 == pytest.approx(rate, abs=3 * (2 * rate / 5000) ** 0.5)
    with pytest.raises(q.RangeError, match="at least 1000 samples"):
        q.MixtureDetector(mixture, healthy=fitted, false_alarms=0.001)


def test_a_cluster_finds_a_leak_with_healthy_samples_alone():
    draw = random.Random(1)
    with q.Cluster("heartbeat", detector="threshold") as c:
        c.run(0.1)
        usual = c.node(1).sample
    healthy = [(draw.gauss(usual["processor"], 0.05), draw.gauss(usual["memory"], 0.05)) for _ in range(200)]
    mixture = q.GaussianMixture(components=1, dimensions=2).fit(healthy)
    with q.Cluster("heartbeat", detector=q.MixtureDetector(mixture, healthy=healthy)) as c:
        c.run(1)
        c.leak(2, within=2)
        assert c.node(1).suspects == ()
        c.run(1)
        assert c.node(2).up and c.node(1).suspects == (2,) and c.node(1).suspicion[2] > 1


@pytest.mark.slow
def test_live_nodes_take_a_tuned_detector_and_show_its_levels():
    from live_support import eventually

    with q.Cluster("heartbeat", runtime="live", detector=q.PhiDetector(first_interval="20ms")) as c:
        c.crash(3)
        assert eventually(lambda: (c.node(1).suspicion or {}).get(3, 0) > 8)


def test_lua_gives_the_same():
    with q.Cluster("heartbeat", detector=q.PhiDetector(threshold=3, first_interval="50ms")) as c:
        c.crash(3, at=0.5)
        c.run(1)
        expected = [str(c.node(1)), f"{c.node(1).suspicion[3]:.3f}", "true"]
    said = run_lua("""
        local q = require "quorate"
        local detector = q.detector("phi", { threshold = 3, first_interval = "50ms" })
        local c = assert(q.cluster { protocol = "heartbeat", detector = detector })
        c:crash(3, { at = 0.5 })
        c:run(1)
        print(c:node(1))
        print(("%.3f"):format(c:node(1).suspicion[3]))
        local healthy = {}
        for i = 1, 100 do healthy[i] = { i % 10, i % 7 } end
        local mixture = q.mixture(1, 2)
        mixture:fit(healthy)
        local alone = q.detector(mixture, { healthy = healthy, false_alarms = 0.05 })
        print(not alone:observe(0, { 5, 3 }):suspected(0) and alone:observe(1, { 50, 3 }):suspected(1))
    """)
    assert said.stdout.splitlines() == expected
