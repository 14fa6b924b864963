"""The callbacks through which C runs a protocol that a user wrote as a class derived from Node.

A method on_read, on_write or on_cas is a handler only if it has the expected number of parameters, or one
called `ticket`. A node's list `peers` takes 8 bytes for each peer (16 in Lua).
"""

from __future__ import annotations

import inspect
import itertools
import json
from collections.abc import Callable
from contextlib import nullcontext, suppress
from functools import cached_property, partial
from typing import Any

from quorate import plain
from quorate._bridge.ffi import (
    brief,
    bytes_at,
    encode,
    ffi,
    lib,
    plain_decode,
    plain_decode_exact,
    plain_encode,
    steps_connect,
)
from quorate._user.calls import impure, watchdog
from quorate._user.calls.callbacks import Callbacks, explain
from quorate._user.hosting.unread import refuse_slips
from quorate._user.objects.canonical import Form
from quorate._user.objects.class_data import copy_class_data
from quorate._user.objects.randomness import NodeRandom
from quorate._user.objects.shared_code import Shared
from quorate._user.objects.state import attributes
from quorate._user.objects.value_text import text_of
from quorate._user.properties.specification import Specification
from quorate._user.protocols import durable, figure, requests
from quorate._user.protocols.attributes import copy_node, described, form_of, save
from quorate._user.protocols.byzantine import classes_of
from quorate._user.protocols.node import OPERATIONS, Node, how_text
from quorate._user.protocols.renamed import renamed
from quorate._user.sharing.shared_state import Sharing
from quorate._user.sharing.shared_watch import JUDGES, Memory, SharedWatch
from quorate._user.source.launch import Launch
from quorate.errors import WrongTypeError

_COPIED_MAX = 100_000  # values in shared variables; with more, any change of one counts
_CALLBACKS = ("create", "destroy", "save", "load", "describe")

_nodes: dict[int, Node] = {}  # the nodes of all clusters in this process, by their number in C
_numbers = itertools.count(1)
popping: list[Any] = []  # the contexts of the searches that may pop from sets; all their steps are watched


def node_of(number: int) -> Node:
    """The node that C knows by that number."""
    return _nodes[number]


def is_script(protocol: object) -> bool:
    """Whether a protocol is a user's class."""
    return inspect.isclass(protocol) and issubclass(protocol, Node)


