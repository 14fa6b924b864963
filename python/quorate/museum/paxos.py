"""Consensus on one value by acceptors: naive, and as in Paxos (Lamport 1998)."""

from __future__ import annotations

from typing import Any

from quorate._user.protocols.node import Node
from quorate.textbook.paxos import Paxos

RETRY = 0.05
INSTANCE = 1


class FirstValue(Node):
    """A node that has a value asks all acceptors to accept it. An acceptor takes the first value that it sees
    and tells all nodes; a value that a majority took is decided. It is safe, and it stops: if three proposals
    come at once, each may get an acceptor or two, and no value will ever have a majority. Ballots exist so
    that a node can try again."""

    def on_start(self) -> None:
        self.state: Any = {"accepted": self.stored, "seen": {}, "waiting": {}, "decided": None}
        if self.stored is not None:
            self.learn(self.id, self.stored)
            self.set_timer("retry", RETRY)

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        self.state["waiting"][ticket] = value
        self.accept(value)
        self.answer()
        self.set_timer("retry", RETRY)

    def on_timer(self, name: str) -> None:
        """Sends the value again, because messages may have been lost."""
        if self.state["decided"] is None and self.state["accepted"] is not None:
            self.send_all(self.state["accepted"])
            self.set_timer("retry", RETRY)

    def on_message(self, sender: int, message: Any) -> None:
        if self.state["accepted"] is None:
            self.accept(message)
            self.set_timer("retry", RETRY)
        self.learn(sender, message)

    def accept(self, value: Any) -> None:
        """Takes the value, unless there is one already."""
        if self.state["accepted"] is None:
            self.state["accepted"] = value
            self.persist(value)
            self.learn(self.id, value)
        self.send_all(self.state["accepted"])

    def learn(self, acceptor: int, value: Any) -> None:
        """Counts the acceptors of each value."""
        self.state["seen"][acceptor] = value
        took = sum(v == value for v in self.state["seen"].values())
        if self.state["decided"] is None and 2 * took > len(self.peers) + 1:
            self.state["decided"] = value
            self.decide(INSTANCE, value)
            self.answer()

    def answer(self) -> None:
        """Answers the waiting client."""
        if self.state["decided"] is not None:
            for ticket in self.state["waiting"]:
                self.reply(ticket, self.state["decided"], index=INSTANCE)
            self.state["waiting"] = {}


class Synod(Paxos):
    """The same with ballots: a proposer first asks a majority what it has accepted, and goes on with the
    value of the highest ballot; an acceptor that has promised a ballot takes part in no lower one.
    """
