"""Tells a student where two runs of one seed part, and the likely cause."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import zip_longest

_HANDLERS = {"start": "on_start", "receive": "on_message", "timer": "on_timer", "propose": "on_propose"}
_BY_HASHES = "the order of a set, or hash() of a text, which differ between processes; use sorted() on a set"
_OTHER = "the modules random or time, id(), or the order of a set of objects; use self.random and self.now"


def first_difference(first: Sequence[str], second: Sequence[str], by_hashes: bool) -> str:
    """Compares the lines of two traces. `by_hashes`: runs differ only if Python hashes text differently."""
    cause = f"The likely cause is {_BY_HASHES if by_hashes else _OTHER}"
    for event, lines in enumerate(zip_longest(first, second, fillvalue="")):
        if lines[0] != lines[1]:
            one, other = (" ".join(line.split()) or "no event" for line in lines)
            step = _last_step([*first[:event], lines[0] or lines[1]])
            return f"a second run first differs{step}. {cause}. Event {event} is: {one}; or: {other}"
    return f"a second run differs. {cause}"


def _last_step(lines: Sequence[str]) -> str:
    """The step that the node of the last line has taken last."""
    node = lines[-1].split()[1]
    for time, who, kind, *_ in map(str.split, reversed(lines)):
        if who == node and kind in _HANDLERS:
            return f" in {_HANDLERS[kind]}() of {node} at {float(time):g} s"
    return ""
