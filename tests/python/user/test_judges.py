"""The built-in judges for classes: broadcasts, mutual exclusion and convergence, in a cluster, in a campaign
and in a search. Each has a right protocol, and one with a mistake.
"""

from typing import ClassVar

import pytest
import quorate as q
from sizes import sized

LINKS = {"loss": False, "partition": False, "corruption": False, "crash_recovers": False}


class Direct(q.Node):
    """Sends once to each node. If the sender crashes, only some may deliver."""

    judged_by = "reliable-broadcast"
    fault_model = LINKS

    def on_start(self):
        self.state = {"count": 0, "have": [], "early": []}

    def on_propose(self, value, ticket):
        self.state["count"] += 1
        message = [self.id, self.state["count"], self.causes()]
        self.note_broadcast(message)
        self.send_all(message)
        self.on_message(self.id, message)
        self.reply(ticket)

    def on_message(self, sender, message):
        if message[:2] in self.state["have"] or message in self.state["early"]:
            return
        self.relay(sender, message)
        self.state["early"] = sorted([*self.state["early"], message])
        while ready := [m for m in self.state["early"] if all(c in self.state["have"] for c in m[2])]:
            self.state["early"].remove(ready[0])
            self.state["have"] = sorted([*self.state["have"], ready[0][:2]])
            self.note_delivery(ready[0])

    def causes(self):
        return []

    def relay(self, sender, message):
        pass


class Eager(Direct):
    def relay(self, sender, message):
        if sender != self.id:
            self.send_all(message)


class Fifo(Eager):
    judged_by = "fifo-broadcast"

    def causes(self):
        return [[self.id, self.state["count"] - 1]] if self.state["count"] > 1 else []


class Causal(Eager):
    judged_by = "causal-broadcast"

    def causes(self):
        return [[node, count] for node, count in dict(self.state["have"]).items()]


class Sequenced(q.Node):
    """n1 numbers the messages."""

    judged_by = "total-order-broadcast"
    fault_model: ClassVar = {**LINKS, "crashes": "0"}

    def on_start(self):
        self.state = {"count": 0, "log": {}, "next": 0}

    def on_propose(self, value, ticket):
        self.state["count"] += 1
        message = [self.id, self.state["count"]]
        self.note_broadcast(message)
        self.on_message(1, [None, message]) if self.id == 1 else self.send(1, [None, message])
        self.reply(ticket)

    def on_message(self, sender, numbered):
        (number, message), log = numbered, self.state["log"]
        if message in log.values():
            return
        if number is None:
            number = len(log)
            self.send_all([number, message])
        log[number] = message
        while self.state["next"] in log:
            self.note_delivery(log[self.state["next"]])
            self.state["next"] += 1


class Token(q.Node):
    """A token goes round the ring once."""

    judged_by = "mutual-exclusion"
    fault_model = LINKS

    def on_start(self):
        if self.id == 1:
            self.on_message(0, "token")

    def on_message(self, sender, message):
        if not self.state:
            self.state = True
            self.note_enter()
            self.set_timer("leave", 0.01)
            self.early()

    def on_timer(self, name):
        self.note_leave()
        self.send(self.id % (len(self.peers) + 1) + 1, "token")

    def early(self):
        pass


class Hasty(Token):
    def early(self):
        self.send_all("token")


class Greatest(q.Node):
    """A register in which the greatest write wins."""

    judged_by = "convergence"
    fault_model: ClassVar = {**LINKS, "crashes": "0"}

    def on_start(self):
        self.state = {"value": [0, 0], "seen": []}
        self.note_replica(self.state["value"], [])

    def on_propose(self, value, ticket):
        write = [len(self.state["seen"]) + 1, self.id]
        self.send_all(write)
        self.on_message(self.id, write)
        self.reply(ticket)

    def on_message(self, sender, write):
        if write not in self.state["seen"]:
            self.state = {"value": self.merge(write), "seen": sorted([*self.state["seen"], write])}
            self.note_replica(self.state["value"], self.state["seen"])

    def merge(self, write):
        return max(write, self.state["value"])


class Latest(Greatest):
    def merge(self, write):
        return write


class EagerAsFifo(Eager):
    judged_by = "fifo-order"


class FifoAsCausal(Fifo):
    judged_by = "causal-order"


class CausalAsTotal(Causal):
    judged_by = "total-order"


class EagerWithLoss(Eager):
    fault_model: ClassVar = {"crash_recovers": False}


class GreatestWithLoss(Greatest):
    fault_model: ClassVar = {"crashes": "0"}

    def merge(self, write):
        """It counts the writes, so that no later write covers a lost one."""
        return [len(self.state["seen"]) + 1]


