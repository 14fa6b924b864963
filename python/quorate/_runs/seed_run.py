"""One finished run of a campaign over a script, as properties see it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from quorate._bridge.ffi import Handle, encode, lib, text_at
from quorate._bridge.json import spec_bytes
from quorate._cluster.cluster import Cluster
from quorate._results.display import Result
from quorate._results.trace import Trace
from quorate._user.calls.callbacks import explain
from quorate._user.hosting.scripts import Scripts
from quorate._user.machines.machine import Machines
from quorate._user.properties.returns import answer_of
from quorate._user.protocols.node import Node, note_numbers
from quorate.errors import ArgumentError, NotFoundError, UsageError

PropertyFunction = Callable[["SeedRun"], Any]


@dataclass(frozen=True)
class Decision(Result):
    """One decision of a node, in :attr:`quorate.SeedRun.decisions`.

    Attributes:
        time: The time of the decision, in seconds.
        node: The id of the node that decided.
        instance: The number of the consensus instance or the transaction.
        ballot: The ballot in which the value was decided.
        outcome: For a transaction, 1 if the node decided to commit, and 2 if it decided to abort.
        value: The value that the node passed to ``decide()``. If the node ran in another process, this is the
            value's hash.
    """

    time: float
    node: int
    instance: int
    ballot: int
    outcome: int
    value: Any


@dataclass(frozen=True)
class Entered(Result):
    """A change of state that a node reported with ``note("state")``, in :attr:`quorate.SeedRun.entered`.

    Attributes:
        time: The time of the change, in seconds.
        node: The id of the node.
        instance: The number of the consensus instance or the transaction whose state changed.
        state: The new state, as a number. The states of a transaction are 1 (begun), 2 (prepared), 3
            (committed), 4 (aborted), 5 (blocked), 6 (precommitted) and 7 (terminating). Every state with a
            name of your own has the number 255.
    """

    time: float
    node: int
    instance: int
    state: int


class SeedRun:
    """One finished run of a campaign. Each custom property receives this object as its argument.

    A run has three phases. First, faults are injected. Then all faults heal, and the cluster must make
    progress. Finally, the cluster finishes the work that is still in flight.

    Attributes:
        seed: The seed of the run.
        cluster: The :class:`~quorate.Cluster` at the end of the run.
        report: A dict with the run's `verdict`, `violated` properties, `events`, `faults` and `hash`.
    """

    def __init__(self, kind: type[Node], spec: Mapping[str, Any], seed: int, *, record: bool = True) -> None:
        self.seed = seed
        self._scripts: Scripts | None = Scripts(kind)
        self._scripts.watch = None  # it repeats a run that has warned already
        text = spec_bytes({"protocol": "script", **spec})
        handle = Handle.make(
            "cluster",
            lib.qrt_cluster_free,
            lib.qrt_cluster_seed,
            self._scripts.struct,
            text,
            seed,
            record,
            keep=self._scripts,
        )
        more = True
        while more:
            with self._scripts.called():
                more = handle.more(lib.qrt_cluster_replay_run)
        self._end(handle, self._scripts)

    @classmethod
    def ended(cls, handle: Handle, scripts: Scripts | Machines | None) -> SeedRun:
        """Wraps a cluster whose run has ended. Only the library calls this method.

        Args:
            handle: The handle of the cluster in the C library.
            scripts: The custom nodes or state machines of the cluster.
        """
        run = cls.__new__(cls)
        run._scripts = scripts if isinstance(scripts, Scripts) else None
        run._end(handle, scripts)
        run.seed = int(run.cluster.status().options["seed"])
        return run

    def _end(self, handle: Handle, code: Scripts | Machines | None) -> None:
        self._code = code
        self.cluster = Cluster._from_handle(handle, code)
        self.report: dict[str, Any] = handle.json(lib.qrt_cluster_seed_report)

    def _forget(self) -> None:
        """Drops what it has read from the trace: a property may run the cluster further."""
        for name in ("trace", "decisions", "entered"):
            vars(self).pop(name, None)

    @cached_property
    def trace(self) -> Trace:
        """The events of the run."""
        return self.cluster.trace

    @property
    def hash(self) -> str:
        """The trace hash of the run, in hexadecimal."""
        return str(self.report["hash"])

    @property
    def tracebacks(self) -> list[str]:
        """Errors that handlers raised, with tracebacks."""
        return self._code.tracebacks if self._code else []

    @property
    def states(self) -> dict[int, Any]:
        """A dict from the id of each running, non-Byzantine node to its ``self.state``."""
        up = [n.node for n in self.cluster.status().nodes if n.up and n.role != "byzantine"]
        if self._scripts is None:
            return {node: self.cluster._handle.json(lib.qrt_cluster_inspect, node) for node in up}
        return {node: own.state for node in up if (own := self.cluster._own_node(node)) is not None}

    def events(self, kind: str) -> list[dict[str, int]]:
        """Lists the events of one kind. Each is a dict with the event's number and the trace's columns.

        Args:
            kind: The kind of event, such as "crash", "decide" or "state".
        """
        known = {name: i for i, name in self.trace.kinds.items()}
        if kind not in known:
            error = NotFoundError(f"there is no kind of event {kind!r}; there are {', '.join(known)}")
            vars(error)["_misspelt"] = True  # marking blames the exam
            raise error
        number = known[kind]
        kinds = self.trace.column("kind")
        names = ("time", "node", "detail", "peer", "term", "index", "link", "value")
        columns = {name: self.trace.column(name) for name in names}
        return [
            {"number": i, **{name: column[i] for name, column in columns.items()}}
            for i, k in enumerate(kinds)
            if k == number
        ]

    def notes(self, name: str) -> list[dict[str, int]]:
        """Lists the custom events that nodes recorded with `note`, in the same form as :meth:`events`.

        Args:
            name: The name that the nodes passed to :meth:`quorate.Node.note`.
        """
        _, detail, link = note_numbers(name)
        return [e for e in self.events("note") if (e["detail"], e["link"]) == (detail, link)]

    @cached_property
    def decisions(self) -> list[Decision]:
        """Every decision that a node made, in order of time."""
        return [self._decision(e) for e in self.events("decide")]

    def _decision(self, e: dict[str, int]) -> Decision:
        value = self._scripts.values.get(e["value"], e["value"]) if self._scripts else e["value"]
        return Decision(e["time"] / 1e9, e["node"], e["index"], e["term"], e["detail"], value)

    @cached_property
    def entered(self) -> list[Entered]:
        """Every state, such as "prepared", that a node reported with ``note("state")``, in order of time."""
        return [Entered(e["time"] / 1e9, e["node"], e["index"], e["detail"]) for e in self.events("state")]

    def close(self) -> None:
        """Frees the run's cluster. A second call does nothing."""
        self.cluster.close()

    def judge(self, properties: Iterable[PropertyFunction] = ()) -> dict[str, str]:
        """Checks the run's built-in properties and the given custom properties.

        Args:
            properties: Functions that take this run. A function reports a violation by raising an exception,
                or by returning False or a string with the reason.

        Returns:
            A dict from each property's name to a description of its violation, which is empty if the property
            holds.
        """
        found = {name: self.report["texts"].get(name, "") for name in self.report["properties"]}
        for function in properties:
            found[self.own_name(function)] = judge_one(function, self)
        return found

    def own_name(self, function: PropertyFunction) -> str:
        """Returns the name of a custom property, which is its function's name with hyphens for underscores.

        Args:
            function: The function that checks the property.

        Raises:
            ArgumentError: A built-in property has the same name, and would be hidden.
        """
        name = name_of(function)
        if name in self.report["properties"]:
            raise ArgumentError(f"{name} is checked already: give the property of your own another name")
        return name


