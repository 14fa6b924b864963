"""A note that waits for a write counts exactly if the node finds that write after its crash."""

import pytest
import quorate as q


class Log(q.Node):
    """Writes each message, and then notes its broadcast. After a restart, it delivers what it has written."""

    judged_by, padding = "reliable-broadcast", 0

    def on_start(self):
        self.log = self.stored[0] if self.stored else []
        for message in self.log:
            self.note_delivery(message)

    def on_propose(self, value, ticket):
        for _ in range(2):
            self.log.append([self.id, len(self.log), value])
            self.persist([self.log, "x" * self.padding])
            self.send_all(self.log[-1])
            self.note_broadcast(self.log[-1])
            self.note_delivery(self.log[-1])
        self.reply(ticket)

    def on_message(self, sender, message):
        self.note_delivery(message)


def counts(kind, seed, wait, **crash):
    """The broadcasts in the trace, and the messages on the disk."""
    with q.Cluster(kind, nodes=2, seed=seed) as c:
        c.propose_later("a", node=1)
        c.propose_later("b", node=1)
        c.run(wait)
        c.crash(1, **crash)
        c.run(0.1)
        c.restart(1)
        c.run(0.1)
        kinds = [event.kind for event in c.trace]
        assert "app-broadcast" not in kinds[kinds.index("crash") :]
        return kinds.count("app-broadcast"), len(c.node(1).log)


@pytest.mark.parametrize("atomic", [True, False])
@pytest.mark.parametrize("padding", [0, pytest.param(5000, marks=pytest.mark.slow)])
def test_the_trace_has_the_notes_of_the_writes_that_survive(atomic, padding):
    kind = type("Log", (Log,), {"padding": padding, "fault_model": {"atomic_writes": atomic}})
    found = set()
    for disk in ("kept", "unsynced", "lost"):
        for seed in range(1, 13):
            noted, written = counts(kind, seed, seed % 4 * 0.0003, disk=disk)
            assert noted == written, (disk, seed)
            found.add((disk, written))
    assert {("lost", 0), ("unsynced", 0), ("unsynced", 2)} <= found or not atomic


@pytest.mark.parametrize("effect", range(5))
def test_a_crash_between_the_effects_of_a_durable_write_keeps_their_notes(effect):
    assert counts(Log, 1, 0.00001, effect=effect) == (2, 2)


class Invents(Log):
    def on_start(self):
        super().on_start()
        if self.log:
            self.note_delivery("never broadcast")


@pytest.mark.parametrize("atomic", [True, False])
@pytest.mark.parametrize(("kind", "creates"), [(Log, False), (Invents, True)])
def test_model_checking_counts_a_broadcast_whose_write_survives(kind, creates, atomic):
    kind = type("Log", (kind,), {"fault_model": {"atomic_writes": atomic}})
    found = q.explore(kind, nodes=2, proposals=["a"], crashes=1, links="reliable")
    assert (found.properties["no-creation"] == "violated") == creates
    assert "not-confirmed" not in [one.kind for one in found.caveats]
