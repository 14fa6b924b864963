"""Writes results as JSON, and prints them. The core turns their data into text, or into HTML."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from functools import cache
from typing import Any, TypeVar, cast

from quorate._bridge.ffi import lib, library_text, shown
from quorate._bridge.hinted import Hinted

R = TypeVar("R", bound="Report")
_INFINITY = float("inf")


def counted(count: int, noun: str, plural: str = "") -> str:
    """The number with its noun: "1 node", "2 nodes"."""
    return f"{count} {noun if count == 1 else plural or noun + 's'}"


def report_text(kind: str, report: object) -> str:
    """The text that ``print`` shows for a report of that kind."""
    return library_text(lib.qrt_report_text(kind.encode(), _json(report)))


def report_details(kind: str, report: object) -> str:
    """The same with its details, and with every row."""
    return library_text(lib.qrt_report_details(kind.encode(), _json(report)))


def report_html(kind: str, report: object) -> str:
    """The HTML that a notebook shows for a report of that kind."""
    return without_math(with_images(library_text(lib.qrt_report_html(kind.encode(), _json(report)))))


class Picture(str):
    """SVG text that a notebook shows as a picture. It offers no HTML, which an export would garble."""

    __slots__ = ()

    def _repr_svg_(self) -> str | None:
        return str(self) or None

    def _repr_pretty_(self, printer: Any, _cycle: bool) -> None:
        printer.text("<an SVG picture, which a trusted notebook shows>" if self else "''")

    def __reduce__(self) -> tuple[Any, ...]:
        return str, (str(self),)


def image_html(svg: str, words: str) -> str:
    """A picture within HTML. Jupyter removes any other form of SVG from a notebook that it does not trust."""
    from base64 import b64encode

    return f'<img alt="{words}" src="data:image/svg+xml;base64,{b64encode(svg.encode()).decode()}">'


def with_images(html: str) -> str:
    """Turns the pictures in the core's HTML into images."""
    return re.sub(r"(?s)<svg .*?</svg>\n?", lambda svg: image_html(svg[0], "a diagram"), html)


def without_math(html: str) -> str:
    """Keeps a notebook from typesetting a user's text, such as "$5 or $7", as a formula."""
    if not re.search(r"\$|\\(\(|\[|begin|ref|eqref)", html):
        return html
    return f'<div class="mathjax_ignore tex2jax_ignore">{html}</div>'


def carry_result(stop: KeyboardInterrupt, result: object) -> None:
    """Gives an interrupt the result so far, also as its text. A notebook shows that without a traceback."""
    stop.args = (str(result),)
    lines = ["KeyboardInterrupt: the result so far is", *str(result).splitlines()]
    vars(stop).update(result=result, _render_traceback_=lines.copy)


def _json(report: object) -> bytes:
    return json.dumps(report, default=_plain, ensure_ascii=False).encode("utf-8", "replace")


def _plain(value: Any) -> object:
    """Converts values that JSON lacks: nested results, bytes, and NumPy's numbers."""
    if isinstance(value, bytes):
        return value.decode("utf-8", "replace")
    return value.item() if hasattr(value, "item") else getattr(value, "__dict__", None)


class Result:
    """The base of results: each can be pickled, and written as JSON."""

    def _fields(self) -> Any:
        """What :meth:`to_json` writes."""
        return {name: value for name, value in vars(self).items() if not name.startswith("_")}

    def to_json(self) -> str:
        """Returns the result as JSON. NaN and infinity become null, and bytes become strings."""
        return json.dumps(_json_data(self), allow_nan=False)


def _json_data(value: Any) -> Any:
    """Converts a value to the types that JSON has."""
    if isinstance(value, Result):
        return _json_data(value._fields())
    if isinstance(value, float):
        return value if abs(value) < _INFINITY else None
    if value is None or isinstance(value, str | int):
        return value
    if isinstance(value, bytes):
        return value.decode("utf-8", "backslashreplace")
    if hasattr(value, "tolist"):  # arrays, and NumPy's numbers
        return _json_data(value.tolist())
    if isinstance(value, Mapping):
        return {str(_json_data(name)): _json_data(one) for name, one in value.items()}
    if isinstance(value, Iterable):
        return [_json_data(one) for one in value]
    return str(value)


class Printed(Result):
    """A result that the core formats as a report of its `_kind`."""

    _kind: str

    def _data(self) -> Any:
        """The data that the core formats."""
        return vars(self)

    def details(self) -> str:
        """Returns the full report as a string, with the statistics and rows that `print` leaves out."""
        return report_details(self._kind, self._data())

    def __str__(self) -> str:
        return report_text(self._kind, self._data())

    def _repr_html_(self) -> str:
        return report_html(self._kind, self._data())


@cache
def _layout(kind: Any) -> tuple[dict[str, Any], set[str], dict[str, Any]]:
    """A dataclass's fields with their defaults, the fields without one, and the factories of defaults."""
    fields = kind.__dataclass_fields__.values()
    factories = {one.name: one.default_factory for one in fields if callable(one.default_factory)}
    required = {one.name for one in fields if one.default is one.default_factory}  # both are MISSING
    return {one.name: one.default for one in fields}, required, factories


class Report(Printed, Hinted):
    """The base of result dataclasses. The core formats each as a report of its `kind`.

    A field that the core adds to the report becomes an attribute without any change here.
    """

    def __init_subclass__(cls, kind: str = "") -> None:
        cls._kind = kind or cls._kind  # a user's subclass prints as its base does

    @classmethod
    def from_report(cls: type[R], report: Mapping[str, Any]) -> R:
        """Builds the result from the core's JSON report."""
        defaults, required, factories = _layout(cast("Any", cls))
        if not report.keys() >= required:
            raise TypeError(f"the report lacks {', '.join(sorted(required - report.keys()))}")
        made = object.__new__(cls)  # a frozen dataclass would set each field by a call
        fields = vars(made)
        fields.update(defaults)
        for name, make in factories.items():
            fields[name] = make()
        fields.update(report)
        return made

    def __setstate__(self, state: dict[str, Any]) -> None:
        """The pickle of an earlier release lacks the newer fields, and the class has only plain defaults."""
        vars(self).update(state)
        for name, one in getattr(self, "__dataclass_fields__", {}).items():
            if name not in state and callable(one.default_factory):
                vars(self)[name] = one.default_factory()


def text_table(rows: Iterable[Sequence[object]], header: Sequence[str] = ()) -> str:
    """Formats a table: columns are padded and two spaces apart, numbers are aligned to the right."""
    return report_details("table", table_data(rows, header))


def html_table(rows: Iterable[Sequence[object]], header: Sequence[str], caption: str = "") -> str:
    """Formats a table as HTML for a notebook."""
    return report_html("table", {"title": caption, **table_data(rows, header)})


def table_data(rows: Iterable[Sequence[object]], header: Sequence[str]) -> dict[str, Any]:
    """A report of the kind "table"."""
    return {"header": list(header), "rows": [[_cell(cell) for cell in row] for row in rows]}


def _cell(value: object) -> object:
    """The core rounds real numbers; everything else is text."""
    return value if isinstance(value, float) and abs(value) < _INFINITY else shown(value)
