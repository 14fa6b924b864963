"""What remains of a trace after pickling: its events, without the run that made them."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, cast

from quorate._bridge.ffi import Handle, Seconds, ffi, lib, text_at
from quorate._results.display import Picture
from quorate._results.trace import COLUMNS, LINE_SIZE, Trace
from quorate.errors import UnsupportedError


class KeptTrace(Trace):
    """A trace that was pickled. It has every column and line, and the diagram that ``svg()`` gave."""

    def __init__(self, first: int, columns: dict[str, bytes], diagram: str) -> None:
        self.first, self._bytes, self._diagram, self._user_code = first, columns, diagram, None
        self._count = len(columns["kind"])

    @property
    def _handle(self) -> Handle:  # type: ignore[override]
        raise UnsupportedError(
            "a pickled trace has only its events and one diagram, because the run is gone; "
            "save the page with trace.save() before you pickle the trace"
        )

    def _memory(self, name: str) -> memoryview:
        return cast("memoryview", memoryview(self._bytes[name]).cast(cast("Any", COLUMNS[name][0])))

    def _lines(self, places: Iterable[int]) -> list[str]:
        return [self._line(i) for i in places]

    def _line(self, i: int) -> str:
        event = ffi.new("qrt_event *", {name: self._memory(name)[i] for name in COLUMNS})
        out = ffi.new("char[]", LINE_SIZE)
        lib.qrt_event_line(event, out, LINE_SIZE)
        return text_at(out)

    def svg(
        self,
        around: int | None = None,
        *,
        between: tuple[int, int] | tuple[Seconds, Seconds] | None = None,
        wide: bool = False,
    ) -> str:
        """The diagram that was kept. Raises UnsupportedError for any other."""
        usual = around is None and between is None and not wide and self._diagram
        return Picture(usual) if usual else super().svg(around, between=between, wide=wide)

    def _repr_html_(self) -> str | None:
        return None if self._diagram else super()._repr_html_()