class Scripts(Callbacks):
    """The nodes of one cluster and its forks."""

    searched = False  # see Specification
    unlimited = False  # another process limits the time of this one
    stored: Any = None  # of the node that is starting
    _launch: Launch | None = None  # of a live cluster

    def __init__(self, kind: type[Node]) -> None:
        super().__init__()
        if not is_script(kind):
            given = brief(kind)
            raise WrongTypeError(f"a protocol is a name, or a class derived from quorate.Node, not {given}")
        self.kind = kind
        self.values: dict[int, Any] = {}  # what was decided, by its hash
        self._handle = ffi.new_handle(self)
        self.byzantine = classes_of(kind.byzantine)
        for one in (kind, *self.byzantine.values()):
            _refuse_collisions(one)
        self.shared = self.watch = SharedWatch([kind, *self.byzantine.values()], JUDGES)
        clients = requests.declared(kind, _overrides(kind, "on_propose"))
        self.operations = [name[3:] for name in OPERATIONS if _serves(kind, name, bool(clients))]
        self._takes_requests = bool(self.operations or clients)
        self._sharing = Sharing(kind, self.shared) if self.shared.size < _COPIED_MAX else None
        self._private: Callable[[], type[Node]] | None = None  # gives each new node a class of its own
        self._ids: list[int] = []
        self._subclasses: dict[int, dict[str, type]] = {}  # by id: see durable.watched
        model = (
            {**kind.fault_model, "byzantine": list(self.byzantine)} if self.byzantine else kind.fault_model
        )
        self.durable = durable.durable_of(kind)
        if self.durable is not None:
            model = {**model, "durable": self.durable}
        if issubclass(kind, figure.Figure):
            figure.refuse_misspelt_rules(kind, lambda: Shared([kind]).functions())
            model = {**model, "rules": [*figure.changed_rules(kind), "durable"]}
        texts = (kind.__name__, _judged_by(kind, self.operations), json.dumps({**model, **clients}))
        self._texts = [ffi.new("char[]", encode(text)) for text in texts]
        self.struct = ffi.new("qrt_script *")
        self.struct.name, self.struct.judged_by, self.struct.fault_model = self._texts
        if not self.operations and not _names_judges(kind):
            self.struct.judged_by = ffi.NULL
        self.struct.context = self._handle
        for name in _CALLBACKS:
            setattr(self.struct, name, getattr(lib, f"script_{name}"))
        callbacks = [lib.extension_copy, lib.extension_attributes, lib.extension_model]
        self._extension = ffi.new("qrt_extension *", [ffi.NULL, ffi.NULL, *callbacks])
        lib.steps_fill(self.struct, self._extension)
        if not any(_overrides(one, "on_opinion") for one in (kind, *self.byzantine.values())):
            self.struct.opinion = ffi.NULL
        self.specification = Specification(kind, self.searched)
        self._texts.append(ffi.new("char[]", encode(json.dumps(self.specification.fields, default=repr))))
        self._extension.specification = self._texts[-1]
        lib.qrt_script_extend(self.struct, self._extension)
        watchdog.watch(self)

    @property
    def time_limit(self) -> float:
        """The class's present limit."""
        return float("inf") if self.unlimited else self.kind.time_limit

    def refuse_slips(self) -> None:
        """Before an experiment. A grade and a replay take a class as it is."""
        claims = [claim.function for claim in self.specification.claims]
        refuse_slips(self.kind, self.shared, claims, self._takes_requests)
        for liar in self.byzantine.values():
            refuse_slips(liar, self.shared, claims, True)

    def only_write(self, cluster: Any) -> bool:
        if not (self._sharing and self.may_run_again()):
            return False
        same = ffi.new("bool *")
        with suppress(Exception), self.silent_rerun():  # a user's class may raise anything when it is copied
            self._private = self._sharing.private()
            cluster.call(lib.qrt_cluster_repeats, same)
        self._private = None
        return bool(same[0])

    def note_fork(self) -> None:
        if self.specification.claims and self.forgetting is nullcontext:
            self.forgetting = Memory([claim.function for claim in self.specification.claims]).refusing

    def may_run_again(self) -> bool:
        """Whether a second run would change nothing but its own nodes."""
        return not (self.shared.warning or self._may_touch_outside)

    @cached_property
    def _may_touch_outside(self) -> bool:
        from quorate._user.sharing.outside import may_touch_outside

        return may_touch_outside([self.kind, *self.byzantine.values()])

    def launch(self) -> None:
        """Prepares the command and the packed class with which a live cluster starts its nodes."""
        self._launch = Launch(self.kind)
        self.struct.launch = self._launch.argv
        self.struct.cargo, self.struct.cargo_size = self._launch.cargo, len(self._launch.bytes)

    def forget(self) -> None:
        """Clears what one run has left, before another run of the same class."""
        for known in (self.values, self.tracebacks):
            known.clear()
        self.specification.begin()

    def create(self, node: int, nodes: int) -> int:
        """Makes a node, and returns its number. Returns 0 if its constructor raises an error."""
        if len(self._ids) != nodes:
            self._ids = list(range(1, nodes + 1))  # the nodes' lists of peers share these numbers
        kind = self.byzantine.get(node) or (self._private() if self._private else self.kind)
        made, peers = kind.__new__(kind), self._ids[: node - 1] + self._ids[node:]
        made._scripts, made._x, made.id, made.peers, made.how = self, None, node, peers, ""
        made.__made_as__, made.random = type(made), NodeRandom()
        made.random._node = made
        try:
            _give_state(made)
            if self._launch is None:  # else it is a twin, and the node's constructor may have opened a file
                made.__init__()  # type: ignore[misc]
                if node not in self._subclasses:
                    self._look_at_first(made)
            _check_slots(made, self, None)
        except BaseException as error:
            self.raised("__init__", error)
            return 0
        number = next(_numbers)
        _nodes[number] = made
        if self.durable is not None:
            durable.watch(number, self._subclasses.get(node, {}))
        return number

    def _look_at_first(self, node: Node) -> None:
        """Ends the user's call if the first node of an id shows a slip in its class."""
        if node.id not in self.byzantine and (why := durable.refusal(node, self.durable) or renamed(node)):
            self.interrupted = WrongTypeError(why)
            raise WrongTypeError(why)
        self._subclasses[node.id] = durable.subclasses_of_dict(node, self.durable or [])

    def save(self, node: Node, reply: Any) -> bytes:
        """The node's whole state."""
        if not self.apart:
            return save(node)
        from quorate._user.hosting.twins import packed  # only live clusters need cloudpickle

        return packed(node)

    def describe(self, node: Node) -> bytes:
        """The node's state as text for people."""
        return encode(text_of(node.state, node))

    def raised(self, method: str, error: BaseException) -> bytes:
        """Keeps the exception of a handler, and returns its description."""
        if not isinstance(error, Exception | watchdog.EndlessLoop):
            self.interrupted = error
        self.keep(error)
        return explain(method, error).encode("utf-8", "replace")


