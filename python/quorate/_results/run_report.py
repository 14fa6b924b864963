"""Tells `quorate run` what a script found: its last check, or the hash of the last cluster that it closed.

If the script runs in another process, the environment variable QUORATE_REPORT names a file. The script writes
the same JSON there: {"hash": .., "verdicts": {..}, "outcome": {..}}.
"""

from __future__ import annotations

import json
import os
from collections.abc import Hashable, Mapping
from typing import Any

from quorate._bridge.files import save_file

last: dict[str, Any] = {}  # {"hash", "verdicts", "outcome", "results"} of this process


def wanted() -> bool:
    """Whether a report is collected, so that a cluster must note its hash when it closes."""
    return bool(os.environ.get("QUORATE_REPORT")) or bool(last.get("watching"))


def watch() -> None:
    """Starts to collect the report in `last`."""
    last.clear()
    last["watching"] = True


def stop_watching() -> None:
    last.pop("watching", None)


def note_outcome(report: Mapping[str, Any], cluster: Hashable = None) -> None:
    """Keeps the outcome of every result, in their order. A cluster's check replaces its earlier one."""
    if last.get("watching") and "outcome" in report:
        last.setdefault("results", {}).pop(cluster, None)
        last["results"][cluster or object()] = {"outcome": report["outcome"]}


def note(trace_hash: str, verdicts: dict[str, str], **more: object) -> None:
    """Notes the result of a check. A closed cluster gives no verdicts, and never replaces the result of a
    check.
    """
    if not verdicts and last.get("verdicts"):
        return
    last.update(hash=trace_hash, verdicts=verdicts, **more)
    path = os.environ.get("QUORATE_REPORT")
    if path:
        save_file(path, json.dumps({"hash": trace_hash, "verdicts": verdicts, **more}) + "\n")
