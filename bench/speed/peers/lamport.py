"""Lamport's mutex as a class, beside lamport.pml. Prints the CPU seconds of its model check.

Three nodes compete for ever, on reliable FIFO links. A run ends when a clock exceeds 6.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any, ClassVar

import quorate as q

CLOCK_MAX, STATES = 6, 922_956
ACK, RELEASE = 0, -1  # any other message is the clock of a request


def one_inside(nodes: Mapping[int, Lamport]) -> bool:
    return sum(node.inside for node in nodes.values()) <= 1


def clocks_are_low(nodes: Mapping[int, Lamport]) -> bool:
    return all(node.clock <= CLOCK_MAX for node in nodes.values())


class Lamport(q.Node):
    """Each timeout makes a node request, enter or leave."""

    judged_by = ""
    fault_model: ClassVar = {"links": "reliable fifo"}
    invariants: ClassVar = [one_inside]

    def on_start(self) -> None:
        self.clock, self.acks, self.inside = 1, 0, False  # acks: a bit for each node
        self.requests = [0] * (len(self.peers) + 2)  # by node: the clock of its open request, or 0
        self.set_timer("act", 0.01)

    def on_timer(self, name: str) -> None:
        if not self.requests[self.id]:
            self.requests[self.id] = self.clock
            self.send_all(self.clock)
        elif self.inside:
            self.requests[self.id], self.acks, self.inside = 0, 0, False
            self.send_all(RELEASE)
        else:
            self.inside = all(self.acks >> peer & 1 and self.precedes(peer) for peer in self.peers)
        self.set_timer("act", 0.01)

    def precedes(self, peer: int) -> bool:
        return not self.requests[peer] or (self.requests[self.id], self.id) < (self.requests[peer], peer)

    def on_message(self, sender: int, message: Any) -> None:
        if message == ACK:
            self.acks |= 1 << sender
        elif message == RELEASE:
            self.requests[sender] = 0
        else:
            self.requests[sender], self.clock = message, max(message, self.clock) + 1
            self.send(sender, ACK)


if __name__ == "__main__":
    q.explore(Lamport, timeouts=1, depth=1, jobs=1)  # imports
    began = time.process_time()
    found = q.explore(Lamport, timeouts="any", constraint=clocks_are_low, jobs=1)
    assert found.ok and found.distinct == STATES, found
    print(time.process_time() - began)
