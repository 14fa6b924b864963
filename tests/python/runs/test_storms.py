"""Storms, campaigns that end early, and right protocols that must not be accused."""

import pytest
import quorate as q
from other_raft import Raft

LIGHT = {"events": 1, "workload": {"clients": 2, "think": "300ms"}}
CALM = {"plan": {"directives": []}, **LIGHT}


class Echo(q.Node):
    def on_propose(self, value, ticket):
        self.send_all(["tell", value])
        self.reply(ticket)

    def on_message(self, sender, message):
        self.state = message


class ForgetsItsVote(Raft):
    def on_start(self):
        super().on_start()
        self.state["voted"] = None


def has_luck(run):
    """Fails in half of all runs."""
    return int(run.cluster.hash, 16) % 2 != 0


@pytest.mark.slow
def test_a_storm_finds_a_forgotten_vote():
    (found,) = q.campaign(ForgetsItsVote, range(74, 400), nodes=3, fail_fast=True).violations
    assert "agreement" in found.properties
    assert any(d.get("for") == 0 for d in found.run["plan"]["directives"])
    with q.replay(found.run, protocol=ForgetsItsVote) as c:
        assert c.hash == found.run["hash"]


@pytest.mark.slow
def test_a_campaign_ignores_jobs_and_its_runs_replay_alone():
    one, two = (q.campaign(Echo, 64, properties=[has_luck], **LIGHT, jobs=jobs) for jobs in (1, 2))
    assert one.hash == two.hash
    assert [v.run for v in one.violations] == [v.run for v in two.violations] != []
    for found in one.violations:
        with q.replay(found.run, protocol=Echo, properties=[has_luck]) as c:
            assert c.hash == found.run["hash"]


@pytest.mark.slow
@pytest.mark.parametrize("jobs", [1, 4])
@pytest.mark.parametrize("properties", [[], [lambda run: True]], ids=["threads", "processes"])
def test_a_campaign_ends_early_as_one_of_fewer_seeds(jobs, properties):
    given = {"bug": "vote-before-sync", "jobs": jobs, "properties": properties}
    failed, timed = q.campaign(fail_fast=True, **given), q.campaign(seconds="1ms", **given)
    assert [v.seed for v in failed.violations] == [failed.seeds] == [3]
    assert 0 < timed.seeds < 50
    for early in (failed, timed):
        assert early.hash == q.campaign("raft", early.seeds, bug="vote-before-sync").hash


@pytest.mark.parametrize("awake, stuck", [(8, 0), (99, 1)])
def test_a_slow_recovery_is_not_stuck(awake, stuck):
    class Sleeper(q.Node):
        judged_by = ""

        def on_start(self):
            self.state = False
            self.set_timer("wake", awake)

        def on_timer(self, name):
            self.state = True

        def on_propose(self, value, ticket):
            if self.state:
                self.reply(ticket)

    found = q.campaign(Sleeper, 1, **CALM)
    assert len(found.stuck) == stuck and ("no proof" in str(found)) != stuck


def test_beside_consensus_a_decision_names_no_leader():
    class Right(Raft):
        judged_by = "consensus election"

    class AllLead(Echo):
        judged_by = "consensus election"

        def on_start(self):
            self.become("leader", term=1)

    right = q.campaign(Right, 1, **CALM)
    assert right.ok and right.judged["agreement"] and right.judged["one-leader-an-epoch"]
    assert q.campaign(AllLead, 1, **CALM).properties["one-leader-an-epoch"] == 1


@pytest.mark.slow
def test_a_member_on_a_slow_link_gets_more_time():
    """It needs more than twice the length of the run to catch up."""
    assert q.campaign("raft", range(15357, 15358), nodes=7).ok
