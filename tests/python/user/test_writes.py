"""What waits for a custom protocol's writes, and where a crash can fall between them."""

from typing import ClassVar

import pytest
import quorate as q
from verdict_support import finds_nothing


class DurableSet(q.Node):
    judged_by = "convergence"
    fault_model: ClassVar = {"links": "reliable"}

    def on_start(self):
        self.added = self.stored or []
        self.show()

    def show(self):
        self.note_replica(sorted(self.added), [len(self.added)])

    def on_propose(self, value, ticket):
        self.added.append(value)
        self.persist(self.added)
        self.show()
        self.reply(ticket)


class ShowsFirst(DurableSet):
    def on_propose(self, value, ticket):
        self.added.append(value)
        self.show()
        self.persist(self.added)
        self.reply(ticket)


class NeverWrites(DurableSet):
    def persist(self, value):
        pass


def crashed_between_proposals(protocol):
    with q.Cluster(protocol, nodes=1, seed=1) as c:
        c.apply(q.Plan().at(0.1, "propose", node=1, value="a").at(0.100001, "crash", node=1, disk="lost"))
        c.run(0.2)
        c.restart(1)
        c.propose("b")
        return c.check()["strong-convergence"].verdict


@pytest.mark.parametrize(
    ("protocol", "wrong"), [(DurableSet, False), (ShowsFirst, True), (NeverWrites, True)]
)
def test_a_replica_value_waits_for_the_write_before_it(protocol, wrong):
    result = q.explore(protocol, nodes=1, proposals=["a", "b"], crashes=1, jobs=1)
    assert (result.properties["strong-convergence"] == "violated") == wrong, str(result)
    assert not wrong or result.confirmed
    assert (crashed_between_proposals(protocol) == "violated") == wrong


class Sequencer(q.Node):
    """n1 numbers the messages, and stores the count."""

    judged_by = "total-order-broadcast"
    fault_model: ClassVar = {"links": "reliable fifo"}
    at_once = False

    def on_start(self):
        self.count = self.stored or 0

    def on_propose(self, value, ticket):
        if self.id != 1:
            return self.refuse(ticket, 1)
        self.count += 1
        self.persist(self.count)
        message = [self.count, value if self.at_once else ""]
        self.note_broadcast(message)
        self.send_all(message, at_once=self.at_once)
        self.note_delivery(message)
        return self.reply(ticket)

    def on_message(self, sender, message):
        self.note_delivery(message)


class EagerSequencer(Sequencer):
    judged_by = "reliable-broadcast"
    at_once = True


def test_a_broadcast_that_a_crash_undoes_may_be_made_again():
    result = q.explore(Sequencer, nodes=2, proposals=["a", "b"], anywhere=True, crashes=1, jobs=1)
    assert set(result.properties.values()) == {"ok"}, str(result)


def test_a_message_at_once_does_not_overtake_the_note_of_its_broadcast():
    result = q.explore(EagerSequencer, nodes=2, proposals=["a", "b"], anywhere=True, crashes=1, jobs=1)
    assert result.properties["no-creation"] == "ok", str(result)
    with q.Cluster(EagerSequencer, nodes=2, seed=1, sync="100ms") as c:
        c.propose("a")
        assert c.check()["no-creation"].verdict == "ok"


class TwoWrites(q.Node):
    judged_by = ""

    def on_start(self):
        self.epoch, self.data = self.stored or [0, 0]
        assert self.epoch == self.data, "the epoch is on disk without its data"

    def advance(self):
        self.epoch += 1
        self.persist([self.epoch, self.data])
        self.data += 1
        self.persist([self.epoch, self.data])

    def on_propose(self, value, ticket):
        self.advance()
        self.reply(ticket)


class Split(TwoWrites):
    fault_model: ClassVar = {"atomic_writes": False}


class SplitAtStart(Split):
    def on_start(self):
        super().on_start()
        if self.how == "format":
            self.advance()

    def on_propose(self, value, ticket):
        self.reply(ticket)


class Tells(q.Node):
    """n1 writes 1, 2 and 3, and tells n2 after each write. n2 returns the number."""

    judged_by = ""
    fault_model: ClassVar = {"atomic_writes": False}
    ahead = 0

    def on_start(self):
        self.written = self.stored or 0

    def on_propose(self, value, ticket):
        while self.id == 1 and self.written < 3:
            self.written += 1
            self.persist(self.written)
            self.send_all(self.written + self.ahead)
        self.reply(ticket)

    def on_message(self, sender, message):
        if self.id == 2:
            self.send(1, message)
        else:
            assert min(message, 3) <= self.written, "a peer knows more than the disk"


class TellsAhead(Tells):
    ahead = 1


def test_the_model_checker_names_its_assumption_of_atomic_writes():
    result = q.explore(TwoWrites, nodes=1, proposals=["a"], crashes=1, jobs=1)
    assert finds_nothing(result)
    assert "atomic_writes" in str(result) and any("atomic_writes" in line for line in result.never)
    assert "atomic_writes" not in str(q.explore(TwoWrites, nodes=1, proposals=["a"], jobs=1))
    assert "atomic_writes" not in str(q.explore(DurableSet, nodes=1, proposals=["a"], crashes=1, jobs=1))


@pytest.mark.parametrize(("protocol", "nodes"), [(Split, 1), (SplitAtStart, 2), (TellsAhead, 2)])
def test_the_model_checker_crashes_a_node_between_two_writes(protocol, nodes):
    result = q.explore(protocol, nodes=nodes, proposals=["a"], crashes=1, jobs=1)
    assert result.properties["no-exception"] == "violated" and result.confirmed, str(result)
    assert "crashes before its write number" in str(result)


def test_a_message_waits_for_each_split_write_before_it():
    result = q.explore(Tells, nodes=2, proposals=["a"], crashes=1, jobs=1)
    assert finds_nothing(result) and "atomic_writes" not in str(result), str(result)


def test_a_scripted_crash_falls_between_two_writes():
    with q.Cluster(Tells, nodes=2, seed=1) as c:
        c.apply(
            q.Plan().at(0, "crash", node=1, on="stored", disk="lost").at(0.1, "propose", node=1, value="a")
        )
        c.run(0.2)
        assert c.node(2).received == 1
        c.restart(1)
        assert c.node(1).last == 1


def test_a_campaign_crashes_a_node_between_two_writes():
    assert q.campaign(Split, 10, jobs=1, events=1, fail_fast=True).properties["no-exception"]
    assert q.campaign(TwoWrites, 10, jobs=1, events=1).ok


def test_atomic_writes_is_true_or_false():
    class Wrong(TwoWrites):
        fault_model: ClassVar = {"atomic_writes": "sometimes"}

    with pytest.raises(q.QuorateError, match="atomic_writes"):
        q.Cluster(Wrong)
