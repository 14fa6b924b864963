"""State machines of your own: a Python class, replicated.

A machine must be deterministic: the same commands give the same answers on every node. It has four methods::

    class Stack(q.StateMachine):
        def __init__(self):
            self.state = []

        def apply(self, index, command):  # a committed command, in log order on every node
            self.state.append(command.decode())
            return str(len(self.state))

        def query(self, command):  # a linearizable read: changes nothing
            return self.state[-1] if self.state else ""

    with q.Cluster("raft", machine=Stack) as c:
        c.client().call("push this")

Snapshots: a cluster saves the fields of a StateMachine exactly (exact.py). A class may instead define
``snapshot() -> bytes`` and ``restore(data)``; then it need not derive from StateMachine.

An error in `query` fails that read. An error in any other method crashes its node; the report has the
traceback. A method must not call the cluster: that raises an error.
"""

from __future__ import annotations

import json
import os
import warnings
from collections.abc import Callable, Collection
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

from quorate._bridge.ffi import bytes_at, encode, ffi, lib, text_at
from quorate._user.calls import watchdog
from quorate._user.calls.callbacks import Callbacks, explain
from quorate._user.machines import loose
from quorate._user.machines.exact import MARK, Fields, Scope, pickled, transient_names
from quorate._user.machines.graph import Code, LateError, without_collector
from quorate._user.machines.old_variables import OldVariables
from quorate._user.machines.standalone import Standalone
from quorate._user.machines.values import check_plain
from quorate._user.machines.variables import Variables, roots_of
from quorate._user.objects.class_data import copy_class_data
from quorate._user.objects.state import SCALARS
from quorate._user.sharing.shared_watch import SharedWatch
from quorate._user.source.launch import Launch
from quorate._user.source.project import note_import
from quorate.errors import WrongTypeError

if TYPE_CHECKING:
    from typing import Self

MachineFactory = Callable[[], Any]
_METHODS = ("apply", "query", "snapshot", "restore")


class StateMachine:
    """The base class of a custom replicated state machine, as in ``q.Cluster("raft", machine=Stack)``.

    Override :meth:`apply` for commands and :meth:`query` for reads. Both methods must be deterministic, and
    must not call the cluster. An exception in `query` fails that read. An exception in any other method
    crashes the node.

    The cluster's snapshots preserve the machine's attributes exactly, including the order of containers,
    instances of your classes, and shared references. A value that cannot be saved, such as a generator or a
    database connection, is an error that names the attribute. So is data in a variable of a class, module or
    closure. For such data, override :meth:`snapshot` and :meth:`restore`, which the cluster then calls.

    Attributes:
        state: The machine's data. You can also keep data in other attributes.
        transient: The names of attributes and variables whose contents a restart may lose, such as a log
            file, a metric or a cache. They are neither saved nor compared.
        time_limit: The CPU time that one call of a method may take, in seconds. The default is 10.
        version: The version of the machine in a deployment. Increase it whenever the meaning of commands
            changes, and see :meth:`migrate`.
        stored_as: The machine's name in data directories. None uses the name of the class. A data directory
            opens only with a machine of the same name, so set this to the old name if you rename the class.
    """

    state: Any = None
    _begun: dict[str, bytes | None] | None = None  # the fields beside `state`, as __init__ left them
    transient: Collection[str] = ()
    time_limit: float = 10.0
    version: int | str | None = None
    stored_as: str | None = None

    def __new__(cls, /, *args: Any, **named: Any) -> Self:
        new = super().__new__
        made = new(cls) if new is object.__new__ else new(cls, *args, **named)
        _own_state(made)
        return made

    def __init_subclass__(cls, **named: Any) -> None:
        super().__init_subclass__(**named)
        note_import(cls.__module__)

    def apply(self, index: int, command: bytes) -> bytes | str | None:
        """Executes a committed command, and returns the answer for the client that sent it.

        Args:
            index: The command's index in the log.
            command: The command, as the client sent it.
        """
        raise NotImplementedError(f"{type(self).__name__} has no apply(index, command)")

    def query(self, command: bytes) -> bytes | str | None:
        """Answers a read without changing the state.

        Args:
            command: The query, as the client sent it.
        """
        raise NotImplementedError(f"{type(self).__name__} has no query(command)")

    def migrate(self, version: int) -> None:
        """Converts the state of an earlier version of the machine to the current version.

        Every node of a deployment calls this method at the same log index, once all nodes run the current
        version. Until then, :meth:`apply` must behave as in the earlier version. The default implementation
        leaves the state unchanged.

        Args:
            version: The earlier version. 0 means that the machine had no version.
        """

    def snapshot(self) -> bytes:
        """Returns the machine's state as bytes.

        The default implementation writes ``self.state`` as canonical JSON, with sorted dicts (snapshot format
        1). If attributes other than `state` have changed since the machine was created, their JSON follows on
        a second line. It accepts only None, bool, int, finite float, str, lists, and dicts with str keys.
        A cluster stores the result of this method only if you override it. Otherwise the cluster saves the
        attributes itself, and keeps their types and the order of dicts (snapshot format 2).
        """
        begun = self._begun
        others = {} if begun is None else fields_beside(self)
        changed = {name: vars(self)[name] for name, data in others.items() if data != (begun or {}).get(name)}
        return _json(self.state, "state") + (b"\n" + _json(changed, "self") if changed else b"")

    def restore(self, data: bytes) -> None:
        """Restores the machine's state from a snapshot.

        Args:
            data: The bytes that :meth:`snapshot` returned.
        """
        state, _, others = data.partition(b"\n")
        self.state = json.loads(state)
        vars(self).update(json.loads(others or b"{}"))


