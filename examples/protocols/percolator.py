"""Percolator: transactions with snapshot isolation, coordinated by their clients.

Peng and Dabek, "Large-scale Incremental Processing Using Distributed Transactions and Notifications", OSDI
2010, section 2.2. As in TiKV, prewrites are parallel, and a rollback leaves a record.

n1 and n2 each store one account, and n1 is also the timestamp oracle. They stand for replicated services, so
they never fail. Any node coordinates transactions. Each reads both accounts, and moves 1 between them.
A transaction is named by its start timestamp, and commits when its primary account commits.
"""

from collections.abc import Mapping
from typing import Any, ClassVar

import quorate as q

ORACLE = 1
ACCOUNTS = (1, 2)
ROLLED_BACK = 0  # in place of a commit timestamp
RETRIES = 2
QUEUE_MAX = 4


def other_account(account: int) -> int:
    return sum(ACCOUNTS) - account


def snapshots_balance(nodes: Mapping[int, Percolator]) -> bool:
    return all(sum(node.snapshot.values()) == 0 for node in nodes.values())


class Percolator(q.Node):
    judged_by = ""
    fault_model: ClassVar = {"never_fail": list(ACCOUNTS), "late_timers": True}
    invariants: ClassVar = [snapshots_balance]

    def on_start(self) -> None:
        self.timestamp = 0
        self.versions = [(0, 0)]  # commit timestamp and balance, the oldest first
        self.lock: dict[str, int] = {}
        self.outcomes: dict[int, int] = {}  # the commit timestamp of each finished transaction

        self.starts = (self.stored or 0) + 1
        self.persist(self.starts)
        self.primary = ACCOUNTS[(self.id - 1) % 2]
        self.tickets: list[int] = []
        self.phase, self.round, self.start = "idle", 0, 0
        self.snapshot: dict[int, int] = {}

    def on_message(self, sender: int, message: Any) -> None:
        kind, *fields = message
        getattr(self, f"on_{kind}")(sender, *fields)

    # The oracle and the accounts. An answer repeats the tag of its request.

    def on_get_timestamp(self, sender: int, tag: list[int]) -> None:
        self.timestamp += 1
        self.send(sender, ["timestamp", tag, self.timestamp])

    def on_get(self, sender: int, tag: list[int], start: int) -> None:
        if self.lock and self.lock["start"] < start:
            self.send(sender, ["locked", tag, self.lock["start"], self.lock["primary"]])
        else:
            balance = next(balance for commit, balance in reversed(self.versions) if commit < start)
            self.send(sender, ["balance", tag, balance])

    def on_prewrite(self, sender: int, tag: list[int], start: int, primary: int, balance: int) -> None:
        last_commit, _ = self.versions[-1]
        if not self.lock and last_commit < start and start not in self.outcomes:
            self.lock = {"start": start, "primary": primary, "balance": balance}
        self.send(sender, ["prewritten", tag, self.locked_by(start)])

    def on_commit(self, sender: int, tag: list[int], start: int, commit: int) -> None:
        self.on_resolve(sender, start, commit)
        self.send(sender, ["outcome", start, self.outcomes.get(start, ROLLED_BACK)])

    def on_cleanup(self, sender: int, start: int) -> None:
        self.on_resolve(sender, start, ROLLED_BACK)
        self.send(sender, ["outcome", start, self.outcomes.get(start, ROLLED_BACK)])

    def on_resolve(self, sender: int, start: int, commit: int) -> None:
        if start in self.outcomes:
            return
        if commit == ROLLED_BACK:
            self.roll_back(start)
        elif self.locked_by(start):
            self.versions.append((commit, self.lock["balance"]))
            self.outcomes[start] = commit
            self.lock = {}

    def roll_back(self, start: int) -> None:
        self.outcomes[start] = ROLLED_BACK
        if self.locked_by(start):
            self.lock = {}

    def locked_by(self, start: int) -> bool:
        return self.lock.get("start") == start

    # The coordinator runs one transaction at a time.

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        if len(self.tickets) == QUEUE_MAX:
            self.fail(ticket, "busy")
            return
        self.tickets.append(ticket)
        if self.phase == "idle":
            self.enter("get_timestamp", {ORACLE: []})

    def enter(self, phase: str, requests: dict[int, list[int]]) -> None:
        self.phase, self.unanswered, self.retries = phase, requests, 0
        self.round += 1
        self.balances: dict[int, int] = {}
        self.ask()

    def ask(self) -> None:
        for node in self.receivers():
            self.send(node, [self.phase, [self.starts, self.round], *self.unanswered[node]])
        self.set_timer("retry", self.random.uniform(0.05, 0.1))

    def receivers(self) -> list[int]:
        return sorted(self.unanswered)

    def awaits(self, sender: int, tag: list[int]) -> bool:
        return tag == [self.starts, self.round] and sender in self.unanswered

    def on_timestamp(self, sender: int, tag: list[int], timestamp: int) -> None:
        if not self.awaits(sender, tag):
            return
        if self.start:
            self.enter("commit", {self.primary: [self.start, timestamp]})
        else:
            self.start = timestamp
            self.enter("get", {account: [self.start] for account in ACCOUNTS})

    def on_locked(self, sender: int, tag: list[int], start: int, primary: int) -> None:
        if self.awaits(sender, tag) and self.retries:  # after a timeout, the owner is presumed dead
            self.send(primary, ["cleanup", start])

    def on_balance(self, sender: int, tag: list[int], balance: int) -> None:
        if not self.awaits(sender, tag):
            return
        del self.unanswered[sender]
        self.balances[sender] = balance
        if not self.unanswered:
            self.snapshot = self.balances
            change = {self.primary: -1, other_account(self.primary): 1}
            writes = {n: [self.start, self.primary, self.snapshot[n] + change[n]] for n in ACCOUNTS}
            self.enter("prewrite", writes)

    def on_prewritten(self, sender: int, tag: list[int], locked: bool) -> None:
        if not self.awaits(sender, tag):
            return
        del self.unanswered[sender]
        if not locked:
            self.give_up()
        elif not self.unanswered:
            self.enter("get_timestamp", {ORACLE: []})

    def on_outcome(self, primary: int, start: int, commit: int) -> None:
        self.send(other_account(primary), ["resolve", start, commit])
        if start != self.start:
            return
        if commit == ROLLED_BACK:
            self.fail(self.tickets[0], "rolled back")
        else:
            self.reply(self.tickets[0])
        self.next_transaction()

    def on_timer(self, name: str) -> None:
        if self.retries == RETRIES:
            self.give_up()
        else:
            self.retries += 1
            self.ask()

    def give_up(self) -> None:
        if self.start and self.phase != "get":
            self.clean_up()
        if self.phase != "commit":  # a commit without an answer may have succeeded
            self.fail(self.tickets[0], "aborted")
        self.next_transaction()

    def clean_up(self) -> None:
        self.send(self.primary, ["cleanup", self.start])

    def next_transaction(self) -> None:
        del self.tickets[0]
        self.phase, self.start, self.unanswered = "idle", 0, {}
        self.clear_timer("retry")
        if self.tickets:
            self.enter("get_timestamp", {ORACLE: []})


