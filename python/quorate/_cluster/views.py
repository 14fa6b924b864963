"""The read-only methods of a cluster: verdicts, the trace, histories, the state of its nodes."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING
from weakref import ref

import quorate
from quorate._cluster import run_report
from quorate._bridge.ffi import Handle, Seconds, ffi, lib, to_seconds
from quorate._bridge.convert import ClusterBase, node_id
from quorate._results.catalogue import Table
from quorate._bridge.progress import Progress

if TYPE_CHECKING:
    from quorate._results.diagnosis import Diagnosis
    from quorate._results.history import History
    from quorate._results.results import CheckResult
    from quorate._results.status import Status
    from quorate._results.trace import Trace


def _view_below(cluster: ref[Views], events: int) -> str:
    """For a notebook; nothing once the cluster is closed or has gone on."""
    judged = cluster()
    if judged is None or judged._handle.closed:
        return ""
    trace = judged.trace
    return trace._repr_html_() if trace.first + len(trace) == events else ""


class Views(ClusterBase):
    """The read-only half of a cluster."""

    def check(self, seconds: Seconds = 60.0, memory: int = 0) -> CheckResult:
        """Judges the run so far: each property of the protocol, and the linearizability of what clients saw.

        A property that cannot be decided within `seconds` of work and `memory` bytes (0: 256 MiB) is
        "unknown".
        """
        with self._handle.held(), Progress("check") as progress:
            elapsed = 0
            while self._call(lib.qrt_cluster_check, to_seconds(seconds), memory) == lib.QRT_MORE:
                elapsed += 1
                progress.update(elapsed * 0.02)
        return self._judgement()

    def _judgement(self) -> CheckResult:
        result = quorate.CheckResult.from_report(self._handle.json(lib.qrt_cluster_report))
        run_report.note(result.hash, result.verdicts)
        if result.violations:
            vars(result)["_view"] = partial(_view_below, ref(self), result.events)
        return result

    def measures(self) -> dict[str, float | None]:
        """Measures of the run so far. Times are in seconds; a value is None if its event never happened.

        Of leaders: leaderless (time without a leader), first_leader (time until the first leader), elections.
        Of nodes: messages, bytes, writes, syncs, events. Of clients: operations, ok, failed, unknown,
        availability (the share that is ok), p50, p99, p999 and max of their latency, unavailable (the longest
        time without a success), goodput (successes a second). Needs the whole trace recorded.
        """
        return dict(self._handle.json(lib.qrt_cluster_measures))

    def diagnose(self) -> Diagnosis:
        """Faults that the nodes observe: dead, cut off, slow, full or skewed nodes, and faulty links with
        their direction. Needs the option `detector`. Raises ArgumentError, UnsupportedError."""
        return quorate.Diagnosis.from_report(self._handle.json(lib.qrt_cluster_diagnose))

    @property
    def trace(self) -> Trace:
        """A snapshot of the events recorded so far; see :class:`quorate.Trace`."""
        place = ffi.new("qrt_trace **")
        self._call(lib.qrt_cluster_trace, place)
        return quorate.Trace(Handle(place, lib.qrt_trace_free), self._machines)

    def history(self) -> History:
        """A snapshot of the clients' requests and answers so far; see :class:`quorate.History`."""
        place = ffi.new("qrt_history **")
        self._call(lib.qrt_cluster_history, place)
        return quorate.History(Handle(place, lib.qrt_history_free))

    @property
    def hash(self) -> str:
        """The hash of all events so far, in hexadecimal, recorded or not.

        Zeros for a live cluster with ``record="none"`` and ``check=False``, which only counts its events.
        """
        place = ffi.new("uint64_t *")
        self._call(lib.qrt_cluster_hash, place, ffi.NULL)
        return f"{int(place[0]):016x}"

    @property
    def events(self) -> int:
        """The number of events so far."""
        place = ffi.new("uint64_t *")
        self._call(lib.qrt_cluster_hash, ffi.NULL, place)
        return int(place[0])

    def tell(self, first: int = 0) -> Table:
        """The events from number `first` on in words, to follow a run while it goes on: rows of number, time,
        node, kind, says ("appends 2"), all (every field that a message carries), message ("#10000000005") and
        more; quorate.h lists them. Asking on from the last row costs what is new."""
        return Table(self._handle.json(lib.qrt_cluster_tell, first), ("time", "node", "kind", "says"))

    def under_way(self) -> Table:
        """The messages of a simulated cluster that are under way, in the order in which they arrive: rows of
        message ("#10000000005"), from, to, sent, arrives, says and all."""
        shown = ("message", "from", "to", "arrives", "says")
        return Table(self._handle.json(lib.qrt_cluster_under_way), shown)

    @property
    def fingerprint(self) -> int:
        """64-bit hash of the state, without absolute time: equal for a fork and its parent while both do the
        same."""
        return self._number(lib.qrt_cluster_fingerprint, "uint64_t")

    def status(self) -> Status:
        """The state of every node, the options, and the reason if there is no leader."""
        return quorate.Status.from_report(self._handle.json(lib.qrt_cluster_status))

    @property
    def metrics(self) -> dict[str, int]:
        """Counts of what the network and the faults did so far: delivered, dropped, crashes, ..."""
        return dict(self.status().counts)

    def inspect(self, node: int) -> dict[str, str]:
        """The protocol's own fields of one running node. Raises NodeDownError, NotFoundError."""
        return dict(self._handle.json(lib.qrt_cluster_inspect, node_id(node)))

    @property
    def tracebacks(self) -> list[str]:
        """Errors that your own state machine or protocol has raised, with tracebacks."""
        own = list(self._machines.tracebacks) if self._machines else []
        return own + list(self._handle.json(lib.qrt_cluster_tracebacks))
