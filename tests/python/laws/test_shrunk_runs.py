"""A shrunk run violates the same property, inside the fault model.

The nodes watch the fault model themselves. A breach of it violates their invariant in a step or two, so a
shrinker that may leave the model does.
"""

import itertools

import pytest
import quorate as q
from sizes import sized

TICK, INSTANT = 0.05, 1e-6
MODELS = {
    "default": {},
    "punctual": {"pause": False},
    "late": {"pause": False, "late_timers": True},
    "spared": {"never_fail": [1, 2]},
    "fifo": {"links": "fifo", "duplicates": False},
    "reliable": {"links": "reliable fifo", "crashes": "0", "pause": False},
    "one-down": {"crashes": "1"},
    "crash-stop": {"crashes": "1", "crash_recovers": False},
}


def watcher(model):
    def holds(nodes):
        too_few = "crashes" in model and len(nodes) < 3 - int(model["crashes"])
        return not too_few and not any(node.breach or node.has_bug() for node in nodes.values())

    class Watcher(q.Node):
        fault_model, invariants = model, (holds,)

        def on_start(self):
            self.count, self.heard, self.asked, self.breach = self.stored or 0, {}, False, ""
            self.wait()

        @property
        def state(self):
            return self.breach

        def has_bug(self):
            return self.asked and len(self.heard) == 3 and min(self.heard.values()) >= 3

        def wait(self):
            self.due = self.now + TICK
            self.set_timer("tick", TICK)

        def expect(self, kept, what):
            self.breach = self.breach or ("" if kept else what)

        def look_at_clock(self):
            may_pause = model.get("pause", True) and self.id not in model.get("never_fail", ())
            self.expect(may_pause or "late_timers" in model or self.now < self.due + INSTANT, "a late timer")

        def on_timer(self, name):
            self.look_at_clock()
            self.expect(self.now > self.due - INSTANT, "an early timer")
            self.count += 1
            self.persist(self.count)
            for node in (1, 2, 3):
                self.send(node, ["count", self.count])
            self.wait()

        def on_message(self, sender, message):
            self.look_at_clock()
            last, links = self.heard.get(sender, 0), model.get("links", "")
            self.expect(message[1] > last or not (links or sender == self.id), "an old message")
            self.expect(message[1] == last + 1 or "reliable" not in links, "a gap")
            self.heard[sender] = message[1]

        def on_propose(self, value, ticket):
            self.asked = True
            self.reply(ticket)

    return Watcher


@pytest.mark.slow
@pytest.mark.parametrize("first", [6, 1, 40, 43, 101, 203][: sized(1, 6)])
@pytest.mark.parametrize("name", MODELS)
def test_a_shrunk_run_violates_the_same_property_inside_the_fault_model(name, first):
    protocol = watcher(model := MODELS[name])
    found = q.campaign(protocol, range(first, first + 30), nodes=3, fail_fast=True).violations[0]
    small = q.shrink(found.run, "holds", protocol=protocol)
    with q.replay(small, protocol=protocol) as c:
        result, kinds = c.check(), [event["kind"] for event in c.tell()]
        assert c.hash == small["hash"] and [one.name for one in result.violations] == ["holds"]
        assert not any(c.state(node) for node in c.nodes if c.node(node).up)
        assert "no longer" not in str(result)
    down = itertools.accumulate(((kind == "crash") - (kind == "start") for kind in kinds), initial=3)
    assert max(list(down)[kinds.index("fault") :]) <= int(model.get("crashes", 3))
    assert "pause" not in kinds or model.get("pause", True)
    assert kinds.count("start") == 3 or model.get("crash_recovers", True)
    assert (
        small["shrunk"]["steps"]
        == sum(map(kinds.count, ("receive", "timer", "propose", "crash", "start"))) - 3
    )


class Majority(q.Node):
    """Each node votes once. Half of the nodes, rounded up, are a majority only at odd sizes."""

    def on_start(self):
        self.vote, self.votes, self.decided = self.stored, {}, False

    def save(self):
        self.persist(self.vote)

    def on_propose(self, value, ticket):
        for node in (self.id, *self.peers):
            self.send(node, ["ask", value])
        self.reply(ticket)

    def on_message(self, sender, message):
        kind, value = message
        if kind == "ask":
            if self.vote is None:
                self.vote = value
                self.save()
            self.send(sender, ["vote", self.vote])
            return
        self.votes[sender] = value
        if not self.decided and list(self.votes.values()).count(value) > len(self.peers) // 2:
            self.decided = True
            self.decide(1, value)


class Forgets(Majority):
    def save(self):
        pass


class CountsCopies(Majority):
    def on_message(self, sender, message):
        super().on_message(len(self.votes) if message[0] == "vote" else sender, message)


def agreement_when_split(size):
    with q.Cluster(Majority, nodes=size) as c:
        nodes = list(c.nodes)
        c.partition(nodes[: size // 2], nodes[size // 2 :])
        c.propose("a", node=1)
        c.propose("b", node=size)
        c.run(1)
        return c.check()["agreement"].verdict


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:the protocol has changed")
@pytest.mark.parametrize("nodes", [5, 7, 9][: sized(1, 3)])
@pytest.mark.parametrize("buggy", [Forgets, CountsCopies])
def test_a_shrunk_run_does_not_accuse_a_fix_that_is_correct_only_at_odd_sizes(buggy, nodes):
    assert [agreement_when_split(size) for size in (nodes - 1, nodes)] == ["violated", "ok"]
    failures = q.campaign(buggy, sized(30, 100), nodes=nodes, events=300).violations
    failures = [found.run for found in failures if "agreement" in found.run["violated"]]
    assert failures
    for run in failures[: sized(3, 10)]:
        small = q.shrink(run, "agreement")
        assert int(small["options"]["nodes"]) % 2 == 1
        assert q.replay(small).check()["agreement"].verdict == "violated"
        assert not q.replay(small, protocol=Majority).check().violations
