"""Fault plans: data, saved as JSON, built by hand or drawn from a seed; the same in every runtime."""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from opcode import opmap
from typing import TYPE_CHECKING, Any

import quorate
from quorate._bridge.convert import several
from quorate._bridge.extent import check_extent
from quorate._bridge.ffi import (
    DEPTH_MAX,
    NOTHING,
    Finalized,
    Seconds,
    c_text,
    encode,
    error_of,
    ffi,
    file_text,
    lib,
    library_text,
    of_file,
    text_at,
    to_ns,
    warn,
)
from quorate._bridge.files import save_file
from quorate._bridge.hinted import Hinted
from quorate._bridge.json import written
from quorate._cluster.faults import PlanFaults
from quorate._results.display import counted, html_table
from quorate.errors import ArgumentError, QuorateError, RangeError

if TYPE_CHECKING:
    from pathlib import Path
    from typing import Unpack

    from quorate._user.protocols.node import Node
    from quorate.types import Delay, Fields, ProtocolName, Verb

_DIRECTIVES_MAX = 65536  # directives of a plan; the core refuses more


def directive(verb: str, fields: Mapping[str, Any], given: Iterable[Any] = ()) -> dict[str, Any]:
    """Builds one directive for the core. ``from_`` and ``for_`` lose their underscore. `given` holds the
    positional arguments.
    """
    whole = {"do": verb, **{name.rstrip("_"): plain(value) for name, value in fields.items()}}
    return {**whole, "given": plain(given)} if given else whole


def typed_directive(
    verb: str, fields: Mapping[str, Any], given: Iterable[Any], cluster: Any = ffi.NULL
) -> str:
    """The JSON of the directive that a user's call means. Warns of likely mistakes."""
    text = lib.qrt_call_directive(encode(written(directive(verb, fields, given))), cluster)
    if text == ffi.NULL:
        raise error_of(lib.qrt_last_status(cluster), cluster)
    found = text_at(text)
    warn()
    return found


def plain(value: Any, depth: int = 0) -> Any:
    """A value as plain JSON data: a client becomes "c3", any integer type int, any iterable a list."""
    if not depth:
        check_extent("an argument", value)
    if depth > DEPTH_MAX:
        raise RangeError(f"an argument of a fault is nested deeper than {DEPTH_MAX}, or holds itself")
    if hasattr(value, "_directive_id"):
        return value._directive_id()
    if isinstance(value, dict):
        return {str(name): plain(v, depth + 1) for name, v in value.items()}
    if isinstance(value, Iterable) and not isinstance(value, str | bytes):
        items = sorted(value) if isinstance(value, set | frozenset) else several("faults take lists", value)
        return [plain(v, depth + 1) for v in items]
    if not isinstance(value, bool) and hasattr(value, "__index__"):
        return int(value)
    return value


def _dump(directives: list[dict[str, Any]]) -> str:
    return written({"directives": directives})


def _canonical(text: str, nodes: int = 0, typed: bool = True) -> dict[str, Any]:
    read = library_text(lib.qrt_plan_canonical(c_text(text), nodes))
    named = {word: typed for word in re.findall(r'"([nN]\d+)"', str(text)) if f'"{word}"' not in read}
    return {**json.loads(read), "named": named}


def _is_discarded() -> bool:
    """Whether the user's call is a statement, so that nothing gets its result."""
    frame = sys._getframe()
    while frame.f_back and frame.f_globals.get("__name__", "").startswith("quorate._"):
        frame = frame.f_back
    code, at = frame.f_code.co_code, frame.f_lasti + 2
    return next(code[i] for i in range(at, len(code), 2) if code[i] != opmap["CACHE"]) == opmap["POP_TOP"]


