"""PBFT: Castro and Liskov, "Practical Byzantine fault tolerance" (OSDI 1999), section 4, for a key-value
store. Every message is signed. `pbft_byzantine` has Byzantine replicas to try it with.

The paper leaves out how lost messages are sent again. Here a replica that waits too long sends a status, and
the others answer with what it may have missed, as in Castro's thesis.
"""

from __future__ import annotations

import copy
from collections.abc import Iterable, Mapping
from typing import Any, ClassVar

from quorate._user.protocols.node import Node

Message = dict[str, Any]


def agreement(nodes: Mapping[int, Pbft]) -> str | None:
    """Honest replicas execute the same requests in the same order. A digest covers all requests before it."""
    for a in nodes.values():
        for b in nodes.values():
            if b.digests.get(a.executed, a.service["digest"]) != a.service["digest"]:
                return f"n{a.id} and n{b.id} have executed different requests by number {a.executed}"
    return None


def new_view(nodes: Mapping[int, Pbft]) -> bool:
    return any(node.view > 0 and node.active for node in nodes.values())


def stable_checkpoint(nodes: Mapping[int, Pbft]) -> bool:
    return any(node.proof for node in nodes.values())


def number_of(proof: list[Message]) -> int:
    """The sequence number of the checkpoint that these messages prove."""
    return int(proof[0]["seq"]) if proof else 0


