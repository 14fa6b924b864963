"""A protocol is written as any class: attributes, messages to itself, names, subclasses; and its pictures."""

from __future__ import annotations

import collections
import dataclasses
import enum
import html
import re

import pytest
import quorate as q
from quorate._user.hosting.locate import class_of


class Phase(enum.Enum):
    IDLE = 1
    BUSY = 2


@dataclasses.dataclass
class Entry:
    value: str
    acks: set[int]


class Ordinary(q.Node):
    judged_by = ""

    def on_start(self):
        self.state, self.term, self.log = Phase.IDLE, 7, []
        self.same, self.add = self.log, self.log.append
        self.count = lambda: len(self.log)
        self.heard = collections.defaultdict(lambda: 0)
        self.send_all({"type": "hello", "from": self.id})

    def on_propose(self, value, ticket):
        self.state = Phase.BUSY
        self.add(Entry(value, {self.id}))
        self.reply(ticket, f"{self.count()} {len(self.same)} {self.random.randrange(1000)}")

    def on_message(self, sender, message):
        self.heard[sender, message["type"]] += 1


def test_attributes_are_state():
    with q.Cluster(Ordinary) as c:
        c.run(1)
        c.propose("a", node=1)
        with c.fork() as f:
            assert f.fingerprint == c.fingerprint
            answer = f.propose("b", node=1).answer
            assert answer.startswith(b"2 2 ") and f.fingerprint != c.fingerprint
            assert c.node(1).log == [Entry("a", {1})] and len(f.node(1).log) == 2
            assert c.propose("b", node=1).answer == answer
            assert (f.fingerprint, f.hash) == (c.fingerprint, c.hash)
        c.node(1).log.clear()
        assert len(c.node(1).log) == 2 and c.node(1).term == 7 and c.status().nodes[0].term == 0
        assert c.state(1) is Phase.BUSY and c.node(2).log == []
        assert str(c.node(1)).startswith("n1: up")
        c.crash(1)
        assert not c.node(1).up


def test_a_fingerprint_sees_an_attribute_alone():
    class Keeps(q.Node):
        def on_propose(self, value, ticket):
            self.kept = {value}

    with q.Cluster(Keeps) as a, q.Cluster(Keeps) as b:
        a.propose_later("x", node=1)
        b.propose_later("y", node=1)
        a.run(0.1)
        b.run(0.1)
        assert a.fingerprint != b.fingerprint


class Loop(q.Node):
    judged_by = ""

    def on_propose(self, value, ticket):
        self.persist(value)
        self.send(self.id, ["step", ticket, 20, "x" * 70000])

    def on_message(self, sender, message):
        _, ticket, left, _ = message
        if left:
            self.send(self.id, ["step", ticket, left - 1, ""])
        else:
            self.reply(ticket, f"n{sender}")


@pytest.mark.parametrize(
    "options", [{}, pytest.param({"runtime": "live", "transport": "ipc"}, marks=pytest.mark.slow)]
)
def test_a_message_to_oneself_passes_no_network(options):
    with q.Cluster(Loop, nodes=2, invariants={"any": bool}, **options) as c:
        c.loss(1.0)
        c.isolate(1)
        assert c.propose("a", node=1, timeout=60).answer == b"n1"
        assert c.check()["any"].verdict == "ok"


def test_a_search_delivers_a_message_to_oneself():
    assert q.explore(Loop, nodes=1, proposals=["a"], eventually="decided").ok


class Named(q.Node):
    judged_by = "election"

    def on_start(self):
        self.count, self.log = 0, ["a"]
        self.become("leader" if self.id == 1 else "waiting for its turn", term=1)
        self.send_all(["hello", self.id])
        self.set_timer("once", 0.01)

    def on_timer(self, name):
        self.log.append("b")

    def on_message(self, sender, message):
        self.count += 1

    def on_propose(self, value, ticket):
        self.become("retired", term=1)
        self.note("voted", index=3)
        self.note("vote", index=3, detail="read-only")
        self.note("state", detail="proposer learner")
        self.decide(3, value, outcome="abort")
        self.reply(ticket)


def test_notes_and_roles_have_names():
    with q.Cluster(Named, nodes=2) as c:
        assert (c.leader, c.node(2).role) == (1, "waiting for its turn")
        c.propose("a", node=1)
        assert (c.leader, c.status().nodes[0].role) == (None, "retired")
        lines = "\n".join(map(str, c.trace.lines()))
    assert re.search(r"note +voted i3\n.*vote +read-only i3\n.*state.*\n.*decide +abort", lines)

    def seen(run):
        assert {e["index"] for e in run.notes("voted")} == {3} and not run.notes("other")
        assert 5 in {e["detail"] for e in run.events("state")}

    assert not q.campaign(Named, 1, events=100, properties=[seen]).properties["seen"]


@pytest.mark.parametrize(
    ("call", "says"),
    [
        (lambda n: n.become("leadr"), "did you mean 'leader'"),
        (lambda n: n.note("comit"), "did you mean 'commit'"),
        (lambda n: n.note("vote", detail="maybe"), "it has yes, no, read-only"),
        (lambda n: n.note("mine", detail=3), "takes no detail"),
        (lambda n: n.note("x" * 48), "1 to 47 bytes"),
    ],
)
def test_a_misspelt_name_is_no_name_of_its_own(call, says):
    with pytest.raises(q.ScriptError, match=says):
        q.Cluster(type("Wrong", (q.Node,), {"on_start": call}))


def test_a_picture_has_types_and_changes():
    with q.Cluster(Named, nodes=2) as c:
        c.run(0.02)
        texts = [html.unescape(text) for text in re.findall(r"<text[^>]*>([^<]*)", c.trace.svg())]
    assert texts.count("count = 1") == texts.count("timer once") == texts.count("log += 'b'") == 2
    assert texts.count("hello") == 3  # once in the legend
    assert "becomes waiting for its turn" in texts
    with q.Cluster(Ordinary, nodes=2) as c:
        c.run(0.02)
        assert c.trace.svg().count(">hello<") == 3


def test_a_file_may_hold_a_base_class(tmp_path):
    file = tmp_path / "family.py"
    text = "import quorate as q\nclass Base(q.Node): pass\nclass Liar(Base): pass\n"
    text += "class Last(Base): byzantine = {3: Liar}\n"
    file.write_text(text)
    assert class_of(str(file)).__name__ == "Last" and class_of(f"{file}:Base").__name__ == "Base"
    file.write_text(text + "class Other(Base): pass\n")
    with pytest.raises(q.ArgumentError, match=r"\['Last', 'Other'\].*say which"):
        class_of(str(file))


def test_a_plain_state_is_returned_as_plain_data():
    class Pair(q.Node):
        def on_start(self):
            self.state = {"long": (1, 2), "b": 0}

    with q.Cluster(Pair, nodes=1) as c:
        c.run(0.1)
        assert list(c.state(1).items()) == [("b", 0), ("long", [1, 2])]
