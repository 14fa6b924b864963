"""Refuses an argument that would have no end when it is written out, such as ``x = [x, x]`` fifty times."""

from __future__ import annotations

from typing import Any

from quorate._bridge.ffi import DEPTH_MAX
from quorate.errors import RangeError

ITEMS_MAX = 100_000_000  # the runs of a sweep; no other list may be longer
_CONTAINERS = (list, tuple, set, frozenset, dict)


def check_extent(what: str, value: Any, most: int = 1_000_000) -> None:
    """Raises RangeError if the value is too deep, or has more than `most` items. A shared part counts each
    time, but is read only once. `what` begins the error message.
    """
    counts: dict[tuple[int, int], int] = {}

    def count(one: Any, depth: int) -> int:
        if depth > DEPTH_MAX:
            raise RangeError(f"{what} is nested deeper than {DEPTH_MAX}, or holds itself")
        if (key := (id(one), depth)) not in counts:
            parts = one.values() if isinstance(one, dict) else one
            inner = (count(part, depth + 1) for part in parts if isinstance(part, _CONTAINERS))
            counts[key] = len(one) + sum(inner)
        if counts[key] > most:
            raise RangeError(f"{what} has more than {most} items, with all repeats of its parts: give fewer")
        return counts[key]

    if isinstance(value, _CONTAINERS):
        count(value, 0)
