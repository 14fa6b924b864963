"""Failure detection by itself, and what a status says about any detector."""

import re
import statistics

import pytest
import quorate as q
from schedules import in_flight, step_until

DETECTORS = ["timeout", "polling", "phi", "phi-exponential", "nfd-e", "bertier", "threshold", "mixture"]
FOREIGN = re.compile("leader|follower|quorum|election|needed")


@pytest.mark.parametrize("detector", DETECTORS)
def test_every_detector_suspects_the_crashed_until_they_return(detector):
    c = q.Cluster("heartbeat", nodes=5, detector=detector)
    c.run(0.5)
    c.crash([3, 4, 5])
    c.run(1)
    assert c.node(1).suspects == (3, 4, 5) and c.status().ready
    assert [c.node(1)[f"n{peer}.suspected"] for peer in (2, 3)] == [0, 1]
    assert not FOREIGN.search(f"{c.status()} {c.node(1)} {c.diagnose()}")
    c.restart([3, 4, 5])
    c.run(0.5)
    assert [node.suspects for node in c.status().nodes] == [()] * 5


@pytest.mark.parametrize("nodes", [3, pytest.param(50, marks=pytest.mark.slow)])
@pytest.mark.parametrize("timeout", [0, 2.5])
def test_the_status_has_the_times_that_the_detector_uses(nodes, timeout):
    """The only heartbeat of the crashed node leaves at the start."""
    c = q.Cluster("heartbeat", nodes=nodes, detector_interval=1, detector_timeout=timeout)
    status = c.status()
    assert (status.detector_interval, status.detector_timeout) == (1, timeout or nodes)
    c.crash(2)
    c.run(status.detector_timeout - 0.01)
    assert c.node(1).suspects == ()
    c.run(0.02)
    assert c.node(1).suspects == (2,)


@pytest.mark.parametrize(
    ("detector", "timeout"),
    [
        ("timeout", "is 60 ms"),
        ("nfd-e", "is 40 ms (the margin"),
        ("phi", "is 0 s (a pause"),
        ("bertier", "is not used"),
    ],
)
def test_the_status_names_the_options_of_the_detector(detector, timeout):
    text = str(q.Cluster("raft", detector=detector).status())
    assert f"detector={detector}: detector_interval is 20 ms, detector_timeout {timeout}" in text


def test_without_a_detector_the_status_has_no_times():
    status = q.Cluster("raft").status()
    assert status.detector_timeout is None and "detector" not in str(status)


@pytest.mark.parametrize("call", ["propose('x')", "elect()", "client()", "load(duration=1)"])
def test_requests_are_refused_with_advice(call):
    with pytest.raises(q.UnsupportedError, match=r"only detects failures.*crash a node") as refusal:
        eval(f"c.{call}", {"c": q.Cluster("heartbeat")})
    assert not FOREIGN.search(str(refusal.value))


def test_what_would_do_nothing_is_refused():
    with pytest.raises(q.QuorateError, match="leave out detector=none"):
        q.Cluster("heartbeat", detector="none")
    with pytest.raises(q.UnsupportedError, match="has no clients"):
        q.campaign("heartbeat", seeds=1, workload={"clients": 2})
    with pytest.warns(UserWarning, match="set detector_timeout"):
        q.Cluster("heartbeat", timeout=3)


@pytest.mark.parametrize("guess", ["interval", "heartbeat", "heartbeat_period"])
@pytest.mark.parametrize("setup", [{"protocol": "heartbeat"}, {"detector": "phi"}], ids=str)
def test_a_guess_beside_a_detector_leads_to_its_options(guess, setup):
    with pytest.raises(q.OptionError, match=r"detector_interval.*detector_timeout"):
        q.Cluster(**{guess: 1}, **setup)


def test_without_a_detector_a_guess_leads_to_the_protocol():
    with pytest.raises(q.OptionError, match="did you mean 'heartbeat_interval'"):
        q.Cluster("raft", heartbeat=1)


@pytest.mark.slow
def test_a_sweep_measures_the_timeout():
    over = {"detector_timeout": [0.1, 0.3]}
    plan = q.Plan().crash(3, at=0.5)
    found = q.sweep("heartbeat", over=over, plan=plan, time=1, seeds=1, jobs=1, measure=["detection_time"])
    assert list(found["detection_time"]) == pytest.approx([0.1, 0.3], abs=0.021)


def restart_without_its_first_heartbeat(c, node):
    c.crash(node)
    c.isolate(node, for_=0.01)
    c.restart(node)


def crash_is_detected_soon(c, watcher, peer):
    c.crash(peer)
    c.run(0.2)
    return peer in c.node(watcher).suspects


@pytest.mark.parametrize("detector", ["nfd-e", "bertier"])
def test_a_restarted_node_whose_first_heartbeat_is_lost_is_trusted_again(detector):
    with q.Cluster("heartbeat", nodes=3, seed=1, detector=detector) as c:
        c.run(20)
        restart_without_its_first_heartbeat(c, 3)
        c.run(2)
        suspected = 0
        for _ in range(50):
            c.run(0.1013)
            suspected += 3 in c.node(1).suspects
        assert suspected < 5


