"""What plain campaigns check beyond events."""

import pytest
import quorate as q
from quorate._runs.campaigns import run_file

DETECTORS = ["timeout", "polling", "phi", "phi-exponential", "nfd-e", "bertier", "threshold", "mixture"]


def with_late_heartbeats(seed):
    run = run_file({"protocol": "heartbeat", "options": {"detector": "timeout"}}, seed)
    return run | {"options": run["options"] | {"delay": "20s"}}


def violated(run):
    with q.replay(run) as c:
        return [p.name for p in c.check().violations]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["timely-trusted", "crash-suspected"])
def test_a_broken_promise_replays_and_shrinks(name):
    runs = map(with_late_heartbeats, range(1, 60))
    run = next(run for run in runs if run["plan"]["directives"] and violated(run) == [name])
    shrunk = q.shrink(run)
    assert len(shrunk["plan"]["directives"]) < len(run["plan"]["directives"])
    assert violated(shrunk) == [name]


@pytest.mark.parametrize("protocol", ["bully", "ring"])
def test_elections_agree_on_their_leader(protocol):
    found = q.campaign(protocol, seeds=5, jobs=1)
    assert found.ok and "same-leader" in str(found)


def test_a_plan_rules_out_the_faults_that_test_a_promise():
    assert "same-leader" not in str(q.campaign("bully", seeds=1, plan=q.Plan().crash(1, at=1)))


def test_a_check_gains_no_property():
    with q.Cluster("bully") as c:
        c.elect(1)
        assert "same-leader" not in str(c.check())
    assert q.Cluster("heartbeat").check().verdict == "unknown"


@pytest.mark.parametrize("detector", DETECTORS)
def test_each_detector_keeps_its_promises(detector):
    found = q.campaign("heartbeat", seeds=3, detector=detector, jobs=1)
    assert found.ok and "crash-suspected" in str(found) and "timely-trusted" in str(found)


@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [
        {"detector": "phi-exponential", "detector_threshold": 0.001},
        {"detector": "phi", "detector_threshold": 100},
        {"detector": "threshold", "detector_limits": "memory=0.001"},
        {"detector": "bertier", "detector_interval": "2ms", "nodes": 3},
        {"detector": "timeout", "detector_timeout": "20s", "nodes": 2},
        {"plan": q.Plan().crash(2, at=1)},
    ],
    ids=str,
)
def test_unusual_options_raise_no_false_alarm(options):
    found = q.campaign("heartbeat", seeds=4, jobs=1, **options)
    assert not found.violations and not found.stuck


@pytest.mark.parametrize("protocol", ["bully", "ring"])
@pytest.mark.parametrize("slow", [{"detector_interval": "2s"}, {"detector_timeout": "10s"}])
def test_an_election_may_wait_for_a_slow_detector(protocol, slow):
    for seed in (140, 188):
        assert q.campaign(protocol, range(seed, seed + 1), jobs=1, detector="timeout", **slow).ok


def test_a_campaign_refuses_a_chain_without_a_server():
    with pytest.raises(q.RangeError, match="nodes=2 or more"):
        q.campaign("chain-replication", 1, nodes=1)


def test_a_former_leader_that_cannot_hear_its_successor_owes_no_answer():
    assert q.campaign("multi-paxos", range(563, 564), workload={"ttl": "150ms"}, jobs=1).ok


def test_semi_sync_owes_no_answer_without_a_backup():
    assert q.campaign("primary-backup", range(370, 371), mode="semi-sync", jobs=1).ok
    heavy = {"nodes": 3, "quorum": "weighted:3,1,1"}
    assert q.campaign("primary-backup", range(91, 131), mode="semi-sync", jobs=1, **heavy).ok


@pytest.mark.parametrize("given", [{}, {"detector": "nfd-e"}])
def test_an_overloaded_node_owes_no_trust(given):
    assert q.campaign("primary-backup", range(136, 137), message_time="1ms", jobs=1, **given).ok


@pytest.mark.parametrize(("nodes", "seed"), [(7, 103), (9, 2359)])
def test_a_long_chain_of_slow_servers_is_not_stuck(nodes, seed):
    assert q.campaign("chain-replication", range(seed, seed + 1), nodes=nodes, jobs=1).ok


def test_a_learner_leaves_the_voters_their_turn_despite_a_small_spread():
    assert q.campaign("multi-paxos", range(415, 416), election_spread="10ms", jobs=1).ok


def test_slow_anti_entropy_gets_its_time():
    assert q.campaign("versions", range(4, 5), anti_entropy="1s", jobs=1).ok
