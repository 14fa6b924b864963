"""A property of a check, and why it is violated, as text and as data."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from quorate._results.display import Report
from quorate._results.outcome import Checked


@dataclass(frozen=True)
class Moment(Report, kind="text"):
    """An event in an explanation.

    `number` is its number in the trace, or the operation's number in a history. `time` is in seconds, `node`
    is a node's id (above 32768: a client), and `says` describes the event.
    """

    number: int | None
    time: float
    node: int
    says: str


@dataclass(frozen=True)
class Explanation(Report, kind="text"):
    """Why a property is violated: `event` broke the rule, `against` is the earlier event that it contradicts.

    `act` is where the mistake that is switched on mattered, if known. If the events rest on two quorums,
    `quorums` is "shared" or "apart", `shared` the first node in both, and `members` lists the nodes of each.
    `text` is the whole explanation in at most ten lines, as ``print`` shows it. An explanation is false if
    there is no violation.
    """

    property: str = ""
    event: Moment | None = None
    against: Moment | None = None
    act: Moment | None = None
    quorums: str | None = None
    shared: int | None = None
    members: str = ""
    text: str = ""

    @classmethod
    def from_report(  # type: ignore[override]
        cls, name: str, report: Mapping[str, Any] | None, otherwise: str
    ) -> Explanation:
        """The explanation in the object `explained` of a report, or `otherwise` if the report has no such
        object."""
        if not report:
            return cls(text=otherwise)
        keys = ("event", "against", "act")
        moments = {key: report[key] and Moment.from_report(report[key]) for key in keys}
        return super().from_report({**report, **moments, "property": name, "text": report["text"].rstrip()})

    def __bool__(self) -> bool:
        return bool(self.property)


@dataclass(frozen=True)
class Property(Report, Checked, kind="property"):
    """One property of a check: its name, its rule, and its verdict ("ok", "violated", "unknown").

    If it is violated, `text` is the shortest explanation, `event` the number of the first bad event in the
    trace, `time` its time, and `node` its node (above 32768: a client). If it is unknown, `text` says why.
    `evidence` says how much it judged ("412 decisions in 97 instances"), and `judged` is the first of these
    numbers. With `judged` 0 the verdict "ok" means that there was nothing to judge.
    """

    name: str
    says: str
    verdict: str
    text: str = ""
    event: int | None = None
    time: float | None = None
    node: int = 0
    explained: Mapping[str, Any] | None = field(default=None, repr=False)
    judged: int = 0
    evidence: str = ""

    def explain(self) -> Explanation:
        """Explains why it is violated: the rule, and the events that contradict each other."""
        return Explanation.from_report(self.name, self.explained, str(self))