class Pbft(Node):
    """One of 3f + 1 replicas, of which f may be Byzantine. A crashed replica would count as one of these."""

    judged_by = ""
    workload = "lin-kv"
    clients: ClassVar = {
        "replies": "f+1",
        "resend_after": "200ms",
        "time_limit": 2,
        "rate": 25,
        "recovery": 20,
    }
    signed_requests = True
    fault_model: ClassVar = {"crashes": "0"}
    invariants: ClassVar = [agreement]
    sometimes: ClassVar = [new_view, stable_checkpoint]

    checkpoint_every = 8  # a replica takes messages for twice as many numbers above its stable checkpoint
    election_timeout = 0.3  # seconds, until a view change; each further one doubles it

    def on_start(self) -> None:
        self.size = len(self.peers) + 1
        self.f = (self.size - 1) // 3
        self.quorum = (self.size + self.f) // 2 + 1  # 2f + 1 of 3f + 1

        self.view, self.active = 0, True  # not active: it waits for the new-view message of `view`
        self.log: dict[tuple[str, int], dict[int, Message]] = {}  # by type, number and sender
        self.certificates: dict[int, list[Message]] = {}  # of each prepared number, from its latest view
        self.view_changes: dict[int, Message] = {}  # the latest of each replica
        self.began_view: Message | None = None  # the new-view message of `view`
        self.assigned = 0  # the last number that the primary gave out
        self.pending: dict[str, Message] = {}  # each client's request that is not executed yet
        self.committed: dict[int, Message | None] = {}  # None: the null request

        self.executed = 0
        self.service: dict[str, Any] = {"store": {}, "replies": {}, "digest": 0}
        self.digests: dict[int, int] = {}  # only for the invariant
        self.snapshots: dict[int, dict[str, Any]] = {}
        self.proof: list[Message] = []  # of the stable checkpoint

        self.patience = self.election_timeout
        self.awaited: dict[str, Any] = {}  # what each timer waits for
        self.enter_view()

    def primary_of(self, view: int) -> int:
        return view % self.size + 1

    def in_window(self, seq: int) -> bool:
        return 0 < seq - number_of(self.proof) <= 2 * self.checkpoint_every

    # --- signed messages ---

    def signed(self, kind: str, **fields: Any) -> Message:
        message = {"type": kind, "by": self.id, **fields}
        return {**message, "signature": self.sign(message)}

    def is_authentic(self, message: Any) -> bool:
        """Whether a replica has signed this message, or a client this request."""
        if not isinstance(message, dict):
            return False
        fields = {name: value for name, value in message.items() if name != "signature"}
        return self.verify(message.get("by", "client"), fields, message.get("signature"))

    def signers(self, messages: Iterable[Message], **fields: Any) -> set[int]:
        """The replicas that signed one of these messages with these fields."""
        matching = (m for m in messages if self.is_authentic(m) and fields.items() <= m.items())
        return {message["by"] for message in matching}

    def multicast(self, kind: str, **fields: Any) -> None:
        message = self.signed(kind, **fields)
        self.send_all(message)
        self.receive(message)

    def on_message(self, sender: int, message: Any) -> None:
        if self.is_authentic(message):
            self.receive(message)
            self.go_on()

    def receive(self, message: Message) -> None:
        kind = message["type"] if "by" in message else "request"
        getattr(self, "receive_" + kind.replace("-", "_"))(message)

    def logged(self, kind: str, seq: int, digest: int) -> dict[int, Message]:
        return {sender: m for sender, m in self.log.get((kind, seq), {}).items() if m["digest"] == digest}

    def keep(self, message: Message) -> None:
        """Logs a message, unless its sender has sent another of that type for that number."""
        if self.in_window(message["seq"]):
            self.log.setdefault((message["type"], message["seq"]), {}).setdefault(message["by"], message)

    # --- the normal case (section 4.2) ---

    def on_request(self, request: Message) -> None:
        if self.id != self.primary_of(self.view) and not self.is_executed(request):
            self.send(self.primary_of(self.view), request)
        self.receive_request(request)
        self.go_on()

    def receive_request(self, request: Message) -> None:
        client = request["client"]
        if self.is_executed(request):
            self.answer(client)
        elif request["msg_id"] >= self.pending.get(client, request)["msg_id"]:
            self.pending[client] = request

    def order_requests(self) -> None:
        ordered = [m[self.id]["request"] for (kind, _), m in self.log.items() if kind == "pre-prepare"]
        for request in list(self.pending.values()):
            seq = max(self.assigned, number_of(self.proof)) + 1
            if request not in ordered and self.in_window(seq):
                self.assigned = seq
                self.multicast(
                    "pre-prepare", view=self.view, seq=seq, request=request, digest=self.digest(request)
                )

    def is_pre_prepare(self, m: Message) -> bool:
        request = m["request"]
        genuine = request is None or (self.is_authentic(request) and "by" not in request)
        return genuine and m["by"] == self.primary_of(m["view"]) and m["digest"] == self.digest(request)

    def receive_pre_prepare(self, message: Message) -> None:
        if self.active and self.is_pre_prepare(message):
            self.receive_commit(message)

    def receive_prepare(self, message: Message) -> None:
        if message["by"] != self.primary_of(message["view"]):
            self.receive_commit(message)

    def receive_commit(self, message: Message) -> None:
        if message["view"] == self.view:
            self.keep(message)
            self.advance(message["seq"])

    def advance(self, seq: int) -> None:
        """Takes the next step for this number that the log allows."""
        primary = self.primary_of(self.view)
        proposal = self.log.get(("pre-prepare", seq), {}).get(primary)
        if proposal is None:
            return
        about = {"view": self.view, "seq": seq, "digest": proposal["digest"]}
        prepares, commits = (self.logged(kind, seq, proposal["digest"]) for kind in ("prepare", "commit"))
        if self.id != primary and self.id not in prepares:
            self.multicast("prepare", **about)
        elif self.id not in commits and len(prepares) >= self.quorum - 1:
            self.certificates[seq] = [proposal, *prepares.values()]
            self.multicast("commit", **about)
        elif self.id in commits and self.is_committed(commits):
            self.committed[seq] = proposal["request"]

    def is_committed(self, commits: Mapping[int, Message]) -> bool:
        return len(commits) >= self.quorum

    # --- the service ---

    def digest(self, value: Any) -> int:
        return self.hash(value) >> 1  # an integer of plain data has 63 bits and a sign

    def is_executed(self, request: Message) -> bool:
        last = self.service["replies"].get(request["client"])
        return bool(last and last["msg_id"] >= request["msg_id"])

    def execute(self, request: Message | None) -> None:
        self.executed += 1
        self.service["digest"] = self.digests[self.executed] = self.digest([self.service["digest"], request])
        if request and not self.is_executed(request):
            self.service["replies"][request["client"]] = {"msg_id": request["msg_id"], **self.apply(request)}
            self.answer(request["client"])
            self.patience = self.election_timeout
        if self.executed % self.checkpoint_every == 0:
            self.snapshots[self.executed] = copy.deepcopy(self.service)
            self.multicast("checkpoint", seq=self.executed, digest=self.digest(self.service))

    def apply(self, request: Message) -> dict[str, Any]:
        store, key = self.service["store"], request["key"]
        if request["type"] != "write" and key not in store:
            return {"error": "key-does-not-exist"}
        if request["type"] == "read":
            return {"value": store[key]}
        if request["type"] == "cas" and store[key] != request["from"]:
            return {"error": "precondition-failed"}
        store[key] = request["value" if request["type"] == "write" else "to"]
        return {}

    def answer(self, client: str) -> None:
        result = self.service["replies"][client]
        request = {"client": client, "msg_id": result["msg_id"]}
        if "error" in result:
            self.fail(request, result["error"])
        elif "value" in result:
            self.reply(request, result["value"])
        else:
            self.reply(request)

    # --- checkpoints (section 4.3) ---

    def receive_checkpoint(self, message: Message) -> None:
        self.keep(message)
        self.stabilize(list(self.logged("checkpoint", message["seq"], message["digest"]).values()))

    def is_proof(self, proof: list[Message]) -> bool:
        about = {"seq": proof[0]["seq"], "digest": proof[0]["digest"]} if proof else {}
        return not proof or len(self.signers(proof, type="checkpoint", **about)) >= self.quorum

    def stabilize(self, proof: list[Message]) -> None:
        low = number_of(proof)
        if low > number_of(self.proof) and len(proof) >= self.quorum and self.is_proof(proof):
            self.proof = proof
            self.log = {(kind, seq): messages for (kind, seq), messages in self.log.items() if seq > low}
            self.certificates = {seq: kept for seq, kept in self.certificates.items() if seq > low}
            self.committed = {
                seq: kept for seq, kept in self.committed.items() if seq > min(low, self.executed)
            }
            self.snapshots = {seq: kept for seq, kept in self.snapshots.items() if seq >= low}

    def receive_state(self, message: Message) -> None:
        self.stabilize(message["proof"])
        low, service = number_of(self.proof), message["service"]
        if self.executed < low and self.digest(service) == self.proof[0]["digest"]:
            self.executed, self.service, self.snapshots[low] = low, copy.deepcopy(service), service

    # --- view changes (sections 4.4 and 4.5.2) ---

    def move_to(self, view: int) -> None:
        self.view, self.active, self.began_view = view, False, None
        self.log = {key: messages for key, messages in self.log.items() if key[0] == "checkpoint"}
        self.committed = {}

    def enter_view(self) -> None:
        self.active, primary = True, self.primary_of(self.view)
        self.become("leader" if primary == self.id else "follower", term=self.view, leader=primary)

    def ask_for_view(self, view: int) -> None:
        self.move_to(view)
        self.patience *= 2
        self.multicast("view-change", view=view, proof=self.proof, prepared=list(self.certificates.values()))

    def is_certificate(self, certificate: list[Message]) -> bool:
        proposal, *prepares = certificate
        about = {name: proposal[name] for name in ("view", "seq", "digest")}
        backups = self.signers(prepares, type="prepare", **about) - {proposal["by"]}
        proposed = self.signers([proposal], type="pre-prepare") and self.is_pre_prepare(proposal)
        return bool(proposed) and len(backups) >= self.quorum - 1

    def is_view_change(self, m: Message) -> bool:
        prepared = (self.is_certificate(each) and each[0]["view"] < m["view"] for each in m["prepared"])
        return self.is_proof(m["proof"]) and all(prepared)

    def receive_view_change(self, message: Message) -> None:
        known = self.view_changes.get(message["by"])
        if (known and known["view"] >= message["view"]) or not self.is_view_change(message):
            return
        self.view_changes[message["by"]] = message
        later = sorted(m["view"] for m in self.view_changes.values() if m["view"] > self.view)
        these = [m for m in self.view_changes.values() if m["view"] == self.view]
        if len(later) > self.f:  # one of them is honest
            self.ask_for_view(later[0])
        elif not self.active and self.id == self.primary_of(self.view) and len(these) >= self.quorum:
            proposals = [
                self.signed(
                    "pre-prepare", view=self.view, seq=seq, request=request, digest=self.digest(request)
                )
                for seq, request in self.carried_over(these).items()
            ]
            self.multicast("new-view", view=self.view, view_changes=these, proposals=proposals)

    def carried_over(self, view_changes: list[Message]) -> dict[int, Message | None]:
        """The request that a new view must propose for each number that may have been committed."""
        low = max(number_of(m["proof"]) for m in view_changes)
        proposals = [certificate[0] for m in view_changes for certificate in m["prepared"]]
        latest = {m["seq"]: m["request"] for m in sorted(proposals, key=lambda m: m["view"])}
        return {seq: latest.get(seq) for seq in range(low + 1, max(latest, default=0) + 1)}

    def is_new_view(self, m: Message) -> bool:
        view_changes, proposals = m["view_changes"], m["proposals"]
        return (
            m["by"] == self.primary_of(m["view"])
            and len(self.signers(view_changes, type="view-change", view=m["view"]))
            == len(view_changes)
            >= self.quorum
            and all(map(self.is_view_change, view_changes))
            and all(
                self.signers([p], type="pre-prepare", view=m["view"]) and self.is_pre_prepare(p)
                for p in proposals
            )
            and [(p["seq"], p["request"]) for p in proposals] == list(self.carried_over(view_changes).items())
        )

    def receive_new_view(self, message: Message) -> None:
        if (message["view"], True) <= (self.view, self.active) or not self.is_new_view(message):
            return
        if message["view"] > self.view:
            self.move_to(message["view"])
        self.stabilize(max((m["proof"] for m in message["view_changes"]), key=number_of))
        self.began_view = message
        self.assigned = max((proposal["seq"] for proposal in message["proposals"]), default=0)
        self.enter_view()
        for proposal in message["proposals"]:
            self.receive_pre_prepare(proposal)

    # --- timers, and messages that were lost ---

    def go_on(self) -> None:
        """After each input: executes and orders what it can, and sets the timers for the rest."""
        while True:
            if self.active and self.id == self.primary_of(self.view):
                self.order_requests()
            if self.executed + 1 not in self.committed:
                break
            self.execute(self.committed[self.executed + 1])
            self.pending = {
                c: request for c, request in self.pending.items() if not self.is_executed(request)
            }
        self.pending = {c: request for c, request in self.pending.items() if not self.is_executed(request)}

        open_numbers = any(kind != "checkpoint" and seq not in self.committed for kind, seq in self.log)
        behind = self.pending or open_numbers or not self.active or self.executed < number_of(self.proof)
        self.wait_for("status", (self.view, self.executed) if behind else None, self.election_timeout / 4)
        if self.active:
            oldest = next(iter(self.pending), None)
            self.wait_for(
                "view", oldest and (self.view, oldest, self.service["replies"].get(oldest)), self.patience
            )
        else:
            moved = sum(m["view"] >= self.view for m in self.view_changes.values())
            self.wait_for("view", self.view if moved >= self.quorum else None, self.patience)

    def wait_for(self, timer: str, what: Any, seconds: float) -> None:
        """The timer runs from the moment that the replica begins to wait for `what`. None stops it."""
        if what != self.awaited.get(timer):
            self.awaited[timer] = what
            self.clear_timer(timer) if what is None else self.set_timer(timer, seconds)

    def on_timer(self, name: str) -> None:
        del self.awaited[name]
        if name == "view":
            self.ask_for_view(self.view + 1)
        else:
            done = [seq for seq in self.committed if seq > number_of(self.proof)]
            where = {"view": self.view, "active": self.active, "executed": self.executed, "done": done}
            self.send_all(self.signed("status", proof=self.proof, **where))
            if not self.active:
                self.send_all(self.view_changes[self.id])
        self.go_on()

    def receive_status(self, status: Message) -> None:
        self.stabilize(status["proof"])
        low, missed = number_of(self.proof), []
        if low > min(number_of(status["proof"]), status["executed"]):
            missed.append(self.signed("state", proof=self.proof, service=self.snapshots.get(low)))
        if self.began_view and (status["view"], status["active"]) < (self.view, True):
            missed.append(self.began_view)
        for (kind, seq), messages in self.log.items():
            wanted = kind == "checkpoint" or (status["view"] == self.view and seq not in status["done"])
            if wanted and self.id in messages:
                missed.append(messages[self.id])
        for message in missed:
            self.send(status["by"], message)


class PbftWithoutCommit(Pbft):
    """A replica executes a request as soon as it is prepared. The others may not know that it is, and the
    next view then gives its number to another request."""

    violates = "agreement"

    def is_committed(self, commits: Mapping[int, Message]) -> bool:
        return True
