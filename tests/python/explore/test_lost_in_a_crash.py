"""A reliable link promises delivery only between running nodes (Cachin et al., perfect links)."""

from typing import ClassVar

import pytest
import quorate as q


class Broadcast(q.Node):
    judged_by, relays = "reliable-broadcast", False
    fault_model: ClassVar = {"links": "reliable"}

    def on_start(self):
        self.seen, self.count = [], 0

    def on_propose(self, value, ticket):
        self.count += 1
        self.note_broadcast([self.id, self.count])
        self.on_message(self.id, [self.id, self.count])
        self.reply(ticket)

    def on_message(self, sender, message):
        if message not in self.seen:
            self.seen.append(message)
            self.note_delivery(message)
            if self.relays or sender == self.id:
                self.send_all(message)


def is_broken(c):
    return "assumption-broken" in [one.kind for one in c.check().caveats]


@pytest.mark.parametrize("links", ["reliable", "reliable fifo"])
def test_a_counterexample_keeps_the_assumptions_and_its_test_passes_on_the_fix(monkeypatch, links):
    monkeypatch.setattr(Broadcast, "fault_model", {"links": links, "crash_recovers": False})
    c = q.replay(q.explore(Broadcast, proposals=["a"], crashes=1).violations[0].run)
    assert c.check()["broadcast-agreement"].verdict == "violated" and not is_broken(c)
    assert "n1 crashes" in str(c.check().explain()).partition("the steps:")[2]
    script = {"__name__": "exported"}
    exec(q.PlaySession(c).script(regression=True), script)
    with pytest.raises(AssertionError, match="broadcast-agreement"):
        script["test_regression"]()
    monkeypatch.setattr(Broadcast, "relays", True)
    script["test_regression"]()


@pytest.mark.parametrize(
    ("story", "broken"),
    [
        ("send", True),
        ("send crash:1", False),
        ("send crash:2", False),
        ("send crash:3", True),
        ("send crash:1 restart:1", False),
        ("crash:2 send restart:2", False),
        ("crash:1 restart:1 send", True),
        ("crash:2 restart:2 send", True),
    ],
)
def test_only_a_crash_of_either_end_excuses_a_loss(story, broken):
    with q.Cluster(Broadcast, nodes=3) as c:
        c.hold()
        for word in story.split():
            verb, _, node = word.partition(":")
            getattr(c, verb)(int(node)) if node else c.propose("a", node=1)
            c.run("10ms")
        c.lose(link=[1, 2], like="[1, 1]")
        assert is_broken(c) == broken
        c.duplicate(0.5)
        c.run("10ms")
        assert is_broken(c)