def _give_state(node: Node) -> None:
    """Gives a new node a copy of its class's `state`, unless that is a property or a method."""
    default = getattr(type(node), "state", None)
    if default is None or inspect.ismemberdescriptor(default):
        node.state = None
    elif not hasattr(type(default), "__get__"):
        try:
            node.state = plain_decode(plain_encode(default, plain._SIZE_MAX))
        except TypeError, ValueError, OverflowError, RecursionError:
            node.state = copy_class_data(type(node), {"state": default})["state"]


def _refuse_collisions(kind: type[Node]) -> None:
    """Refuses an attribute of the class that each node would hide. An empty one only announces ours, and so
    does a negative id."""
    for name in Node.__slots__:
        own = getattr(kind, name)
        announces = not own or (name == "id" and isinstance(own, int) and own < 0)
        if not announces and not inspect.isdatadescriptor(own):
            raise WrongTypeError(f"{kind.__name__} has {name}, which Quorate sets in every node; rename it")


def _check_slots(node: Node, scripts: Scripts, x: Any) -> None:
    """Refuses an assignment to an attribute in which the library keeps its own."""
    if node._x is not x or node._scripts is not scripts:
        name, node._scripts = "_x" if node._x is not x else "_scripts", scripts
        raise AttributeError(f"it sets self.{name}, which Quorate uses; rename it")


def _overrides(kind: type[Node], handler: str) -> bool:
    return getattr(kind, handler) is not getattr(Node, handler)


def _serves(kind: type[Node], operation: str, has_workload: bool = False) -> bool:
    """Whether the class implements a register operation. A method of that name with other parameters is the
    class's own, for example for a kind of message. So is `on_write(sender, message)` if there are no reads.
    """
    if _overrides(kind, "on_propose") or not _overrides(kind, operation):
        return False
    parameters = inspect.signature(getattr(kind, operation)).parameters
    fits = not has_workload and len(parameters) == len(inspect.signature(getattr(Node, operation)).parameters)
    return "ticket" in parameters or (fits and (operation == "on_read" or _serves(kind, "on_read")))


def _judged_by(kind: type[Node], operations: list[str]) -> str:
    """The checkers for a class. A register is judged by its history; checkers of decisions apply only if the
    class names them.
    """
    if not isinstance(kind.judged_by, str | bytes):
        raise WrongTypeError(
            f'judged_by of {kind.__name__} is a string, such as "election leaders", or "" for no checker; '
            f"not {kind.judged_by!r:.80}"
        )
    if not operations:
        return kind.judged_by
    return " ".join([*operations, *(kind.judged_by.split() if _names_judges(kind) else [])])


def _names_judges(kind: type[Node]) -> bool:
    return any("judged_by" in vars(base) for base in kind.__mro__ if base is not Node)


def _run(node: Node, x: Any, method: str, *args: Any) -> None:
    scripts, node._x = node._scripts, x
    try:
        if scripts.interrupted is not None:
            raise scripts.interrupted  # start no more handlers until C has returned
        try:
            getattr(node, method)(*args)
        finally:
            if node._x is not x or node._scripts is not scripts:  # saves the call
                _check_slots(node, scripts, x)
    except BaseException as error:
        lib.qrt_ctx_raise(x, scripts.raised(method, error))
    finally:
        node._x = None


