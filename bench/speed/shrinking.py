"""CPU seconds to shrink a violated `eventually` of two gossip protocols.

    python shrinking.py [--stop SECONDS] [ghosts | swim]

Periodic timers fix the length of these runs. A slow build can be stopped after that many CPU seconds.
"""

from __future__ import annotations

import argparse
import signal
import time
import warnings
from collections.abc import Mapping
from typing import Any, ClassVar

import quorate as q
from quorate.textbook import SwimWithoutIncarnations

PERIOD, SILENT_PERIODS = 0.1, 10


def no_ghosts(nodes: Mapping[int, Ghosts]) -> bool:
    return all(set(node.members) <= set(nodes) for node in nodes.values())


def all_known(nodes: Mapping[int, Ghosts]) -> bool:
    return all(set(nodes) - {node.id} <= set(node.members) for node in nodes.values())


class Ghosts(q.Node):
    """Gossips heartbeat counters. It removes a silent member without a tombstone, so others bring it back."""

    judged_by = ""
    eventually: ClassVar = [no_ghosts, all_known]
    fault_model: ClassVar = {"crash_recovers": False, "time_scale": "1s"}

    def on_start(self) -> None:
        self.beat = 0
        self.members: dict[int, list[int]] = {}  # each has its counter, and the periods since that has grown
        self.set_timer("gossip", PERIOD)

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        self.reply(ticket)

    def on_timer(self, name: str) -> None:
        self.beat += 1
        for member, entry in list(self.members.items()):
            entry[1] += 1
            if entry[1] > SILENT_PERIODS:
                del self.members[member]
        self.send_all({self.id: self.beat} | {member: entry[0] for member, entry in self.members.items()})
        self.set_timer("gossip", PERIOD)

    def on_message(self, sender: int, counters: Any) -> None:
        for member, counter in counters.items():
            if member != self.id and counter > self.members.get(member, [-1])[0]:
                self.members[member] = [counter, 0]


CASES = {"ghosts": (Ghosts, range(1, 21)), "swim": (SwimWithoutIncarnations, range(1, 21))}


def measure(name: str, stop: float) -> str:
    protocol, seeds = CASES[name]
    run = q.campaign(protocol, seeds, jobs=1, fail_fast=True).violations[0].run
    signal.setitimer(signal.ITIMER_PROF, stop)
    began = time.process_time()
    try:
        small = q.shrink(run)
    except KeyboardInterrupt:
        if signal.getitimer(signal.ITIMER_PROF)[0] or not stop:  # it was the user
            raise
        return f"no result after {stop:g} s"
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
    seconds, counts = time.process_time() - began, small["shrunk"]
    with q.replay(small) as c:
        assert c.check().verdict == "violated"
    sizes = "{from} directives to {to}, {events[0]} events to {events[1]}, {tries} runs".format_map(counts)
    return f"{seconds:.2f} s; {sizes}"


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("case", nargs="?", choices=CASES)
    parser.add_argument("--stop", type=float, default=0, metavar="SECONDS")
    given = parser.parse_args()
    warnings.simplefilter("ignore")
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job ignores it
    signal.signal(signal.SIGPROF, lambda *_: signal.raise_signal(signal.SIGINT))
    for case in [given.case] if given.case else CASES:
        print(f"{case:8}{measure(case, given.stop)}", flush=True)