class Plan(PlanFaults, Hinted, Finalized):
    """A fault plan, which is an immutable list of steps that inject or end faults.

    :meth:`at`, :meth:`after`, :meth:`every` and :meth:`during` each return a new plan with one more step, so
    you must keep their result. A plan also has every fault method of a cluster, as in
    ``q.Plan().crash("leader", at=1)``. A fault without a time begins when the plan is applied. A malformed
    step raises an error as soon as you add it.

    Args:
        directives: The initial steps, as dicts such as ``{"at": 1, "do": "crash", "node": 2}``
            (docs/reference/faults.md).

    Example:
        >>> plan = (
        ...     Plan()
        ...     .at(1.0, "crash", node="leader")
        ...     .after(0.5, "restart", node="all")
        ...     .every(2.0, "pause", node="random", for_="300ms")
        ...     .during(3.0, 4.0, "loss", probability=0.1)
        ... )
    """

    # _parts holds the earlier plan and the added directives, so that adding one takes constant time.
    # _dropped: a plan that was made from this one was collected unused. Its directive was probably meant for
    # this one.
    # _named: words such as "n1" that have become numbers, and whether they were typed.
    __slots__ = ("_count", "_dropped", "_last", "_named", "_parts")

    _owner = "plan"

    _parts: tuple[Plan | None, list[dict[str, Any]]]

    def __init__(self, directives: list[dict[str, Any]] | tuple[dict[str, Any], ...] = ()) -> None:
        given = [dict(d) for d in directives]
        self._set_directives(_canonical(_dump(given)) if given else {"directives": []})

    def _set_directives(self, read: dict[str, Any]) -> None:
        directives, self._named = read["directives"], read.get("named", {})
        self._parts, self._count = (None, directives), len(directives)
        self._dropped, self._finalize = False, NOTHING
        self._last = max((d["id"] for d in directives), default=0)  # the highest id so far

    @property
    def _directives(self) -> list[dict[str, Any]]:
        self._finalize = NOTHING
        before, added = self._parts
        if before is None:
            return added
        pieces = [added]
        while before is not None:
            before, added = before._parts
            pieces.append(added)
        whole = [d for piece in reversed(pieces) for d in piece]
        self._parts = (None, whole)
        return whole

    def __reduce__(self) -> tuple[Any, ...]:
        return Plan, (self._directives,)

    def _note_lost(self) -> None:
        """So has the plan from which it was made, if it is freed unused, as in a chain of calls."""
        self._dropped, plan = True, self
        while (shorter := plan._parts[0]) is not None:
            plan._finalize, plan = partial(setattr, shorter, "_dropped", True), shorter

    def _to_use(self) -> str:
        """The JSON, for a run. Raises an error if a directive that was meant for this plan was lost."""
        if self._dropped:
            raise ArgumentError(
                "a step of this plan was lost: a plan never changes, so write plan = plan.at(..)"
            )
        if self._named:
            return json.dumps({**json.loads(self.to_json()), "named": self._named})
        return self.to_json()

    # --- building ---

    def at(self, time: Seconds, verb: Verb, *given: Any, **fields: Unpack[Fields]) -> Plan:
        """Returns the plan with an added fault that happens once, at a given time.

        Args:
            time: The time of the fault, in seconds after the plan is applied.
            verb: The kind of fault, such as "crash". :func:`~quorate.verbs` lists all kinds.
            *given: The positional arguments of the fault, as for the cluster's method of the same name.
            **fields: The keyword arguments of the fault, such as ``node="leader"`` or ``for_="300ms"``.
        """
        return self._add({"at": time}, verb, fields, given)

    def after(self, time: Seconds, verb: Verb, *given: Any, **fields: Unpack[Fields]) -> Plan:
        """Returns the plan with an added fault that happens once, some time after the previous step.

        Args:
            time: The time of the fault, in seconds after the previous step began.
            verb: The kind of fault, such as "crash". :func:`~quorate.verbs` lists all kinds.
            *given: The positional arguments of the fault, as for the cluster's method of the same name.
            **fields: The keyword arguments of the fault, such as ``node="leader"`` or ``for_="300ms"``.
        """
        return self._add({"after": time}, verb, fields, given)

    def every(
        self,
        period: Delay,
        verb: Verb,
        *given: Any,
        start: Seconds | None = None,
        until: Seconds | None = None,
        **fields: Unpack[Fields],
    ) -> Plan:
        """Returns the plan with an added fault that repeats.

        Args:
            period: The time between repetitions, in seconds, or a distribution of the time from the end of
                one to the next, such as ``{"exponential": 10}``.
            verb: The kind of fault, such as "crash". :func:`~quorate.verbs` lists all kinds.
            *given: The positional arguments of the fault, as for the cluster's method of the same name.
            start: The time at which the repetitions begin, in seconds. With None, the first fault comes after
                one period.
            until: The time at which the repetitions end, in seconds. With None, they never end.
            **fields: The keyword arguments of the fault, such as ``node="leader"`` or ``for_="300ms"``.
        """
        return self._add({"every": period, "start": start, "until": until}, verb, fields, given)

    def during(self, begin: Seconds, end: Seconds, verb: Verb, *given: Any, **fields: Unpack[Fields]) -> Plan:
        """Returns the plan with an added fault that lasts from one time to another.

        Args:
            begin: The time at which the fault begins, in seconds after the plan is applied.
            end: The time at which the fault is undone, in seconds after the plan is applied.
            verb: The kind of fault, such as "crash". :func:`~quorate.verbs` lists all kinds.
            *given: The positional arguments of the fault, as for the cluster's method of the same name.
            **fields: The keyword arguments of the fault, such as ``node="leader"`` or ``for_="300ms"``.
        """
        return self._add({"during": [begin, end]}, verb, fields, given)

    def _fault(self, verb: str, /, *given: Any, **fields: Any) -> Plan:
        timed = fields.keys() & {"at", "after", "every", "during", "on"}
        return self._add({} if timed else {"at": 0}, verb, fields, given)

    def _add(self, when: dict[str, Any], verb: str, fields: Mapping[str, Any], given: Iterable[Any]) -> Plan:
        return self._extended([{**when, **json.loads(typed_directive(verb, fields, given))}])

    def _extended(self, more: list[dict[str, Any]]) -> Plan:
        """The plan with these directives added; the core checks only the new ones."""
        numbered = [{**d, "id": self._last + i} for i, d in enumerate(more, 1)]
        if self._count + len(more) > _DIRECTIVES_MAX or any("id" in d for d in more):
            return Plan([*self._directives, *more])
        try:
            added = _canonical(_dump(numbered))
        except QuorateError:
            return Plan([*self._directives, *more])  # the error names the place in the whole plan
        longer = object.__new__(Plan)
        read, longer._named = added["directives"], self._named | added["named"]
        longer._parts, longer._dropped = (self, read), self._dropped
        longer._finalize = NOTHING
        if _is_discarded():
            self._note_lost()
        longer._count, longer._last = self._count + len(read), self._last + len(read)
        return longer

    def __add__(self, other: Plan) -> Plan:
        both = self._extended([{k: v for k, v in d.items() if k != "id"} for d in other])
        both._named = both._named | self._named | getattr(other, "_named", {})
        return both

    # --- reading and writing ---

    @classmethod
    def draw(
        cls,
        protocol: ProtocolName | type[Node] = "raft",
        nodes: int = 5,
        seed: int = 1,
        duration: Seconds = 10.0,
    ) -> Plan:
        """Generates a plan of random faults that the protocol tolerates.

        Args:
            protocol: The name of a built-in protocol, or a subclass of :class:`~quorate.Node`.
            nodes: The number of nodes.
            seed: The seed that decides the faults.
            duration: The length of the plan, in seconds. Every fault has healed by the end of the plan.
        """
        if isinstance(protocol, str):
            drawn = library_text(lib.qrt_plan_draw(c_text(protocol), nodes, seed, to_ns(duration)))
        else:
            with quorate.Cluster(protocol, nodes=nodes) as c:
                drawn = c._handle.text(lib.qrt_cluster_draw, seed, to_ns(duration))
        return cls.from_json(drawn)

    @classmethod
    def random(
        cls,
        mttf: Seconds,
        mttr: Seconds,
        *,
        of: str = "nodes",
        nodes: int | None = None,
        distribution: str | dict[str, float] = "exponential",
        repair: str | dict[str, float] | None = None,
        start: Seconds | None = None,
        until: Seconds | None = None,
    ) -> Plan:
        """Returns a plan in which nodes, links or disks fail and recover independently, at random times.

        The seed of the cluster that runs the plan decides the times.

        Args:
            mttf: The mean time to failure, in seconds.
            mttr: The mean time to repair, in seconds.
            of: The components that fail: "nodes", "links", "disks", or the "regions" of the network.
            nodes: The number of nodes that can fail. None means all nodes.
            distribution: The distribution of the times to failure: "exponential", "fixed", "weibull",
                "lognormal" or ``{"weibull": shape}``.
            repair: The distribution of the times to repair. None uses the same distribution as for failures.
            start: The time at which failures begin, in seconds. None means the start of the plan.
            until: The time at which failures stop, in seconds. With None, they never stop.
        """
        given = {"mttf": mttf, "mttr": mttr, "of": of, "distribution": distribution}
        more = {"nodes": nodes, "repair": repair, "start": start, "until": until}
        given |= {name: value for name, value in more.items() if value is not None}
        return cls.from_json(library_text(lib.qrt_plan_random(encode(written(plain(given))))))

    @classmethod
    def from_json(cls, text: str, nodes: int = 0) -> Plan:
        """Reads a plan from JSON. An error names the line and column, or the step and its field.

        Args:
            text: The JSON string.
            nodes: The highest node id that the plan may use. 0 turns this check off.
        """
        plan = cls()
        plan._set_directives(_canonical(text, nodes, typed=False))
        return plan

    @classmethod
    def load(cls, path: str | Path) -> Plan:
        """Reads a plan from a JSON file.

        Args:
            path: The file to read.
        """
        with of_file(path):
            return cls.from_json(file_text(path))

    def to_json(self) -> str:
        """Returns the plan as canonical JSON, which stays the same if it is read and written again."""
        return library_text(lib.qrt_plan_canonical(encode(_dump(self._directives)), 0))

    def save(self, path: str | Path) -> None:
        """Writes the plan to a file as JSON.

        Args:
            path: The file to write.
        """
        save_file(path, self.to_json() + "\n")

    # --- as data ---

    def __iter__(self) -> Iterator[dict[str, Any]]:
        return (dict(d) for d in self._directives)

    def __len__(self) -> int:
        return self._count

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Plan) and self._directives == other._directives

    def __hash__(self) -> int:
        return hash(_dump(self._directives))

    def __repr__(self) -> str:
        return f"Plan({self._directives!r})"

    def _repr_html_(self) -> str:
        rows = []
        for d in self._directives:
            when = next((f"{k} {d[k]}" for k in ("at", "after", "every", "during") if k in d), "now")
            rest = {k: v for k, v in d.items() if k not in ("at", "after", "every", "during", "do", "id")}
            rows.append((d.get("id", ""), when, d["do"], ", ".join(f"{k}={v}" for k, v in rest.items())))
        return html_table(rows, ("id", "when", "do", "what"), f"a plan of {counted(len(self), 'directive')}")
