"""The base of a cluster's classes: its handle, its clock, and runs in slices.

A long call of the core returns after about 20 ms and is repeated here. In between, Python handles Ctrl-C and
draws progress bars.
"""

from __future__ import annotations

import operator
import weakref
from collections.abc import Iterable, Mapping
from contextlib import AbstractContextManager, nullcontext
from os import PathLike, fspath
from typing import TYPE_CHECKING, Any, TypeVar, cast

from quorate._bridge.ffi import NEVER, Handle, Seconds, c_text, ffi, lib, to_ns
from quorate.errors import NoLeaderError, RangeError, WrongTypeError
from quorate._bridge.progress import Progress

if TYPE_CHECKING:
    import asyncio

    from quorate._user.machine import Machines
    from quorate._cluster.repairs import Repair
    from quorate._user.scripts import Scripts
    from quorate._cluster.versioned import Merge

T = TypeVar("T")


class ClusterBase:
    """A handle and its clock."""

    _handle: Handle
    _machines: Machines | Scripts | None  # what has callbacks
    _timeout_ns: int
    _live: bool
    _repair: Repair | None = None  # asked what to repair
    _merge: Merge | None = None  # makes one value of siblings

    def _keep_merge(self, options: dict[str, Any]) -> dict[str, Any]:
        """The options for the core, which returns siblings where a function merges them."""
        if not callable(options.get("merge")):
            return options
        self._merge = options["merge"]
        return {**options, "merge": "siblings"}

    _judged: bool = False  # a check is under way that an event loop takes turns with
    _closing: asyncio.Future[None] | None = None  # it is being closed, on another thread

    @property
    def _scripted(self) -> bool:
        """Whether its protocol is your own."""
        return self._machines is not None and hasattr(self._machines, "nodes")

    def _call(self, function: Any, *args: Any) -> int:
        if self._machines is None:
            status = self._handle.call(function, *args)
        else:
            with self._machines.called():
                status = self._handle.call(function, *args)
        if status == lib.QRT_MORE and self._repair is not None:
            from quorate._cluster.repairs import answer

            answer(self._handle, self._repair)
        return status

    def _number(self, function: Any, ctype: str) -> int:
        place = ffi.new(f"{ctype} *")
        self._call(function, place)
        return int(place[0])

    @property
    def now(self) -> float:
        """Seconds since the run began: virtual when simulated, real when live."""
        return self._now_ns() / 1e9

    def _now_ns(self) -> int:
        return self._number(lib.qrt_cluster_now, "int64_t")

    @property
    def leader(self) -> int | None:
        """The leader's id; None if there is no leader."""
        try:
            return self._number(lib.qrt_cluster_leader, "uint16_t")
        except NoLeaderError:
            return None

    def _deadline(self, seconds: Seconds | None) -> int:
        wait = self._timeout_ns if seconds is None else to_ns(seconds)
        if wait < 0:
            raise RangeError(f"a time to wait must not be negative: {seconds}")
        return min(self._now_ns() + wait, NEVER)

    def _span(self, seconds: Seconds) -> int:
        """The deadline of a run that ends by itself."""
        if to_ns(seconds) == NEVER:
            raise RangeError(f"a run of {seconds} seconds would never end: use run_until")
        return self._deadline(seconds)

    def _alone(self) -> AbstractContextManager[object]:
        """For a long call: a simulated cluster is this thread's alone, a live one is shared with others."""
        return nullcontext() if self._live else self._handle.held()

    def _run(self, until: int, condition: Any = ffi.NULL) -> None:
        start = self._now_ns()
        total = 0.0 if until == NEVER else (until - start) / 1e9
        with self._alone(), Progress("run", total) as progress:
            while self._call(lib.qrt_cluster_run, until, condition) == lib.QRT_MORE:
                progress.update((self._now_ns() - start) / 1e9)


def node_id(node: int | None) -> int:
    """A node's id as C takes it; None is 0."""
    if node is None:
        return 0
    if isinstance(node, bool):
        raise WrongTypeError(f"a node is a number, not {node!r}")
    number = whole("a node is a number", node)
    if not 1 <= number < lib.QRT_CLIENT:
        raise RangeError(f"there is no node {node}; ids count from 1")
    return number


def whole(what: str, number: Any) -> int:
    """A whole number as C takes it, also from NumPy. `what` is the beginning of the message."""
    try:
        value = operator.index(number)
    except TypeError:
        raise WrongTypeError(f"{what}, not {number!r:.60}") from None
    if not -(2**63) <= value < 2**63:
        raise RangeError(f"{what}, and {value} does not fit 64 bits")
    return value


def several(what: str, given: Iterable[T]) -> list[T]:
    """A list of items, each of which may be text. Refuses a single text, which Python would split into
    letters. `what` is the beginning of the message."""
    if isinstance(given, str | bytes):
        raise WrongTypeError(f"{what}, not one text: write [{given!r:.60}]")
    return list(given)


def with_byzantine(protocol: T, byzantine: Mapping[int, Any] | None) -> T:
    """The protocol that a call with the argument `byzantine` runs."""
    if byzantine is None:
        return protocol
    from quorate._user.byzantine import mixed

    return cast(T, mixed(protocol, byzantine))


def option_text(name: str, value: Any) -> str:
    """An option's value as the core reads it."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, str | PathLike):
        return str(fspath(value))
    if name in ("detector", "network") and hasattr(value, "to_json"):  # a mixture, a topology
        return str(value.to_json())
    if name == "network" and isinstance(value, Mapping):
        from quorate._cluster.topology import topology_text

        return topology_text(value)
    if name in ("election_timeout", "delay") and isinstance(value, tuple | list) and len(value) == 2:
        return "..".join(option_text(name, end) for end in value)
    if hasattr(value, "__index__") and not isinstance(value, type):
        return str(int(value))
    if hasattr(value, "__float__") and not isinstance(value, type):
        return repr(float(value))
    message = f"option {name!r} takes text, a number or a truth value, not {type(value).__name__}: {value!r}"
    raise WrongTypeError(message)


def option_choices(name: str, value: Any) -> str | list[str]:
    """An option as a campaign takes it: fixed, or a list to draw from."""
    if isinstance(value, list | tuple | set | frozenset | range):
        return [option_text(name, one) for one in value]
    return option_text(name, value)


# By C memory, the C memory that it points to.
_kept: weakref.WeakKeyDictionary[Any, Any] = weakref.WeakKeyDictionary()


def option_array(given: Mapping[str, Any]) -> Any:
    """Options as an array of qrt_option; it keeps its texts alive."""
    texts = [(c_text(name), c_text(option_text(name, value))) for name, value in given.items()]
    places = [(ffi.new("char[]", name), ffi.new("char[]", value)) for name, value in texts]
    array = ffi.new("qrt_option[]", [{"name": name, "value": value} for name, value in places])
    _kept[array] = places
    return array
