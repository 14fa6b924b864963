"""Shows that a campaign finds a bug about as often if all timers of the protocol are 10 or 100 times as long.

Prints the number of seeds that find each bug. The exit code is 1 if slower timers leave less than a third of
those seeds, or if the protocol without the bug fails.
"""

from __future__ import annotations

import argparse
import sys
from typing import Any, ClassVar

import quorate as q
from quorate import textbook
from quorate._bridge.ffi import to_ns
from quorate.museum.commit import SecondThoughts, SteadyCommit
from quorate.museum.raft import ElectedBlind, ElectedByLog
from viewstamped import Viewstamped, with_mistake

FACTORS = (1, 10, 100)


class Lease(q.Node):
    """n1 grants a lease. Its holder leaves early, counting from the time of its request."""

    judged_by = "mutual-exclusion"
    fault_model: ClassVar = {"crashes": "0", "pause": False}

    def on_start(self) -> None:
        self.holder, self.request, self.inside = 0, 0, False
        if self.id != 1:
            self.on_timer("ask")

    def on_timer(self, name: str) -> None:
        if name == "expiry":
            self.holder = 0
        elif name == "leave":
            self.leave()
        else:
            self.request += 1
            self.send(1, ["ask", self.request])
            self.set_timer("ask", 0.06)

    def on_message(self, sender: int, message: Any) -> None:
        if message[0] == "ask" and self.holder in (0, sender):
            self.holder = sender
            self.set_timer("expiry", 0.3)
            self.send(sender, ["granted", message[1]])
        elif message == ["granted", self.request]:
            self.set_timer("leave", 0.2)
            if not self.inside:
                self.inside = True
                self.note_enter()

    def leave(self) -> None:
        self.inside = False
        self.note_leave()


class EndlessLease(Lease):
    """The bug: a holder that is cut off never leaves."""

    def leave(self) -> None:
        pass


PROTOCOLS: dict[str, tuple[type[q.Node], type[q.Node]]] = {  # with the bug, and without it
    "lease": (EndlessLease, Lease),
    "raft": (ElectedBlind, ElectedByLog),
    "two-phase-commit": (SecondThoughts, SteadyCommit),
    "viewstamped": (with_mistake("takes-the-longest-log"), Viewstamped),
    "alternating-bit": (textbook.AlternatingBitWithoutAckBit, textbook.AlternatingBit),
}


def slowed(protocol: type[q.Node], factor: int) -> type[q.Node]:
    """The protocol with each timer `factor` times as long. It must not read a clock."""

    def set_timer(self: q.Node, name: str, seconds: Any) -> None:
        protocol.set_timer(self, name, f"{to_ns(seconds) * factor}ns")

    return type(protocol.__name__, (protocol,), {"set_timer": set_timer})


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", default=list(PROTOCOLS))
    parser.add_argument("--seeds", type=int, default=100)
    asked, held = parser.parse_args(), True
    if unknown := set(asked.names) - set(PROTOCOLS):
        parser.error(f"no such protocol: {', '.join(sorted(unknown))}")
    for name in asked.names:
        wrong, correct = (
            [q.campaign(slowed(protocol, factor), asked.seeds) for factor in FACTORS]
            for protocol in PROTOCOLS[name]
        )
        found = [len(result.violations) for result in wrong]
        held &= 3 * min(found) >= found[0] > 0 and all(result.ok for result in correct)
        counts = ", ".join(f"{count:3} at x{factor}" for count, factor in zip(found, FACTORS, strict=True))
        verdicts = "; ".join(result.report["outcome"]["headline"] for result in correct)
        print(f"{name:17} {counts}. Without the bug: {verdicts}", flush=True)
    return int(not held)


if __name__ == "__main__":
    sys.exit(main())
