"""Campaigns of built-in protocols meet rare situations, and fit the options that were given."""

import pytest
import quorate as q
from quorate._runs.campaigns import run_file


def steps(run, verb):
    return [step for step in run["plan"]["directives"] if step["do"] == verb]


def last_verbs(run):
    last = max(step.get("at", 0) for step in run["plan"]["directives"]) if run.get("lasting") else None
    return {step["do"] for step in run["plan"]["directives"] if step.get("at", 0) == last}


SITUATIONS = {
    "lasting faults with replaced replicas": lambda run: (
        run.get("lasting") and "replace_after" in run["options"]
    ),
    "lasting faults during a change": lambda run: last_verbs(run) & {"promote", "remove"},
    "lasting faults with learners": lambda run: (
        run.get("lasting") and steps(run, "add") and not steps(run, "promote")
    ),
    "lasting faults with steady delays": lambda run: (
        run.get("lasting")
        and run["options"]["delay_kind"] == "constant"
        and 20 * int(run["options"]["delay"][:-2]) > int(run["options"]["election_timeout"][:-2])
    ),
    "a removal among four founders": lambda run: run["options"]["nodes"] == "4" and steps(run, "remove"),
    "copied requests with few sessions": lambda run: (
        steps(run, "deliver") and int(run["options"]["sessions"]) <= 2
    ),
}


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize("name", SITUATIONS)
def test_a_plain_campaign_meets(name, protocol):
    assert any(SITUATIONS[name](run_file({"protocol": protocol}, seed)) for seed in range(1, 301))


@pytest.mark.slow(but=["bully"])
@pytest.mark.parametrize("protocol", ["bully", "ring", "floodset", "3pc", "chain-replication"])
def test_a_detector_of_metrics_gets_only_tolerated_faults(protocol):
    found = q.campaign(protocol, 30, detector="threshold", jobs=1)
    assert found.ok, found


def test_outside_the_fault_model_a_node_still_slows_down():
    request = {"protocol": "bully", "options": {"detector": "threshold"}, "outside": True}
    assert any(steps(run_file(request, seed), "hog") for seed in range(1, 11))


@pytest.mark.slow(but=["2pc"])
@pytest.mark.parametrize("protocol", ["2pc", "paxos", "3pc", "raft"])
@pytest.mark.parametrize(
    "cost", [{"message_time": "1ms"}, {"processor": "100KiB"}, {"card": "100KiB"}], ids=str
)
def test_timers_and_load_fit_the_cost_of_messages(protocol, cost):
    found = q.campaign(protocol, 10, jobs=1, **cost)
    assert found.ok, found


@pytest.mark.slow
def test_the_retries_of_open_transactions_fit_the_cost_of_messages():
    found = q.campaign("2pc", range(170, 220), message_time="1ms", jobs=1)
    assert found.ok, found


def test_no_backup_owes_what_an_asynchronous_primary_has_lost():
    run = run_file({"protocol": "primary-backup"}, 8098)
    assert run["options"]["mode"] == "async"
    with q.replay(run) as c:
        assert c.check()["progress"].verdict == "ok"


def test_a_cost_of_messages_skips_no_check_of_the_detector():
    """A replay lists the properties that its file calls violated."""
    run = run_file({"protocol": "raft", "options": {"detector": "timeout", "message_time": "1ms"}}, 1)
    with q.replay(run | {"violated": ["timely-trusted"]}) as c:
        assert c.check()["timely-trusted"].judged