TWO = {"proposals": ["a", "b"], "anywhere": True}
CASES = [
    (Eager, Direct, "broadcast-agreement", {"proposals": ["a"], "crashes": 1}),
    (Eager, EagerWithLoss, "broadcast-agreement", {"proposals": ["a"], "crashes": 0}),
    (Fifo, EagerAsFifo, "fifo-order", {**TWO, "crashes": 0}),
    (Causal, FifoAsCausal, "causal-order", {**TWO, "crashes": 0}),
    (Sequenced, CausalAsTotal, "total-order", {**TWO, "crashes": 0}),
    (Token, Hasty, "mutual-exclusion", {"timeouts": 3, "crashes": 1}),
    (Greatest, Latest, "strong-convergence", {**TWO, "crashes": 0}),
    (Greatest, GreatestWithLoss, "convergence", {**TWO, "crashes": 0}),
]


@pytest.mark.slow
@pytest.mark.parametrize(("right", "wrong", "name", "bounds"), CASES)
def test_a_search_tells_right_from_wrong(right, wrong, name, bounds, tmp_path):
    good = q.explore(right, nodes=3, **bounds)
    assert good.ok and good.complete and good.judged[name] > 0, good
    bad = q.explore(wrong, nodes=3, save=tmp_path, **bounds)
    assert bad.properties[name] == "violated" and bad.confirmed, bad
    assert q.replay(next(tmp_path.iterdir()), protocol=wrong).check()[name].verdict == "violated"


@pytest.mark.slow
@pytest.mark.parametrize(("right", "wrong", "name"), [case[:3] for case in CASES[1:]])
def test_a_campaign_tells_right_from_wrong(right, wrong, name):
    good = q.campaign(right, sized(2, 20), events=300, nodes=3)
    assert good.ok and good.judged[name] > 0, good
    found = (q.campaign(wrong, range(seed, seed + 1), events=300, nodes=3) for seed in range(1, 100))
    assert any(name in one.properties for result in found for one in result.violations)


def test_a_debt_is_unknown_until_nothing_more_can_happen():
    with q.Cluster(Direct, nodes=3, delay=0.1) as c:
        c.propose("a", node=1)
        owed = c.check()["broadcast-agreement"]
        assert owed.verdict == "unknown" and "n1 has delivered message 1 of n1, but n2 has not" in owed.text
        with c.fork() as other:
            other.run(1)
            assert other.check().ok and other.check()["broadcast-agreement"].judged == 3
        c.pause(3)
        c.run(1)
        assert c.check()["broadcast-agreement"].verdict == "unknown"
        c.resume(3)
        c.run(1)
        c.cut(1, 3)
        c.propose("b", node=1)
        c.run(1)
        lost = c.check()["broadcast-agreement"]
        assert (lost.verdict, lost.text) == (
            "violated",
            "at the end, n1 has delivered message 2 of n1, but n3 has not",
        )
        c.crash(3)
        assert c.check().ok


def test_a_violation_shows_both_events(tmp_path):
    with q.Cluster(Hasty, nodes=2) as c:
        c.run(1)
        told = c.check().explain()
        assert told.event.says == "n2 enters the critical section"
        assert told.against.says == "n1 enters the critical section"
        c.trace.save(tmp_path / "run.svg")
    assert "leaves the critical section" in (tmp_path / "run.svg").read_text()


def test_a_class_that_notes_nothing_has_nothing_judged():
    class Silent(q.Node):
        judged_by = "causal-broadcast fifo-broadcast total-order-broadcast mutual-exclusion convergence"

        def on_propose(self, value, ticket):
            self.reply(ticket)

    with q.Cluster(Silent, nodes=2) as c:
        c.propose("a", node=1)
        result = c.check()
    assert len(result.properties) == 10 and not any(one.judged for one in result.properties)
    assert not any(q.explore(Silent, nodes=2, proposals=["a"]).judged[one.name] for one in result.properties)


def test_the_same_message_twice_is_unknown():
    class Repeats(q.Node):
        judged_by = "reliable-broadcast"

        def on_propose(self, value, ticket):
            self.note_broadcast(value)
            self.note_delivery(value)
            self.reply(ticket)

    with q.Cluster(Repeats, nodes=1) as c:
        c.propose("a")
        assert c.check().ok
        c.propose("a")
        result = c.check()
    assert result.verdict == "unknown" and "make each message different" in result["no-duplication"].text


def test_byzantine_nodes_owe_nothing_and_may_send_anything():
    class Inventor(Eager):
        def on_start(self):
            super().on_start()
            self.send(1, [self.id, 77, []])

    for honest, verdict in (Eager, "ok"), (Direct, "violated"):
        with q.Cluster(honest, nodes=4, byzantine={4: Inventor}) as c:
            c.run(1)
            result = c.check()
        assert (result["no-creation"].verdict, result["broadcast-agreement"].verdict) == ("ok", verdict)
