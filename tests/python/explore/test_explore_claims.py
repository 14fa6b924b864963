"""A search is complete only for what it has tried, and violated only by a run that can happen."""

import enum
import random
import time
from typing import ClassVar

import pytest
import quorate as q
from sizes import LONG_FORM


def headline(result):
    return str(result).splitlines()[0]


def custom(base, **named):
    return type(base.__name__, (base,), named)


# ---- complete ----


class Holder(q.Node):
    judged_by = ""
    invariants: ClassVar = {"one": lambda nodes: len(nodes) == 1}

    def on_propose(self, value, ticket):
        self.held = self.make()


def holding(make):
    return q.explore(custom(Holder, make=lambda self: make()), nodes=1, proposals=["a"])


@pytest.mark.parametrize("make", [lambda: random.random() < 0, lambda: time.monotonic() < 0])
def test_the_real_clock_and_the_global_generator_leave_the_verdict_unknown(make):
    result = holding(make)
    assert result.verdict == result.properties["one"] == "unknown" and not result.complete
    assert "the real clock or a global generator" in headline(result) and result.warnings


def test_sleeping_changes_no_verdict():
    assert holding(lambda: time.sleep(0)).ok


class Colour(enum.Enum):
    RED, BLUE = 1, 2


class Names(set):
    pass


@pytest.mark.parametrize(
    ("make", "varies"),
    [
        (lambda: {"a", "b"}, True),
        (lambda: {1: [frozenset({b"a", 2})]}, True),
        (lambda: {(1, "a"), (2, "a")}, True),
        (lambda: set(Colour), True),
        (lambda: Names("ab"), True),
        (lambda: {"a"}, False),
        (lambda: {1, 2.5, (3, 4)}, False),
        (lambda: {"a": 1, "b": 2}, False),
    ],
)
def test_the_headline_names_an_order_that_differs_between_processes(make, varies):
    result = holding(make)
    assert result.ok and result.complete
    assert ("order of sets or tables with strings was not varied" in headline(result)) == varies


# ---- violated ----


class TokenRing(q.Node):
    """Only the holder of the token leads. No attribute shows the role."""

    judged_by, resting = "leaders", "idle"
    fault_model: ClassVar = {"links": "reliable"}

    def on_start(self):
        if self.id == 1:
            self.send(2, "token")

    def on_message(self, sender, token):
        self.become("leader")
        self.set_timer("pass", 0.01)

    def on_timer(self, name):
        self.become(self.resting)
        self.send(self.id % 3 + 1, "token")


def test_a_role_of_one_s_own_ends_a_leadership():
    assert q.explore(TokenRing, timeouts=4).ok
    assert q.explore(custom(TokenRing, resting="leader"), timeouts=4).confirmed


@pytest.mark.slow
@pytest.mark.skipif(not LONG_FORM, reason="it replays the timeouts for half a minute")
def test_a_timer_may_fire_more_often_than_at_one_moment_of_a_run():
    class Ticks(q.Node):
        judged_by = ""

        def on_start(self):
            self.set_timer("tick", 1)

        def on_timer(self, name):
            self.state = (self.state or 0) + 1
            self.set_timer("tick", 1)

    assert q.explore(Ticks, nodes=1, timeouts=10_100, must_reach=[lambda n: n[1].state == 10_100]).ok


class Walker(q.Node):
    """A Markov chain: each timeout draws one of the successors of its state."""

    judged_by = ""
    moves: ClassVar[dict[int, list[int]]]

    def on_start(self):
        self.at = 0
        self.set_timer("move", 0.01)

    def on_timer(self, name):
        self.at = self.random.choice(self.moves[self.at])
        self.set_timer("move", 0.01)


def reached_from(moves, start):
    found = [start]
    for one in found:
        found += sorted({*moves[one]} - {*found})
    return set(found)


def verdict_of_chain(moves, bad):
    """Of `eventually not bad`. With probability 1, a chain ends in a closed class, and visits all of it."""
    states = reached_from(moves, 0)
    if any(all(one in reached_from(moves, to) for to in reached_from(moves, one)) for one in states & bad):
        return "violated"
    recurs = any(one in reached_from(moves, to) for one in states & bad for to in moves[one])
    return "unknown" if recurs else "ok"


def test_liveness_agrees_with_the_theory_of_markov_chains():
    verdicts = []
    for r in map(random.Random, range(40)):
        moves = {one: r.sample(range(max(one - 1, 0), 5), r.choice([1, 2])) for one in range(4)} | {4: [4]}
        bad = set(r.sample(range(4), 2))
        good = {"good": lambda nodes, bad=bad: nodes[1].at not in bad}
        result = q.explore(custom(Walker, moves=moves), nodes=1, eventually=good)
        assert result.verdict == verdict_of_chain(moves, bad), f"{moves} {bad}\n{result}"
        assert ("its probability is 0" in headline(result)) == (result.verdict == "unknown")
        verdicts.append(result.verdict)
    assert min(map(verdicts.count, ("ok", "violated", "unknown"))) >= 5


def is_at(*states):
    return lambda nodes: nodes[1].at in states


def test_a_run_of_probability_0_is_shown_and_spoils_only_its_own_properties():
    kind = custom(Walker, moves={0: [0, 1], 1: [1]})
    goals = {"eventually": {"leaves": is_at(1), "stays": is_at(0, 1)}}
    goals["leads_to"] = {"ends": (is_at(0), is_at(1)), "holds": (is_at(1), is_at(1))}
    result = q.explore(kind, nodes=1, **goals)
    unknown = {name for name, verdict in result.properties.items() if verdict != "ok"}
    assert unknown == {"leaves", "ends"} and not result.violations and result.confirmed is None
    assert "draws outcome 1 of 2" in result.steps[result.repeats_after]["says"]
    assert "step 1 repeats for ever" in str(result)
    assert q.explore(kind, nodes=1, **goals, fixed_coins=True).confirmed


def test_a_run_of_probability_0_hides_no_violation():
    kind = custom(Walker, moves={0: [0, 1], 1: [2], 2: [1, 2]})
    result = q.explore(kind, nodes=1, eventually=[is_at(1, 2)], leads_to={"back": (is_at(2), is_at(0))})
    assert result.properties["back"] == "violated" and result.confirmed


class Gossip(q.Node):
    """n1 tells a random peer of its value, again and again."""

    judged_by, told = "convergence", (2, 3)

    def on_start(self):
        self.note_replica(self.id == 1)
        if self.id == 1:
            self.set_timer("gossip", 0.05)

    def on_message(self, sender, value):
        self.note_replica(value)

    def on_timer(self, name):
        self.send(self.random.choice(self.told), True)
        self.set_timer("gossip", 0.05)


def test_gossip_diverges_only_if_it_leaves_a_node_out():
    result = q.explore(Gossip, timeouts="any")
    assert result.properties["convergence"] == "unknown" and "its probability is 0" in headline(result)
    assert result.steps[result.repeats_after :]
    assert q.explore(custom(Gossip, told=(1, 2)), timeouts="any").confirmed


@pytest.mark.slow
def test_ben_or_runs_for_ever_only_with_probability_0():
    result = q.explore("benor", proposals=["a", "b"], eventually="decided", memory=200 << 20)
    assert result.verdict == "unknown" and result.steps[result.repeats_after :]
    assert headline(result).endswith(
        "its probability is 0. Not all other runs were tried: the memory was used up; raise `memory`"
        "; safety was not checked: search without `eventually` for that"
    )
