"""The faults of a cluster, as its nodes observe them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate._results.display import Report


@dataclass(frozen=True)
class Finding(Report, kind="text"):
    """One fault that the nodes observe.

    Attributes:
        what: The kind of fault. A node is "dead", "failing" (its host is degrading), "full" (its disk is
            full) or "skewed" (its clock is wrong). Links are "cut", "slow" or "losing" (they lose messages).
            A node that is cut off from all other nodes is reported as "dead".
        node: The id of the faulty node, or None if links are the cause.
        from_: The nodes at the sending end of the faulty links.
        to: The nodes at the receiving end of the faulty links.
        both: Whether the links are faulty in both directions.
        text: A description of the fault and of the evidence for it.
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
    """The result of :meth:`quorate.Cluster.diagnose`. It is truthy if there is at least one finding.

    Attributes:
        findings: The faults that were found, with the most serious first.
        text: What `print` shows: one line for each finding, and one for the latest false suspicion that has
            ended, if there is one.
    """

    _owner = "diagnosis"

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
