"""A live node's attributes are values, and its user's properties are checked on them."""

import enum
from collections import defaultdict
from dataclasses import dataclass

import pytest
import quorate as q

pytestmark = pytest.mark.slow
TCP = {"runtime": "live", "transport": "tcp", "log": "off", "timeout": 60}
NOTHING = object()


class Colour(enum.Enum):
    RED = 1


@dataclass(frozen=True)
class Coin:
    value: int


LUCKY, RULES = Coin(7), {"least": [1]}


class Bank(q.Node):
    """Coins circle for ever. A sender keeps a coin until it is told to forget it."""

    judged_by = ""

    def on_start(self):
        self.done, self.chosen, self.colour, self.marker = False, None, Colour.RED, NOTHING
        self.seen, self.counts = {(1, "a")}, defaultdict(lambda: 0)
        self.coins = self.alias = [Coin(value) for value in range(300)]
        self.given = self.taken = 0
        self.lucky, self.least = LUCKY, RULES["least"]

    def on_propose(self, value, ticket):
        self.done = True
        if value == "open":
            self.file = open(__file__, encoding="utf-8")  # noqa: SIM115
        if value == "share":
            self.least.append(2)
        if value == "raise":
            raise KeyError(value)
        if value == "circle":
            self.pass_on()
        self.reply(ticket)

    def pass_on(self):
        self.given += 1
        self.send(self.id % 3 + 1, "coin")

    def on_message(self, sender, message):
        self.taken += 1
        self.pass_on()


def nobody_is_done(nodes):
    return not any(node.done for node in nodes.values())


def all_are_done(nodes):
    return all(node.done for node in nodes.values())


def test_attributes_keep_their_values_and_identities():
    with q.Cluster(Bank, nodes=1, **TCP) as c:
        n = c.node(1)
        assert (n.done, n.chosen, n.seen, n.counts["new"]) == (False, None, {(1, "a")}, 0)
        assert n.colour is Colour.RED
        assert n.marker is NOTHING
        assert n.lucky is LUCKY
        assert n.least is RULES["least"]
        assert n.coins == [Coin(value) for value in range(300)]


def test_an_invariant_counts_its_moments_and_stays_violated():
    shares = [lambda nodes: all(node.coins is node.alias for node in nodes.values())]
    with q.Cluster(Bank, nodes=2, invariants=[nobody_is_done, *shares], **TCP) as c:
        c.check()
        result = c.check()
        assert (result.verdict, result["nobody-is-done"].evidence) == ("ok", "2 moments")
        c.propose("x", node=1)
        with pytest.raises(AssertionError, match="nobody-is-done"):
            c.check().assert_ok()
        c.crash(1)
        assert c.check().verdicts == {"nobody-is-done": "violated", "<lambda>": "ok"}


def test_the_state_is_of_one_moment():
    def nothing_arrives_unsent(nodes):
        return all(0 <= nodes[i].given - nodes[i % 3 + 1].taken <= 1 for i in nodes)

    with q.Cluster(Bank, nodes=3, invariants=[nothing_arrives_unsent], record="none", **TCP) as c:
        c.propose("circle", node=1)
        assert {c.check().verdict for _ in range(30)} == {"ok"}
        assert c.node(1).taken > 0


def test_a_goal_is_unknown_until_it_is_true_or_late():
    with q.Cluster(Bank, nodes=2, eventually=[all_are_done], settle=3600, **TCP) as c:
        assert c.check().verdict == "unknown"
        for node in (1, 2):
            c.propose("x", node=node)
        assert c.check().verdict == "ok"
    with q.Cluster(Bank, nodes=2, eventually=[all_are_done], settle=0.05, **TCP) as c:
        c.run(0.1)
        assert "is still false" in c.check()["all-are-done"].text
        c.pause(2)
        assert c.check().verdict == "unknown"


def test_what_cannot_be_checked_is_unknown():
    claims = {
        "invariants": {"timed": lambda nodes: nodes[1].now >= 0, "plain": lambda nodes: len(nodes) == 2},
        "steps": {"stepwise": lambda before, after: True},
        "leads_to": {"follows": (nobody_is_done, all_are_done)},
    }
    with q.Cluster(Bank, nodes=2, **claims, **TCP) as c:
        unknown = dict.fromkeys(["timed", "stepwise", "follows"], "unknown")
        assert c.check().verdicts == unknown | {"plain": "ok"}
        c.propose("open", node=2)
        assert "self.file stays in its process" in c.check()["plain"].text
        assert c.node(2).done is True


def test_a_node_that_has_changed_a_global_shows_its_own_value_and_is_not_judged():
    with q.Cluster(Bank, nodes=1, invariants=[lambda nodes: RULES["least"] == [1]], **TCP) as c:
        c.propose("share", node=1)
        assert c.node(1).least == [1, 2]
        assert "it has changed RULES" in c.check()["<lambda>"].text


def test_the_classes_of_a_function_travel():
    @dataclass
    class Note:
        text: str

    class Local(Bank):
        MARK = Note("mark")

        def on_start(self):
            self.notes = [Note("own"), self.MARK]

    with q.Cluster(Local, nodes=1, **TCP) as c:
        own, mark = c.node(1).notes
        assert own == Note("own")
        assert mark is Local.MARK


def test_an_exception_is_a_violation():
    with q.Cluster(Bank, nodes=2, invariants=[lambda nodes: len(nodes) > 0], **TCP) as c:
        c.propose_later("raise", node=1)
        while c.status().nodes[0].up:
            c.run(0.01)
        c.restart(1)
        assert "KeyError" in c.check()["no-exception"].text
