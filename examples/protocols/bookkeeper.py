"""BookKeeper (Junqueira, Kelly and Reed 2013): a log of ledgers, each with one writer.

Every node is a bookie, which stores entries, and a client. n1 also keeps the metadata. A client that hears no
writer recovers the open ledger: it fences the bookies, reads and rewrites the entries after the LAC (the last
add confirmed), and closes the ledger. Then it writes the next ledger.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any, ClassVar

from messages import Process

METADATA_STORE, FIRST_WRITER = 1, 2
LEDGER_SIZE = 100_000  # the positions that `decide` reserves for each ledger


@dataclass
class Bookie:
    entries: dict[int, dict[int, Any]]  # by ledger and entry
    lacs: dict[int, int]
    fenced: set[int]


@dataclass
class Metadata:
    ends: list[int]  # the last entry of each closed ledger; the next ledger is open
    version: int


@dataclass
class PendingAdd:
    value: Any
    ticket: int
    acks: set[int] = field(default_factory=set)


@dataclass
class Writer:
    ledger: int
    lac: int = 0
    pending: dict[int, PendingAdd] = field(default_factory=dict)


class Phase(Enum):
    FENCE = auto()
    READ = auto()
    WRITE = auto()
    CLOSE = auto()


@dataclass
class Recovery:
    ledger: int
    version: int
    phase: Phase = Phase.FENCE
    last: int = 0  # the last entry that an ack quorum is known to have
    heard: set[int] = field(default_factory=set)

    def awaits(self, phase: Phase, ledger: int, entry: int) -> bool:
        return (phase, ledger, entry) == (self.phase, self.ledger, self.last + 1)


def no_truncation(nodes: Mapping[int, BookKeeper]) -> bool:
    """A closed ledger has every entry that its writer has confirmed."""
    ends = nodes[METADATA_STORE].metadata.ends
    writers = [node.writer for node in nodes.values() if node.writer]
    return all(writer.lac <= ends[writer.ledger] for writer in writers if writer.ledger < len(ends))


class BookKeeper(Process):
    fault_model: ClassVar = {"never_fail": [METADATA_STORE]}
    invariants: ClassVar = [no_truncation]

    def on_start(self) -> None:
        entries, lacs, fenced, ends, version, starts = self.stored or ({}, {}, [], [], 0, 0)
        self.bookie = Bookie(entries, lacs, set(fenced))
        self.metadata = Metadata(ends, version)
        self.starts, self.attempts = starts + 1, 0  # together they identify an attempt to take over
        self.newest, self.owner = 0, FIRST_WRITER  # the newest known ledger, and its writer
        self.writer = Writer(0) if self.id == FIRST_WRITER and not starts else None
        self.recovery: Recovery | None = None
        self.save()
        self.reset_timer()

    def save(self) -> None:
        bookie = [self.bookie.entries, self.bookie.lacs, sorted(self.bookie.fenced)]
        self.persist([*bookie, self.metadata.ends, self.metadata.version, self.starts])

    def reset_timer(self) -> None:
        self.set_timer("tick", 0.05 if self.writer else self.random.uniform(0.2, 0.4))

    def on_timer(self, name: str) -> None:
        if self.writer:
            self.tell_each(self.peers, "alive", ledger=self.writer.ledger)
            for entry in self.writer.pending:
                self.send_add(self.writer, entry)
        else:
            self.take_over()
        self.reset_timer()

    def on_alive(self, sender: int, ledger: int) -> None:
        if ledger >= self.newest:
            self.newest, self.owner = ledger, sender
            if self.writer and self.writer.ledger < ledger:
                self.writer = None
            self.reset_timer()

    def on_added(self, sender: int, ledger: int, entry: int) -> None:
        if self.writer and self.writer.ledger == ledger and entry in self.writer.pending:
            self.writer.pending[entry].acks.add(sender)
            self.confirm(self.writer)
        elif self.recovery and self.recovery.awaits(Phase.WRITE, ledger, entry):
            self.count_rewrite(self.recovery, sender)

    # The metadata store

    def on_take_over(self, sender: int, attempt: list[int]) -> None:
        self.metadata.version += 1
        self.save()
        ledger = len(self.metadata.ends)
        self.tell(sender, "recover", attempt=attempt, ledger=ledger, version=self.metadata.version)

    def on_close(self, sender: int, ledger: int, version: int, last: int) -> None:
        if ledger == len(self.metadata.ends) and version == self.metadata.version:
            self.metadata.ends.append(last)
            self.save()
            self.tell(sender, "opened", ledger=ledger + 1, version=version)

    # A bookie

    def on_add(self, sender: int, ledger: int, entry: int, value: Any, lac: int, recovery: bool) -> None:
        if ledger in self.bookie.fenced and not recovery:
            self.tell(sender, "fenced", ledger=ledger)
            return
        self.bookie.entries.setdefault(ledger, {})[entry] = value
        self.bookie.lacs[ledger] = max(lac, self.bookie.lacs.get(ledger, 0))
        self.save()
        self.tell(sender, "added", ledger=ledger, entry=entry)

    def fence(self, ledger: int) -> None:
        if ledger not in self.bookie.fenced:
            self.bookie.fenced.add(ledger)
            self.save()

    def on_read_lac(self, sender: int, ledger: int) -> None:
        self.fence(ledger)
        self.tell(sender, "lac", ledger=ledger, lac=self.bookie.lacs.get(ledger, 0))

    def on_read_entry(self, sender: int, ledger: int, entry: int, fence: bool) -> None:
        if fence:
            self.fence(ledger)
        value = self.bookie.entries.get(ledger, {}).get(entry)
        self.tell(sender, "entry", ledger=ledger, entry=entry, value=value)

    # The writer

    def on_propose(self, value: Any, ticket: int) -> None:
        if not self.writer:
            self.refuse(ticket, self.owner if self.owner != self.id else None)
            return
        entry = self.writer.lac + len(self.writer.pending) + 1
        self.writer.pending[entry] = PendingAdd(value, ticket)
        self.send_add(self.writer, entry)

    def send_add(self, writer: Writer, entry: int) -> None:
        add = writer.pending[entry]
        missing = [bookie for bookie in self.everyone if bookie not in add.acks]
        self.tell_each(
            missing, "add", ledger=writer.ledger, entry=entry, value=add.value, lac=writer.lac, recovery=False
        )

    def confirm(self, writer: Writer) -> None:
        while writer.pending and len(writer.pending[writer.lac + 1].acks) >= self.majority:
            writer.lac += 1
            add = writer.pending.pop(writer.lac)
            self.decide(writer.ledger * LEDGER_SIZE + writer.lac, add.value)
            self.reply(add.ticket)

    def on_fenced(self, sender: int, ledger: int) -> None:
        if self.writer and self.writer.ledger == ledger:
            self.writer = None
            self.become("follower")
            self.reset_timer()

    # Recovery

    def meets_every_ack_quorum(self, bookies: set[int]) -> bool:
        return len(bookies) > len(self.everyone) - self.majority

    def take_over(self) -> None:
        self.attempts += 1
        self.recovery = None
        self.tell(METADATA_STORE, "take_over", attempt=[self.starts, self.attempts])

    def on_recover(self, sender: int, attempt: list[int], ledger: int, version: int) -> None:
        if attempt == [self.starts, self.attempts] and not self.recovery and not self.writer:
            self.recovery = Recovery(ledger, version)
            self.tell_each(self.everyone, "read_lac", ledger=ledger)

    def on_lac(self, sender: int, ledger: int, lac: int) -> None:
        recovery = self.recovery
        if recovery and recovery.phase is Phase.FENCE and recovery.ledger == ledger:
            recovery.heard.add(sender)
            recovery.last = max(recovery.last, lac)
            if self.meets_every_ack_quorum(recovery.heard):
                self.read_next(recovery)

    def read_next(self, recovery: Recovery) -> None:
        recovery.phase, recovery.heard = Phase.READ, set()
        self.send_read(recovery.ledger, recovery.last + 1)
        self.reset_timer()

    def send_read(self, ledger: int, entry: int) -> None:
        self.tell_each(self.everyone, "read_entry", ledger=ledger, entry=entry, fence=True)

    def on_entry(self, sender: int, ledger: int, entry: int, value: Any) -> None:
        recovery = self.recovery
        if not recovery or not recovery.awaits(Phase.READ, ledger, entry):
            return
        if value is not None:
            recovery.phase, recovery.heard = Phase.WRITE, set()
            self.tell_each(
                self.everyone, "add", ledger=ledger, entry=entry, value=value, lac=entry - 1, recovery=True
            )
            return
        recovery.heard.add(sender)
        if self.is_unconfirmed(denials=recovery.heard):
            recovery.phase = Phase.CLOSE
            self.tell(METADATA_STORE, "close", ledger=ledger, version=recovery.version, last=recovery.last)

    def is_unconfirmed(self, denials: set[int]) -> bool:
        """Whether the writer cannot have confirmed an entry that these bookies lack."""
        return self.meets_every_ack_quorum(denials)

    def count_rewrite(self, recovery: Recovery, bookie: int) -> None:
        recovery.heard.add(bookie)
        if len(recovery.heard) >= self.majority:
            recovery.last += 1
            self.read_next(recovery)

    def on_opened(self, sender: int, ledger: int, version: int) -> None:
        if self.recovery and self.recovery.version == version:
            self.recovery, self.writer, self.newest = None, Writer(ledger), ledger
            self.attempts += 1
            self.become("leader", term=ledger)
            self.reset_timer()


class UnfencedReads(BookKeeper):
    """Bug: only the read of the LAC fences, so a bookie can deny an entry and then accept it."""

    def send_read(self, ledger: int, entry: int) -> None:
        self.tell_each(self.everyone, "read_entry", ledger=ledger, entry=entry, fence=False)


class OneDenial(BookKeeper):
    """Bug: the first bookie that lacks an entry ends the ledger."""

    def is_unconfirmed(self, denials: set[int]) -> bool:
        return True