def fields_beside(machine: StateMachine) -> dict[str, bytes | None]:
    """The fields except `state`, each pickled so that a change can be detected. None for a field that cannot
    be pickled, such as a lock or a file.
    """
    return {name: pickled(value) for name, value in vars(machine).items() if name not in ("state", "_begun")}


def _json(value: Any, place: str) -> bytes:
    check_plain(value, place)
    return json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=True).encode()


class Machines(Callbacks):
    """The instances of a user's machine in one cluster and its forks, which C calls back."""

    def __init__(self, factory: MachineFactory) -> None:
        super().__init__()
        if not callable(factory):
            raise WrongTypeError(f"machine takes a class, not an instance of it: {factory!r}")
        name = getattr(factory, "__name__", type(factory).__name__)
        first = factory()
        stored_as = getattr(first, "stored_as", None) or name
        version = getattr(first, "version", None)
        missing = [m for m in _METHODS if not callable(getattr(first, m, None))]
        if missing:
            raise WrongTypeError(
                f"{name} is not a state machine: it has no {', '.join(missing)}; derive it from StateMachine"
            )
        is_exact = _inherits(first, "snapshot") and _inherits(first, "restore")
        with without_collector():
            self._factory, self.watch = factory, SharedWatch([factory, type(first)])
            self._code = Code([factory, type(first)], self.watch) if is_exact else None
        self.watch.excused |= transient_names(first)
        self.time_limit = float(getattr(first, "time_limit", 10.0))
        self._machines: dict[int, Any] = {}
        self._made = 0
        self._handle = ffi.new_handle(self)
        self._name = ffi.new("char[]", encode(stored_as if version is None else f"{stored_as} {version}"))
        self.struct = ffi.new("qrt_machine *")
        self.struct.name = self._name
        self.struct.context = self._handle
        for method in ("create", "destroy", *_METHODS):
            setattr(self.struct, method, getattr(lib, f"machine_{method}"))
        self._fields: dict[int, Fields] = {}
        self._first: dict[int, dict[str, int]] = {}  # of a standalone machine with its own restore()
        self._scope: Scope | None = None  # of the latest machine
        self._roots: list[Any] = []  # of its variables
        self._live = self._by_hand = False
        if is_exact:
            self._exact = ffi.new("qrt_exact *", [lib.machine_save, lib.machine_load, lib.machine_check])
            lib.qrt_machine_exact(self.struct, self._exact)
        self.upgrade = ffi.new("qrt_upgrade *")
        if callable(getattr(first, "migrate", None)):
            self.upgrade.migrate = lib.machine_migrate
        self.launch = ffi.new("qrt_launch *")
        watchdog.watch(self)

    def launched(self) -> None:
        """Prepares the command and the packed class with which a live cluster starts its nodes."""
        self._launch = Launch(self._factory)
        self.launch.argv = self._launch.argv
        self.launch.cargo, self.launch.cargo_size = self._launch.cargo, len(self._launch.bytes)

    def watched(self, by_hand: bool = False) -> None:
        """Prepares for a live node, or for a standalone one."""
        self._live, self._by_hand = True, by_hand

    def create(self) -> int:
        """Makes a machine and returns its id. If the constructor raises an error, every method of the machine
        raises the same."""
        self._made += 1
        try:
            if self._scope and self._scope.old:  # the node executes its commands again
                self._scope.old.undo()
            elif self._scope:
                self._scope.variables.note_changes()
            made = self._machines[self._made] = self._factory()
            if isinstance(made, StateMachine):
                _own_state(made)  # a base such as dict does not call our __new__
                made._begun = fields_beside(made)
            if self._code:
                scope = self._scope_of(self._code, made)
                fields = Standalone(scope, made, StateMachine) if self._by_hand else Fields(scope, made)
                self._fields[self._made] = fields
            elif self._by_hand:
                with suppress(Exception):  # too large, or a user's class has raised something
                    self._first[self._made] = loose.hashes(made)
        except BaseException as error:
            self._machines[self._made] = _Broken(error)
        return self._made

    def _scope_of(self, code: Code, made: Any) -> Scope:
        """Machines share their variables, unless the factory makes a class for each."""
        with without_collector():
            roots = roots_of(code, made)
            if self._scope and roots == self._roots and not self._live:
                self._scope.variables.begin()
                return self._scope
            variables = Variables(roots, StateMachine, transient_names(made))
            old = OldVariables(code, variables, made) if self._live else None
        self._scope, self._roots = Scope(code, variables, old), roots
        return self._scope

    def destroy(self, machine: int) -> None:
        self._machines.pop(machine, None)
        self._first.pop(machine, None)
        if (fields := self._fields.pop(machine, None)) and self._by_hand:
            fields.disarm()  # type: ignore[attr-defined]

    def run(self, machine: int, reply: Any, method: str, *args: Any, exact: str = "") -> int:
        """Calls a method and writes its answer, or its traceback, into the reply. `exact`: the method of its
        `Fields` that is called instead. Returns the size that `check` has answered."""
        size = 0
        try:
            if isinstance(self.interrupted, KeyboardInterrupt):
                raise self.interrupted  # after `quit`, a debugger must not stop again
            fields = self._fields.get(machine)
            if method == "restore" and not self._code and args[0].startswith(MARK):  # before it had its own
                self._convert(machine, args[0])
                return 0
            call = getattr(fields, exact) if fields and exact else getattr(self._machines[machine], method)
            answer = fields.watch(call, args) if fields and method in ("apply", "migrate") else call(*args)
            if method == "migrate" and self._scope and self._scope.old:
                self._scope.old.migrated()
            if exact == "check" and self._scope:
                size, answer = answer
                self.watch.excused |= self._scope.variables.written.keys()  # the error names them
            if answer is not None and (exact or method not in ("restore", "migrate")):
                data = encode(answer)
                lib.qrt_reply_put(reply, data, len(data))
        except LateError:
            lib.qrt_reply_raise(reply, ffi.NULL)
        except BaseException as error:
            if not isinstance(error, Exception | watchdog.EndlessLoop):
                self.interrupted = error
            self.keep(error)
            lib.qrt_reply_raise(reply, explain(method, error).encode("utf-8", "replace"))
        return size

    def _convert(self, machine: int, data: bytes) -> None:
        """Gives an exact snapshot to the machine's own `restore`. If that yields equal fields, the exact ones
        stay, because they also have the order that the other nodes have."""
        made = self._factory()
        code = Code([self._factory, type(made)])
        variables = Variables(roots_of(code, made), StateMachine, ())
        fields = Fields(Scope(code, variables, OldVariables(code, variables, made)), made)
        fields.load(data)
        made._begun = {name: pickled(getattr(made, name, None)) for name in fields.unchanged()}
        restored = self._machines[machine]
        restored.restore(encode(made.snapshot()))
        with suppress(Exception):  # a user's __eq__ may raise anything
            made._begun = restored._begun
            if vars(made) == vars(restored):
                self._machines[machine] = made

    def snapshot(self, machine: int, reply: Any, exact: str = "") -> None:
        """Writes a snapshot. A large one is written by a forked process, so that the node keeps running,
        unless the user's own method writes it.
        """
        if lib.qrt_reply_purpose(reply) == lib.QRT_SAVE_FIELDS:
            with suppress(Exception):  # too late, or a user's class has raised something
                time_left = partial(lib.qrt_reply_time_left, reply)
                first, ordered = self._first.get(machine, {}), machine in self._fields
                data = loose.reply(self._machines[machine], first, time_left, ordered)
                lib.qrt_reply_put(reply, data, len(data))
            return
        if _inherits(self._machines.get(machine), "snapshot") and lib.qrt_reply_forks(reply):
            child = _fork()
            lib.qrt_reply_forked(reply, child)
            if child > 0:
                return
        if self._code and self._live:
            self._code.time_left = partial(lib.qrt_reply_time_left, reply)
        try:
            purpose = [lib.qrt_reply_purpose(reply)] if exact and machine in self._fields else []
            self.run(machine, reply, "snapshot", *purpose, exact=exact)
        finally:
            if self._code:
                self._code.time_left = None


