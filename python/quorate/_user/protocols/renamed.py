"""Settings of the textbook's classes that had other names. A subclass that sets one would change nothing."""

from __future__ import annotations

from quorate._user.protocols.node import Node

_RENAMED = {
    "quorate.textbook.raft": ("heartbeat", "heartbeat_interval"),
    "quorate.textbook.two_phase_commit": ("timeout", "vote_timeout"),
    "quorate.textbook.pbft": ("timeout", "election_timeout"),
}


def renamed(node: Node) -> str:
    """The error for a new node that has such a setting, or ""."""
    for kind in type(node).__mro__:
        old, new = _RENAMED.get(kind.__module__, ("", ""))
        if old and isinstance(getattr(node, old, None), int | float | str):
            return f"{type(node).__name__} sets {old}, which the textbook's class calls {new}; rename it"
    return ""
