"""Campaigns from Python: what they report, inside a protocol's fault model and beyond it."""

import pytest
import quorate as q
from quorate._runs.campaigns import run_file


@pytest.mark.slow
def test_a_mistake_is_caught_by_its_property_and_its_run_replays():
    result = q.campaign("raft", seeds=30, bug="late-heartbeat-truncates")
    assert not result.ok
    violation = result.violations[0]
    assert "committed-never-truncated" in violation.properties
    assert violation.assumption is None  # the plan stayed inside the model: the protocol is to blame
    with q.replay(violation.run) as c:
        assert c.check().hash == violation.run["hash"]


@pytest.mark.slow
def test_a_failing_run_is_made_small():
    """The shrunk run violates the same property sooner, with fewer faults. A run that does not fail, or not
    in that way, is refused.
    """
    violation = q.campaign("raft", seeds=4, bug="vote-before-sync").violations[0]
    small = q.shrink(violation.run)
    assert small["shrunk"]["to"] == len(small["plan"]["directives"]) < small["shrunk"]["from"]
    kept, (before, now) = small["shrunk"]["kept"], small["shrunk"]["events"]
    assert kept in small["violated"] and kept in violation.properties and now < before
    with q.replay(small) as c:
        result = c.check()
        assert result.hash == small["hash"] and result[kept].explain()
    forgetful = run_file({"bug": "step-down-clears-vote"}, 264)
    assert q.shrink(forgetful)["shrunk"]["kept"] == "election-safety"  # what the mistake is known for
    assert q.shrink(forgetful, keep="durability")["shrunk"]["kept"] == "durability"
    with pytest.raises(q.ArgumentError, match="does not violate 'agreement'"):
        q.shrink(violation.run, keep="agreement")
    options = {k: v for k, v in violation.run["options"].items() if k != "bug"}
    sound = {**violation.run, "options": options, "hash": "0"}
    with pytest.raises(q.ArgumentError, match="violates nothing and is not stuck"):
        q.shrink(sound)


@pytest.mark.slow
def test_beyond_the_fault_model_the_broken_assumption_is_named():
    result = q.campaign("raft", seeds=120, outside=True)
    lied = [v for v in result.violations if v.assumption["broken_by"] == "lie"]
    assert lied and lied[0].assumption["assumes"] == "no node is Byzantine" and lied[0].assumption["time"] > 0
    assert "assumption broken by lie at" in str(result)
    # A majority without its disks makes no progress, but violates nothing.
    wiped = [run["assumption"] for run in result.stuck if run["assumption"]["broken_by"] == "crash"]
    assert wiped and wiped[0]["assumes"] == "at most a minority has wiped disks and has not yet caught up"
    assert "makes no progress; assumption broken by crash at" in str(result)


def test_a_plan_that_never_ends():
    """An endless plan is cancelled before the run's progress is checked."""
    plan = q.Plan().every("200ms", "crash", node="all", for_="100ms")
    result = q.campaign("raft", seeds=8, plan=plan)
    assert result.ok and not result.stuck


@pytest.mark.slow
def test_rows_stand_in_seed_order_and_do_not_depend_on_the_jobs():
    one = q.campaign("raft", seeds=range(100, 108), jobs=1)
    two = q.campaign("raft", seeds=range(100, 108), jobs=2)
    assert one.hash == two.hash
    assert list(one.rows["seed"]) == list(range(100, 108))
    assert list(one.rows["hash"]) == list(two.rows["hash"])
    assert (one.rows["events"] >= 10_000).all() and (one.rows["faults"] >= 5).all()
