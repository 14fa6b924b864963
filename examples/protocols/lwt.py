"""The lightweight transactions of Cassandra and ScyllaDB, on one row.

Ellis, "Lightweight transactions in Cassandra 2.0", 2013, after Lamport, "Paxos Made Simple", 2001.

Paxos chooses one update after another, and reuses its state for each. The row is stored apart from that
state. A coordinator prepares a ballot, reads the row from a quorum, has its update accepted, and lets the
replicas learn it. Before it reads, it makes sure that a quorum has learned the previous update.
"""

from collections.abc import Iterable
from typing import Any, ClassVar

import quorate as q

Update = list[Any]  # a timestamp and a value; the row is the update with the latest timestamp
NO_UPDATE: Update = [0, None]
BLANK = [0, NO_UPDATE]  # each cell of the Paxos state is a ballot and an update
CELLS = ("promised", "accepted", "learned")
NODES_MAX = 1000
QUEUE_MAX = 4
TIMEOUT, TIMEOUT_MAX = 0.05, 0.2
TIME_TO_LIVE = 1.0


def latest(pairs: Iterable[list[Any]]) -> list[Any]:
    return max(pairs, key=lambda pair: pair[0])


class Lwt(q.Node):
    fault_model: ClassVar = {"late_timers": True, "time_scale": "150ms"}

    def on_start(self) -> None:
        self.everyone = sorted([self.id, *self.peers])
        self.majority = len(self.everyone) // 2 + 1
        self.paxos, self.row, self.microseconds = self.stored or [dict.fromkeys(CELLS, BLANK), NO_UPDATE, 0]
        self.queue: list[tuple[str, Any, Any, int]] = []  # kind, expected value, new value and ticket
        self.phase, self.ballot = "idle", 0
        self.timeout = TIMEOUT
        self.chosen = 0  # the last ballot that this coordinator got accepted
        self.learners: set[int] = set()

    def save(self) -> None:
        self.persist([self.paxos, self.row, self.microseconds])

    def on_message(self, sender: int, message: Any) -> None:
        kind, *fields = message
        getattr(self, f"on_{kind}")(sender, *fields)

    # The replica.

    def store(self, cell: str, ballot: int, update: Update = NO_UPDATE) -> None:
        self.paxos[cell] = [ballot, update]

    def promise(self, sender: int, ballot: int) -> bool:
        promised, _ = self.paxos["promised"]
        if ballot < promised:
            self.send(sender, ["rejected", promised])
            return False
        self.store("promised", ballot)
        return True

    def on_prepare(self, sender: int, ballot: int) -> None:
        if self.promise(sender, ballot):
            self.save()
            self.send(sender, ["promised", ballot, self.paxos])

    def on_query(self, sender: int, ballot: int) -> None:
        self.send(sender, ["row", ballot, self.row])

    def on_accept(self, sender: int, ballot: int, update: Update) -> None:
        if self.promise(sender, ballot):
            self.store("accepted", ballot, update)
            self.save()
            self.send(sender, ["accepted", ballot])

    def on_learn(self, sender: int, ballot: int, update: Update) -> None:
        self.learn(ballot, update)
        self.send(sender, ["learned", ballot])

    def on_repair(self, sender: int, ballot: int, chosen: int, update: Update) -> None:
        self.learn(chosen, update)
        self.send(sender, ["repaired", ballot])

    def learn(self, ballot: int, update: Update) -> None:
        self.row = latest([self.row, update])
        if ballot > self.paxos["learned"][0]:
            self.store("learned", ballot, update)
        self.save()

    def on_prune(self, sender: int, ballot: int) -> None:
        """Every replica has learned this update, so no repair will need it."""
        if self.paxos["learned"][0] == ballot:
            self.paxos["learned"] = [ballot, NO_UPDATE]
            self.save()

    # The coordinator runs one operation at a time.

    def on_read(self, ticket: int) -> None:
        self.enqueue("read", None, None, ticket)

    def on_write(self, value: str | bytes, ticket: int) -> None:
        self.enqueue("write", None, value, ticket)

    def on_cas(self, expected: str | bytes | None, value: str | bytes, ticket: int) -> None:
        self.enqueue("cas", expected, value, ticket)

    def enqueue(self, kind: str, expected: Any, value: Any, ticket: int) -> None:
        if len(self.queue) == QUEUE_MAX:
            self.fail(ticket, "busy")
            return
        self.queue.append((kind, expected, value, ticket))
        if self.phase == "idle":
            self.prepare()

    def prepare(self) -> None:
        self.microseconds = max(self.microseconds + 1, int(self.wall * 1e6))
        self.save()
        self.ballot = self.microseconds * NODES_MAX + self.id
        self.own_update = False
        self.enter("prepare")

    def enter(self, phase: str, *fields: Any, only: list[int] | None = None) -> None:
        """Starts a phase that needs the answers of a majority, or of all replicas in `only`."""
        self.phase = phase
        self.needed = len(only) if only else self.majority
        self.answers: dict[int, Any] = {}
        for replica in only or self.everyone:
            self.send(replica, [phase, self.ballot, *fields])
        self.set_timer("retry", self.timeout * self.random.uniform(1, 2))

    def completes(self, phase: str, sender: int, ballot: int, answer: Any = None) -> bool:
        """Records an answer, and says whether the phase now has enough answers."""
        if (phase, ballot) != (self.phase, self.ballot):
            return False
        self.answers[sender] = answer
        return len(self.answers) == self.needed

    def on_rejected(self, sender: int, promised: int) -> None:
        self.microseconds = max(self.microseconds, promised // NODES_MAX)

    def on_promised(self, sender: int, ballot: int, paxos: dict[str, Any]) -> None:
        if not self.completes("prepare", sender, ballot, paxos):
            return
        accepted, unfinished = latest(cells["accepted"] for cells in self.answers.values())
        learned, update = latest(cells["learned"] for cells in self.answers.values())
        lagging = [replica for replica, cells in self.answers.items() if cells["learned"][0] < learned]
        if accepted > learned and unfinished != NO_UPDATE:
            self.update = unfinished
            self.enter("accept", self.update)
        elif lagging:
            self.repair(lagging, learned, update)
        else:
            self.enter("query")

    def repair(self, lagging: list[int], chosen: int, update: Update) -> None:
        self.enter("repair", chosen, update, only=lagging)

    def on_repaired(self, sender: int, ballot: int) -> None:
        if self.completes("repair", sender, ballot):
            self.enter("query")

    def on_row(self, sender: int, ballot: int, row: Update) -> None:
        if not self.completes("query", sender, ballot, row):
            return
        _, current = latest(self.answers.values())
        kind, expected, value, _ = self.queue[0]
        swaps = kind == "cas" and current == expected
        self.result = {"read": current, "write": None, "cas": swaps}[kind]
        self.update = [ballot, value] if kind == "write" or swaps else NO_UPDATE
        self.own_update = True
        self.enter("accept", self.update)

    def on_accepted(self, sender: int, ballot: int) -> None:
        if self.completes("accept", sender, ballot):
            self.chosen, self.learners = ballot, set()
            self.enter("learn", self.update)

    def on_learned(self, sender: int, ballot: int) -> None:
        if ballot == self.chosen:
            self.learners.add(sender)
            if len(self.learners) == len(self.everyone):
                for replica in self.everyone:
                    self.send(replica, ["prune", ballot])
        if self.completes("learn", sender, ballot):
            if self.own_update:
                *_, ticket = self.queue.pop(0)
                self.reply(ticket, self.result)
                self.timeout = TIMEOUT
            self.next_round()

    def on_timer(self, name: str) -> None:
        if self.own_update and self.update != NO_UPDATE:
            del self.queue[0]  # the outcome is unknown, and a retry could write twice
        self.timeout = min(2 * self.timeout, TIMEOUT_MAX)  # lets a competing coordinator finish
        self.next_round()

    def next_round(self) -> None:
        if self.queue:
            self.prepare()
        else:
            self.phase = "idle"
            self.clear_timer("retry")


class PrunesPromise(Lwt):
    """Bug: pruning also deletes the promise.

    An older ballot is then accepted, and conflicting updates succeed.

    https://github.com/scylladb/scylladb/issues/6154
    """

    def on_prune(self, sender: int, ballot: int) -> None:
        for cell in CELLS:
            if self.paxos[cell][0] <= ballot:
                self.paxos[cell] = BLANK
        self.save()


class StateExpires(Lwt):
    """Bug: each cell of the Paxos state expires some time after it was written: here after a second.

    A quorum forgets a chosen update, and conflicting updates both take effect.

    https://github.com/scylladb/scylladb/issues/6149
    """

    def on_start(self) -> None:
        super().on_start()
        for cell in CELLS:
            if self.paxos[cell] != BLANK:
                self.set_timer(cell, TIME_TO_LIVE)

    def store(self, cell: str, ballot: int, update: Update = NO_UPDATE) -> None:
        super().store(cell, ballot, update)
        self.set_timer(cell, TIME_TO_LIVE)

    def on_timer(self, name: str) -> None:
        if name in CELLS:
            self.paxos[name] = BLANK
            self.save()
        else:
            super().on_timer(name)


class RepairsOneReplica(Lwt):
    """Bug: a repair waits for only one replica. With five nodes, a quorum may then read a stale row.

    https://github.com/scylladb/scylladb/issues/24630
    """

    def repair(self, lagging: list[int], chosen: int, update: Update) -> None:
        super().repair(lagging, chosen, update)
        self.needed = 1
