"""Captures of a cluster's nodes, and their replay."""

from __future__ import annotations

import os
from collections.abc import Generator, Mapping
from contextlib import closing
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from quorate._bridge.ffi import Handle, c_text, ffi, lib
from quorate._bridge.progress import Progress
from quorate._results.display import Report
from quorate._results.explanation import Property
from quorate._results.outcome import Checked
from quorate._results.plots import TABLES, Between, Led
from quorate._results.run_report import note_outcome
from quorate._results.trace import Trace
from quorate.errors import ArgumentError


class _Judged(dict[str, Any]):
    """A property of a replay. It is a dict, and has the attributes of a check's `Property` too."""

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return getattr(Property.from_report(self), name)

    def __bool__(self) -> bool:
        return bool(Property.from_report(self))


@dataclass(frozen=True, repr=False)
class CaptureReplay(Report, Checked, Led, kind="capture"):
    """The result of replaying a capture, which is a recording of the inputs of live nodes.

    `print` shows a full report. The replay checks the same `properties` as :meth:`quorate.Cluster.check`.

    Attributes:
        verdict: "ok", "violated", "differs" or "unknown". "differs" means that a replayed step did not match
            the recorded step. "unknown" means that a part of the capture is missing, or that steps differ in
            a capture from another version of Quorate.
        steps: The total number of steps of all nodes.
        matched: The number of replayed steps that matched the recording.
        uncompared: The number of steps that could not be compared with the recording. Either the node was
            killed during such a step, or earlier inputs are missing, or an earlier step already differed.
        gaps: The number of places at which inputs are missing from the capture.
        differs: The first step that differs, with its node, incarnation, step number, time in seconds, input,
            and the recorded and replayed fingerprints.
        nodes: One row for each node, with the size, gaps, version and incarnations of its capture.
        notes: Remarks that say which parts of the capture are missing.
        verdicts: A dict from each property's name to its verdict.
        history: The number of checked client operations by outcome, and whether the history is complete. Its
            `source` says whether "clients" or "nodes" recorded the operations. It is None if the capture has
            no history.
        hash: The trace hash of the replay, in hexadecimal.
        trace: The last events of the replay. If a step differs, these are the events before that step.
        report: The complete report as plain data.
    """

    verdict: str
    steps: int
    matched: int
    uncompared: int
    gaps: int
    differs: Mapping[str, Any] | None
    nodes: tuple[Mapping[str, Any], ...]
    notes: tuple[Mapping[str, Any], ...]
    verdicts: Mapping[str, str]
    history: Mapping[str, Any] | None
    hash: str
    trace: Trace = field(repr=False)
    report: Mapping[str, Any] = field(repr=False)

    @property
    def ok(self) -> bool:
        """Whether every step that could be compared matched, nothing is missing, and no property
        is violated.
        """
        return bool(self._outcome()["ok"])

    @property
    def last_line(self) -> str:
        """The report's last line, which gives the number of steps and how many of them matched."""
        return str(self.report["text"]).rsplit("\n", 1)[-1]

    def _data(self) -> Mapping[str, Any]:
        return self.report

    _fields = _data

    def _plot_json(self, between: Between | None) -> str:
        if between is not None and between is not TABLES:
            raise ArgumentError("a capture is plotted whole: leave out `between`, and zoom with set_xlim")
        return str(vars(self)["_plot"])

    __repr__ = Report.__str__


def is_capture(path: object) -> bool:
    """Whether `path` names a folder. A capture is a folder; a run is a file or JSON text."""
    return (
        isinstance(path, str | os.PathLike) and not str(path).lstrip().startswith("{") and Path(path).is_dir()
    )


def replay_capture(
    folder: str | os.PathLike[str], bug: str | None = None, record: int | None = None
) -> CaptureReplay:
    """Feeds the captured inputs to the nodes again, with the mistake `bug` switched on if given."""
    return Progress("replay").through(capture_steps(folder, bug, record))


def capture_steps(
    folder: str | os.PathLike[str], bug: str | None, record: int | None, slice_ns: int = -1
) -> Generator[None, None, CaptureReplay]:
    """Like :func:`replay_capture`, in slices of `slice_ns`."""
    with closing(capture_handle(folder, bug, record)) as handle, handle.held():
        handle.call(lib.qrt_slice, slice_ns)
        while handle.more(lib.qrt_replay_run):
            yield
        return capture_report(handle)


def capture_handle(folder: str | os.PathLike[str], bug: str | None, record: int | None = None) -> Handle:
    """Opens a capture for a replay, without running it."""
    name = ffi.NULL if bug is None else c_text(bug)
    handle = Handle.make("replay", lib.qrt_replay_free, lib.qrt_replay_new, c_text(os.fspath(folder)), name)
    if record is not None:
        handle.call(lib.qrt_replay_record, record)
    return handle


def capture_report(handle: Handle) -> CaptureReplay:
    """The result of a finished replay."""
    report = handle.json(lib.qrt_replay_report)
    note_outcome(report)
    return CaptureReplay.from_report(
        {
            **report,
            "nodes": tuple(report["nodes"]),
            "notes": tuple(report["notes"]),
            "properties": [_Judged(entry) for entry in report["properties"]],
            "verdicts": {entry["name"]: entry["verdict"] for entry in report["properties"]},
            "trace": Trace(Handle("trace", lib.qrt_trace_free).fill(handle.call, lib.qrt_replay_trace)),
            "report": report,
            "_plot": handle.text(lib.qrt_replay_plot),
        }
    )
