"""The faults of a cluster, as its nodes observe them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate._results.display import Report


@dataclass(frozen=True)
class Finding(Report, kind="text"):
    """One fault that the nodes observe.

    `what` is "dead" (or cut off from all other nodes, which looks the same), "cut", "slow", "losing"
    (messages), "failing" (its machine), "full" (its disk) or "skewed" (its clock). `node` is the faulty node,
    or None if links are the cause.

    "cut", "slow" and "losing" are about the links from each of `from_` to each of `to`, and back if `both` is
    true. `text` describes the fault, with the evidence.
    """

    what: str
    node: int | None
    from_: tuple[int, ...]
    to: tuple[int, ...]
    both: bool
    text: str

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> Finding:
        """From one of the findings of ``qrt_cluster_diagnose``."""
        ways = {"from_": tuple(report["from"]), "to": tuple(report["to"])}
        return super().from_report({**report, **ways})


@dataclass(frozen=True)
class Diagnosis(Report, kind="text"):
    """The result of ``cluster.diagnose()``: all findings, the most serious first. It is true if there is a
    finding. ``print`` shows a line for each.
    """

    findings: tuple[Finding, ...]
    text: str

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> Diagnosis:
        """From the JSON of ``qrt_cluster_diagnose``."""
        findings = tuple(map(Finding.from_report, report["findings"]))
        return super().from_report({**report, "findings": findings})

    def __bool__(self) -> bool:
        return bool(self.findings)

    def __iter__(self) -> Iterator[Finding]:
        return iter(self.findings)

    def __len__(self) -> int:
        return len(self.findings)
