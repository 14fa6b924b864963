"""A custom protocol's failure shrinks to a few steps, or says why it does not."""

import pytest
import quorate as q
from hasty import HASTY_IN_LUA, Hasty, failure_of
from lua_support import run_lua

pytestmark = pytest.mark.slow


def verbs(run):
    return [step["do"] for step in run["plan"]["directives"]]


@pytest.mark.parametrize("nodes", [3, 9])
def test_two_proposals_are_left(nodes):
    small = q.shrink(failure_of(Hasty, nodes=nodes), "agreement")
    assert verbs(small) == ["hold", "propose", "propose", "heal"] and small["options"]["nodes"] == "3"
    assert small["shrunk"]["steps"] == 2 and "advice" not in small["shrunk"]
    with q.replay(small) as c:
        assert c.hash == small["hash"] and c.check()["agreement"].verdict == "violated" and c.now < 0.01


def test_lua_gets_the_same_run():
    program = """
        local found = q.campaign { protocol = Hasty, nodes = 3, seeds = 50, fail_fast = true }
        local small = assert(q.shrink(found.violations[1].run, nil, { protocol = Hasty, keep = "agreement" }))
        print(assert(q.replay(small, { protocol = Hasty })).hash)"""
    assert run_lua(HASTY_IN_LUA + program).stdout.strip() == q.shrink(failure_of(Hasty), "agreement")["hash"]


def test_a_shrunk_run_can_be_shrunk_again():
    small = q.shrink(failure_of(Hasty), "agreement")
    again = q.shrink(small, "agreement")
    assert again["plan"] == small["plan"] and again["shrunk"]["steps"] == 2


class Eager(q.Node):
    """n1 has a register. It tells n2 of a write before that is durable, and n2 answers the client."""

    fault_model = {"duplicates": False}  # noqa: RUF012

    def on_start(self):
        self.value, self.starts = self.stored or [None, 0]
        self.starts += 1
        self.persist([self.value, self.starts])

    def on_read(self, ticket):
        self.reply(ticket, self.value) if self.id == 1 else self.refuse(ticket, 1)

    def on_write(self, value, ticket):
        self.send(1, ["write", value, self.starts, ticket]) if self.id == 2 else self.refuse(ticket, 2)

    def on_message(self, sender, message):
        kind, value, starts, ticket = message
        if kind == "write":
            self.value = value
            self.persist([value, self.starts])
            self.send(2, ["written", value, starts, ticket], at_once=True)
        elif starts == self.starts:
            self.reply(ticket)


class Patient(Eager):
    def send(self, to, message, **how):
        super().send(to, message)


@pytest.mark.filterwarnings("ignore:the protocol has changed")
def test_a_crash_loses_a_write_of_a_register():
    small = q.shrink(failure_of(Eager, seeds=500, nodes=2), "linearizability")
    assert sorted(verbs(small)[1:-1]) == ["crash", "deliver", "deliver", "propose", "propose", "restart"]
    assert q.replay(small).check().violations and not q.replay(small, protocol=Patient).check().violations


class Renamed(Eager):
    def send(self, to, message, **how):
        super().send(to, ["done", *message[1:]] if to == 2 else message, **how)


@pytest.mark.filterwarnings("ignore:the protocol has changed")
def test_a_replay_fails_after_a_renaming_and_passes_after_a_fix():
    small = q.shrink(failure_of(Eager, seeds=500, nodes=2), "linearizability")
    assert q.replay(small, protocol=Renamed).check()["linearizability"].verdict == "violated"
    with q.replay(small, protocol=Patient) as c:
        c.check().assert_ok()
        assert c.check()["progress"].verdict == "ok"
        assert 'no longer happened, first deliver from n1 to n2 "written"' in " ".join(str(c.check()).split())
        assert c.hash in q.PlaySession(c).script()
        c.crash(1, at=100)
        assert [caveat.kind for caveat in c.check().caveats] == ["fault-never-happened"]


class Synchronous(Hasty):
    fault_model = {"synchrony": True}  # noqa: RUF012


def test_a_synchronous_run_is_cut_at_its_violation():
    small = q.shrink(failure_of(Synchronous, events=50, draws="0.4"), "agreement")
    assert "`synchrony`" in small["shrunk"]["advice"] and "hold" not in verbs(small)
    with q.replay(small) as c:
        assert c.now == pytest.approx(c.check()["agreement"].time, abs=1e-6)


def has_run_long(run):
    return run.cluster.now > 0.1


def test_no_property_of_the_end_is_violated_by_the_cut():
    run = failure_of(Hasty, properties=[has_run_long], events=50, draws="0.4")
    small = q.shrink(run, "agreement")
    assert set(small["violated"]) <= set(run["violated"]) and "`properties`" in small["shrunk"]["advice"]


class Lease(q.Node):
    """n1 holds the lock at first, and n2 takes it when the lease is over."""

    judged_by, fault_model, holds_for = "mutual-exclusion", {"pause": False, "crashes": "0"}, 0.9

    def on_start(self):
        if self.id == 1:
            self.note_enter()
        self.set_timer("lease", self.holds_for if self.id == 1 else 1)

    def on_timer(self, name):
        self.note_leave() if self.id == 1 else self.note_enter()


class LongLease(Lease):
    holds_for = 1.1


def test_the_steps_of_a_buggy_lease_do_not_accuse_the_correct_one():
    small = q.shrink(failure_of(LongLease, nodes=2))
    assert verbs(small) == ["hold", "expire", "heal"]
    assert not q.replay(small, protocol=Lease).check().violations
    del small["plan"]["directives"][0]["in_model"]
    assert q.replay(small, protocol=Lease).check().violations
