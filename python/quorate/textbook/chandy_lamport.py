"""Chandy and Lamport, "Distributed snapshots: determining global states of distributed systems" (ACM TOCS
3(1), 1985), section 3.2.

The computation is a bank. A proposal makes a node send one coin to a random peer. Any node may begin the
snapshot, when its timer fires. As in the paper, there is one snapshot.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from quorate._user.protocols.node import Node

COINS = 100  # of each node at the start


def snapshot_done(nodes: Mapping[int, ChandyLamport]) -> bool:
    return all(node.recorded is not None and not node.recording for node in nodes.values())


def snapshot_has_all_coins(nodes: Mapping[int, ChandyLamport]) -> None:
    if snapshot_done(nodes):
        total = sum((node.recorded or 0) + node.in_channels for node in nodes.values())
        assert total == COINS * len(nodes), f"it has {total} coins, and the bank has {COINS * len(nodes)}"


def coin_in_a_channel(nodes: Mapping[int, ChandyLamport]) -> bool:
    return any(node.in_channels for node in nodes.values())


class ChandyLamport(Node):
    """On each link, a marker separates the messages before the snapshot from those after it."""

    fault_model: ClassVar = {"links": "reliable fifo", "crashes": "0"}
    judged_by = ""
    invariants: ClassVar = [snapshot_has_all_coins]
    eventually: ClassVar = [snapshot_done]
    sometimes: ClassVar = [coin_in_a_channel]
    bounds: ClassVar = {"nodes": 3, "proposals": ["a", "b"], "timeouts": 3}

    def on_start(self) -> None:
        self.coins = COINS
        self.recorded: int | None = None  # the node's coins in the snapshot
        self.recording: set[int] = set()  # the incoming channels whose marker has not come yet
        self.in_channels = 0  # the coins that the snapshot has in these channels
        self.set_timer("snapshot", "0.5s..3s")

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        if self.coins and self.peers:
            self.coins -= 1
            self.send(self.random.choice(self.peers), ["coin"])
        self.reply(ticket)

    def on_timer(self, name: str) -> None:
        self.record()

    def record(self) -> None:
        """The marker-sending rule."""
        self.recorded, self.recording = self.coins, set(self.peers)
        self.send_all(["marker"])
        self.clear_timer("snapshot")

    def on_message(self, sender: int, message: Any) -> None:
        match message:
            case ["coin"]:
                self.coins += 1
                if self.is_recording(sender):
                    self.in_channels += 1
            case ["marker"]:  # the marker-receiving rule
                if self.recorded is None:
                    self.record()
                self.recording.remove(sender)

    def is_recording(self, channel: int) -> bool:
        return channel in self.recording


class ChandyLamportWithoutChannels(ChandyLamport):
    """The mistake: only the states of nodes are recorded. A coin that is under way is in no such state."""

    violates = "snapshot-has-all-coins"

    def is_recording(self, channel: int) -> bool:
        return False
