"""Histories: the requests and answers of clients, and whether they are linearizable, or isolated."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate._bridge.extras import need
from quorate._bridge.ffi import (
    Handle,
    Seconds,
    c_text,
    checked_path,
    encode,
    ffi,
    lib,
    of_file,
    to_seconds,
    warn,
)
from quorate._bridge.hinted import Hinted, HintedClass
from quorate._bridge.progress import Progress
from quorate._results.display import Report, counted, report_html, report_text
from quorate._results.explanation import Explanation
from quorate._results.outcome import Checked
from quorate._results.plots import Between, Plotted, plot_of

if TYPE_CHECKING:
    import pandas

_OTHER_FORMATS = ".csv .tsv .xlsx .xls .pkl .pickle .parquet .html .png .svg .pdf .gz .zip"


@dataclass(frozen=True)
class HistoryVerdict(Report, Checked, kind="history"):
    """Whether a history is linearizable, or has an isolation level: "ok", "violated" or, at the limit of time
    or memory, "unknown".

    Each key is judged by itself. `operations` is the number of operations in the history, `prefix` the length
    of the longest legal prefix found of one key, `order` the numbers of its operations. `bad` is the number
    of the first operation that cannot be explained, `key` its key, `explanation` the reason, `event`
    (numbered as in the file) and `line` its end in a file of events. `unread` names the columns of the file
    that were not understood.

    `evidence` says how much was judged, such as "412 operations on 7 keys", and `judged` is that count. With
    0 there was nothing to judge, and the text says so in place of "ok".

    For transactions, `isolation` is the level that was asked for and `violates` the weakest level that is
    violated. `anomalies` has one of each kind that was found, the worst first: its `name`, the level that it
    `violates`, its `transactions` (`number`, `event`, `line`, `client`, `value`) and the `reasons`. If it is
    a `cycle`, each transaction comes before the next one, and the last before the first, for these reasons.
    `picture` is the first of them as SVG, which a notebook displays. `exact` is false if "ok" rests on cycles
    alone, in a history that is too large to search for an order.

    For a workload, `model` is its name. `measures` has the "availability", counts such as "lost-count", and
    for sets the "stable-latencies" in milliseconds, by quantile; `measured` is the same in words. Each of
    its `anomalies` has a `name`, a `count`, the first `elements`, and for the first of them a `text` and the
    `operations` (`number`, `event`, `line`, `client`, `node`).
    """

    verdict: str
    seconds: float
    prefix: int
    bad: int | None = None
    explanation: str = ""
    key: str | None = None
    partitions: int = 0
    states: int = 0
    order: tuple[int, ...] = ()
    event: int | None = None
    line: int | None = None
    explained: Mapping[str, Any] | None = field(default=None, repr=False)
    operations: int = 0
    unread: str = ""
    isolation: str | None = None
    violates: str | None = None
    anomalies: Sequence[Mapping[str, Any]] = field(default=(), repr=False)
    picture: str = field(default="", repr=False)
    evidence: str = ""
    judged: int = 0
    exact: bool = True
    model: str | None = None
    measures: Mapping[str, Any] = field(default_factory=dict, repr=False)
    measured: str = field(default="", repr=False)

    def explain(self) -> Explanation:
        """Explains a violation: the operation that fits no order, and the operation that it contradicts; or
        the transactions of an anomaly.
        """
        name = self.isolation or self.model or "linearizability"
        return Explanation.from_report(name, self.explained, str(self))

    @property
    def ok(self) -> bool:
        """Whether the history is linearizable, or has the isolation level."""
        return bool(self._outcome()["ok"])

    def __bool__(self) -> bool:
        return self.ok

    def _repr_html_(self) -> str:
        return super()._repr_html_() + self.picture


class History(Plotted, Hinted, metaclass=HintedClass):
    """The requests and answers of clients: a snapshot from ``cluster.history()``, or a history of your own.

    :meth:`parse` and :meth:`load` read EDN, JSON, Jepsen's log lines, or Quorate's JSON, and detect the
    format. docs/reference/histories.md describes all formats.
    """

    def __init__(self, handle: Handle) -> None:
        self._handle = handle

    @classmethod
    def parse(cls, text: str | bytes) -> History:
        """Parses a history from text. Raises ParseError with line and column."""
        data = encode(text)
        return cls(Handle.make("history", lib.qrt_history_free, lib.qrt_history_parse, data, len(data)))

    @classmethod
    def load(cls, path: str | Path) -> History:
        """Reads a history from a file. Raises StorageError if the file cannot be read."""
        with of_file(path):
            return cls.parse(checked_path(path).read_bytes())

    def __len__(self) -> int:
        with self._handle.held() as pointer:
            return int(lib.qrt_history_count(pointer))

    @property
    def dropped(self) -> int:
        """How many earlier operations a connection has not kept. If there are any, a check is "unknown"."""
        return int(self._handle.json(lib.qrt_history_summary)["dropped"])

    def edn(self) -> str:
        """The history as EDN for Jepsen's tools, with one map on each line."""
        return self._handle.text(lib.qrt_history_print, b"edn")

    def to_json(self) -> str:
        """The history in Quorate's own JSON, which reads back to exactly the same history."""
        return self._handle.text(lib.qrt_history_print, b"json")

    def json(self) -> str:
        """The same as :meth:`to_json`."""
        return self.to_json()

    def __reduce__(self) -> tuple[Any, ...]:
        return _unpickled, (self.to_json(),)

    def _plot_json(self, between: Between | None) -> str:
        return plot_of(self._handle, lib.qrt_history_plot, between)

    def save(self, path: str | Path) -> None:
        """Writes the history to a file: EDN if the name ends in .edn, otherwise JSON. Warns if the name
        promises another format, such as .csv.
        """
        if (ending := Path(path).suffix.lower()) in _OTHER_FORMATS.split():
            warn(f"save() writes JSON, not {ending}: end the name in .json or .edn, or use to_pandas()")
        text = self.edn() if str(path).endswith(".edn") else self.to_json()
        Path(path).write_text(text, encoding="utf-8", errors="surrogateescape", newline="\n")

    @property
    def operations(self) -> list[Mapping[str, Any]]:
        """The operations as plain data: process, f, key, value, expected, result, outcome, invoke_ns,
        return_ns.
        """
        return list(json.loads(self.to_json())["history"])

    def to_pandas(self) -> pandas.DataFrame:
        """The operations as a DataFrame, with `latency` in seconds (missing where there was no answer)."""
        need("pandas")
        import pandas

        names = ["process", "f", "key", "value", "expected", "result", "outcome", "invoke_ns", "return_ns"]
        frame: pandas.DataFrame = pandas.DataFrame(self.operations).reindex(columns=names)
        frame["latency"] = (frame["return_ns"] - frame["invoke_ns"]) / 1e9
        return frame

    def check(
        self,
        model: str = "kv",
        initial: str | float | None = None,
        seconds: Seconds = 60.0,
        memory: int = 0,
        isolation: str | None = None,
    ) -> HistoryVerdict:
        """Checks linearizability under a model: "cas-register", "append-kv", "kv", "counter", "lock".

        `initial` is the first value (None: nil; "any": unknown). The verdict is "unknown" after `seconds` of
        work or beyond `memory` bytes (0: 256 MiB). Raises NotFoundError for an unknown model.

        Transactions have the models "list-append" and "rw-register", and an `isolation` level:
        "read-uncommitted", "read-committed", "snapshot-isolation" or "serializable", each also with
        "strong-session-" or "strong-" before it; "repeatable-read"; or "strict-serializable" (None).
        `seconds` and `memory` do not limit their check. Without `initial`, each register's first value is
        inferred. "kv" also judges a cluster's history that has transactions. Raises ParseError, with the
        line, for a history that does not fit the model.

        The workloads of Maelstrom and Jepsen are models too: "echo", "unique-ids", "broadcast", "g-set",
        "g-counter", "pn-counter", "lin-kv", "txn-list-append", "txn-rw-register", "kafka", "set",
        "set-full", "bank" and "counter-bounds". "sequential" and "causal" judge registers by these two
        weaker kinds of consistency. If such a workload of Quorate made the history, "kv" and "cas-register"
        stand for that workload, with the isolation levels of its run.
        """
        more = self._checking(model, initial, seconds, memory, isolation)
        with self._handle.held(), Progress("check") as progress:
            rounds = 0
            while more():
                rounds += 1
                progress.update(rounds * 0.02)
        return self._verdict()

    def _checking(
        self, model: str, initial: str | float | None, seconds: Seconds, memory: int, isolation: str | None
    ) -> Callable[[], bool]:
        if isinstance(initial, (int, float)):
            initial = json.dumps(initial)
        level, start = (ffi.NULL if text is None else c_text(text) for text in (isolation, initial))
        wanted = (c_text(model), level, start, to_seconds(seconds), memory)
        return lambda: self._handle.more(lib.qrt_history_judge, *wanted)

    def _verdict(self) -> HistoryVerdict:
        report = self._handle.json(lib.qrt_history_report)
        return HistoryVerdict.from_report({**report, "order": tuple(report.get("order", ()))})

    @property
    def aio(self) -> AwaitableHistory:
        """The awaitable form of :meth:`check`: ``await history.aio.check("kv")``; see :mod:`quorate.aio`."""
        return AwaitableHistory(self)

    def close(self) -> None:
        """Frees the history. You can call it again."""
        self._handle.close()

    def __enter__(self) -> History:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __repr__(self) -> str:
        if self._handle.closed:
            return "<History, closed>"
        note = "" if len(self) else " of clients; proposals do not count"
        return f"<History of {counted(len(self), 'operation')}{note}>"

    def __str__(self) -> str:
        if self._handle.closed:
            return repr(self)
        return report_text("operations", self._handle.json(lib.qrt_history_summary))

    def _repr_html_(self) -> str:
        if self._handle.closed:
            return report_html("text", {"text": repr(self)})
        return report_html("operations", self._handle.json(lib.qrt_history_summary))


def _unpickled(text: str) -> History:
    return History.parse(text)


class AwaitableHistory:
    """The awaitable form of :meth:`quorate.History.check`; see :mod:`quorate.aio`."""

    def __init__(self, history: History) -> None:
        self._history = history

    async def check(
        self,
        model: str = "kv",
        initial: str | float | None = None,
        seconds: Seconds = 60.0,
        memory: int = 0,
        isolation: str | None = None,
    ) -> HistoryVerdict:
        """Checks linearizability under a model, or an isolation level."""
        from quorate._cluster.event_loop import until_done

        more = self._history._checking(model, initial, seconds, memory, isolation)
        await until_done(self._history._handle, False, more)
        return self._history._verdict()
