"""A custom protocol's failure shrinks to a few steps, or says why it does not."""

import subprocess
import sys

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
    assert verbs(small) == ["hold", "propose", "propose", "heal"] and small["options"]["nodes"] == str(nodes)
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
    small = q.shrink(failure_of(Synchronous, events=50), "agreement")
    assert "`synchrony`" in small["shrunk"]["advice"] and "hold" not in verbs(small)
    with q.replay(small) as c:
        assert c.now == pytest.approx(c.check()["agreement"].time, abs=1e-6)


def has_run_long(run):
    return run.cluster.now > 0.1


def test_no_property_of_the_end_is_violated_by_the_cut():
    run = failure_of(Hasty, properties=[has_run_long], events=50)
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


class Impatient(q.Node):
    """Gives up if it hears no heartbeat for a while. After a pause, both of its timers are overdue."""

    judged_by = ""
    invariants = {"patient": lambda nodes: not any(node.gave_up for node in nodes.values())}  # noqa: RUF012

    def on_start(self):
        self.gave_up = False
        self.set_timer("beat", 0.05)
        self.set_timer("give up", 0.2)

    def on_timer(self, name):
        self.gave_up |= name == "give up"
        self.send_all(["beat"])
        self.set_timer("beat", 0.05)

    def on_message(self, sender, message):
        self.set_timer("give up", 0.2)


def test_unchanged_code_takes_every_step():
    for found in q.campaign(Impatient, 8, nodes=3, events=100).violations:
        text = str(q.replay(q.shrink(found.run)).check())
        assert "violated: patient" in text and "no longer" not in text


@pytest.mark.parametrize(("nodes", "left"), [(3, 3), (4, 4), (5, 3), (6, 4)])
def test_given_nodes_stay_and_others_go_in_pairs(nodes, left):
    run = failure_of(Hasty, nodes=nodes)
    assert q.shrink(run, "agreement")["options"]["nodes"] == str(nodes)
    run.pop("keep_nodes", None)  # as if the campaign had chosen the number
    small = q.shrink(run, "agreement")
    note = f"shrinking has removed nodes: the run has {left} nodes, not {nodes}" if left < nodes else None
    assert (small["options"]["nodes"], small["shrunk"].get("note")) == (str(left), note)
    assert [one for one in q.replay(small).check().notes if "removed" in one] == [note] * bool(note)


def test_only_a_given_number_of_nodes_is_kept():
    drawn = [one.run for one in q.campaign(Hasty, 8, events=100).violations]
    assert any(int(run["options"]["nodes"]) > 3 for run in drawn)
    assert not any("keep_nodes" in run for run in drawn)
    searched = q.explore(Hasty, nodes=5, proposals=["a", "b"]).violations[0].run
    assert q.shrink(searched)["options"]["nodes"] == "5"


def test_the_parity_stays_without_steps():
    run = failure_of(Synchronous, nodes=4, events=50) | {"keep_nodes": False}
    assert q.shrink(run, "agreement")["options"]["nodes"] == "4"


def test_only_a_custom_protocol_keeps_its_parity():
    run = q.campaign("raft", 50, nodes=4, bug="even-quorum", fail_fast=True).violations[0].run
    assert "note" not in q.shrink(run)["shrunk"]  # this bug needs four nodes
    run = q.campaign("raft", 50, nodes=4, bug="vote-before-sync", fail_fast=True).violations[0].run
    assert "3 nodes, not 4" in q.shrink(run)["shrunk"]["note"]


LIMITED = {
    "py": """
import quorate as q
LIMIT = 1
class Few(q.Node):
    judged_by, count = "", 0
    def on_propose(self, value, ticket):
        self.count += 1
        assert self.count <= LIMIT
        self.reply(ticket)
""",
    "lua": """
local Few = { name = "Few", judged_by = "" }
local LIMIT = 1
function Few:on_propose(_, ticket)
   self.count = (self.count or 0) + 1
   assert(self.count <= LIMIT)
   self:reply(ticket)
end
return Few
""",
}


@pytest.mark.parametrize("language", LIMITED)
def test_a_run_that_is_shrunk_after_an_edit_belongs_to_the_edited_code(tmp_path, language):
    def quorate(*arguments):
        command = [sys.executable, "-B", "-m", "quorate", *map(str, arguments)]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
        return " ".join((done.stdout + done.stderr).split())

    (file := tmp_path / f"few.{language}").write_text(LIMITED[language])
    quorate("campaign", file.name, "--seeds", 1, "--nodes", 5, "--save", "runs")
    file.write_text(LIMITED[language].replace("LIMIT = 1", "LIMIT = 2"))
    said = quorate("shrink", *tmp_path.glob("runs/*.json"), "--keep=no-exception", "--out=small.run.json")
    assert "has changed" in said and "removed nodes" not in said
    said = quorate("replay", "small.run.json")
    assert "on_propose() raised" in said and "changed" not in said, said
    file.write_text(LIMITED[language].replace("LIMIT = 1", "LIMIT = 3"))
    assert "has changed" in quorate("replay", "small.run.json")


class Dodges(Patient):
    """A fix that passes the steps: only a node's later writes are announced early."""

    def send(self, to, message, **how):
        Eager.send(self, to, message, **(how if self.now > 0.02 else {}))


@pytest.mark.filterwarnings("ignore:the protocol has changed")
def test_a_campaign_tests_the_faults_of_the_steps_over_whole_runs():
    small = q.shrink(failure_of(Eager, seeds=500, nodes=2), "linearizability")
    plan = {"nodes": 2, "plan": small["plan"], "events": 1000}
    assert q.campaign(Eager, 1, **plan).violations
    fixed = q.campaign(Patient, 20, **plan)
    assert fixed.ok and not fixed.caveats and fixed.faults["crash"] > 5
    assert not q.replay(small, protocol=Dodges).check().violations
    assert q.campaign(Dodges, 500, fail_fast=True, **plan).violations


def test_a_campaign_adds_no_crash_to_steps_without_one():
    plan = q.shrink(failure_of(Hasty), "agreement")["plan"]
    faults = q.campaign(Patient, 40, nodes=3, plan=plan, events=300).faults
    assert faults["partition"] and not faults["crash"] and not faults["skew"]


def test_a_campaign_in_lua_takes_the_plan_of_steps():
    program = """
        local found = q.campaign { protocol = Hasty, nodes = 3, seeds = 50, fail_fast = true }
        local small = assert(q.shrink(found.violations[1].run, nil, { protocol = Hasty, keep = "agreement" }))
        local plan = require "quorate.core".json_decode(small).plan
        print(q.campaign { protocol = Hasty, nodes = 3, seeds = 8, plan = plan }.hash)"""
    plan = q.shrink(failure_of(Hasty), "agreement")["plan"]
    assert run_lua(HASTY_IN_LUA + program).stdout.strip() == q.campaign(Hasty, 8, nodes=3, plan=plan).hash
