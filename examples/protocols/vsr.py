"""Viewstamped Replication Revisited (Liskov and Cowling 2012), with recovery and state transfer.

The log is only in memory, so a restarted replica recovers it from its peers. The disk has the view and the
number of starts. In a message, `op` is a length of the log, and `entries` are what follows it.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, auto
from itertools import combinations
from typing import Any, ClassVar

from messages import Process

HEARTBEAT, TIMEOUT = 0.05, 0.2  # seconds


class Status(Enum):
    NORMAL = auto()
    VIEW_CHANGE = auto()
    RECOVERING = auto()


@dataclass(frozen=True)
class Report:
    """A replica's log, with the last view in which its status was normal."""

    view: int
    log: list[Any]
    commit: int


def no_divergence(nodes: Mapping[int, VSR]) -> bool:
    """Any two replicas agree on the entries that both have committed."""
    for a, b in combinations(nodes.values(), 2):
        common = min(a.commit, b.commit)
        if a.log[:common] != b.log[:common]:
            return False
    return True


class VSR(Process):
    fault_model: ClassVar = {"recovers_from_peers": True}  # a restarted replica is down until `become`
    invariants: ClassVar = [no_divergence]

    view: int
    starts: int

    def on_start(self) -> None:
        self.view, self.starts = self.stored or (0, 0)
        self.status = Status.RECOVERING if self.starts else Status.NORMAL
        self.starts += 1
        self.log: list[Any] = []
        self.commit = 0
        self.normal = 0  # the last view in which the status was normal
        self.responses: dict[int, Report] = {}
        self.enter(self.view)
        self.persist([self.view, self.starts])
        if self.status is Status.RECOVERING:
            self.ask_for_recovery()
        self.reset_timer()

    def primary(self, view: int) -> int:
        return view % len(self.everyone) + 1

    def leads(self) -> bool:
        return self.status is Status.NORMAL and self.primary(self.view) == self.id

    def reset_timer(self) -> None:
        resends = self.leads() or self.status is Status.RECOVERING
        self.set_timer("tick", HEARTBEAT if resends else TIMEOUT)

    def on_timer(self, name: str) -> None:
        if self.status is Status.RECOVERING:
            self.ask_for_recovery()
        elif self.leads():
            self.send_prepare([])
        else:
            self.change_view(self.view + 1)
        self.reset_timer()

    def enter(self, view: int) -> None:
        if view > self.view:
            self.save_view(view)
        self.view = view
        self.acked: dict[int, int] = {}
        self.tickets: dict[int, int] = {}
        self.starters: set[int] = set()  # the senders of start_view_change
        self.reports: dict[int, Report] = {}  # from do_view_change

    def save_view(self, view: int) -> None:
        self.persist([view, self.starts])

    def become_normal(self, view: int, log: list[Any], commit: int) -> None:
        self.enter(view)
        self.status, self.normal, self.log = Status.NORMAL, view, list(log)
        self.become("leader" if self.leads() else "follower", term=view)
        self.execute(commit)
        self.reset_timer()
        if not self.leads():
            self.tell(self.primary(view), "prepare_ok", view=view, op=len(self.log))

    # Normal operation (section 4.1)

    def on_propose(self, value: Any, ticket: int) -> None:
        if not self.leads():
            primary = self.primary(self.view)
            self.refuse(ticket, primary if primary != self.id else None)
            return
        self.send_prepare([value])
        self.log.append(value)
        self.tickets[len(self.log)] = ticket

    def send_prepare(self, entries: list[Any]) -> None:
        self.tell_each(
            self.peers, "prepare", view=self.view, op=len(self.log), entries=entries, commit=self.commit
        )

    def on_prepare(self, sender: int, view: int, op: int, entries: list[Any], commit: int) -> None:
        if self.status is Status.RECOVERING or view < self.view:
            return
        self.reset_timer()
        if view > self.normal:
            self.catch_up_with_view(sender, view)
        elif op > len(self.log):
            self.tell(sender, "get_state", view=view, op=len(self.log))
        else:
            self.log += entries[len(self.log) - op :]
            self.execute(commit)
            self.tell(sender, "prepare_ok", view=self.view, op=len(self.log))

    def on_prepare_ok(self, sender: int, view: int, op: int) -> None:
        if self.leads() and view == self.view:
            self.acked[sender] = max(op, self.acked.get(sender, 0))
            ends = sorted([len(self.log), *self.acked.values()], reverse=True)
            if len(ends) >= self.majority:
                self.execute(ends[self.majority - 1])

    def execute(self, commit: int) -> None:
        while self.commit < min(commit, len(self.log)):
            self.commit += 1
            self.decide(self.commit, self.log[self.commit - 1])
            if self.commit in self.tickets:
                self.reply(self.tickets.pop(self.commit), index=self.commit)

    # View changes (section 4.2)

    def change_view(self, view: int) -> None:
        self.enter(view)
        self.status = Status.VIEW_CHANGE
        self.tell_each(self.peers, "start_view_change", view=view)
        self.reset_timer()

    def may_vote(self) -> bool:
        return self.status is not Status.RECOVERING

    def join_view_change(self, view: int) -> bool:
        """Returns whether the replica now takes part in the change to that view."""
        if not self.may_vote():
            return False
        if view > self.view:
            self.change_view(view)
        return view == self.view and self.status is Status.VIEW_CHANGE

    def on_start_view_change(self, sender: int, view: int) -> None:
        if not self.join_view_change(view) or sender in self.starters:
            return
        self.starters.add(sender)
        if len(self.starters) == self.majority - 1:
            to = self.primary(view)
            self.tell(to, "do_view_change", view=view, normal=self.normal, log=self.log, commit=self.commit)

    def on_do_view_change(self, sender: int, view: int, normal: int, log: list[Any], commit: int) -> None:
        if not self.join_view_change(view):
            return
        self.reports[sender] = Report(normal, log, commit)
        if len(self.reports) >= self.majority and self.id in self.reports:
            best = max(self.reports.values(), key=lambda report: (report.view, len(report.log)))
            self.become_normal(view, best.log, max(report.commit for report in self.reports.values()))
            self.tell_each(self.peers, "start_view", view=view, log=self.log, commit=self.commit)

    def on_start_view(self, sender: int, view: int, log: list[Any], commit: int) -> None:
        if self.status is not Status.RECOVERING and view >= self.view and view > self.normal:
            self.become_normal(view, log, commit)

    # Recovery (section 4.3)

    def ask_for_recovery(self) -> None:
        self.tell_each(self.peers, "recovery", nonce=self.starts, view=self.view)

    def on_recovery(self, sender: int, nonce: int, view: int) -> None:
        if self.status is not Status.RECOVERING and view > self.view:
            self.change_view(view)  # the sender cannot recover into an earlier view than it has saved
        if self.status is Status.NORMAL:
            log = self.log if self.leads() else []
            self.tell(sender, "recovery_response", nonce=nonce, view=self.view, log=log, commit=self.commit)

    def on_recovery_response(self, sender: int, nonce: int, view: int, log: list[Any], commit: int) -> None:
        if self.status is not Status.RECOVERING or nonce != self.starts:
            return
        if sender not in self.responses or view >= self.responses[sender].view:
            self.responses[sender] = Report(view, log, commit)
        latest = max(self.view, *(response.view for response in self.responses.values()))
        of_primary = self.responses.get(self.primary(latest))
        meets_every_majority = len(self.responses) > len(self.everyone) - self.majority
        if meets_every_majority and of_primary and of_primary.view == latest:
            self.responses = {}
            self.become_normal(latest, of_primary.log, of_primary.commit)

    # State transfer (section 5.2)

    def catch_up_with_view(self, sender: int, view: int) -> None:
        """Unlike in the paper, the replica keeps its log and its view until the new state arrives."""
        self.tell(sender, "get_state", view=view, op=self.commit)

    def on_get_state(self, sender: int, view: int, op: int) -> None:
        if self.status is Status.NORMAL and view == self.view:
            self.tell(sender, "new_state", view=view, op=op, entries=self.log[op:], commit=self.commit)

    def on_new_state(self, sender: int, view: int, op: int, entries: list[Any], commit: int) -> None:
        if self.status is Status.RECOVERING or view < self.view:
            return
        if view == self.normal:
            self.on_prepare(sender, view, op, entries, commit)
        elif op <= self.commit:
            self.become_normal(view, self.log[:op] + entries, commit)


class ForgetsView(VSR):
    """Bug, as in the paper: the view is not on disk, so a replica can recover into a view that it left."""

    def save_view(self, view: int) -> None:
        pass


class Truncates(VSR):
    """Bug, as in the paper: a replica that hears of a later view cuts its log before it has the new state."""

    def catch_up_with_view(self, sender: int, view: int) -> None:
        if self.status is Status.NORMAL:
            self.enter(view)
            self.normal, self.log = view, self.log[: self.commit]
        super().catch_up_with_view(sender, view)


class RecoveringVotes(VSR):
    """Bug: a recovering replica takes part in view changes, with its empty log."""

    def may_vote(self) -> bool:
        return True
