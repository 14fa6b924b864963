"""A custom Raft that makes the manual's notes passes, however it makes them. Each property has a wrong
one.
"""

import runpy

import pytest
import quorate as q
from checkout import ROOT
from sizes import sized

MODEL = runpy.run_path(str(ROOT / "examples/assignments/raft/solutions/model.py"))["Raft"]


class Noting(MODEL):
    """Finds what to note by comparing its state with the state that it has last noted."""

    judged_by = "raft"
    valued = ("append", "commit", "apply")
    acks = notes_first = True
    repeats_log = False

    def on_start(self):
        super().on_start()
        self.noted = [self.state["term"], self.state["vote"], list(self.state["log"])]
        for index in range(1, len(self.state["log"]) + 1) if self.repeats_log else ():
            self.note_entry("append", index)

    def note_entry(self, kind, index, term=None):
        entry = self.state["log"][index - 1]
        self.note(kind, term=term or entry[0], index=index, value=self.hash(entry) * (kind in self.valued))

    def keep(self):
        s, (term, vote, log) = self.state, self.noted
        if not self.notes_first:
            super().keep()
        if s["term"] != term:
            self.note("term", term=s["term"])
        same = next(
            (i for i, pair in enumerate(zip(log, s["log"], strict=False)) if pair[0] != pair[1]), None
        )
        same = min(len(log), len(s["log"])) if same is None else same
        if same < len(log):
            self.note("truncate", term=s["term"], index=same + 1)
        for index in range(same + 1, len(s["log"]) + 1):
            self.note_entry("append", index)
        if self.notes_first:
            super().keep()
        if s["vote"] and [s["term"], s["vote"]] != [term, vote]:
            self.note("vote", term=s["term"], peer=s["vote"])
        self.noted = [s["term"], s["vote"], list(s["log"])]

    def store(self, before, entries):
        super().store(before, entries)
        if self.acks:
            self.note("ack", term=self.state["term"], index=before + len(entries))

    def commit(self, index):
        before = self.state["commit"]
        if index > before:
            self.note_entry("commit", index, self.state["term"])
        for one in range(before + 1, index + 1):
            self.note_entry("apply", one)
        super().commit(index)


class WithoutValues(Noting):
    valued, acks = (), False


class WithSomeValues(Noting):
    valued, notes_first, repeats_log = ("append",), False, True


WORKLOAD = {"operations": 30, "value_size": 8}


@pytest.mark.parametrize("protocol", [Noting, WithoutValues, WithSomeValues])
def test_a_correct_raft_passes(protocol):
    result = q.campaign(protocol, sized(6, 1000), workload=WORKLOAD, events=1, jobs=1)
    result.assert_ok()
    assert result.judged["commit-quorum"] and result.judged["leader-completeness"]


def play(checkers, *steps):
    """A step is "node kind term index value", "node leads term", "node persists" or "node restarts"."""

    class Puppet(q.Node):
        judged_by = checkers

        def on_propose(self, value, ticket):
            _, kind, *numbers = value.split()
            numbers = [int(number) for number in numbers]
            if kind == "leads":
                self.become("leader", term=numbers[0])
            elif kind == "persists":
                self.persist(1)
            elif kind == "voters":
                self.note_voters(numbers)
            else:
                names = ("term", "peer") if kind == "vote" else ("term", "index", "value")
                self.note(kind, **dict(zip(names, numbers, strict=False)))
            self.reply(ticket)

    with q.Cluster(Puppet, nodes=3, seed=1) as cluster:
        for step in ", ".join(steps).split(", "):
            node = int(step.split()[0])
            if step.endswith("restarts"):
                cluster.crash(node)
                cluster.restart(node)
            else:
                cluster.propose(step, node=node)
            cluster.run(0.1)
        return cluster.check()


COMMITTED = "1 leads 1, 1 append 1 1, 2 append 1 1, 1 commit 1 1"


@pytest.mark.parametrize(
    ("checkers", "name", "steps"),
    [
        ("raft", "election-safety", "1 leads 1, 2 leads 1"),
        ("raft", "leader-append-only", "1 leads 1, 1 append 1 1, 1 truncate 1 1"),
        ("raft", "log-matching", "1 append 1 1 7, 2 append 1 1 8"),
        ("raft", "log-matching", "1 append 1 1, 1 append 3 2, 2 append 2 1, 2 append 3 2"),
        ("raft", "leader-completeness", f"{COMMITTED}, 3 leads 2"),
        ("raft", "state-machine-safety", f"{COMMITTED}, 3 append 2 1, 3 commit 2 1"),
        ("raft", "state-machine-safety", f"{COMMITTED}, 1 apply 1 1 7, 2 apply 1 1 8"),
        ("raft", "state-machine-safety", f"{COMMITTED}, 1 append 1 2, 1 persists, 1 restarts, 1 apply 1 2"),
        ("raft", "committed-never-truncated", f"{COMMITTED}, 2 persists, 2 restarts, 2 term 2, 2 append 2 1"),
        ("raft", "durability", "1 vote 1 2, 1 restarts, 1 vote 2 3"),
        ("raft", "durability", "1 persists, 1 vote 1 2, 1 restarts, 1 vote 1 3"),
        ("raft", "commit-in-log", f"{COMMITTED}, 3 commit 1 1"),
        ("raft", "commit-quorum", "1 leads 1, 1 append 1 1, 1 commit 1 1"),
        ("raft", "monotonic", "1 term 2, 1 term 1"),
        ("primary-backup", "one-primary-an-epoch", "1 leads 1, 2 leads 1"),
        (
            "primary-backup",
            "no-acknowledged-write-lost",
            f"{COMMITTED}, 3 leads 2, 3 append 2 1, 3 commit 2 1",
        ),
        (
            "primary-backup",
            "backups-prefix",
            "1 leads 1, 1 append 1 1, 2 append 1 1, 2 commit 1 1, 2 apply 1 1",
        ),
    ],
)
def test_each_property_is_violated_by_its_notes(checkers, name, steps):
    assert play(checkers, steps)[name].verdict == "violated"


@pytest.mark.parametrize("checkers", ["raft", "primary-backup"])
@pytest.mark.parametrize("again", ["2 apply 1 1, 2 apply 1 2", "2 apply 1 2"])
def test_a_restarted_node_keeps_its_log_and_may_keep_its_machine(checkers, again):
    first = f"{COMMITTED}, 1 apply 1 1, 2 commit 1 1, 2 apply 1 1, 2 persists, 2 restarts"
    play(checkers, first, "1 append 1 2, 2 append 1 2, 1 commit 1 2, 2 commit 1 2", again).assert_ok()


def test_no_majority_of_all_nodes_is_asked_of_a_protocol_that_chooses_its_voters():
    play("raft", "1 voters 1, 1 leads 1, 1 append 1 1, 1 commit 1 1").assert_ok()


def test_a_commit_of_an_entry_without_any_name_is_unknown():
    assert play("raft", "1 commit 1 1, 2 commit 2 1")["state-machine-safety"].verdict == "unknown"


def test_a_fork_still_counts_the_copies_of_an_entry():
    class Alone(q.Node):
        judged_by = "replicated-log"

        def on_propose(self, value, ticket):
            self.become("leader", term=1)
            for kind in ("append", "commit"):
                self.note(kind, term=1, index=1, value=self.hash(value))

    with q.Cluster(Alone, nodes=3, seed=7) as c, c.fork() as fork:
        for one in c, fork:
            one.propose_later("a", node=3)
            one.run(0.1)
            assert [broken.name for broken in one.check().violations] == ["commit-quorum"]
        assert c.hash == fork.hash
