"""Tells `quorate run` what a script found: its last check, or the hash of the last cluster that it closed.

If the script runs in another process, the environment variable QUORATE_REPORT names a file. The script writes
the same JSON there: {"hash": .., "verdicts": {..}, "outcome": {..}}.
"""

from __future__ import annotations

import json
import os
from typing import Any
from weakref import ref

last: dict[str, Any] = {}  # {"hash", "verdicts", "outcome", "clusters"} of this process


def wanted() -> bool:
    """Whether a report is collected, so that a cluster must note its hash when it closes."""
    return bool(os.environ.get("QUORATE_REPORT")) or bool(last.get("watching"))


def watch() -> None:
    """Starts to collect the report in `last`."""
    last.clear()
    last["watching"] = True


def note_outcome(cluster: object, outcome: object) -> None:
    """Keeps the outcome of each cluster's last check, for --strict."""
    if last.get("watching"):
        last.setdefault("clusters", {})[ref(cluster)] = {"outcome": outcome}


def note(trace_hash: str, verdicts: dict[str, str], **more: object) -> None:
    """Notes the result of a check. A closed cluster gives no verdicts, and never replaces the result of a
    check.
    """
    if not verdicts and last.get("verdicts"):
        return
    last.update(hash=trace_hash, verdicts=verdicts, **more)
    path = os.environ.get("QUORATE_REPORT")
    if path:
        with open(path, "w", encoding="utf-8", newline="\n") as file:
            file.write(json.dumps({"hash": trace_hash, "verdicts": verdicts, **more}) + "\n")
