"""Copies and fingerprints of a user's objects, and the warning of variables that nodes share."""

import collections
import dataclasses
import decimal
import functools
import itertools
import logging
import pathlib
import queue
import random
import threading
import warnings
from typing import Any, ClassVar

import pytest
import quorate as q
from object_graphs import NO, YES, Term, draw, execute, term, told
from sizes import sized
from verdict_support import finds_nothing

try:
    import numpy as np
except ImportError:
    np = None


class Drawn(q.Node):
    """The proposal "draw N" draws a graph, and "do N" changes it."""

    judged_by = ""

    def on_propose(self, value, ticket):
        verb, number = value.split()
        if verb == "draw":
            self.graph = draw(int(number), 1 + int(number) % 8)
        self.reply(ticket, execute(self.graph, int(number)) if verb == "do" else "")


@pytest.mark.slow
def test_a_copy_answers_as_its_original_does():
    with q.Cluster(Drawn, nodes=1) as c:
        for seed in range(sized(40, 5000)):
            commands, alone = range(seed * 12, seed * 12 + 12), draw(seed, 1 + seed % 8)
            expected = [execute(alone, number) for number in commands]

            def answers(cluster, numbers):
                return [cluster.propose(f"do {number}", node=1).answer.decode() for number in numbers]

            c.propose(f"draw {seed}", node=1)
            assert answers(c, commands[:6]) == expected[:6]
            with c.fork() as f:
                assert f.fingerprint == c.fingerprint, seed
                assert told(c.node(1).graph) == expected[5], seed
                assert answers(f, commands[6:]) == answers(c, commands[6:]) == expected[6:], seed
                assert f.fingerprint == c.fingerprint, seed


@pytest.mark.slow
def test_graphs_that_can_be_told_apart_have_different_fingerprints():
    told_by_fingerprint: dict[int, str] = {}
    with q.Cluster(Drawn, nodes=1) as c:
        for seed in range(sized(300, 20000)):
            with c.fork() as f:
                f.propose(f"draw {seed}", node=1)
                text = told(draw(seed, 1 + seed % 8), orders=False)
                assert told_by_fingerprint.setdefault(f.fingerprint, text) == text, seed
    assert 200 < len(told_by_fingerprint) < sized(300, 20000)  # equal graphs have met, too


def holder(make: Any) -> type[q.Node]:
    class Holder(q.Node):
        judged_by = ""

        def on_propose(self, value, ticket):
            self.held = make(int(value))
            self.reply(ticket)

    return Holder


def named_alike(number):
    return type("Alike", (), {"number": number})


def marked(base, value, number):
    made = type("Marked", (base,), {})(value)
    made.number = number
    return made


class Votes(collections.defaultdict):
    def __init__(self, number):
        super().__init__(set)
        self.number = number


def queued(number):
    made = queue.PriorityQueue()
    made.put(number)
    return made, threading.RLock()


Ballot = collections.namedtuple("Ballot", "held")
Block = dataclasses.make_dataclass("Block", ["held"], frozen=True, slots=True)
ALIKE = [named_alike(0), named_alike(0)]
PAIRS = {
    "int, float": lambda n: [1, 1.0][n],
    "int, bool": lambda n: [1, True][n],
    "zeros": lambda n: [0.0, -0.0][n],
    "markers": lambda n: [YES, NO][n],
    "markers in a set": lambda n: {[YES, NO][n]},
    "lambdas on one line": lambda n: [lambda: 1, lambda: 2][n],
    "classes of one name": lambda n: ALIKE[n](),
    "classes that a handler makes": lambda n: named_alike(n)(),
    "a list held twice": lambda n: [[[]] * 2, [[], []]][n],
    "an int's attribute": lambda n: term(1, n),
    "an int's class": lambda n: [1, Term(1)][n],
    "a text's attribute": lambda n: marked(str, "a", n),
    "a tuple's attribute": lambda n: marked(tuple, "a", n),
    "a defaultdict's attribute": Votes,
    "a Decimal's attribute": lambda n: marked(decimal.Decimal, 1, n),
    "a Random's attribute": lambda n: marked(random.Random, 1, n),
    "a path's attribute": lambda n: marked(pathlib.PurePosixPath, "a", n),
    "a token held twice": lambda n: [[object()] * 2, [object(), object()]][n],
    "a frozen object's list held twice": lambda n: [[Block([])] * 2, [Block([]), Block([])]][n],
    "blocks with common ancestors": lambda n: functools.reduce(lambda b, _: Block((b, b)), range(40), n),
    "queue": queued,
    "maxlen": lambda n: collections.deque(maxlen=n + 1),
    "count": itertools.count,
    "dtype": lambda n: np.zeros(1, ["int64", "uint64"][n]),
    "shape": lambda n: np.zeros([(1, 2), (2, 1)][n]),
}


@pytest.mark.parametrize("name", PAIRS)
def test_fingerprints_tell_apart(name):
    if np is None and name in ("dtype", "shape"):
        pytest.skip("needs NumPy")
    found = []
    for number in "001":
        with q.Cluster(holder(PAIRS[name]), nodes=1) as c:
            c.propose(number, node=1)
            with c.fork() as f:
                assert f.fingerprint == c.fingerprint
            found.append(c.fingerprint)
    assert found[0] == found[1] != found[2]


