"""The trace of a run: events as columns of C memory, lines for people, a space-time diagram."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import ExitStack, nullcontext
from html import escape
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate._bridge.extras import need
from quorate._bridge.ffi import Handle, Seconds, ffi, lib, shown, text_at, to_ns, view, warn
from quorate._bridge.files import save_file
from quorate._bridge.page import with_page
from quorate._results.ballots import Ballot, Ballots
from quorate._results.catalogue import Table
from quorate._results.display import Picture, Result, counted, html_table, image_html
from quorate._results.pictures import PICTURES, converted
from quorate._results.results import NodeEvent
from quorate.errors import ArgumentError

if TYPE_CHECKING:
    import numpy
    import pandas

    from quorate._user.calls.callbacks import Callbacks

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
LINE_SIZE, LINES_AT_ONCE = 512, 64
CELL_EVENTS = 5000  # the most events in a page that a notebook shows
CELL = "grid-area:1/1;"  # the page covers the picture, which shows if Jupyter removes the frame


class Trace(Result):
    """An immutable snapshot of the recorded events of a run, from :attr:`quorate.Cluster.trace`.

    Index a trace by a column's name, as in ``trace["time"]``, to get a read-only NumPy array with one entry
    for each event. Without NumPy, you get a memoryview.

    The column `time` (int64) is in nanoseconds since the run began. The columns `node`, `group` and `peer`
    (uint16) hold ids, and the ids of clients start at 32769. The column `kind` (uint8) is a key of
    :attr:`kinds`. The meaning of `detail` (uint8) and of `term`, `index`, `link` and `value` (uint64) depends
    on the kind of event, as the header quorate.h describes.

    The arrays share the trace's memory, which is freed when the trace and all its arrays are
    garbage-collected. A pickled trace keeps its columns, its lines and the default diagram of :meth:`svg`.

    Attributes:
        first: The number of the oldest event that the trace holds.
    """

    def __init__(self, handle: Handle, own: Callbacks | None = None) -> None:
        self._handle = handle
        self._user_code = own
        if own is not None:
            handle.call(lib.qrt_trace_callable)
        with handle.held() as pointer:
            self._count = int(lib.qrt_trace_count(pointer))
            self.first = int(lib.qrt_trace_first(pointer))

    def __len__(self) -> int:
        return self._count

    def __iter__(self) -> Iterator[NodeEvent]:
        """The kept events, oldest first. Each prints as its line; ``t["time"]`` and the like are faster."""
        kinds, first = self.kinds, self.first
        columns = [self.column(name) for name in ("time", "node", "kind", "peer", "term", "index")]
        new, put, rows = object.__new__, object.__setattr__, zip(*columns, self.lines(), strict=True)
        for number, (time, node, kind, peer, term, index, text) in enumerate(rows, first):
            event = new(NodeEvent)  # a frozen dataclass would set each field by a call
            fields = {"number": number, "time": time / 1e9, "node": node, "kind": kinds[kind], "peer": peer,
                      "term": term, "index": index, "text": text}  # fmt: skip
            put(event, "__dict__", fields)
            yield event

    def column(self, name: str) -> memoryview:
        """Returns one column as a read-only memoryview.

        Args:
            name: The name of the column, such as "time".

        Raises:
            KeyError: There is no column of that name.
        """
        if name not in COLUMNS:
            raise KeyError(f"a trace has no column {name!r}; there are {', '.join(COLUMNS)}")
        return self._memory(name)

    def _memory(self, name: str) -> memoryview:
        form, _ = COLUMNS[name]
        size = self._count * ffi.sizeof(f"{_CTYPES[form]}")
        columns = lib.qrt_trace_columns(self._handle.pointer)
        return view(self._handle, getattr(columns, name), size, form)

    def __getitem__(self, name: str) -> numpy.ndarray[Any, Any]:
        memory = self.column(name)
        try:
            import numpy
        except ImportError:
            return memory  # type: ignore[return-value]
        return numpy.frombuffer(memory, dtype=COLUMNS[name][1])

    @property
    def kinds(self) -> dict[int, str]:
        """A dict from each number in the column `kind` to the name of that kind of event."""
        return _names(lib.qrt_kind_name)

    @property
    def messages(self) -> dict[int, str]:
        """The names of the kinds of messages, by their number in the `detail` of a send or receive event."""
        return _names(lib.qrt_message_name)

    def to_numpy(self) -> numpy.ndarray[Any, Any]:
        """Returns a copy of all columns as one structured array."""
        need("numpy")
        import numpy

        array = numpy.empty(self._count, dtype=[(name, kind) for name, (_, kind) in COLUMNS.items()])
        for name in COLUMNS:
            array[name] = self[name]
        return array

    def to_pandas(self) -> pandas.DataFrame:
        """Returns the trace as a DataFrame that is indexed by event number, without copying the columns.

        The DataFrame has two more columns. The column `what` names the kind of event, as a category. The
        column `which` names the role or the kind of message that the event is about.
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
        """Returns a one-line description of an event.

        Args:
            i: The position of the event in this trace, starting at 0.
        """
        if not -self._count <= i < self._count:
            raise IndexError(f"the trace holds {counted(self._count, 'event')}; there is no number {i}")
        return self._lines([i % self._count])[0]

    def _lines(self, places: Iterable[int]) -> list[str]:
        out, line, lines = ffi.new("char[]", LINE_SIZE), lib.qrt_trace_line, []
        with self._handle.held() as pointer:
            for i in places:
                line(pointer, i, out, LINE_SIZE)
                lines.append(text_at(out))
        return lines

    def lines(self, start: int = 0, stop: int | None = None) -> Iterator[str]:
        """Yields a one-line description of each event in a range, which works like a slice.

        Args:
            start: The position of the first event.
            stop: The position after the last event. None means the end of the trace.
        """
        places = range(self._count)[start:stop]
        for i in range(0, len(places), LINES_AT_ONCE):
            yield from self._lines(places[i : i + LINES_AT_ONCE])

    def svg(
        self,
        around: int | None = None,
        *,
        between: tuple[int, int] | tuple[Seconds, Seconds] | None = None,
        wide: bool = False,
    ) -> str:
        """Returns a space-time diagram of the run as an SVG string.

        A run with at most 300 events is shown in full. For a longer run, the diagram shows a part, and says
        how many messages it leaves out.

        Args:
            around: The number of the event whose causes are shown. None selects the first violation, or else
                the last election, or else the start of the run.
            between: The part of the run that the diagram shows, as two times such as ``("10ms", "40ms")``.
                Two integers are read as event numbers.
            wide: Whether to lay the diagram out for a slide of 1280 by 720 pixels.

        Raises:
            NotFoundError: The requested event was not recorded.
            RangeError: The requested part has too many events for one diagram.
        """
        if between is not None and (isinstance(between, str) or len(between) != 2):
            raise ArgumentError(f'`between` takes two times, such as ("10ms", "40ms"), not {between!r}')
        first, last = between or (0, 0)
        events = between is not None and isinstance(first, int) and isinstance(last, int)
        if events and wide:
            wrong = f"not the events {first} to {last}"
            raise ArgumentError(f'a slide takes times, such as between=("10ms", "40ms"), {wrong}')
        if events and self._count and 0 < to_ns(last) < self.column("time")[-1] + to_ns(1):  # fits as a time
            warn(f'between={between} means numbers of events; for times, write "{last}s" or {last}.0')
        with self._user_code.silent_rerun() if self._user_code else nullcontext():
            if events:
                return Picture(self._handle.text(lib.qrt_trace_svg_between, first, last))
            number = 2**64 - 1 if around is None else around
            return Picture(self._handle.text(lib.qrt_trace_picture, number, to_ns(first), to_ns(last), wide))

    def html(
        self, around: int | None = None, *, events: int = 0, beside: Trace | None = None, play: bool = False
    ) -> str:
        """Returns an interactive view of the run, as one HTML page that needs no network.

        The page shows the verdict, the messages step by step, and the state of each node.

        Args:
            around: The number of the event whose causes are shown. None selects the first violation, or else
                the last election, or else the start of the run.
            events: The maximum number of events in the page. 0 means 200,000, which is also the limit. The
                page says which events it leaves out.
            beside: The trace of a second run. The page shows where the two runs differ. With None, a run with
                an injected bug is compared with the same run without the bug.
            play: Whether the page includes the simulator, so that you can continue the run interactively from
                any step.

        Raises:
            UnsupportedError: `play` is True, but the simulator in the page cannot repeat this run.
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
        """Writes the diagram of :meth:`svg` or the page of :meth:`html` to a file.

        Args:
            path: The file to write. A name that ends in .svg, .png or .pdf selects the diagram. A name that
                ends in .html or has no extension selects the page. PNG and PDF need ``pip install cairosvg``.
            between: The part of the run that the diagram shows, as two times such as ``("10ms", "40ms")``.
                Two integers are read as event numbers.
            wide: Whether to lay the diagram out for a slide of 1280 by 720 pixels.
            beside: The trace of a second run. The page shows where the two runs differ. With None, a run with
                an injected bug is compared with the same run without the bug.
            play: Whether the page includes the simulator, so that you can continue the run interactively from
                any step.

        Raises:
            ArgumentError: The file name has an unsupported extension.
        """
        form = Path(path).suffix.lower()
        if form not in (*PICTURES, ".html", ".htm", ""):
            forms = f"a picture ({', '.join(PICTURES)}) or as a page (.html)"
            raise ArgumentError(f"a run is saved as {forms}, and {shown(path)} is neither")
        if form in PICTURES:
            save_file(Path(path), converted(self.svg(between=between, wide=wide), form))
        elif between is not None or wide:
            raise ArgumentError(f"`between` and `wide` are for pictures: name the file {Path(path).stem}.svg")
        else:
            save_file(Path(path), self.html(beside=beside, play=play))

    def ballots(self) -> list[Ballot]:
        """Lists the ballots in which a value was proposed or accepted, in the order in which they began.

        The cluster must have recorded its whole trace. The list is empty for a protocol without ballots, such
        as Raft.
        """
        rows = self._handle.json(lib.qrt_trace_ballots)
        return Ballots(map(Ballot.from_report, rows))

    def agreement(self) -> Table:
        """Lists the times at which the logs or decisions of all nodes became equal or began to differ.

        The cluster must have recorded its whole trace. The table is empty if the protocol has neither a log
        nor decisions.

        Returns:
            One row for the start, for each change, and for the last event. The column `time` is in seconds,
            and `same` says whether all nodes agree.

        Example:
            >>> rows = c.trace.agreement()
            >>> plt.step([r["time"] for r in rows], [r["same"] for r in rows], where="post")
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

    def _repr_html_(self) -> str | None:
        if not self._count:
            return html_table([], ("event",), "an empty trace")
        page = escape(self.html(events=CELL_EVENTS))
        style = f"{CELL}width:100%;height:900px;border:0"
        frame = f'<iframe sandbox="allow-scripts" srcdoc="{page}" style="{style}"></iframe>'
        image = image_html(self.svg(), "the trace")
        diagram = f'<div style="{CELL}max-height:900px;overflow:auto">{image}</div>'
        return f'<div style="display:grid">{diagram}{frame}</div>'

    def __repr__(self) -> str:
        return f"<Trace of {counted(self._count, 'event')} from number {self.first}>"


_CTYPES = {"q": "int64_t", "H": "uint16_t", "B": "uint8_t", "Q": "uint64_t"}


def _names(function: Any) -> dict[int, str]:
    """The name that a function of the core gives each number. Numbers that it does not know are left out."""
    unknown = text_at(function(255))
    named = {i: text_at(function(i)) for i in range(1, 128)}
    return {i: name for i, name in named.items() if name != unknown}
