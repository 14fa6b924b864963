"""Estimates downtime and data loss at real failure rates, from the running protocol."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, Any, overload

from quorate._bridge.extras import need
from quorate._bridge.ffi import Handle, Seconds, ffi, lib
from quorate._bridge.hinted import Hinted
from quorate._bridge.json import spec_bytes
from quorate._bridge.progress import Progress
from quorate._cluster.cluster import Cluster
from quorate._cluster.plan import Plan
from quorate._cluster.workload import Workload
from quorate._results.display import Printed, Result, carry_result
from quorate._results.plot_axes import axes_for
from quorate._runs.sweeps import Protocols, grid_of
from quorate._runs.user_runs import OwnRuns
from quorate._runs.workers import in_workers, workers_for
from quorate._user.protocols.node import Node
from quorate.errors import ArgumentError, ScriptError

if TYPE_CHECKING:
    from typing import Unpack

    import pandas

    from quorate.types import Options, ProtocolName

type Failure = tuple[Seconds, Seconds] | tuple[Seconds, Seconds, str] | str | None


class Studies:
    """Has the core study each combination on its own, because each may have its own class."""

    def __init__(self, spec: dict[str, Any], protocols: Protocols) -> None:
        self._spec, self._protocols = spec, protocols

    def _new(self, own: OwnRuns, fields: Mapping[str, int]) -> Handle:
        make = own.choose(lib.qrt_availability_new_script, lib.qrt_availability_new_machine)
        spec = spec_bytes({**self._spec, **fields})
        with own.called():
            return Handle.make("availability", lib.qrt_availability_free, *make, spec, keep=own)

    def checked(self) -> dict[str, Any]:
        """The report without rows. Refuses all that needs no run to be refused."""
        with closing(self._new(self._protocols.at(0, stand_in=True), {})) as handle:
            report: dict[str, Any] = handle.json(lib.qrt_availability_report)
            return report

    def finished(self, point: int, tell: Callable[[int], object] = int) -> tuple[Handle, OwnRuns]:
        """Studies one combination. `tell` gets the progress in percent."""
        own, done = self._protocols.at(point), ffi.new("uint64_t *")
        handle, more = self._new(own, {"from": point, "to": point + 1}), True
        try:
            while more:
                with own.called():
                    more = handle.more(lib.qrt_availability_run, done, ffi.NULL)
                tell(int(done[0]))
        except ScriptError as error:
            raise error from own.callbacks.last_error if own.callbacks else None
        return handle, own

    def __call__(self, point: int) -> Any:
        return self.finished(point)[0].json(lib.qrt_availability_report)


@dataclass(frozen=True)
class Availability(Result, Hinted):
    """One row of :func:`~quorate.availability`.

    Attributes:
        options: The value of each axis, as a string.
        minutes: The time a year in which a request gets no prompt answer.
        interval: The 95 % confidence interval of `minutes`.
        nines: The availability as a number of nines. 4 means 99.99 %.
        causes: The minutes by cause: "nodes", "network", "disks", "regions", "fail_over" and "no_failure".
        losses: How often a year data that was stored long before is lost. 0 means that no episode has shown a
            loss. None means that the protocol has no keys to read back.
        stops: How often a year the cluster stays down although all is repaired.
        lost_time: The seconds a year whose acknowledged writes are lost. It is None if `losses` is.
        episodes: The number of simulated episodes.
        watched: The simulated time without a failure, in seconds.
    """

    options: dict[str, str]
    minutes: float
    interval: tuple[float, float]
    nines: float
    causes: dict[str, float]
    losses: float | None
    stops: float
    lost_time: float | None
    episodes: int
    watched: float
    _study: Callable[[], tuple[Handle, OwnRuns]] | None = field(default=None, repr=False, compare=False)

    def episode(self) -> Cluster:
        """Returns a cluster that has run the episode that costs most, without its quiet time."""
        if self._study is None:
            raise ArgumentError("a pickled row has no episode: call availability again, with the same seed")
        handle, own = self._study()
        with own.called():
            run = Handle("cluster", lib.qrt_cluster_free, own).fill(
                handle.call, lib.qrt_availability_episode, 0
            )
        return Cluster._from_handle(run, own.callbacks)

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "_study": None}


class AvailabilityResult(Printed, Sequence[Availability]):
    """The rows of :func:`~quorate.availability`, one for each combination; the last axis changes first."""

    _kind = "availability"

    def __init__(self, report: dict[str, Any]) -> None:
        self.report = report
        self._rows: list[Availability] = []

    def _add(self, report: Mapping[str, Any], study: Callable[[], tuple[Handle, OwnRuns]]) -> None:
        [row] = report["rows"]
        self.report["rows"].append(row)
        self.report["notes"] = list(dict.fromkeys(self.report["notes"] + report["notes"]))
        fields = {name: value for name, value in row.items() if not name.startswith("_")}
        self._rows.append(Availability(**{**fields, "interval": tuple(row["interval"])}, _study=study))

    @overload
    def __getitem__(self, index: int) -> Availability: ...
    @overload
    def __getitem__(self, index: slice) -> list[Availability]: ...
    def __getitem__(self, index: int | slice) -> Availability | list[Availability]:
        return self._rows[index]

    def __len__(self) -> int:
        return len(self._rows)

    def _data(self) -> Any:
        return self.report

    def _fields(self) -> Any:
        return {"over": self.report["over"], "rows": self._rows}

    def __repr__(self) -> str:
        return str(self)

    def to_pandas(self) -> pandas.DataFrame:
        """Returns a DataFrame with the options, the figures and the minutes of each cause, by row."""
        need("pandas")
        import pandas

        def columns(row: Availability) -> dict[str, Any]:
            low, high = row.interval
            down = {"nines": row.nines, "minutes": row.minutes, "low": low, "high": high}
            causes = {f"by_{cause}": minutes for cause, minutes in row.causes.items()}
            harm = {"losses": row.losses, "stops": row.stops, "lost_time": row.lost_time}
            return {**row.options, **down, **causes, **harm}

        frame: pandas.DataFrame = pandas.DataFrame(map(columns, self))
        return frame

    def plot(self, ax: Any = None) -> Any:
        """Plots each row's downtime and its causes with matplotlib, and returns the Axes.

        Args:
            ax: The matplotlib Axes to draw on. None uses the current Axes if they are empty, and otherwise a
                new figure.
        """
        ax = axes_for(ax)
        from quorate._results.availability_plot import draw_downtime

        draw_downtime(self.report["rows"], ax)
        return ax


def _failure_text(failure: Any) -> Any:
    """The core reads the values of an axis as texts."""
    return ",".join(map(str, failure)) if isinstance(failure, tuple | list) else failure


def _with_failure_texts(axis: str, values: Iterable[Any]) -> Iterable[Any]:
    if not axis.endswith("_failure") or not isinstance(values, Mapping | list | tuple):
        return values
    if isinstance(values, Mapping):
        return {name: _failure_text(value) for name, value in values.items()}
    return ["none" if value is None else _failure_text(value) for value in values]


def availability(
    protocol: ProtocolName | type[Node] = "raft",
    *,
    over: Mapping[str, Iterable[Any]] | None = None,
    node_failure: Failure = None,
    region_failure: Failure = None,
    disk_failure: Failure = None,
    network_failure: Failure = None,
    plan: Plan | None = None,
    workload: Workload | Mapping[str, Any] | None = None,
    jobs: int | None = None,
    **options: Unpack[Options],
) -> AvailabilityResult:
    """Estimates the downtime and data loss of a year at real failure rates (docs/guides/sizing.md).

    Args:
        protocol: The name of a built-in protocol, or a subclass of :class:`~quorate.Node`.
        over: The axes, as for :func:`~quorate.sweep`. Each kind of failure may be an axis too.
        node_failure: The mean times until a node crashes and until it restarts, such as ``("30d", "4h")``.
            Both are exponential. A third value, "fixed" or "lognormal", changes that for repairs.
        region_failure: The same for all nodes of a region of the option `network`.
        disk_failure: The same for a node that returns with an empty disk.
        network_failure: The same for a node that is cut off from the other nodes, but not from clients.
        plan: Faults that hold all the time, such as ``loss``.
        workload: The `mix`, `read`, `via`, `timeout` and `retry_after` of the requests. None counts writes.
        jobs: The number of threads, which does not affect the result. None uses all CPU cores. The rows of a
            custom class run in parallel only if `jobs` is above 1.
        **options: Cluster options that are the same in all rows. `seed` determines the result.

    Raises:
        UnsupportedError: The method would give a wrong answer. The message says why.
    """
    given: dict[str, Any] = dict(options)
    spec: dict[str, Any] = {"seed": given.pop("seed", None), "jobs": jobs or 0}
    spec |= {"node_failure": node_failure, "region_failure": region_failure}
    spec |= {"disk_failure": disk_failure, "network_failure": network_failure}
    axes = {axis: _with_failure_texts(axis, values) for axis, values in (over or {}).items()}
    grid, protocols = grid_of(protocol, axes, 1, plan, workload, given)
    if protocols.classes:
        grid.setdefault("attributes", dict.fromkeys(protocols.settings, ""))
    studies = Studies(spec | grid, protocols)
    result = AvailabilityResult(studies.checked())
    try:
        _study_all(studies, result, workers_for(jobs) if protocols.classes or protocols.machines else 0)
    except KeyboardInterrupt as stop:
        carry_result(stop, result)
        raise
    return result


def _same[T](value: T) -> T:
    return value


def _study_all(studies: Studies, result: AvailabilityResult, workers: int) -> None:
    points = range(result.report["combinations"])
    with Progress("availability", len(points), "rows") as progress:
        if workers and len(points) > 1:
            reports = {}
            with closing(in_workers(workers, studies, [(point,) for point in points])) as ended:
                for point, report in ended:
                    reports[point] = report
                    progress.update(len(reports))
            for point in points:
                result._add(reports[point], partial(studies.finished, point))
            return
        for point in points:
            study = studies.finished(point, lambda done: progress.update(len(result) + done / 100))
            result._add(study[0].json(lib.qrt_availability_report), partial(_same, study))
