"""Reads the outcome of a result: its verdict and its caveats. The core decides both (check/outcome.h)."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from quorate._results.display import Report, report_text

Outcome = Mapping[str, Any]


def joined(reports: Iterable[Mapping[str, Any]]) -> Outcome:
    """The outcome of a run that consists of these reports."""
    parts = [{"outcome": one["outcome"]} if "outcome" in one else one for one in reports]
    return dict(json.loads(report_text("outcome", {"parts": parts})))


@dataclass(frozen=True)
class Caveat(Report, kind="text"):
    """A fact that limits what a verdict shows.

    Attributes:
        kind: A stable name, such as "fault-never-happened".
        text: What happened, and why.
    """

    kind: str
    text: str


Caveat.__module__ = "quorate"  # reprs and pickles name no private module


class Checked:
    """The base of results that pass or fail."""

    def _outcome(self) -> Outcome:
        fields = vars(self)
        return fields.get("outcome") or joined([{k: fields.get(k) for k in ("verdict", "idle")}])

    @property
    def caveats(self) -> tuple[Caveat, ...]:
        """The facts that limit what the verdict shows, such as a fault that never happened."""
        return tuple(map(Caveat.from_report, self._outcome()["caveats"]))

    def assert_ok(self) -> None:
        """Raises AssertionError, with the printed result, unless the verdict is "ok" and has no caveat."""
        __tracebackhide__ = True
        if failure := self._outcome()["failure"]:
            raise AssertionError(f"{failure}\n\n{self}")

    def __bool__(self) -> bool:
        """Whether the verdict is "ok"."""
        return bool(self._outcome()["ok"])
