"""Bounds that grow. Limits on memory end these searches, so that no result depends on time."""

from typing import ClassVar

import pytest
import quorate as q
from lua_support import run_lua

GROW = {"grow": True, "seconds": 1e5, "jobs": 1}


class Tally(q.Node):
    """Counts its proposals, its timeouts and its restarts."""

    judged_by = ""

    def on_start(self):
        self.counts = self.stored or [0, 0, -1]
        self.count(2)

    def count(self, what):
        self.counts[what] += 1
        self.persist(self.counts)
        self.set_timer("tick", 1)

    def on_propose(self, value, ticket):
        self.count(0)

    def on_timer(self, name):
        self.count(1)


@pytest.mark.slow
def test_it_finds_a_bug_without_being_told_its_bounds():
    result = q.explore(Tally, nodes=1, invariants=[lambda nodes: nodes[1].counts != [3, 2, 1]], **GROW)
    assert result.confirmed and len(result.steps) == 7
    assert "3 proposals, at most 1 crash and 2 timeouts" in result.text


def test_given_bounds_are_upper_limits():
    bounds = {"nodes": 1, "proposals": ["x", "y"], "timeouts": 9, "crashes": 0}
    result = q.explore(Tally, **bounds, **GROW)
    assert result.complete and result.distinct == q.explore(Tally, **bounds).distinct
    assert result.completed == [{"requests": 2, "timeouts": 9, "crashes": 0}]


@pytest.mark.slow
@pytest.mark.parametrize("protocol", [Tally, "paxos"])
def test_it_reports_the_bounds_that_it_has_completed(protocol):
    holds = {} if protocol == "paxos" else {"invariants": [lambda nodes: True]}
    result = q.explore(protocol, nodes=2, memory=2 << 20, **GROW, **holds)
    assert result.ok and not result.complete and result.cut == ["the completed bounds"]
    assert str(result).count("\ncompleted: ") == len(result.completed) > 1 and "raise `memory`" in result.text
    sizes = [
        q.explore(protocol, nodes=2, proposals=list("abcd"[: bounds.pop("requests")]), **bounds).distinct
        for bounds in map(dict, result.completed)
    ]
    assert protocol == "paxos" or max(sizes) == result.distinct


class Beats(q.Node):
    judged_by = ""

    def on_start(self):
        self.heard = False
        self.set_timer("beat", 1)

    def on_timer(self, name):
        self.send_all("beat")
        self.set_timer("beat", 1)

    def on_message(self, sender, text):
        self.heard = True


@pytest.mark.parametrize("reduced", [True, False])
def test_a_timer_that_changes_nothing_is_free(reduced):
    given = {"nodes": 2, "timeouts": 1, "crashes": 0, "partial_order": reduced}
    given["invariants"] = [lambda nodes: not all(node.heard for node in nodes.values())]
    assert q.explore(Beats, **given).complete and q.explore(Beats, links="fifo", **given, **GROW).complete
    result = q.explore(Beats, **given, **GROW)
    assert result.confirmed and len(result.steps) == 4 and "and 0 timeouts" in result.text


@pytest.mark.slow
def test_bounds_in_which_nothing_is_decided_give_no_verdict():
    class Waits(Tally):
        judged_by = "consensus"

        def on_propose(self, value, ticket):
            if self.counts[1]:
                self.decide(1, value)

        def on_timer(self, name):
            self.count(1)
            self.send(1, "again")

        def on_message(self, sender, text):
            self.count(0)

    result = q.explore(Waits, nodes=1, proposals=["a"], crashes=0, memory=1 << 20, **GROW)
    assert result.completed == [{"requests": 1, "timeouts": 0, "crashes": 0}] and result.judged["agreement"]
    assert str(result).startswith("unknown") and "nothing to check" in result.evidence["agreement"]


def test_it_says_that_liveness_is_not_checked():
    result = q.explore(Beats, nodes=2, crashes=0, eventually={"never": lambda nodes: False}, **GROW)
    assert result.verdict == result.properties["liveness"] == "unknown" and not result.ok
    assert "check liveness without `grow`" in result.text
    with pytest.raises(q.OptionError, match="check only safety"):
        q.explore("paxos", eventually="decided", **GROW)


@pytest.mark.parametrize(("crashes", "fewest"), [("0", 3), ("1", 2), ("(n-1)/2", 1)])
def test_it_keeps_to_the_fault_model(crashes, fewest):
    kind = type("Beats", (Beats,), {"fault_model": {"crashes": crashes}})
    claims = {"invariants": {"up": lambda n: len(n) >= fewest}, "must_reach": [lambda n: len(n) == fewest]}
    assert q.explore(kind, timeouts=1, **claims, **GROW).ok


@pytest.mark.parametrize("role", ["follower", "backup"])
def test_a_recovering_node_counts_as_down(role):
    class Recovers(Beats):
        fault_model: ClassVar = {"recovers_from_peers": True}

        def on_message(self, sender, text):
            self.heard = True
            self.become(role)

    def most_are_ready(nodes):
        return sum(node.how == "format" or node.heard for node in nodes.values()) >= 2

    def two_have_restarted(nodes):
        return sum(node.how == "recovered" for node in nodes.values()) == 2

    given = {"crashes": 2, "timeouts": 1, "invariants": [most_are_ready], "must_reach": [two_have_restarted]}
    assert q.explore(Recovers, **given).ok
    assert q.explore(Beats, **given).verdict == "violated"


def test_a_passing_campaign_names_it():
    assert "q.explore and grow=True" in str(q.campaign(Beats, seeds=1, invariants=[lambda nodes: True]))


def test_in_lua():
    run_lua("""
        local Counts = { judged_by = "" }
        function Counts:on_propose() self.count = (self.count or 0) + 1; assert(self.count < 3) end
        local spec = { protocol = Counts, nodes = 1, crashes = 0, timeouts = 0, grow = true, seconds = 1e5 }
        local result = assert(require "quorate".explore(spec))
        assert(result.confirmed and #result.steps == 3 and result.completed[1].requests == 2)
    """)
