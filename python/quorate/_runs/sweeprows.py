"""Rows of a sweep, run in whatever process this finds itself."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from itertools import groupby
from math import nan
from typing import Any

from quorate._bridge.arrays import Given
from quorate._bridge.ffi import Handle, encode, ffi, lib
from quorate._bridge.json import written
from quorate._bridge.convert import option_text
from quorate._cluster.cluster import Cluster
from quorate.errors import ArgumentError, OptionError, WrongTypeError
from quorate._user.node import Node
from quorate._runs.user_runs import OwnRuns
from quorate._user.scripts import is_script

Measure = str | Callable[[Cluster], Any]
Row = tuple[int, int, list[float]]  # its number, trace hash and values


def new_sweep(spec: Mapping[str, Any], own: OwnRuns | None = None) -> Handle:
    struct, text = own.struct if own else ffi.NULL, encode(written(spec))
    return Handle.make("sweep", lib.qrt_sweep_free, lib.qrt_sweep_new_script, struct, text, keep=own)


def table_of(handle: Handle) -> tuple[Any, Any, int]:
    rows, columns, hashes = ffi.new("size_t *"), ffi.new("size_t *"), ffi.new("uint64_t **")
    values = handle.pointer and lib.qrt_sweep_values(handle.pointer, rows, columns, hashes)
    return hashes[0], values, int(columns[0])


def axis_text(axis: str, value: Any) -> str:
    """A value of an axis as the core reads it and tables show it."""
    if axis.startswith("workload.") and isinstance(value, Mapping):
        return written(dict(value))
    if axis == "protocol" or axis.startswith("protocol."):
        return str(getattr(value, "__name__", value))
    return option_text(axis, value)


class Protocols:
    """The user's class for each row of a sweep, with the row's parameters as its attributes."""

    def __init__(self, protocol: str | type[Node], axes: Mapping[str, list[Any]], seeds: int) -> None:
        self._protocol, self.seeds = protocol, seeds
        self._axes = {  # of the other axes only their length matters
            name: values if name.partition(".")[0] == "protocol" else [None] * len(values)
            for name, values in axes.items()
        }
        self.classes = [one for one in axes.get("protocol", [protocol]) if not isinstance(one, str)]
        for one in self.classes:
            if not is_script(one):
                raise WrongTypeError(
                    f"a protocol is a name, or a class derived from quorate.Node, not {one!r}"
                )
        names = [axis_text("protocol", one) for one in axes.get("protocol", [])]
        if len(set(names)) < len(names):
            raise ArgumentError(f"the protocols of a sweep need different names, not {', '.join(names)}")
        for name in axes:
            of, _, attribute = name.partition(".")
            if of == "protocol" and attribute and not any(hasattr(one, attribute) for one in self.classes):
                raise OptionError(
                    f"the axis {name!r} needs a class of your own with the attribute {attribute!r}"
                )

    def at(self, row: int) -> type[Node] | None:
        """None: the row's protocol is a built-in one."""
        point = row // self.seeds
        chosen: dict[str, Any] = {}
        for name, values in reversed(self._axes.items()):
            if values:  # the core refuses an empty axis
                point, place = divmod(point, len(values))
                chosen[name] = values[place]
        kind = chosen.get("protocol", self._protocol)
        if isinstance(kind, str):
            return None
        parameters = {name[9:]: value for name, value in chosen.items() if name.startswith("protocol.")}
        made: type[Node] = type(kind.__name__, (kind,), parameters) if parameters else kind
        return made


class Rows:
    """Runs some rows of a sweep. `functions`: the user's own measures."""

    def __init__(
        self, spec: dict[str, Any], protocols: Protocols, functions: list[Callable[[Cluster], Any]]
    ) -> None:
        self._spec, self._protocols, self._functions = spec, protocols, functions

    def __call__(self, rows: range) -> list[Row]:
        points = [list(same) for _, same in groupby(rows, lambda row: row // self._protocols.seeds)]
        return [row for point in points for row in self._run(range(point[0], point[-1] + 1))]

    def _run(self, rows: range) -> list[Row]:
        own = OwnRuns(self._protocols.at(rows.start))
        handle = new_sweep({**self._spec, "from": rows.start, "to": rows.stop, "jobs": 1}, own)
        if "own" in self._spec:
            while run := own.next(handle, lib.qrt_sweep_next):
                self._measure(handle, run, own)
        else:
            while handle.more(lib.qrt_sweep_run, ffi.NULL, ffi.NULL):
                pass
        hashes, values, width = table_of(handle)
        found = [(i, int(hashes[i]), list(values[i * width : (i + 1) * width])) for i in rows]
        handle.close()
        return found

    def _measure(self, handle: Handle, run: Handle, own: OwnRuns) -> None:
        more = True
        while more:
            with own.called():
                more = run.more(lib.qrt_cluster_replay_run)
        with Cluster._from_handle(run, own.scripts) as c:
            found = [function(c) for function in self._functions]
            values = Given([nan if x is None else float(x) for x in found], "d")
            handle.call(lib.qrt_sweep_enter, run.pointer, values.pointer, values.count)