def tell(reply: Any, what: int, text: str) -> None:
    """Replies with what a user's function has returned."""
    if data := text.encode("utf-8", "replace"):
        lib.qrt_reply_put(reply, data, len(data))
    lib.qrt_reply_returned(reply, what)


def _reply_with(node: Node, reply: Any, function: Any, *args: Any) -> None:
    try:
        data = function(node, *args)
        if data:
            lib.qrt_reply_put(reply, data, len(data))
    except Exception as error:
        lib.qrt_reply_raise(reply, encode(str(error)))


def on_error(_: Any, error: BaseException, trace: Any) -> None:
    """Handles an exception that a callback raised outside of its handler, such as a Ctrl-C in this file."""
    found = trace.tb_frame.f_locals if trace is not None else {}
    if "context" in found:
        scripts = ffi.from_handle(found["context"])
        scripts.interrupted = scripts.interrupted or error


def _on_step_error(node: int, x: Any, error: BaseException) -> None:
    """As `on_error`, for a step. The node crashes."""
    own, why = _nodes[node], b"a handler raised an error"
    try:
        why = own._scripts.raised("a handler", error)
    finally:  # also if the error cannot be described, or the run would pass
        lib.qrt_ctx_raise(x, why)
        own._x = None


def _text(data: bytes) -> str | bytes:
    try:
        return data.decode()
    except UnicodeDecodeError:
        return data


def _operation(x: Any) -> tuple[str, list[Any]]:
    """The handler of the operation that has arrived, and its values; "" for a proposal."""
    command = ffi.new("qrt_command *")
    lib.qrt_ctx_command(x, command)
    if command.operation not in (lib.QRT_WRITE, lib.QRT_CAS):
        return "on_read" if command.operation else "", []
    value = _text(bytes_at(command.value, command.value_size))
    if command.operation == lib.QRT_WRITE:
        return "on_write", [value]
    absent = command.expected == ffi.NULL
    return "on_cas", [None if absent else _text(bytes_at(command.expected, command.expected_size)), value]


@ffi.def_extern(error=0, onerror=on_error)  # type: ignore[untyped-decorator]
def script_create(context: Any, node: int, peers: Any, count: int) -> int:
    return int(ffi.from_handle(context).create(node, count + 1))


@ffi.def_extern()  # type: ignore[untyped-decorator]
def script_forget(node: int) -> None:
    """Gets no context, because that may be collected."""
    own = _nodes.pop(node, None)
    durable.watched.pop(node, None)
    random: Any = getattr(own, "random", None)
    if type(random) is NodeRandom and random._node is own:
        del random._node  # without this cycle, the node's state need not wait for the garbage collector


@ffi.def_extern(onerror=on_error)  # type: ignore[untyped-decorator]
def script_save(context: Any, node: int, reply: Any) -> None:
    _reply_with(_nodes[node], reply, _nodes[node]._scripts.save, reply)


@ffi.def_extern(onerror=on_error)  # type: ignore[untyped-decorator]
def script_load(context: Any, node: int, state: Any, size: int, reply: Any) -> None:
    from quorate._user.hosting.twins import unpack

    _reply_with(_nodes[node], reply, unpack, bytes_at(state, size))


@ffi.def_extern(onerror=on_error)  # type: ignore[untyped-decorator]
def extension_model(context: Any, call: Any, state: Any, size: int, reply: Any) -> None:
    model = ffi.from_handle(context).kind.model
    _reply_with(model, reply, requests.model_step, bytes_at(state, size), ffi.string(call))


@ffi.def_extern(onerror=on_error)  # type: ignore[untyped-decorator]
def script_describe(context: Any, node: int, reply: Any) -> None:
    _reply_with(_nodes[node], reply, _nodes[node]._scripts.describe)


@ffi.def_extern(onerror=on_error)  # type: ignore[untyped-decorator]
def extension_copy(context: Any, node: int, original: int, reply: Any) -> None:
    _reply_with(_nodes[node], reply, copy_node, _nodes[original])


