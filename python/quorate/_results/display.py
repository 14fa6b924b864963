"""Results as people read them: worded by the core from their own data, as text and as HTML for notebooks."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, ClassVar, TypeVar, cast

from quorate._bridge.ffi import lib, library_text, shown

R = TypeVar("R", bound="Report")


def report_text(kind: str, report: object) -> str:
    """What ``print`` shows of a report of that kind."""
    return library_text(lib.qrt_report_text(kind.encode(), _json(report)))


def report_html(kind: str, report: object) -> str:
    """The same for a notebook."""
    return library_text(lib.qrt_report_html(kind.encode(), _json(report)))


def _json(report: object) -> bytes:
    return json.dumps(report, default=_plain, ensure_ascii=False).encode("utf-8", "replace")


def _plain(value: Any) -> object:
    """What JSON does not know: results within results, answers of machines, NumPy's numbers."""
    if isinstance(value, bytes):
        return value.decode("utf-8", "replace")
    return value.item() if hasattr(value, "item") else getattr(value, "__dict__", None)


class Report:
    """A dataclass that prints as the core words a report of that `kind`. A field that the core adds to the
    report is an attribute, too, without a change here.
    """

    _kind: ClassVar[str]

    def __init_subclass__(cls, kind: str = "") -> None:
        cls._kind = kind or cls._kind  # a class of the user's prints as the one that it comes from

    @classmethod
    def from_report(cls: type[R], report: Mapping[str, Any]) -> R:
        """From the JSON that the core gives."""
        names = cast(Any, cls).__dataclass_fields__
        made = cls(**{name: value for name, value in report.items() if name in names})
        vars(made).update((name, value) for name, value in report.items() if name not in names)
        return made

    def _data(self) -> Mapping[str, Any]:
        """What the words are made of."""
        return vars(self)

    def __str__(self) -> str:
        return report_text(self._kind, self._data())

    def _repr_html_(self) -> str:
        return report_html(self._kind, self._data())


def text_table(rows: Iterable[Sequence[object]], header: Sequence[str] = ()) -> str:
    """Columns padded to their widest cell, two spaces apart; figures to the right."""
    return report_text("table", _table(rows, header))


def html_table(rows: Iterable[Sequence[object]], header: Sequence[str], caption: str = "") -> str:
    """The same for a notebook."""
    return report_html("table", {"title": caption, **_table(rows, header)})


def _table(rows: Iterable[Sequence[object]], header: Sequence[str]) -> dict[str, Any]:
    return {"header": list(header), "rows": [[shown(cell) for cell in row] for row in rows]}