@pytest.mark.parametrize("uptime", [0.1, 20])
def test_a_restarted_node_whose_first_heartbeat_is_lost_is_not_diagnosed_as_slow(uptime):
    with q.Cluster("heartbeat", nodes=3, seed=1) as c:
        c.run(uptime)
        restart_without_its_first_heartbeat(c, 3)
        c.run(5)
        assert "slow" not in str(c.diagnose())


def test_a_restarted_node_with_bertier_detects_a_crash_soon():
    with q.Cluster("heartbeat", nodes=3, seed=1, detector="bertier") as c:
        c.run(60)
        c.crash(1)
        c.restart(1)
        c.run(0.1)
        assert crash_is_detected_soon(c, 1, 3)


def test_bertier_detects_the_crash_of_a_new_spare_soon():
    with q.Cluster("raft", nodes=3, spares=1, seed=1, detector="bertier") as c:
        c.run(30)
        spare = c.add()
        c.run(0.1)
        assert crash_is_detected_soon(c, 1, spare)


@pytest.mark.parametrize("detector", ["nfd-e", "bertier"])
@pytest.mark.parametrize("uptime", [0, 20], ids=["heartbeat 1", "a high number"])
def test_a_late_heartbeat_of_an_earlier_incarnation_hides_no_crash(detector, uptime):
    with q.Cluster("heartbeat", nodes=3, seed=1, detector=detector) as c:
        c.run(uptime + 0.005)
        if not uptime:
            c.crash(3)
            c.restart(3)
        c.postpone(step_until(c, lambda: in_flight(c, 3, 1))[0], "10s")
        c.crash(3)
        c.restart(3)
        c.run(10.2)
        assert crash_is_detected_soon(c, 1, 3)


@pytest.mark.parametrize("interval", [0.02, 6])
def test_phi_exponential_detects_a_second_silence_as_soon_as_the_first(interval):
    options = {"detector": "phi-exponential", "detector_interval": f"{interval}s"}
    with q.Cluster("heartbeat", nodes=3, seed=1, **options) as c:
        for _ in range(2):
            c.run(f"{300 * interval}s")
            assert not c.node(1).suspects
            c.isolate(3, for_=f"{50 * interval}s")
            c.run(f"{45 * interval}s")
            assert 3 in c.node(1).suspects


@pytest.mark.parametrize("detector", DETECTORS)
@pytest.mark.parametrize("protocol", ["bully", "ring"])
def test_a_heartbeat_that_arrives_when_it_is_expected_is_timely(protocol, detector):
    """With constant delays, the margin of bertier is zero."""
    with q.Cluster(protocol, nodes=3, detector=detector, delay_kind="constant", delay="1ms") as c:
        c.elect(1)
        c.run(0.41)
        c.crash(3, for_=0.107)
        c.run(2)
        term = c.node(1).term
        c.run(1)
        assert (c.node(1).term, c.leader) == (term, 3)


def detection_time(seed: int, at: float, before: q.Plan) -> float:
    with q.Cluster("heartbeat", nodes=3, seed=seed, detector_interval=2.5, detector_timeout=5) as c:
        c.apply(before.crash(3, at=at))
        c.run(at + 6)
        return c.measures()["detection_time"]


@pytest.mark.parametrize("at", [20, 20.001])
@pytest.mark.parametrize("fault", [None, "crash", "pause"])
def test_the_mean_detection_time_does_not_depend_on_the_time_of_the_crash(at, fault):
    """The last heartbeat is half an interval old on average. The mean of 60 seeds deviates by 0.093 s."""
    before = q.Plan().during(7.5, 10, fault, 3) if fault else q.Plan()
    times = [detection_time(seed, at, before) for seed in range(60)]
    assert statistics.mean(times) == pytest.approx(5 - 2.5 / 2, abs=0.3)
    assert 2.5 <= min(times) < 2.8 and 4.7 < max(times) <= 5.01


@pytest.mark.parametrize("detector", DETECTORS)
def test_no_phase_causes_a_suspicion_at_a_start(detector):
    """The margins are narrow: an interval is 20 ms, and bertier has no margin."""
    timeout = {"timeout": "21ms", "polling": "21ms", "nfd-e": "1ms"}.get(detector)
    options = {"delay": "5ms", "delay_kind": "constant"} | ({"detector_timeout": timeout} if timeout else {})
    for seed in range(10):
        with q.Cluster("heartbeat", seed=seed, detector=detector, **options) as c:
            c.crash("all", at=0.5)
            c.restart("all", at=0.6)
            c.run(1)
            assert c.measures()["false_suspicions"] == 0


@pytest.mark.parametrize("detector", ["phi-exponential", "bertier"])
def test_the_status_has_no_timeout_that_the_detector_does_not_use(detector):
    status = q.Cluster("heartbeat", detector=detector).status()
    assert (status.detector_interval, status.detector_timeout) == (0.02, None)
