"""What a campaign does by itself decides no verdict: its probe, its crashes, and its choice of seeds."""

import json

import pytest
import quorate as q


class Register(q.Node):
    """The last writer wins, by Lamport stamps. The value breaks a tie."""

    judged_by, gossip, only = "convergence", 0.1, ("a", "b", "progress")

    def on_start(self):
        self.take(*self.stored or (0, ""))
        self.set_timer("gossip", self.gossip)

    def take(self, stamp, value):
        self.stamp, self.value = stamp, value
        self.persist([stamp, value])
        self.note_replica(value)

    def wins(self, stamp, value):
        return (stamp, value) > (self.stamp, self.value)

    def on_propose(self, value, ticket):
        if not self.only or value in self.only:
            self.take(self.stamp + 1, value)
            self.send_all([self.stamp, value])
        self.reply(ticket)

    def on_timer(self, name):
        self.send_all([self.stamp, self.value])
        self.set_timer("gossip", self.gossip)

    def on_message(self, sender, message):
        if self.wins(*message):
            self.take(*message)


class NoTieBreak(Register):
    def wins(self, stamp, value):
        return stamp > self.stamp


class Slow(Register):
    gossip = 20


class NotesOnlyChanges(Register):
    def on_start(self):
        self.stamp, self.value = self.stored or (0, "")
        self.set_timer("gossip", self.gossip)


def apart(*values, then=()):
    """Each node takes a write in a partition, so that all writes have the same stamp."""
    writes = [{"at": 0.01, "do": "propose", "node": i, "value": one} for i, one in enumerate(values, 1)]
    split = {"at": 0, "do": "partition", "groups": [[1], [2]], "for": 0.05}
    plan = {"directives": [split, *writes, *then]}
    return {"nodes": 2, "plan": plan, "events": 1, "workload": {"clients": 1, "operations": 1}}


def test_replicas_must_agree_before_the_probe():
    given = apart("a", "b")
    (found,) = q.campaign(NoTieBreak, 1, **given).violations
    assert found.properties == ("convergence",) and "n1 and n2 have different values" in found.text
    replay = q.replay(found.run)
    assert {replay.node(1).value, replay.node(2).value} == {"a", "b"}
    q.campaign(Register, 1, **given).assert_ok()


@pytest.mark.slow
def test_a_default_campaign_finds_and_shrinks_a_missing_tie_break(monkeypatch):
    monkeypatch.setattr(Register, "only", ())
    (found,) = q.campaign(NoTieBreak, 150, fail_fast=True).violations
    small = q.shrink(found.run)
    assert [one.name for one in q.replay(small).check().violations] == ["convergence"]
    assert not q.replay(small, protocol=Register).check().violations


def test_the_wait_for_convergence_fits_the_timers_or_a_given_settle():
    given = apart("a", "b")
    assert "raise `settle`" in q.campaign(Slow, 1, settle=10, **given).violations[0].text
    q.campaign(Slow, 1, settle=30, **given).assert_ok()
    q.campaign(Slow, 1, **given).assert_ok()


def test_a_goal_may_still_need_the_probe_after_a_long_wait():
    class Late(Register):
        gossip = 9

    def probed(nodes):
        return any(node.value == "progress" for node in nodes.values())

    assert q.campaign(Late, 1, eventually=[probed], settle=5, **apart("a", "b")).ok


def test_a_replica_that_has_noted_nothing_since_its_restart_is_not_accused_before_the_probe():
    crash = {"at": 0.5, "do": "crash", "node": 2, "for": 0.1}
    assert q.campaign(NotesOnlyChanges, 1, **apart("a", then=[crash])).ok


class Counter(q.Node):
    workload = "g-counter"

    def on_start(self):
        self.shards = self.stored or {}
        self.set_timer("gossip", 0.1)

    def on_add(self, request):
        self.shards[self.id] = self.shards.get(self.id, 0) + request["delta"]
        self.persist(self.shards)
        self.send_all(self.shards)
        self.reply(request)

    def on_read(self, request):
        self.reply(request, sum(self.shards.values()))

    def on_timer(self, name):
        self.persist(self.shards)
        self.send(self.random.choice(self.peers), self.shards)
        self.set_timer("gossip", 0.1)

    def on_message(self, sender, shards):
        for node, value in shards.items():
            self.shards[node] = max(value, self.shards.get(node, 0))


class NeverAdds(Counter):
    def on_add(self, request):
        pass


class NeverSwaps(q.Node):
    """n1 serves reads and writes."""

    workload = "lin-kv"

    def on_start(self):
        self.values = {}

    def on_write(self, request):
        self.values[request["key"]] = request["value"]
        self.reply(request)

    def on_read(self, request):
        self.reply(request, self.values.get(request["key"]))

    def on_cas(self, request):
        pass


@pytest.mark.parametrize("jobs", [1, pytest.param(2, marks=pytest.mark.slow)])
def test_a_seed_whose_faults_let_no_add_succeed_is_counted_and_passes(jobs):
    result = q.campaign(Counter, range(84, 87), jobs=jobs)
    result.assert_ok()
    assert result.unknown == 1
    assert str(result).startswith("ok: no violation in 3 seeds\n  availability is unknown in 1 seed; seed 85")


@pytest.mark.parametrize(("kind", "seeds"), [(Counter, range(85, 86)), (NeverAdds, 3)])
def test_a_campaign_without_a_seed_that_has_evidence_is_not_ok(kind, seeds):
    result = q.campaign(kind, seeds)
    assert (result.verdict, result.ok) == ("unknown", False)
    assert [one.kind for one in result.caveats] == ["history-unknown"]


def test_a_seed_with_too_few_tries_is_no_evidence_for_an_operation_that_never_succeeds():
    result = q.campaign(NeverSwaps, 12, nodes=1, plan={"directives": []}, time_limit=3, rate=20)
    assert 0 < result.unknown < 12
    assert result.verdict == "unknown" and "no cas succeeded" in result.why_unknown["availability"]


class Races(q.Node):
    """It fails only if "a" is proposed, which no generated workload does."""

    judged_by, invariants = "", (lambda nodes: not any(node.hit for node in nodes.values()),)

    def on_start(self):
        self.hit = False

    def on_propose(self, value, ticket):
        self.hit = self.hit or value == "a"
        self.reply(ticket)


STEPS = {
    "directives": [
        {"at": 0, "do": "hold", "in_model": True},
        {"at": 0.0002, "do": "propose", "node": 2, "value": "a"},
        {"at": 0.0008, "do": "heal"},
    ]
}


def with_steps(seeds, **more):
    return q.campaign(Races, seeds, nodes=3, plan=STEPS, events=100, **more)


@pytest.mark.parametrize("jobs", [1, pytest.param(2, marks=pytest.mark.slow)])
@pytest.mark.parametrize(
    ("seeds", "ran"), [(range(2, 3), [2, 5]), (range(6, 9), [6, 7, 8, 9]), (range(4, 7), [4, 5, 6])]
)
def test_a_campaign_runs_its_steps_whatever_its_seeds(seeds, ran, jobs):
    result = with_steps(seeds, jobs=jobs)
    hashes = dict(with_steps(9).rows[["seed", "hash"]].tolist())
    assert result.rows[["seed", "hash"]].tolist() == [(seed, hashes[seed]) for seed in ran]
    (found,) = result.violations
    assert found.seed % 4 == 1 and q.replay(json.loads(json.dumps(found.run))).check().violations
