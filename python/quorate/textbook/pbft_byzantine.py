"""Byzantine replicas for `Pbft`: ``q.campaign(Pbft, nodes=4, byzantine={1: Equivocating})``.

Node 1 is the first primary. Up to f replicas of any of these kinds can only slow the others down.
"""

from __future__ import annotations

from typing import Any

from quorate.textbook.pbft import Message, Pbft


class Silent(Pbft):
    """Takes part until a random moment in the first second, and then sends nothing."""

    def on_start(self) -> None:
        self.silent_from = self.now + self.random.random()
        super().on_start()

    def send(self, to: int, message: Any, *, at_once: bool = False) -> None:
        if self.now < self.silent_from:
            super().send(to, message, at_once=at_once)

    def answer(self, client: str) -> None:
        if self.now < self.silent_from:
            super().answer(client)


class Equivocating(Pbft):
    """Tells some replicas, in all three phases, that a number is for the null request. Lies to clients."""

    def deceives(self, peer: int) -> bool:
        return self.random.random() < 0.3

    def send_all(self, message: Any, *, at_once: bool = False) -> None:
        for peer in self.peers:
            self.send(peer, message, at_once=at_once)

    def send(self, to: int, message: Any, *, at_once: bool = False) -> None:
        if message["type"] in ("pre-prepare", "prepare", "commit") and self.deceives(to):
            null = {"request": None} if message["type"] == "pre-prepare" else {}
            about = {"view": message["view"], "seq": message["seq"], "digest": self.digest(None)}
            message = self.signed(message["type"], **about, **null)
        super().send(to, message, at_once=at_once)

    def answer(self, client: str) -> None:
        self.fail(
            {"client": client, "msg_id": self.service["replies"][client]["msg_id"]}, "key-does-not-exist"
        )


class Colluding(Equivocating):
    """Always deceives the last f replicas. If the first f + 1 all do that, they break agreement."""

    def deceives(self, peer: int) -> bool:
        return peer > self.size - self.f


class Forging(Pbft):
    """Stalls as a primary, to force view changes, and lies in them. It hides what it has prepared, or forges
    certificates for the null request. As a new primary it drops the requests that it must carry over."""

    def order_requests(self) -> None:
        if self.assigned % 4 != 3:
            super().order_requests()

    def send_all(self, message: Any, *, at_once: bool = False) -> None:
        fields = {name: value for name, value in message.items() if name not in ("type", "by", "signature")}
        if message["type"] == "view-change":
            forged = [self.forge(message["view"] - 1, seq) for seq in self.certificates]
            fields["prepared"] = self.random.choice([[], forged])
        elif message["type"] == "new-view":
            fields["proposals"] = [self.forge(self.view, p["seq"])[0] for p in message["proposals"]]
        super().send_all(self.signed(message["type"], **fields), at_once=at_once)

    def forge(self, view: int, seq: int) -> list[Message]:
        """A certificate in the names of others. The signatures can only be this replica's own."""
        about = {"view": view, "seq": seq, "digest": self.digest(None)}
        primary = self.primary_of(view)
        backups = [node for node in (self.id, *self.peers) if node != primary]
        proposal = self.signed("pre-prepare", request=None, by=primary, **about)
        return [proposal, *(self.signed("prepare", by=node, **about) for node in backups)]
