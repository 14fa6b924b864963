"""Termination detection: Dijkstra, "Shmuel Safra's version of termination detection" (EWD 998, 1987).

All nodes begin active, and become passive after a while. A proposal makes an active node send work to a
random peer, which is then active again. n1 is the paper's machine 0, and the token goes from the last node
down to it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from quorate._user.protocols.node import Node


def terminated(nodes: Mapping[int, Safra]) -> bool:
    """No node is active, and no work is under way."""
    return not any(node.active for node in nodes.values()) and not work_under_way(nodes)


def work_under_way(nodes: Mapping[int, Safra]) -> int:
    return sum(node.counter for node in nodes.values())


def detected(nodes: Mapping[int, Safra]) -> bool:
    return nodes[1].detected


def no_early_detection(nodes: Mapping[int, Safra]) -> bool:
    return terminated(nodes) or not detected(nodes)


def passive_but_not_terminated(nodes: Mapping[int, Safra]) -> bool:
    return not any(node.active for node in nodes.values()) and not terminated(nodes)


class Safra(Node):
    """A token sums up the messages under way. It turns black if that sum may be out of date."""

    fault_model: ClassVar = {"links": "reliable", "crashes": "0"}
    judged_by = ""
    invariants: ClassVar = [no_early_detection]
    eventually: ClassVar = [detected]
    sometimes: ClassVar = [passive_but_not_terminated]
    bounds: ClassVar = {"nodes": 3, "proposals": ["a", "b"], "timeouts": 5}

    def on_start(self) -> None:
        self.counter = 0  # c: work sent, less work received
        self.black = self.detected = False
        self.token = (0, True) if self.id == 1 else None  # its sum q, and whether it is black
        self.activate()

    def activate(self) -> None:
        self.active = True
        self.set_timer("passive", "0ms..200ms")

    def on_timer(self, name: str) -> None:
        self.active = False
        self.pass_token()

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        if self.active and self.peers:
            self.counter += 1  # rule 0
            self.send(self.random.choice(self.peers), ["work"])
        self.reply(ticket)

    def on_message(self, sender: int, message: Any) -> None:
        match message:
            case ["work"]:
                self.counter -= 1  # rule 0
                self.blacken()
                if not self.active:
                    self.activate()
            case ["token", total, black]:
                self.token = (total, black)
                self.pass_token()

    def blacken(self) -> None:
        self.black = True  # rule 3

    def pass_token(self) -> None:
        if self.active or self.token is None:
            return
        total, black = self.token[0] + self.counter, self.token[1] or self.black  # rules 2 and 4
        if self.id != 1:
            self.send(self.id - 1, ["token", total, black])
        elif total or black:
            self.send(len(self.peers) + 1, ["token", 0, False])  # rules 1, 5 and 6: another probe
        else:
            self.detected = True
        self.token, self.black = None, False  # rules 6 and 7


class SafraWithoutColours(Safra):
    """The mistake: only the counters are summed up. If a node that the token has passed gets work and sends
    work, the sum is 0 although that node is active."""

    violates = "no-early-detection"

    def blacken(self) -> None:
        pass