def _own_state(machine: StateMachine) -> None:
    """Replaces a `state` that is the class's by a copy."""
    kind, fields = type(machine), object.__getattribute__(machine, "__dict__")
    common = kind.state
    if (
        type(common) not in SCALARS
        and not hasattr(type(common), "__get__")
        and fields.get("state", common) is common
    ):
        with suppress(TypeError):  # its constructor does not take what its pickling gives
            fields |= copy_class_data(kind, {"state": common})


def _inherits(machine: Any, method: str) -> bool:
    return getattr(getattr(machine, method, None), "__func__", None) is getattr(StateMachine, method)


def _fork() -> int:
    """Like os.fork(), but returns -1 on failure. The child runs only plain Python code, on this thread."""
    with warnings.catch_warnings():  # Python warns of all forks of processes with threads
        warnings.simplefilter("ignore")
        try:
            return os.fork()
        except OSError:
            return -1


class _Broken:
    """Takes the place of a machine whose constructor raised an error."""

    def __init__(self, error: BaseException) -> None:
        def fail(*_: object) -> bytes:
            raise error

        self.apply = self.query = self.snapshot = self.restore = fail


@ffi.def_extern(error=0)  # type: ignore[untyped-decorator]
def machine_create(context: Any) -> int:
    return int(ffi.from_handle(context).create())


