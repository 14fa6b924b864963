"""The trace of a run: events as columns of C memory, lines for people, a space-time diagram."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, nullcontext
from html import escape
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate._bridge.extras import need
from quorate._bridge.ffi import Handle, Seconds, ffi, lib, shown, text_at, to_ns, view
from quorate._bridge.page import with_page
from quorate._results.ballots import Ballot
from quorate._results.catalogue import Table
from quorate._results.display import Result, counted, html_table
from quorate._results.pictures import PICTURES, converted
from quorate._results.results import NodeEvent
from quorate.errors import ArgumentError

if TYPE_CHECKING:
    import numpy
    import pandas

    from quorate._user.callbacks import Callbacks

# By column: its format for `struct`, and its NumPy type.
COLUMNS = {
    "time": ("q", "int64"),
    "node": ("H", "uint16"),
    "group": ("H", "uint16"),
    "kind": ("B", "uint8"),
    "detail": ("B", "uint8"),
    "peer": ("H", "uint16"),
    "term": ("Q", "uint64"),
    "index": ("Q", "uint64"),
    "link": ("Q", "uint64"),
    "value": ("Q", "uint64"),
}
LINE_SIZE = 512
CELL_EVENTS = 5000  # the most events in a page that a notebook shows
CELL = "grid-area:1/1;height:700px;"  # the page covers the picture, which shows if scripts are blocked


class Trace(Result):
    """An immutable snapshot of the recorded events.

    ``trace["time"]`` and the like are read-only NumPy arrays of shape ``(len(trace),)`` over the trace's own
    memory, which they keep alive: time (int64, ns since the run began), node, group, peer (uint16; clients
    from 32769 on), kind and detail (uint8; see `kinds`), term, index, link, value (uint64). Their meaning
    depends on the kind: see quorate.h. Without NumPy they are memoryviews. `first` is the number of the first
    event that is kept.

    There is no close(): the memory is freed with the trace and the last array over it. A pickled trace
    keeps its columns, its lines and the diagram of ``svg()``.
    """

    def __init__(self, handle: Handle, own: Callbacks | None = None) -> None:
        self._handle = handle
        self._user_code = own
        if own is not None:
            handle.call(lib.qrt_trace_callable)
        with handle.held() as pointer:
            self._columns = lib.qrt_trace_columns(pointer)
        self._count = int(self._columns.count)
        self.first = int(self._columns.first)

    def __len__(self) -> int:
        return self._count

    def __iter__(self) -> Iterator[NodeEvent]:
        """The kept events, oldest first. Each prints as its line; ``t["time"]`` and the like are faster."""
        kinds, first = self.kinds, self.first
        columns = [self.column(name) for name in ("time", "node", "kind", "peer", "term", "index")]
        for i, (time, node, kind, peer, term, index) in enumerate(zip(*columns, strict=True)):
            yield NodeEvent(first + i, time / 1e9, node, kinds[kind], peer, term, index, self.line(i))

    def column(self, name: str) -> memoryview:
        """One column as a read-only memoryview. Raises KeyError for an unknown name."""
        if name not in COLUMNS:
            raise KeyError(f"a trace has no column {name!r}; there are {', '.join(COLUMNS)}")
        return self._memory(name)

    def _memory(self, name: str) -> memoryview:
        form, _ = COLUMNS[name]
        size = self._count * ffi.sizeof(f"{_CTYPES[form]}")
        return view(self._handle, getattr(self._columns, name), size, form)

    def __getitem__(self, name: str) -> numpy.ndarray[Any, Any]:
        memory = self.column(name)
        try:
            import numpy
        except ImportError:
            return memory  # type: ignore[return-value]
        return numpy.frombuffer(memory, dtype=COLUMNS[name][1])

    @property
    def kinds(self) -> dict[int, str]:
        """The name of each kind of event."""
        return _names(lib.qrt_kind_name)

    @property
    def messages(self) -> dict[int, str]:
        """The name of each kind of message: the detail of "send" and "receive"."""
        return _names(lib.qrt_message_name)

    def to_numpy(self) -> numpy.ndarray[Any, Any]:
        """All columns as one structured array (a copy)."""
        need("numpy")
        import numpy

        array = numpy.empty(self._count, dtype=[(name, kind) for name, (_, kind) in COLUMNS.items()])
        for name in COLUMNS:
            array[name] = self[name]
        return array

    def to_pandas(self) -> pandas.DataFrame:
        """A DataFrame whose columns are the trace's own, without a copy. `what` is added: the kind's name, as
        a category; and `which`: the name of a role, or the kind of a message.

        Its index is the event's number.
        """
        need("pandas")
        import pandas

        known = self.kinds
        size = max(known) + 1
        categories = [known.get(i, f"kind-{i}") for i in range(size)]
        codes: Any = self["kind"].astype("int8")
        frame: pandas.DataFrame = pandas.DataFrame(
            {name: self[name] for name in COLUMNS},
            index=pandas.RangeIndex(self.first, self.first + self._count, name="event"),
            copy=False,
        )
        categorical: Any = pandas.Categorical
        frame["what"] = categorical.from_codes(codes, categories)
        frame["which"] = categorical.from_codes(*self._details(known))
        return frame

    def _details(self, kinds: dict[int, str]) -> tuple[Any, list[str]]:
        """Category codes for the events' details, and the category names. A detail that is a plain number
        gets -1.
        """
        import numpy

        names: list[str] = []
        codes = numpy.full(self._count, -1, dtype="int16")
        number = {name: kind for kind, name in kinds.items()}
        for wanted, known in ((("role",), _names(lib.qrt_role_name)), (("send", "receive"), self.messages)):
            table = numpy.full(256, -1, dtype="int16")
            for detail, name in known.items():
                if name not in names:
                    names.append(name)
                table[detail] = names.index(name)
            of = numpy.isin(self["kind"], [number[kind] for kind in wanted])
            codes[of] = table[self["detail"][of]]
        return codes, names

    def line(self, i: int) -> str:
        """The i-th kept event as a line of text."""
        if not -self._count <= i < self._count:
            raise IndexError(f"the trace holds {counted(self._count, 'event')}; there is no number {i}")
        return self._line(i % self._count)

    def _line(self, i: int) -> str:
        out = ffi.new("char[]", LINE_SIZE)
        with self._handle.held() as pointer:
            lib.qrt_trace_line(pointer, i, out, LINE_SIZE)
        return text_at(out)

    def lines(self, start: int = 0, stop: int | None = None) -> Iterator[str]:
        """The lines of the kept events from start to stop, as in a slice."""
        for i in range(*slice(start, stop).indices(self._count)):
            yield self.line(i)

    def svg(
        self,
        around: int | None = None,
        *,
        between: tuple[int, int] | tuple[Seconds, Seconds] | None = None,
        wide: bool = False,
    ) -> str:
        """A space-time diagram: of the whole run if it has at most 300 events, otherwise of a part. It says
        how many messages it leaves out.

        `around` is the number of an event: the diagram shows its causes. None: the first violation, otherwise
        the last election, otherwise the beginning of the run. `between`: all that happened from one time to
        another, ``("10ms", "40ms")``; two whole numbers are the numbers of events. `wide`: for a slide of
        1280 by 720 pixels. Raises NotFoundError if that event was not recorded, RangeError for more events
        than there is room for.
        """
        if between is not None and (isinstance(between, str) or len(between) != 2):
            raise ArgumentError(f'`between` takes two times, such as ("10ms", "40ms"), not {between!r}')
        first, last = between or (0, 0)
        events = between is not None and isinstance(first, int) and isinstance(last, int)
        if events and wide:
            wrong = f"not the events {first} to {last}"
            raise ArgumentError(f'a slide takes times, such as between=("10ms", "40ms"), {wrong}')
        with self._user_code.silent_rerun() if self._user_code else nullcontext():
            if events:
                return self._handle.text(lib.qrt_trace_svg_between, first, last)
            number = 2**64 - 1 if around is None else around
            return self._handle.text(lib.qrt_trace_picture, number, to_ns(first), to_ns(last), wide)

    def html(
        self, around: int | None = None, *, events: int = 0, beside: Trace | None = None, play: bool = False
    ) -> str:
        """The view of the run: one HTML page that needs no network, with the verdict, the messages step by
        step, and the state of each node.

        `around` as for `svg`. `events`: how many it has at most (default and limit: 200,000); the page says
        what it leaves out. `beside`: another run; the page shows where the two differ. By default, a run with
        a mistake switched on is compared with the same run without it. `play`: the page has the simulator
        too, and you can take the run over at any step, as in the page of `quorate.play`. Raises
        UnsupportedError for runs that this page cannot repeat.
        """
        draw = lib.qrt_trace_page_play if play else lib.qrt_trace_page_beside
        number = 2**64 - 1 if around is None else around
        with ExitStack() as stack:
            for own in {
                id(t._user_code): t._user_code for t in (self, beside) if t is not None and t._user_code
            }.values():
                stack.enter_context(own.silent_rerun())
            other = stack.enter_context(beside._handle.held()) if beside is not None else ffi.NULL
            return with_page(lambda: self._handle.text(draw, other, number, events))

    def save(
        self,
        path: str | Path,
        *,
        beside: Trace | None = None,
        between: tuple[int, int] | tuple[Seconds, Seconds] | None = None,
        wide: bool = False,
        play: bool = False,
    ) -> None:
        """Writes to a file: the diagram if its name ends in .svg, .png or .pdf, the page if it ends in .html
        or has no ending; `beside` and `play` as for `html`, `between` and `wide` as for `svg`. PNG and PDF
        need ``pip install cairosvg``. Raises ArgumentError for other endings."""
        form = Path(path).suffix.lower()
        if form not in (*PICTURES, ".html", ".htm", ""):
            forms = f"a picture ({', '.join(PICTURES)}) or as a page (.html)"
            raise ArgumentError(f"a run is saved as {forms}, and {shown(path)} is neither")
        if form in PICTURES:
            Path(path).write_bytes(converted(self.svg(between=between, wide=wide), form))
        elif between is not None or wide:
            raise ArgumentError(f"`between` and `wide` are for pictures: name the file {Path(path).stem}.svg")
        else:
            Path(path).write_text(self.html(beside=beside, play=play), encoding="utf-8", newline="\n")

    def ballots(self) -> list[Ballot]:
        """The ballots whose value was proposed or accepted, in the order of their first events.

        Needs the whole trace recorded. See :class:`quorate.Ballot`. It is empty for a protocol without
        ballots, such as Raft.
        """
        rows = self._handle.json(lib.qrt_trace_ballots)
        return [Ballot.from_report(row) for row in rows]

    def agreement(self) -> Table:
        """When the logs or known decisions of all nodes were the same, and when not.

        Rows of `time` (s) and `same` for the start, each change and the last event, ready to plot::

            rows = c.trace.agreement()
            plt.step([r["time"] for r in rows], [r["same"] for r in rows], where="post")

        Needs the whole trace recorded; empty if the protocol replicates and decides nothing.
        """
        return Table(self._handle.json(lib.qrt_trace_agreement), ("time", "same"))

    def _fields(self) -> Any:
        return {"first": self.first, "kinds": self.kinds, **{name: self.column(name) for name in COLUMNS}}

    if not TYPE_CHECKING:

        def __call__(self) -> None:
            raise TypeError("a cluster's trace is an attribute: write c.trace, as in c.trace.to_pandas()")

    def __reduce__(self) -> tuple[Any, ...]:
        from quorate._results.kept_trace import KeptTrace

        columns = {name: bytes(self.column(name)) for name in COLUMNS}
        return KeptTrace, (self.first, columns, self.svg() if self._count else "")

    def _repr_svg_(self) -> str:
        return self.svg()

    def _repr_html_(self) -> str:
        if not self._count:
            return html_table([], ("event",), "an empty trace")
        page = escape(self.html(events=CELL_EVENTS))
        frame = f'<iframe sandbox="allow-scripts" srcdoc="{page}" style="{CELL}width:100%;border:0"></iframe>'
        return f'<div style="display:grid"><div style="{CELL}overflow:auto">{self.svg()}</div>{frame}</div>'

    def __repr__(self) -> str:
        return f"<Trace of {counted(self._count, 'event')} from number {self.first}>"


_CTYPES = {"q": "int64_t", "H": "uint16_t", "B": "uint8_t", "Q": "uint64_t"}


def _names(function: Any) -> dict[int, str]:
    """The name that a function of the core gives each number. Numbers that it does not know are left out."""
    unknown = text_at(function(255))
    named = {i: text_at(function(i)) for i in range(1, 128)}
    return {i: name for i, name in named.items() if name != unknown}
