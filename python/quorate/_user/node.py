"""Protocols of your own: a Python class, of which every node of a cluster runs an instance.

::

    class Echo(q.Node):
        def on_propose(self, value, ticket):  # a client, or cluster.propose(), asks this node for something
            self.state = {"ticket": ticket, "missing": len(self.peers)}
            self.send_all(["ping", value])

        def on_message(self, sender, message):
            kind, value = message
            if kind == "ping":
                self.send(sender, ["pong", value])
            else:
                self.state["missing"] -= 1
                if self.state["missing"] == 0:
                    self.reply(self.state["ticket"], value)

    with q.Cluster(Echo, nodes=3, seed=1) as c:
        print(c.propose("hello"))

It runs beside the built-in protocols, under the same faults, trace and checkers: simulated, or live with an
interpreter for each node (see docs/reference/own-protocols.md).
Its attributes are what a node knows: ``fork()`` copies them, ``fingerprint`` hashes them, and a crash loses
them. `persist` what must survive a crash. That and messages are plain data (see quorate.plain).
A handler must be deterministic: its only randomness is
``self.random``, its only clocks are ``self.now`` and ``self.wall``, and it must not depend on the order of a
set. It must not call the cluster: that raises an error.

Limits of one step: 10,000 effects, 4 MiB, 512 KiB a message, and `time_limit` seconds of processor time,
which stops endless loops. A node that exceeds a limit or raises an error crashes; the report says so, and
``cluster.tracebacks`` has the traceback.
"""

from __future__ import annotations

import warnings
from collections.abc import Mapping, Sequence
from functools import cached_property, lru_cache
from typing import Any, ClassVar, TypeVar

from quorate import plain
from quorate._bridge.ffi import NEVER, Seconds, c_text, encode, ffi, lib, plain_encode, text_at, to_ns
from quorate._user.project import note_import
from quorate._user.randomness import NodeRandom, context_of
from quorate._user.requests import address_of, written

Ticket = int | dict[str, Any]  # of a proposal; or a request of a workload
_send, _send_now = lib.qrt_ctx_send, lib.qrt_ctx_send_now
OPERATIONS = ("on_read", "on_write", "on_cas")
_OUTCOMES = {None: lib.QRT_ENOTFOUND, True: lib.QRT_OK, False: lib.QRT_ECAS}
_START = {
    lib.QRT_START_FORMAT: "format",
    lib.QRT_START_RECOVERED: "recovered",
    lib.QRT_START_WIPED: "wiped",
    lib.QRT_START_DAMAGED: "damaged",
}
T = TypeVar("T")


class _Provided(cached_property[T]):
    """A property that yields to a node's own attribute of that name. It caches nothing."""

    def __get__(self, node: Any, kind: Any = None) -> T:  # type: ignore[override]
        return self if node is None else self.func(node)  # type: ignore[return-value]