@ffi.def_extern()  # type: ignore[untyped-decorator]
def machine_forget(context: Any, machine: int) -> None:
    ffi.from_handle(context).destroy(machine)


@ffi.def_extern()  # type: ignore[untyped-decorator]
def machine_apply(context: Any, machine: int, index: int, command: Any, size: int, reply: Any) -> None:
    ffi.from_handle(context).run(machine, reply, "apply", index, bytes_at(command, size))


@ffi.def_extern()  # type: ignore[untyped-decorator]
def machine_query(context: Any, machine: int, command: Any, size: int, reply: Any) -> None:
    ffi.from_handle(context).run(machine, reply, "query", bytes_at(command, size))


@ffi.def_extern()  # type: ignore[untyped-decorator]
def machine_snapshot(context: Any, machine: int, reply: Any) -> None:
    ffi.from_handle(context).snapshot(machine, reply)


@ffi.def_extern()  # type: ignore[untyped-decorator]
def machine_migrate(context: Any, machine: int, name: Any, reply: Any) -> None:
    version = text_at(name).rpartition(" ")[2]
    ffi.from_handle(context).run(machine, reply, "migrate", int(version) if version.isdecimal() else 0)


@ffi.def_extern()  # type: ignore[untyped-decorator]
def machine_restore(context: Any, machine: int, snapshot: Any, size: int, reply: Any) -> None:
    ffi.from_handle(context).run(machine, reply, "restore", bytes_at(snapshot, size))


@ffi.def_extern()  # type: ignore[untyped-decorator]
def machine_save(context: Any, machine: int, reply: Any) -> None:
    ffi.from_handle(context).snapshot(machine, reply, "save")


@ffi.def_extern()  # type: ignore[untyped-decorator]
def machine_load(context: Any, machine: int, snapshot: Any, size: int, reply: Any) -> None:
    ffi.from_handle(context).run(machine, reply, "restore", bytes_at(snapshot, size), exact="load")


@ffi.def_extern(error=0)  # type: ignore[untyped-decorator]
def machine_check(context: Any, machine: int, reply: Any) -> int:
    return int(ffi.from_handle(context).run(machine, reply, "snapshot", exact="check"))


# Exact snapshots have no time limit, so that what was saved can be loaded.
_LIMITED = (machine_apply, machine_query, machine_migrate, machine_snapshot, machine_restore)
watchdog.HANDLERS |= {f.__code__ for f in _LIMITED}