@pytest.mark.parametrize("make", [Ballot, Block, decimal.Decimal, lambda n: Block(Ballot(n))])
def test_equal_frozen_values_are_one_state(make):
    kind = holder(lambda n: [[make(1)] * 2, [make(1), make(1)]][n])
    with q.Cluster(kind, nodes=1) as c, c.fork() as f:
        c.propose("0", node=1)
        f.propose("1", node=1)
        assert f.fingerprint == c.fingerprint


def test_a_fork_copies_a_generator_in_the_place_of_the_node_s():
    class Seeded(q.Node):
        def on_start(self):
            self.random = random.Random(7)

        def on_propose(self, value, ticket):
            self.reply(ticket, str(self.random.random()))

    with q.Cluster(Seeded, nodes=1) as c:
        c.run(1)
        with c.fork() as f:
            assert float(f.propose("a").answer) == float(c.propose("a").answer) == random.Random(7).random()


def test_what_cannot_be_state_is_refused_with_its_path():
    kind = holder(lambda _: {"a": [term(1, (n for n in [1]))]})
    with q.Cluster(kind, nodes=1) as c:
        c.propose("0", node=1)
        for tool in (c.fork, lambda: c.fingerprint, lambda: q.explore(kind, nodes=1, proposals=["0"])):
            with pytest.raises(q.QuorateError, match=r"self\.held\['a'\]\[0\]\.held;"):
                tool()


def test_looking_assigns_to_no_class():
    class Own:
        pass

    before = dict(vars(Own))
    kind = holder(lambda _: Own())
    with q.Cluster(kind, nodes=1, invariants=[lambda nodes: True]) as c:
        c.propose("0", node=1)
        with c.fork() as f:
            assert f.fingerprint == c.fingerprint
    assert finds_nothing(q.explore(kind, nodes=1, proposals=["0"])) and vars(Own) == before


# --- shared variables ---


def warned(run: Any) -> list[str]:
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        run()
    return [str(one.message) for one in caught]


def in_a_cluster(kind):
    with q.Cluster(kind) as c, c.fork():
        c.propose("a", node=1)
        c.check()
        c.propose("b", node=2)
        c.check()


class Shares(q.Node):
    judged_by = ""
    items: ClassVar = []

    def on_propose(self, value, ticket):
        self.items.append(value)
        self.reply(ticket, str(len(self.items)))
        self.known = len(self.items)


TOOLS = {
    "cluster": in_a_cluster,
    "campaign": lambda kind: q.campaign(kind, 3, events=200),
    "jobs": lambda kind: q.campaign(kind, 8, events=200, jobs=2),
}


def line_with(text: str) -> str:
    with open(__file__) as file:
        return f"test_state.py, line {[line.strip().startswith(text) for line in file].index(True) + 1}"


@pytest.mark.slow
@pytest.mark.parametrize("tool", TOOLS)
def test_a_shared_variable_gives_one_warning_with_its_line(tool):
    (warning,) = warned(lambda: TOOLS[tool](Shares))
    assert f"Shares.items ({line_with('items: ClassVar')})" in warning


@pytest.mark.filterwarnings("ignore:Shares.items")
def test_a_replay_warns_too():
    def fails(run):
        return False

    run = q.campaign(Shares, 1, events=200, properties=[fails]).violations[0].run
    restored, warning = warned(lambda: q.replay(run, protocol=Shares, properties=[fails]).close())
    assert restored.startswith("settings have changed") and "Shares.items" in restored
    assert "all nodes share it" in warning
    assert "Shares.items" in warning


def test_machines_without_snapshots_that_share_a_list_warn():
    class Stack(q.StateMachine):
        pushed: ClassVar = []

        def apply(self, index, command):
            self.pushed.append(command.decode())

    def run():
        with q.Cluster("primary-backup", machine=Stack) as c:
            c.client().call("a")

    (warning,) = warned(run)
    assert f"Stack.pushed ({line_with('pushed: ClassVar')})" in warning


COUNT = 0
LIMIT = 1
LOG = logging.getLogger("test_state")
answers: list[Any] = []


def count(_):
    global COUNT
    COUNT += 1
    return COUNT


def test_a_global_is_named_with_its_line():
    def run():
        with q.Cluster(holder(count)) as c:
            c.propose("1", node=1)
            c.propose("1", node=2)

    (warning,) = warned(run)
    assert f"COUNT ({line_with('COUNT = 0')})" in warning


@functools.cache
def digits(value):
    return list(value)


def test_caches_loggers_claims_and_the_caller_s_variables_give_no_warning():
    history = []

    class Right(q.Node):
        judged_by = ""
        invariants: ClassVar = {"recorded": lambda nodes: history.append(len(nodes)) or True}

        def on_propose(self, value, ticket):
            LOG.debug("%s", value)
            self.answers = digits(value)[:LIMIT]
            self.reply(ticket)

    def run():
        global LIMIT
        with q.Cluster(Right) as c:
            answers.append(c.propose("a", node=1))
            LIMIT += 1
            assert c.check().ok

    assert not warned(run) and history


def test_a_grade_finds_a_mailbox_that_is_empty_at_the_end():
    mail = []

    class Posts(q.Node):
        judged_by = ""
        fault_model: ClassVar = {"crashes": "0"}

        def on_propose(self, value, ticket):
            mail.append(value)
            self.send_all("look")
            self.reply(ticket)

        def on_message(self, sender, message):
            while mail:
                self.state = mail.pop()

    before = dict(vars(Posts))
    assert "the variable mail" in q.grade(Posts, seeds=1, events=300)["no-sharing"].text
    assert vars(Posts) == before
