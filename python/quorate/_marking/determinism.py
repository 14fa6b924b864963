"""Tells a student where two runs of one seed part, and the likely cause."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import zip_longest

from quorate._bridge.ffi import lib
from quorate._results.results import NodeEvent

_HANDLERS = {"start": "on_start", "receive": "on_message", "timer": "on_timer", "propose": "on_propose"}
_BY_HASHES = "the order of a set, or hash() of a text, which differ between processes; use sorted() on a set"
_OTHER = "the modules random or time, id(), or the order of a set of objects; use self.random and self.now"


def first_difference(first: Sequence[NodeEvent], second: Sequence[NodeEvent], by_hashes: bool) -> str:
    """Compares two traces. `by_hashes`: runs differ only if Python hashes text differently."""
    cause = f"The likely cause is {_BY_HASHES if by_hashes else _OTHER}"
    for event, pair in enumerate(zip_longest(first, second)):
        lines = [one.text if one else "" for one in pair]
        if lines[0] != lines[1]:
            one, other = (" ".join(line.split()) or "no event" for line in lines)
            step = _last_step([*first[:event], pair[0] or pair[1]])
            return f"a second run first differs{step}. {cause}. Event {event} is: {one}; or: {other}"
    return f"a second run differs. {cause}"


def _last_step(events: Sequence[NodeEvent]) -> str:
    """The step that the node of the last event has taken last."""
    for event in reversed(events):
        if event.node == events[-1].node < lib.QRT_CLIENT and event.kind in _HANDLERS:
            return f" in {_HANDLERS[event.kind]}() of n{event.node} at {round(event.time, 6):g} s"
    return ""
