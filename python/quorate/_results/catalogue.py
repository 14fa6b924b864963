"""Lists of protocols with their fault models and mistakes, options, state machines and detectors."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, NoReturn

from quorate._bridge.extras import need
from quorate._bridge.ffi import c_text, hint, lib, library_text, text_at
from quorate._bridge.hinted import Hinted
from quorate._results.display import Printed, Result, table_data


def _cell(value: object) -> object:
    """A large rate gets three digits and separators: 2,170,000. The core formats the other numbers."""
    if isinstance(value, float) and abs(value) >= 1000:
        return f"{float(f'{value:.3g}'):,.0f}"
    return "" if value is None else value


class Table(list[dict[str, Any]], Printed):
    """A list of dicts that prints as a table of some of their fields. A long table is shortened."""

    _kind = "table"
    _notes: tuple[str, ...] = ()  # lines below the table

    def __init__(self, rows: list[dict[str, Any]], header: tuple[str, ...]) -> None:
        super().__init__(rows)
        self._header = header

    def _fields(self) -> Any:
        return list(self)

    def to_pandas(self) -> Any:
        """The rows as a DataFrame."""
        need("pandas")
        import pandas

        return pandas.DataFrame(list(self))

    def _cells(self) -> list[list[object]]:
        return [[_cell(row.get(h)) for h in self._header] for row in self]

    def _data(self) -> Any:
        return {**table_data(self._cells(), self._header), "notes": self._notes}

    def __repr__(self) -> str:
        return str(self)

    def __getitem__(self, which: Any) -> Any:
        """A row by its number or by its name."""
        if isinstance(which, str):
            for row in self:
                if which in (row.get("name"), row.get("verb"), row.get("method")):
                    return row
            raise KeyError(which)
        return super().__getitem__(which)


class Options(Table):
    """Options. A protocol's own are printed first."""

    _kind = "options"

    def _data(self) -> Any:
        return list(self)


class Intervals(Table, Hinted):
    """Faults or leaders, as the core prints them. `missing` says why there may be more than the rows."""

    _owner = "table"
    _idle: Any = None

    def __init__(self, rows: list[dict[str, Any]], kind: str, missing: str = "", idle: Any = None) -> None:
        super().__init__(rows, ())
        self._instead = "" if rows else missing
        self._kind, self._idle = "text" if self._instead else kind, idle

    def _data(self) -> Any:
        if self._instead:
            return {"text": self._instead}
        return {"faults": self, "idle": self._idle} if self._idle else self


class Measures(dict[str, float | None], Result, Hinted):
    """The measures of a run by name."""

    _owner = "table of measures"

    def _hint(self, name: str) -> str:
        return f"; it is a dict: write [{name!r}]" if name in self else hint(name, (), self._owner)

    def __missing__(self, name: str) -> NoReturn:
        error = KeyError(name)
        if isinstance(name, str) and (advice := hint(name, (), self._owner)):
            error = KeyError(f"there is no measure {name}{advice}")
        raise error

    def _fields(self) -> Any:
        return dict(self)


def protocols() -> Table:
    """Lists the built-in protocols.

    Returns:
        One row for each protocol, with its `name`, `summary`, `fault_model` (the faults that it tolerates)
        and `bugs`. For a protocol that assumes bounded delays, the column `busy` has option values under
        which that assumption holds even on a heavily loaded host.
    """
    return Table(json.loads(library_text(lib.qrt_protocols())), ("name", "summary"))


def options(protocol: str = "raft") -> Table:
    """Lists the options of a cluster.

    Args:
        protocol: The protocol that the cluster runs.

    Returns:
        One row for each option, with its `section`, `name`, `type`, `unit`, `low` and `high` limits,
        `default`, `choices` and `help`. The column `needs` names other options without which this option has
        no effect. The column `change` says whether you may change the option once nodes have data: "yes",
        "no", or "together" (only while all nodes are stopped).
    """
    return _options(lib.qrt_options(c_text(protocol)))


def verbs() -> Table:
    """Lists the kinds of faults and other steps that a plan can contain.

    Returns:
        One row for each kind, with its name as `verb`, its `help` and its `fields`. The column `method` names
        the cluster's method that injects the fault without waiting, or is None if there is no such method.
        Each field has a `name`, `type`, `unit`, `default`, `choices` and `help`, and the flags `required` and
        `positional`.
    """
    return Table(json.loads(library_text(lib.qrt_verbs())), ("verb", "method", "help"))


def ring_options() -> Options:
    """Lists the options of a :class:`quorate.HashRing`, with the same columns as :func:`options`."""
    return _options(lib.qrt_ring_options())


def detector_kinds() -> list[str]:
    """Lists the names of the kinds of :class:`quorate.Detector`."""
    return [text_at(lib.qrt_detector_kind(i)) for i in range(lib.QRT_DETECTOR_KINDS)]


def detector_options(kind: str) -> Options:
    """Lists the options of a failure detector, with the same columns as :func:`~quorate.options`.

    Args:
        kind: The kind of detector, such as "phi".
    """
    return _options(lib.qrt_detector_options(c_text(kind)))


def _options(text: Any) -> Options:
    return Options(json.loads(library_text(text)), ("section", "name", "type", "default", "help"))


def machines() -> Table:
    """Lists the built-in state machines.

    Returns:
        One row for each machine, with its `name`, its `summary`, and its `operations` with their default
        weights in a workload.
    """
    return Table(json.loads(library_text(lib.qrt_machines())), ("name", "summary"))


def refusals() -> Table:
    """Lists the pairs of features that cannot be combined.

    Returns:
        One row for each pair. The columns `feature` and `with` name the two features, and `reason` says why
        they conflict.
    """
    return Table(json.loads(library_text(lib.qrt_refusals())), ("feature", "with"))


def bugs(protocol: str | None = None) -> Table:
    """Lists the published bugs that you can inject with the option `bug`.

    Args:
        protocol: The protocol whose bugs are listed. None lists the bugs of all protocols.

    Returns:
        One row for each bug, with its `name`, `protocol`, `mistake` (a description), the `property` that it
        violates, and the `source` that published it.
    """
    if protocol is not None:
        options(protocol)  # raises NotFoundError for an unknown protocol
    rows = [
        {**bug, "protocol": p["name"]}
        for p in protocols()
        for bug in p["bugs"]
        if protocol in (None, p["name"])
    ]
    return Table(rows, ("name", "protocol", "property", "mistake"))


def fault_model(protocol: str = "raft") -> Mapping[str, Any]:
    """Returns the faults that a protocol tolerates, such as crashes and message loss, as a mapping.

    Args:
        protocol: The name of a built-in protocol.
    """
    options(protocol)  # raises NotFoundError for an unknown protocol
    found: Mapping[str, Any] = protocols()[protocol]["fault_model"]
    return found


def version() -> str:
    """Returns the version of the library, as a string."""
    return text_at(lib.qrt_version())
