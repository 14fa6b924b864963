"""A fault model restricts what a campaign draws, but neither a given plan nor what the campaign finds."""

import pytest
import quorate as q
from narrow_models import FirstWins, Impatient, InMemory

POWER_CUT = q.Plan().at(1, "crash", node="all").at(1.2, "restart", node="all")


def crashed(protocol, **arguments):
    nodes = set()

    def note(run):
        nodes.update(event["node"] for event in run.events("crash"))
        return True

    q.campaign(protocol, 3, nodes=3, events=1, jobs=1, disk="memory", properties=[note], **arguments)
    return nodes


@pytest.mark.slow(but=["paxos"])
@pytest.mark.parametrize("protocol", ["raft", "paxos"])
def test_a_given_plan_keeps_its_crashes(protocol):
    assert crashed(protocol, plan=POWER_CUT) == {1, 2, 3}


@pytest.mark.slow
def test_only_crashes_within_the_model_fit_the_disk():
    assert crashed("raft") == {1}
    assert crashed("raft", outside=True) == {1, 2, 3}


def test_a_given_plan_keeps_its_changes_of_members():
    def never(run):
        return False

    plan = q.Plan().at(1, "remove", node=3)
    found = q.campaign("raft", 6, nodes=3, spares=1, events=1, plan=plan, changes=True, properties=[never])
    assert ["remove" in str(one.run["plan"]) for one in found.violations] == [True] * 6


def test_proposals_race_in_the_first_seed_and_in_its_replay():
    (found,) = q.campaign(FirstWins, 1, events=1).violations
    again = q.replay(found.run, protocol=FirstWins).check()
    assert (again.hash, again.verdicts["agreement"]) == (found.run["hash"], "violated")


@pytest.mark.slow(but=["3"])
@pytest.mark.parametrize("nodes", [3, 11])
def test_reliable_links_become_slow_but_stay_reliable(nodes):
    def patient(run):
        return "gave up" not in run.states.values()

    few = {"clients": 1, "think": 1}
    found = q.campaign(Impatient, 20, nodes=nodes, events=1, workload=few, properties=[patient], aim=True)
    assert {name for one in found.violations for name in one.properties} == {"patient"}


def test_a_replay_reads_all_keys_too():
    run = q.campaign(InMemory, 10, nodes=1, fail_fast=True).violations[0].run
    assert q.replay(run, protocol=InMemory).check().hash == run["hash"]