@ffi.def_extern(onerror=on_error)  # type: ignore[untyped-decorator]
def extension_attributes(context: Any, node: int, reply: Any) -> None:
    compares = lib.qrt_reply_compares(reply)
    if wanted := lib.qrt_reply_wanted(reply):
        _reply_with(_nodes[node], reply, durable.read, node, ffi.string(wanted), compares)
    else:
        _reply_with(_nodes[node], reply, described, compares)


# bindings/python/steps.c calls the functions below. The watchdog reads `context` in their frames.


def _judge(context: Any, claim: int, nodes: dict[int, Node], count: int, compares: bool, reply: Any) -> None:
    what, text = ffi.from_handle(context).specification.judge(claim, nodes, count, compares)
    if what:  # an empty reply is true
        tell(reply, what, text)


def _on_judge_error(claim: int, context: Any, error: BaseException) -> None:
    ffi.from_handle(context).interrupted = error


def script_start(context: Any, node: int, x: Any, how: int, stored: bytes | None) -> None:
    own = _nodes[node]
    scripts, value = own._scripts, None
    if scripts.durable is None:
        value = None if stored is None else plain.decode(stored)
    else:
        durable.restore(own, node, {} if stored is None else plain_decode_exact(stored))
        if how != lib.QRT_START_FORMAT and figure.forgets(type(own)):
            lib.qrt_ctx_changed_rule(x, b"durable", True)
    if value is not None and ("stored" in attributes(own) or type(own).stored is not Node.stored):
        own.stored = value  # its own would hide ours
    own.how, scripts.stored = own.how or how_text(how), value
    _run(own, x, "on_start")
    scripts.stored = None


def script_message(context: Any, node: int, x: Any, sender: int, message: Any) -> None:
    own = _nodes[node]
    scripts, own._x = own._scripts, x
    try:
        if scripts.interrupted is not None:
            raise scripts.interrupted
        try:
            own.on_message(sender, message)
        finally:
            if own._x is not x or own._scripts is not scripts:  # most steps come here, so they save the call
                _check_slots(own, scripts, x)
    except BaseException as error:
        lib.qrt_ctx_raise(x, scripts.raised("on_message", error))
    own._x = None


def script_timer(context: Any, node: int, x: Any, name: str) -> None:
    _run(_nodes[node], x, "on_timer", name)


def script_propose(context: Any, node: int, x: Any, ticket: int, value: bytes) -> None:
    own = _nodes[node]
    if not ticket:
        name, values = requests.delivery(value)
        if own.signed_requests and name == "on_request":
            requests.sign(x, *values)
        _run(own, x, name, *values)
        return
    name, values = _operation(x) if own._scripts.operations else ("", [])
    if name:
        _run(own, x, name, *values, ticket)
    else:
        proposed = plain_decode(value) if lib.qrt_ctx_is_transaction(x) else _text(value)
        _run(own, x, "on_propose", proposed, ticket)


def script_opinion(context: Any, node: int, x: Any, opinion: tuple[int, bool, float]) -> None:
    _run(_nodes[node], x, "on_opinion", *opinion)


def _watched_step(step: Any, context: Any, node: int, x: Any, *args: Any) -> None:
    """A set remembers where its last pop has ended. A copy does not, so model checking must know of pops."""
    own, pops = _nodes[node], list[Any]()
    impure.watch(type(own), x, pops if context in popping else None, step, context, node, x, *args)
    if not (own._scripts.searched or own._scripts.apart):
        own._scripts.shared.look_after_step()
    if pops:
        with suppress(TypeError):  # the search reports what cannot be state
            form_of(own, form := Form([own], own._scripts.shared))
        for place in (place.encode("utf-8", "replace") for popped, place in pops if form.has_met(popped)):
            lib.qrt_ctx_impure(x, lib.QRT_IMPURE_POP, b"set.pop", place, b"", False)


_STEPS = (script_start, script_message, script_timer, script_propose, script_opinion)
HANDLERS = frozenset(f.__code__ for f in _STEPS)
watchdog.HANDLERS |= HANDLERS | {_judge.__code__}
_cast = partial(ffi.cast, "void *")
_CALLS = (_cast, _on_step_error, _watched_step, _judge, _on_judge_error, *_STEPS)
steps_connect(_nodes, durable.watched, popping, *_CALLS)
