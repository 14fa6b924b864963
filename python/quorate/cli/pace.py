"""Tells how the seeds of a test are getting on: a line on a terminal, and why a seed is slow."""

from __future__ import annotations

import sys
import time
from collections.abc import Mapping, Sequence
from typing import Any

from quorate._bridge.progress import PATIENCE, redraws
from quorate.cli.output import tell


class Pace:
    """A context manager, which removes its line at the end."""

    def __init__(self) -> None:
        self._due = time.monotonic() + PATIENCE
        self._width = 0
        self._explained = False

    def __enter__(self) -> Pace:
        return self

    def __exit__(self, *_: object) -> None:
        self._draw("")

    def is_due(self) -> bool:
        """Whether it is time to call `show`."""
        return time.monotonic() >= self._due

    def show(self, running: Sequence[Mapping[str, Any]], more: str = "") -> None:
        """Each run has its `seed`, its time `now`, and perhaps the reason why it is `slow`."""
        self._due = time.monotonic() + PATIENCE
        for run in running:
            if run.get("slow") and not self._explained:
                self._explained = True
                self._draw("")
                tell(f"quorate: seed {run['seed']} is slow: {run['slow']}")
        if running:
            self._draw(position(running[0]) + more)

    def _draw(self, line: str) -> None:
        if redraws() and (line or self._width):
            print(f"\r{' ' * self._width}\r{line}", end="", file=sys.stderr, flush=True)
            self._width = len(line)


def position(run: Mapping[str, Any]) -> str:
    """How far a run has got."""
    return f"seed {run['seed']} at {run['now']:.3f} s"