class ForgetsEarlyRollback(Percolator):
    """Bug: a rollback that finds no lock leaves no record, so a late prewrite succeeds.

    Half a transfer commits.

    https://github.com/tikv/tikv/issues/1649; for parallel prewrites, https://github.com/pingcap/tla-plus/pull/15
    """

    def roll_back(self, start: int) -> None:
        if self.locked_by(start):
            super().roll_back(start)


class LocksAgain(Percolator):
    """Bug: as in the paper, the primary is prewritten first, and a rollback only erases the lock.

    A repeated prewrite then restores a lock that a reader has rolled back. Half a transfer commits.

    https://github.com/pingcap/tidb/pull/1600
    """

    def roll_back(self, start: int) -> None:
        if self.locked_by(start):
            self.lock = {}

    def receivers(self) -> list[int]:
        if self.phase == "prewrite" and self.primary in self.unanswered:
            return [self.primary]
        return super().receivers()

    def on_prewritten(self, sender: int, tag: list[int], locked: bool) -> None:
        secondary_is_next = locked and sender == self.primary and self.awaits(sender, tag)
        super().on_prewritten(sender, tag, locked)
        if secondary_is_next:
            self.ask()


class CleansUpInParallel(Percolator):
    """Bug: a coordinator that gives up rolls back all keys at once. The primary alone may have committed.

    https://github.com/pingcap/tidb/pull/3420
    """

    def clean_up(self) -> None:
        for account in ACCOUNTS:
            self.send(account, ["resolve", self.start, ROLLED_BACK])


class RemovesAnyLock(Percolator):
    """Bug: a rollback also removes the lock of another transaction, which then commits only its primary.

    https://github.com/feichai0017/NoKV/issues/40
    """

    def roll_back(self, start: int) -> None:
        super().roll_back(start)
        self.lock = {}