class Node:
    """The base class of a protocol of your own. Every node of a cluster runs one instance
    (docs/guides/scripts.md).

    Override the handlers ``on_start``, ``on_message``, ``on_timer`` and ``on_propose``. `id` counts from 1,
    and `peers` are the ids of the other nodes. Keep what a node knows in ordinary attributes, or in
    ``self.state``. A crash loses them, so `persist` what must survive. That and messages are plain data:
    None, bool, int, float, str, bytes, lists and dicts.

    A handler must be deterministic. Its only randomness is ``self.random``, its only clocks are ``self.now``
    and ``self.wall``, and it must not depend on the order of a set. It must not call the cluster. An error in
    a handler crashes its node.

    In `on_start`, `how` is "format" (the first start), "recovered", "wiped" (the disk is gone) or "damaged"
    (a part of it is gone). `stored` is the last persisted value that survived, or None.

    Class attributes: `judged_by` names the checkers, separated by spaces. `fault_model` says what the
    protocol does not tolerate, such as ``{"loss": False}``. `time_limit` limits the seconds of one handler.
    `byzantine` maps node ids to other classes. ``{"links": "reliable fifo"}`` in the fault model, or one of
    these words, says what the protocol assumes of links. `symmetric` tells a search which nodes are alike.
    `workload` names what its clients ask, such as "broadcast";
    or `model` is a class whose methods are operations of your own. `clients` gives options of the workload
    other defaults (docs/guides/requests.md).
    `invariants`, `steps`, `eventually`, `leads_to`, `sometimes`, `must_reach`, `settle` and `deadlock` say
    what must hold (docs/guides/specification.md).
    """

    __slots__ = {
        "__made_as__": "",
        "_scripts": "",
        "_x": "",
        "how": 'In `on_start`: "format" (the first start), "recovered", "wiped" or "damaged".',
        "id": "Its number, from 1.",
        "peers": "The other members' ids, ascending.",
        "random": "Its only randomness: a random.Random with a stream of its own, which cannot be seeded.",
    }

    judged_by: ClassVar[str] = "consensus"  # checkers that judge its decisions, separated by spaces
    fault_model: ClassVar[dict[str, Any]] = {}  # what it does not stand: {"loss": False, "crashes": "0"}
    time_limit: ClassVar[float] = 10.0  # seconds of processor time that a handler may take
    byzantine: ClassVar[Mapping[int, type[Node]]] = {}  # nodes that run other classes: {4: Liar}
    symmetric: ClassVar[bool | Sequence[int]] = (
        False  # True: all nodes are alike; or the ids of those that are
    )
    invariants: ClassVar[Any] = None  # functions of the nodes, by id, that hold in every state
    eventually: ClassVar[Any] = None  # such functions that become true after the last fault, and stay true
    sometimes: ClassVar[Any] = None  # such functions that must be true in some state

    signed_requests: ClassVar[bool] = (
        False  # whether a request has the client's "signature" of its other fields
    )

    state: Any
    id: int
    peers: list[int]
    random: NodeRandom
    how: str
    __made_as__: type[Node]
    _scripts: Any  # the cluster's Scripts; and below, this node's C context while a handler runs
    _x: Any

    def __init_subclass__(cls, **named: Any) -> None:
        super().__init_subclass__(**named)
        note_import(cls.__module__)

    # --- handlers, which you override ---

    def on_start(self) -> None:
        """Called when the node starts or restarts."""

    def on_message(self, sender: int, message: Any) -> None:
        """Called when a message arrives."""
        _warn_missing_handler(self, "on_message", "a message came")

    def on_timer(self, name: str) -> None:
        """Called when the timer of that name expires."""
        _warn_missing_handler(self, "on_timer", f"the timer {name!r} rang")

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        """A client proposes a value (text, or bytes if they are not UTF-8); `reply` ends the proposal.

        Clients send a request again if they get no answer, and networks duplicate it. `session` and
        `sequence` are then the same.
        """
        _answer(self, ticket, lib.QRT_EUNSUPPORTED, 0, 0, 0, b"")

    def on_read(self, ticket: int) -> None:
        """A client reads the register: `reply` with the value, or with None if nothing was written yet.

        A class with this handler and without `on_propose` is a register: the history of its clients is
        checked for linearizability.
        """
        _answer(self, ticket, lib.QRT_EUNSUPPORTED, 0, 0, 0, b"")

    def on_write(self, value: str | bytes, ticket: int) -> None:
        """A client writes the register: `reply` when that is done. A write arrives at most once, unless a
        node has refused it."""
        _answer(self, ticket, lib.QRT_EUNSUPPORTED, 0, 0, 0, b"")

    def on_cas(self, expected: str | bytes | None, value: str | bytes, ticket: int) -> None:
        """A client asks to write the value if the register has `expected`. `reply` with whether it had."""
        _answer(self, ticket, lib.QRT_EUNSUPPORTED, 0, 0, 0, b"")

    def on_request(self, request: dict[str, Any]) -> None:
        """A client of the workload asks for something: ``{"type": "add", "delta": 3, "client": "c1",
        "msg_id": 7}``. Any node may `reply`, now or later. By default this calls ``on_add(request)``, by the
        request's type.
        """
        name = f"on_{request['type']}"
        if getattr(type(self), name, None) is getattr(Node, name, None):
            raise NotImplementedError(
                f"a client sent {request['type']!r}, and {type(self).__name__} has no handler for it: "
                f"add {name}(self, request), or on_request(self, request)"
            )
        getattr(self, name)(request)

    def on_answer(self, answer: dict[str, Any], context: Any) -> None:
        """A service answers a `call`: ``{"type": "read_ok", "value": 3}``, or ``{"type": "error", "code":
        20}``. `context` is that of the call."""
        _warn_missing_handler(self, "on_answer", "a service answered")

    def on_opinion(self, peer: int, suspected: bool, suspicion: float) -> None:
        """Called when the failure detector (option `detector`) starts or stops suspecting a peer."""

    # --- effects and clocks, which handlers use ---

    def send(self, to: int, message: Any, *, at_once: bool = False) -> None:
        """Sends plain data to a node, which may be this one, once everything persisted before is durable
        (with `at_once`: without waiting for that)."""
        x = self._x or context_of(self, "send")
        try:
            data = plain_encode(message)  # most messages need no more, so they save a call
        except Exception:
            data = b""
        data = data or plain.encode(message)
        (_send_now if at_once else _send)(x, to, data, len(data))

    def send_all(self, message: Any, *, at_once: bool = False) -> None:
        """Sends the same message to all other nodes; see `send`."""
        _method(self, "send")(0, message, at_once=at_once)

    def set_timer(self, name: str, seconds: Seconds) -> None:
        """Calls on_timer(name) after that time by the node's own clock. Replaces an earlier timer of that
        name."""
        lib.qrt_ctx_timer(context_of(self, "set_timer"), c_text(name), to_ns(seconds))

    def clear_timer(self, name: str) -> None:
        """Cancels the timer of that name."""
        lib.qrt_ctx_timer(context_of(self, "clear_timer"), c_text(name), NEVER)

    def persist(self, value: Any) -> None:
        """Writes plain data to disk and replaces what was persisted before; a restart finds it in `stored`.

        Later messages, replies and decisions wait until it is durable.
        """
        data = plain.encode(value, "the persisted value")
        lib.qrt_ctx_persist(context_of(self, "persist"), data, len(data))

    def reply(self, ticket: Ticket, answer: Any = b"", *, index: int = 0, term: int = 0) -> None:
        """Ends a proposal or an operation made at this node, at that index and term if it has them. Only
        operations are answered with None, True or False.

        For a request of a workload, `answer` is the one value of the reply, such as the messages of a read.
        """
        if isinstance(ticket, dict):
            text = written(None if answer == b"" else answer)
            lib.qrt_ctx_reply(context_of(self, "reply"), *address_of(ticket), text.encode())
        elif self._scripts.operations and (answer is None or isinstance(answer, bool)):
            _answer(self, ticket, _OUTCOMES[answer], 0, term, index, b"")
        else:
            _answer(self, ticket, lib.QRT_OK, 0, term, index, encode(answer))

    def refuse(self, ticket: Ticket, leader: int | None = None) -> None:
        """Ends a proposal or a request: this node does not lead. `leader`, if given, is the node to ask."""
        if isinstance(ticket, dict):
            error = (b"temporarily-unavailable", b"not the leader", leader or 0)
            lib.qrt_ctx_error(context_of(self, "refuse"), *address_of(ticket), *error)
        else:
            _answer(self, ticket, lib.QRT_ENOTLEADER, leader or 0, 0, 0, b"")

    def fail(self, ticket: Ticket, answer: str | bytes | int = b"") -> None:
        """Ends a proposal: it was certainly not executed. The caller reads `answer` as the reason.

        For a request of a workload, `answer` is the error: a name such as "key-does-not-exist", or its code.
        The default is "abort".
        """
        if isinstance(ticket, dict):
            error = c_text("abort" if answer == b"" else str(answer))
            lib.qrt_ctx_error(context_of(self, "fail"), *address_of(ticket), error, error, 0)
        else:
            _answer(self, ticket, lib.QRT_EFAILED, 0, 0, 0, encode(answer))  # type: ignore[arg-type]

    def call(self, service: str, request: Mapping[str, Any], context: Any = None) -> None:
        """Sends a request to a service of the workload: "lin-kv", "seq-kv", "lww-kv" or "lin-tso". Its answer
        comes to `on_answer`, together with `context`, which is any plain data."""
        x, data = context_of(self, "call"), plain.encode(context, "the context")
        lib.qrt_ctx_call(x, c_text(service), written(request).encode(), data, len(data))

    def decide(self, instance: int, value: Any, *, ballot: int = 0, outcome: int | str = 0) -> None:
        """Decides a value (text and bytes as they were proposed, or plain data) in an instance. Checkers
        judge this event. `outcome` of a transaction: "commit" or "abort"."""
        x = context_of(self, "decide")
        data = encode(value) if isinstance(value, str | bytes) else plain.encode(value, "the decided value")
        self._scripts.values[int(lib.qrt_hash(data, len(data)))] = value
        outcome = _numbers("decide", outcome)[1] if isinstance(outcome, str) else outcome
        lib.qrt_ctx_decide(x, instance, ballot, outcome, data, len(data))

    def note(self, kind: str, *, detail: int | str = 0, peer: int = 0, term: int = 0, index: int = 0,
             link: int = 0, value: int = 0) -> None:  # fmt: skip
        """Adds an event to the trace. `kind` is a name of your own, such as "enters", or a kind that checkers
        read: "term", "vote", "append", "commit", "state", ... Its `detail` has a name too: "yes"."""
        x = context_of(self, "note")
        number, named, name = _numbers(kind, detail if isinstance(detail, str) else None)
        if name and (link or (detail and not isinstance(detail, str))):
            raise ValueError(f"the note {kind!r} has a name of your own, so it takes no detail and no link")
        lib.qrt_ctx_note(x, number, named if name or isinstance(detail, str) else detail, peer, term, index,
                         name or link, value)  # fmt: skip

    def become(self, role: str, *, term: int = 0, leader: int | None = None) -> None:
        """Reports the node's role, and the leader that it knows. Checkers know "leader", "follower" and
        "candidate". A name of your own, such as "coordinator", counts as a follower."""
        _method(self, "note")("role", detail=role, term=term, peer=leader or 0)

    def note_broadcast(self, message: Any) -> None:
        """Tells the checkers of broadcasts that the node broadcasts this message. Call it before you send.
        Each broadcast needs a different message, such as ``[self.id, count, value]``."""
        _note_value(self, "note_broadcast", lib.QRT_KIND_BROADCAST, message)

    def note_delivery(self, message: Any) -> None:
        """Tells them that the node delivers the message to its application. The sender does that too."""
        _note_value(self, "note_delivery", lib.QRT_KIND_DELIVER, message)

    def note_enter(self) -> None:
        """Tells the checker "mutual-exclusion" that the node enters the critical section."""
        _note_critical(self, "note_enter", lib.QRT_CRITICAL_ENTER)

    def note_leave(self) -> None:
        """Tells it that the node leaves the critical section."""
        _note_critical(self, "note_leave", lib.QRT_CRITICAL_LEAVE)

    def note_replica(self, value: Any, seen: Any = None) -> None:
        """Tells the checker "convergence" the value of this replica: in `on_start`, and after each change.
        `seen` says which updates the replica has, as a version vector or a sorted list."""
        _note_value(self, "note_replica", lib.QRT_KIND_REPLICA, value, seen)

    def sign(self, value: Any) -> int:
        """This node's signature of plain data. No other node can make it, not even a Byzantine one."""
        data = plain.encode(value, "the signed value")
        return int(lib.qrt_ctx_sign(context_of(self, "sign"), data, len(data)))

    @staticmethod
    def verify(signer: Any, value: Any, signature: Any) -> bool:
        """Whether the node with that id, or a "client", has signed the value. False also for a signer or a
        signature of another type, as a Byzantine node may send."""
        number = 0 if signer == "client" else signer or None
        if any(type(each) is not int or not 0 <= each < 1 << 63 for each in (number, signature)):
            return False
        data = plain.encode(value, "the signed value")
        return bool(lib.qrt_is_signed(number, data, len(data), signature))

    @staticmethod
    def hash(value: Any) -> int:
        """The 64-bit hash that represents a value in events. Text and bytes are hashed as they are, other
        plain data after encoding.
        """
        data = encode(value) if isinstance(value, str | bytes) else plain.encode(value, "the value")
        return int(lib.qrt_hash(data, len(data)))

    @_Provided
    def stored(self) -> Any:
        """In `on_start`: the last persisted value that survived, or None."""
        return None if self._x is None else self._scripts.stored

    @_Provided
    def neighbors(self) -> list[int]:
        """The ids of the node's neighbors by the option `topology`."""
        x = context_of(self, "neighbors")
        return [peer for peer in self.peers if lib.qrt_ctx_is_neighbor(x, peer)]

    @_Provided
    def session(self) -> int:
        """In `on_propose`: the id of the client; 0: the caller of ``cluster.propose()``."""
        return int(lib.qrt_ctx_session(context_of(self, "session")))

    @_Provided
    def sequence(self) -> int:
        """In `on_propose`: the number of the client's request; the same when it is sent again."""
        return int(lib.qrt_ctx_sequence(context_of(self, "sequence")))

    @_Provided
    def now(self) -> float:
        """Seconds by the node's own clock, which drifts but never jumps. Use it to measure durations."""
        return float(lib.qrt_ctx_mono(context_of(self, "now")) / 1e9)

    @_Provided
    def wall(self) -> float:
        """Seconds since 1970 by the node's wall clock, which may be wrong, and may jump."""
        return float(lib.qrt_ctx_wall(context_of(self, "wall")) / 1e9)

    def __repr__(self) -> str:
        return f"<{type(self).__name__} n{self.id}: {self.__dict__.get('state')!r}>"


