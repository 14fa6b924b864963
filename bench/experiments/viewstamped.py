"""Does a plain campaign find ten mistakes in Viewstamped Replication (Liskov and Cowling 2012)?

``python bench/experiments/viewstamped.py [--seeds 1000] [--first S] [NAME...]``.
Prints the seeds and the processor time up to the first failure, and what that seed violates. The name
"right" runs the class without a mistake. The draws of campaigns were not tuned on this class.
"""

from __future__ import annotations

import argparse
import sys
import time
from typing import Any

import quorate as q

# With the number of nodes that each is tested on.
MISTAKES = {
    "takes-the-longest-log": 3,
    "takes-any-log-of-the-latest-view": 3,
    "accepts-during-a-view-change": 3,
    "view-not-saved": 3,
    "normal-view-not-saved": 3,
    "obeys-a-repeated-start-view": 3,
    "counts-a-log-of-an-old-view": 3,
    "counts-a-copied-log": 5,
    "counts-an-ok-of-an-old-view": 3,
    "joins-a-view-with-its-own-log": 3,
}
SAFETY = {"agreement", "validity", "integrity"}


class Viewstamped(q.Node):
    """Disks replace the recovery protocol. `normal` is the last view in which a replica took part."""

    mistake = "right"

    def on_start(self) -> None:
        self.view, self.normal, self.entries = self.stored or [0, 0, []]
        self.size, self.committed = len(self.peers) + 1, 0
        self.forget()
        self.set_timer("beat", 0.04)

    def forget(self) -> None:
        self.logs: dict[int, Any] = {}
        self.oks: dict[int, int] = {}
        self.tickets: dict[int, int] = {}
        self.wait()

    def wait(self) -> None:
        self.set_timer("silence", self.random.uniform(0.12, 0.24))

    def save(self) -> None:
        view = self.normal if self.mistake == "view-not-saved" else self.view
        normal = self.view if self.mistake == "normal-view-not-saved" else self.normal
        self.persist([view, normal, self.entries])

    def primary(self) -> int:
        return self.view % self.size + 1

    def leads(self) -> bool:
        return self.primary() == self.id and self.normal == self.view

    def on_timer(self, name: str) -> None:
        if name == "silence":
            self.change_view(self.view + 1)
            return
        self.set_timer("beat", 0.04)
        if self.leads():
            self.prepare()
            self.wait()

    # --- normal operation ---

    def on_propose(self, value: str, ticket: int) -> None:
        if not self.leads():
            self.refuse(ticket, self.primary())
            return
        self.entries.append(value)
        self.tickets[len(self.entries)] = ticket
        self.save()
        self.prepare()

    def prepare(self) -> None:
        for peer in self.peers:
            known = self.oks.get(peer, 0)
            self.send(peer, ["prepare", self.view, known, self.entries[known:], self.committed])

    def on_message(self, sender: int, message: list[Any]) -> None:
        getattr(self, "got_" + message[0])(sender, *message[1:])

    def got_prepare(self, sender: int, view: int, after: int, entries: list[str], committed: int) -> None:
        if view < (self.normal if self.mistake == "accepts-during-a-view-change" else self.view):
            return
        if view > self.normal and self.mistake == "joins-a-view-with-its-own-log":
            self.begin_view(view, self.entries)
        if view > self.normal or after > len(self.entries):
            self.send(sender, ["get_state", view])
            return
        self.wait()
        if new := entries[len(self.entries) - after :]:
            self.entries += new
            self.save()
        self.send(sender, ["ok", view, after + len(entries)])
        self.execute(committed)

    def got_ok(self, sender: int, view: int, count: int) -> None:
        if self.leads() and (view == self.view or self.mistake == "counts-an-ok-of-an-old-view"):
            self.oks[sender] = max(self.oks.get(sender, 0), count)
            if len(self.oks) >= self.size // 2:
                self.execute(sorted(self.oks.values())[-(self.size // 2)])

    def execute(self, count: int) -> None:
        for value in self.entries[self.committed : count]:
            self.committed += 1
            self.decide(self.committed, value)
            if self.committed in self.tickets:
                self.reply(self.tickets.pop(self.committed))

    # --- view changes ---

    def change_view(self, view: int) -> None:
        self.view = view
        self.save()
        self.forget()
        self.become("candidate", term=view + 1)
        self.send_all(["start_view_change", view])
        if self.primary() != self.id:
            self.send(self.primary(), ["do_view_change", view, self.normal, self.entries])

    def got_start_view_change(self, _sender: int, view: int) -> None:
        if view > self.view:
            self.change_view(view)

    def got_do_view_change(self, sender: int, view: int, normal: int, entries: list[str]) -> None:
        self.got_start_view_change(sender, view)
        old = view < self.view and self.mistake != "counts-a-log-of-an-old-view"
        if old or self.normal == self.view or self.primary() != self.id:
            return
        self.logs[len(self.logs) if self.mistake == "counts-a-copied-log" else sender] = normal, entries
        if len(self.logs) >= self.size // 2:
            _, best = max((self.normal, self.entries), *self.logs.values(), key=self.rank)
            self.begin_view(self.view, best)
            self.send_all(["start_view", self.view, self.entries])

    def rank(self, log: tuple[int, list[str]]) -> tuple[int, int]:
        view = 0 if self.mistake == "takes-the-longest-log" else log[0]
        return view, 0 if self.mistake == "takes-any-log-of-the-latest-view" else len(log[1])

    def begin_view(self, view: int, entries: list[str]) -> None:
        self.view, self.normal, self.entries = view, view, entries
        self.save()
        self.forget()
        self.become("leader" if self.leads() else "follower", term=view + 1)

    def got_get_state(self, sender: int, view: int) -> None:
        if self.leads() and view == self.view:
            self.send(sender, ["start_view", view, self.entries])

    def got_start_view(self, _sender: int, view: int, entries: list[str]) -> None:
        if view >= self.view and (view > self.normal or self.mistake == "obeys-a-repeated-start-view"):
            self.begin_view(view, entries)


def with_mistake(name: str) -> type[Viewstamped]:
    """The class with that mistake."""
    return type("Viewstamped", (Viewstamped,), {"mistake": name})


def main() -> int:
    """Prints a line for each name. The exit code is 1 if a mistake is missed, or the right class fails."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", default=[*MISTAKES, "right"])
    parser.add_argument("--seeds", type=int, default=1000)
    parser.add_argument("--first", type=int, default=1)
    asked, wrong = parser.parse_args(), 0
    if unknown := set(asked.names) - {*MISTAKES, "right"}:
        parser.error(f"no such mistake: {', '.join(sorted(unknown))}")
    seeds = range(asked.first, asked.first + asked.seeds)
    for name in asked.names:
        start = time.process_time()
        found = q.campaign(with_mistake(name), seeds, nodes=MISTAKES.get(name), fail_fast=True)
        failed = [each for each, count in found.properties.items() if count]
        wrong += bool(failed) if name == "right" else SAFETY.isdisjoint(failed)
        spent = time.process_time() - start
        print(f"{name:34} {found.seeds:5} seeds {spent:5.1f} s  {', '.join(failed) or 'ok'}", flush=True)
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
