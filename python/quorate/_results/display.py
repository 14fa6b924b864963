"""Prints results. The core turns a result's data into text, or into HTML for notebooks."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, ClassVar, TypeVar, cast

from quorate._bridge.ffi import lib, library_text, shown
from quorate._bridge.hinted import Hinted

R = TypeVar("R", bound="Report")


def report_text(kind: str, report: object) -> str:
    """The text that ``print`` shows for a report of that kind."""
    return library_text(lib.qrt_report_text(kind.encode(), _json(report)))


def report_html(kind: str, report: object) -> str:
    """The HTML that a notebook shows for a report of that kind."""
    return library_text(lib.qrt_report_html(kind.encode(), _json(report)))


def _json(report: object) -> bytes:
    return json.dumps(report, default=_plain, ensure_ascii=False).encode("utf-8", "replace")


def _plain(value: Any) -> object:
    """Converts values that JSON lacks: nested results, bytes, and NumPy's numbers."""
    if isinstance(value, bytes):
        return value.decode("utf-8", "replace")
    return value.item() if hasattr(value, "item") else getattr(value, "__dict__", None)


class Report(Hinted):
    """The base of result dataclasses. The core formats each as a report of its `kind`.

    A field that the core adds to the report becomes an attribute without any change here.
    """

    _kind: ClassVar[str]

    def __init_subclass__(cls, kind: str = "") -> None:
        cls._kind = kind or cls._kind  # a user's subclass prints as its base does

    @classmethod
    def from_report(cls: type[R], report: Mapping[str, Any]) -> R:
        """Builds the result from the core's JSON report."""
        names = cast(Any, cls).__dataclass_fields__
        made = cls(**{name: value for name, value in report.items() if name in names})
        vars(made).update((name, value) for name, value in report.items() if name not in names)
        return made

    def _data(self) -> Mapping[str, Any]:
        """The data that the core formats."""
        return vars(self)

    def __str__(self) -> str:
        return report_text(self._kind, self._data())

    def _repr_html_(self) -> str:
        return report_html(self._kind, self._data())


def text_table(rows: Iterable[Sequence[object]], header: Sequence[str] = ()) -> str:
    """Formats a table: columns are padded and two spaces apart, numbers are aligned to the right."""
    return report_text("table", _table(rows, header))


def html_table(rows: Iterable[Sequence[object]], header: Sequence[str], caption: str = "") -> str:
    """Formats a table as HTML for a notebook."""
    return report_html("table", {"title": caption, **_table(rows, header)})


def _table(rows: Iterable[Sequence[object]], header: Sequence[str]) -> dict[str, Any]:
    return {"header": list(header), "rows": [[shown(cell) for cell in row] for row in rows]}