def name_of(function: PropertyFunction) -> str:
    """The name of a property."""
    return str(getattr(function, "__name__", repr(function))).replace("_", "-")


def names_of(properties: Iterable[PropertyFunction]) -> list[str]:
    """The names of properties. Raises ArgumentError if two have the same name, because one verdict would hide
    the other."""
    names = [name_of(function) for function in properties]
    for name in names:
        if names.count(name) > 1:
            raise ArgumentError(f"two properties are called {name}: give each a name of its own")
    return names


def judge_one(function: Callable[[Any], object], run: object) -> str:
    """Calls one property. Returns the violation that it reports, or ""."""
    return violation(name_of(function), *property_answer(function, run, lib.QRT_RETURNED_NOTHING))


def property_answer(function: Callable[[Any], object], run: object, none: int) -> tuple[int, str]:
    """Calls one property. Returns a qrt_returned, which is `none` for None, and its text."""
    try:
        return answer_of(function, run, none)
    except UsageError:  # a mistake in the property itself, which would recur in every run
        raise
    except Exception as error:  # a node's state may be anything, so this is a violation; other runs continue
        return lib.QRT_RETURNED_ERROR, explain(name_of(function), error)


def violation(name: str, what: int, text: str = "") -> str:
    """What violates a property that gave this answer, or ""."""
    said = text.replace("\0", " ").encode("utf-8", "replace")
    return text_at(lib.qrt_returned_violation(encode(name), what, said))
