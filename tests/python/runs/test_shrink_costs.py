"""What shrinking saves on a custom protocol's long runs, and what it must still notice."""

import pytest
import quorate as q
from quorate._user.machines.machine import Machines
from quorate._user.properties.specification import Specification
from quorate.textbook import SwimWithoutIncarnations


class Ticks(q.Node):
    """Counts its first `limit` periods."""

    judged_by = ""
    fault_model = {"crashes": "0"}  # noqa: RUF012
    limit = 30

    def on_start(self):
        self.ticks = 0
        self.set_timer("tick", 0.01)

    def on_timer(self, name):
        self.ticks += 1
        if self.ticks < self.limit:
            self.set_timer("tick", 0.01)


class Brief(Ticks):
    limit = 2


def never(nodes):
    return False


def failure(protocol, **claims):
    return q.campaign(protocol, seeds=range(2, 3), nodes=3, jobs=1, **claims).violations[0].run


@pytest.mark.slow
def test_a_long_run_with_a_violation_at_its_end_tries_few_seeds():
    run = q.campaign(SwimWithoutIncarnations, seeds=20, jobs=1, fail_fast=True).violations[0].run
    small = q.shrink(run)
    counts = small["shrunk"]
    assert counts["tries"] < 50 and counts["to"] == 0 and counts["events"][1] < 1100
    with q.replay(small) as c:
        assert c.check()["right-lists"].verdict == "violated"


@pytest.mark.slow
def test_a_short_run_still_tries_many_seeds():
    counts = q.shrink(failure(Brief, eventually=[never]))["shrunk"]
    assert counts["events"][1] < 250 and counts["tries"] > 200


def early(nodes):
    return all(node.ticks < 20 for node in nodes.values())


def rewinds(nodes):
    if nodes[1].ticks == 20:
        nodes[1].ticks = 21
    return True


@pytest.mark.slow
def test_most_trials_do_not_compare_the_nodes_around_each_claim(monkeypatch):
    run, compared, judge = failure(Ticks, invariants=[early]), [], Specification.judge
    monkeypatch.setattr(Specification, "judge", lambda *given: compared.append(given[-1]) or judge(*given))
    q.shrink(run)
    assert 0 < sum(compared) < len(compared) / 2


@pytest.mark.slow
def test_a_claim_that_changes_a_node_late_is_shrunk():
    found = q.campaign(Ticks, seeds=1, nodes=3, jobs=1, invariants=[rewinds])
    small = q.shrink(found.violations[0].run)
    assert small["shrunk"]["kept"] == "rewinds" and small["shrunk"]["steps"] <= 60
    with q.replay(small) as c:
        assert "changes n1" in c.check()["rewinds"].text


class Count(q.StateMachine):
    state = 0

    def apply(self, index, command):
        self.state += 1
        return str(self.state)


@pytest.mark.slow
def test_few_trials_call_a_machine_that_the_failure_does_not_need(monkeypatch):
    found = q.campaign("raft", range(13, 14), bug="vote-before-sync", events=2000, machine=Count)
    made, create = [], Machines.create
    monkeypatch.setattr(Machines, "create", lambda machines: made.append(1) or create(machines))
    small = q.shrink(found.violations[0].run, machine=Count)
    assert 0 < len(made) < small["shrunk"]["tries"]  # a trial with the machine makes one for each node
    with q.replay(small, machine=Count) as c:
        assert c.hash == small["hash"] and c.check()["durability"].verdict == "violated"
