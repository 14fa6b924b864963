"""Compares the costs of protocols."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from contextlib import nullcontext
from typing import TYPE_CHECKING, Any

from quorate._bridge.convert import option_text, several, take_own_machine
from quorate._bridge.extras import need
from quorate._bridge.ffi import ffi, lib, library_text, warn
from quorate._bridge.json import spec_bytes
from quorate._bridge.progress import Progress
from quorate._cluster.plan import Plan
from quorate._cluster.workload import Standard, Workload
from quorate._results.display import Result, report_html, report_text
from quorate._runs.campaigns import list_plan
from quorate._user.machines.machine import Machines
from quorate.errors import ArgumentError, OptionError, WrongTypeError

if TYPE_CHECKING:
    from typing import Unpack

    from quorate.types import CompareOptions, ProtocolName

# The rows of the DataFrame, each with its path in a protocol's report.
_ROWS = {
    "verdict": "verdict",
    "messages a proposal": "proposal.messages",
    "message delays a proposal": "proposal.delays",
    "writes a proposal": "proposal.writes",
    "operations": "operations",
    "ok": "ok",
    "failed": "failed",
    "aborted": "aborted",
    "refused": "refused",
    "timed out": "timed_out",
    "unknown": "unknown",
    "pending": "pending",
    "latency p50, s": "p50",
    "latency p99, s": "p99",
    "unavailable, s": "unavailable",
    "available, of the time": "clients.availability",
    "as nodes predict": "availability.predicted",
    "messages": "messages",
    "bytes": "bytes",
    "writes": "writes",
    "syncs": "syncs",
    "x/(x+y)": "ratios.x/(x+y)",
    "x/(x+z)": "ratios.x/(x+z)",
    "x/(x+w)": "ratios.x/(x+w)",
    "x/(x+u)": "ratios.x/(x+u)",
    "x/(x+v)": "ratios.x/(x+v)",
}


class Comparison(dict[str, dict[str, Any]], Result):
    """The result of :func:`~quorate.compare`, a dict from each protocol's name to its measurements.

    It prints as a table with one column for each protocol.
    """

    def _fields(self) -> Any:
        return dict(self)

    def __str__(self) -> str:
        return report_text("comparison", list(self.values()))

    __repr__ = __str__

    def _repr_html_(self) -> str:
        return report_html("comparison", list(self.values()))

    def to_pandas(self) -> Any:
        """Returns a DataFrame with a row per measure and a column per protocol. Times are in seconds."""
        need("pandas")
        import pandas

        found = {name: [_lookup(report, path) for path in _ROWS.values()] for name, report in self.items()}
        return pandas.DataFrame(found, index=list(_ROWS))


def _lookup(report: Mapping[str, Any], path: str) -> Any:
    first, _, rest = path.partition(".")
    value = report.get(first)
    return _lookup(value, rest) if rest and isinstance(value, Mapping) else value


def compare(
    protocols: Iterable[ProtocolName],
    *,
    nodes: int = 5,
    seed: int = 1,
    clients: int = Standard(4),
    operations: int = 400,
    plan: Plan | str | Mapping[str, Any] | None = None,
    workload: Workload | Mapping[str, Any] | None = None,
    ratios: bool = False,
    **options: Unpack[CompareOptions],
) -> Comparison:
    """Compares the costs of protocols, such as their messages and latency (docs/guides/costs.md).

    Each protocol first runs with the same seed, workload and fault plan. The call then measures single
    proposals without faults, on a network where all messages have the same delay. The comment on
    `qrt_compare` in quorate.h defines each measurement.

    Args:
        protocols: The names of the built-in protocols to compare.
        nodes: The number of nodes.
        seed: The seed of each run.
        clients: The number of concurrent clients. The default does not apply to a workload with a `rate`.
        operations: The total number of client operations in each run.
        plan: The fault plan of each run. None injects no faults.
        workload: Fields of a :class:`~quorate.Workload` that override the default load.
        ratios: Whether the table also compares the number of messages to and from the coordinator with other
            costs, such as disk writes (docs/start/textbook.md).
        **options: Options of the clusters. Each option applies only to the protocols that have it. The option
            `machine` may be a custom state machine.

    Raises:
        NotFoundError: A protocol is unknown.
        OptionError: An option is unknown.
        RangeError: A value is out of range.
        ScriptError: A custom state machine raised an exception.
    """
    if lasting := next((name for name in ("duration", "time", "seconds") if name in options), None):
        instead = "give operations=, or workload={'operations': 0, 'duration': 2}"
        error = OptionError(f"compare has no option {lasting!r}: {instead}")
        error._option = lasting
        raise error
    spec: dict[str, Any] = {"nodes": nodes, "seed": seed, "operations": operations}
    if not isinstance(clients, Standard):
        spec["clients"] = clients
    if plan is not None:
        spec["plan"] = list_plan(plan)
    if workload is not None:
        spec["workload"] = json.loads(workload.to_json()) if isinstance(workload, Workload) else workload
    own = Machines(machine) if (machine := take_own_machine(options)) else None
    spec["options"] = {name: option_text(name, value) for name, value in options.items()}
    names = several("compare takes a list of protocols", protocols)
    if not names:
        raise ArgumentError("a comparison needs at least one protocol")
    if any(isinstance(name, type) for name in names):
        instead = "for classes, use q.sweep(over={'protocol': [A, B]}, workload={}, measure=['messages'])"
        raise WrongTypeError(f"compare takes only the names of built-in protocols; {instead}")
    result = Comparison()
    with Progress("compare", unit="protocols") as progress:
        for name in names:
            wanted = spec_bytes({**spec, "protocol": name, "among": names, "ratios": ratios})
            with own.called() if own else nullcontext():
                report = library_text(lib.qrt_compare_machine(own.struct if own else ffi.NULL, wanted))
            result[name] = json.loads(report)
            warn()
            progress.update(len(result))
    return result
