"""Writes and reads JSON, and raises Quorate's errors if that fails."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from quorate._bridge.extent import ITEMS_MAX, check_extent
from quorate._bridge.ffi import encode, with_unit
from quorate.errors import ParseError, RangeError, WrongTypeError


def written(data: Any) -> str:
    """Writes data as JSON text. NumPy's numbers count as numbers, and a timedelta as a time."""
    try:
        return json.dumps(data, default=_number, allow_nan=False)
    except (TypeError, RecursionError) as error:
        raise WrongTypeError(f"that cannot be written as JSON: {error}") from None
    except ValueError:  # nan, inf, or a list that contains itself
        raise RangeError(f"JSON cannot hold nan, inf, or a value that holds itself: {data!r:.200}") from None


def spec_bytes(spec: Mapping[str, Any]) -> bytes:
    """The arguments of a run, a campaign, a sweep or a search, as JSON for the core."""
    check_extent("an argument", dict(spec), ITEMS_MAX)
    return encode(written(spec))


def _number(value: Any) -> int | float | str:
    if isinstance(text := with_unit(value), str):
        return text
    if not isinstance(value, type) and hasattr(value, "__index__"):
        return int(value)
    if not isinstance(value, type) and hasattr(value, "__float__"):
        return float(value)
    raise WrongTypeError(
        f"{value!r:.60} ({type(value).__name__}) is neither a number nor text, a list or a mapping"
    )


def read(text: str | bytes) -> Any:
    """Parses JSON text. Raises ParseError with line and column."""
    try:
        return json.loads(text)
    except json.JSONDecodeError as error:
        raise ParseError(f"line {error.lineno}, column {error.colno}: {error.msg}") from None
    except (UnicodeDecodeError, RecursionError) as error:
        raise ParseError(f"this is not JSON: {error}") from None