@lru_cache(maxsize=1024)
def _numbers(kind: str, detail: str | None) -> tuple[int, int, int]:
    """The kind, detail and link of an event with these names."""
    kinds, details, links = ffi.new("uint8_t *"), ffi.new("uint8_t *"), ffi.new("uint64_t *")
    if lib.qrt_note_numbers(
        c_text(kind), ffi.NULL if detail is None else c_text(detail), kinds, details, links
    ):
        raise ValueError(text_at(lib.qrt_last_error(ffi.NULL)))
    return kinds[0], details[0], links[0]


def note_numbers(name: str) -> tuple[int, int, int]:
    """The kind, detail and link of a note with a name of the user's."""
    return _numbers("note", name)


def _warn_missing_handler(node: Node, handler: str, what: str) -> None:
    """Warns of a misspelt handler: such a protocol does nothing, and so violates nothing."""
    warnings.warn(f"{what}, and {type(node).__name__} has no {handler}: is its name misspelt?", stacklevel=2)


def _method(node: Node, name: str) -> Any:
    """The node's method; that of Node if the node keeps data under its name."""
    return own if callable(own := getattr(node, name)) else getattr(Node, name).__get__(node)


def _answer(node: Node, ticket: int, status: int, leader: int, term: int, index: int, data: bytes) -> None:
    lib.qrt_ctx_answer(context_of(node, "reply"), ticket, status, leader, term, index, data, len(data))


def _note_critical(node: Node, call: str, detail: int) -> None:
    lib.qrt_ctx_note(context_of(node, call), lib.QRT_KIND_CRITICAL, detail, 0, 0, 0, 0, 0)


def _note_value(node: Node, call: str, kind: int, value: Any, seen: Any = None) -> None:
    link = 0 if seen is None else Node.hash(seen)
    lib.qrt_ctx_note(context_of(node, call), kind, 0, 0, 0, 0, link, Node.hash(value))


def how_text(how: int) -> str:
    """The name of a kind of start, for `Node.how`."""
    return _START[how]
