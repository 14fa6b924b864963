"""The alternating bit protocol: Bartlett, Scantlebury and Wilkinson, "A note on reliable full-duplex
transmission over half-duplex links" (CACM 12(5), 1969), in its usual form for one direction.

n1 sends the proposals to n2, one at a time. Further nodes take no part.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from quorate._user.protocols.node import Node

SENDER, RECEIVER = 1, 2


def once_and_in_order(nodes: Mapping[int, AlternatingBit]) -> None:
    """The receiver has all that was acknowledged, and at most the message that is not acknowledged yet.
    Both lists only grow, and each state is checked, so it is enough to compare the last delivered value.
    """
    sender, delivered = nodes[SENDER], nodes[RECEIVER].delivered
    count = len(delivered)
    is_level = len(sender.sent) in (count, count + (sender.ticket is not None))
    if not is_level or (delivered and delivered[-1] != sender.sent[count - 1]):
        # pytest would add to the text of an `assert` in a wheel
        raise AssertionError(f"n1 sent ..{sender.sent[-2:]}, and n2 has ..{delivered[-2:]}")


def all_acknowledged(nodes: Mapping[int, AlternatingBit]) -> bool:
    return nodes[SENDER].ticket is None


def bit_used_again(nodes: Mapping[int, AlternatingBit]) -> bool:
    return len(nodes[RECEIVER].delivered) > 2


class AlternatingBit(Node):
    """One bit tells a new message from a repeated one, on links that lose and repeat, but keep the order."""

    fault_model: ClassVar = {"links": "fifo", "crashes": "0"}
    judged_by = ""
    invariants: ClassVar = [once_and_in_order]
    eventually: ClassVar = [all_acknowledged]
    sometimes: ClassVar = [bit_used_again]
    bounds: ClassVar = {"nodes": 2, "proposals": ["a", "b", "c"], "timeouts": 3}

    def on_start(self) -> None:
        self.bit = 0  # of the last message that was sent, or delivered
        self.ticket: int | None = None  # of the message that is not acknowledged yet
        self.sent: list[str | bytes] = []
        self.delivered: list[str | bytes] = []

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        if self.id != SENDER or self.ticket is not None:
            return self.refuse(ticket, leader=SENDER)
        self.bit, self.ticket = 1 - self.bit, ticket
        self.sent.append(value)
        self.transmit()

    def transmit(self) -> None:
        self.send(RECEIVER, ["data", self.bit, self.sent[-1]])
        self.set_timer("resend", "20ms")

    def on_timer(self, name: str) -> None:
        self.transmit()

    def on_message(self, sender: int, message: Any) -> None:
        match message:
            case ["data", bit, value]:
                if bit != self.bit:
                    self.bit = bit
                    self.delivered.append(value)
                self.send(SENDER, ["ack", bit])
            case ["ack", bit] if self.ticket is not None and self.is_current(bit):
                self.clear_timer("resend")
                self.reply(self.ticket)
                self.ticket = None

    def is_current(self, bit: int) -> bool:
        return bit == self.bit


class AlternatingBitWithoutAckBit(AlternatingBit):
    """The mistake: any acknowledgement counts. A repeated one of the last message then passes for that of
    the next message, which may be lost."""

    violates = "once-and-in-order"

    def is_current(self, bit: int) -> bool:
        return True
