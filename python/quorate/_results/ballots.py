"""The ballots of a run, from its trace."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from quorate._results.display import Report


@dataclass(frozen=True)
class Ballot(Report, kind="ballot"):
    """One ballot of one instance of consensus: a numbered proposal (Lamport 2001).

    `ballot` is round << 16 | node, where `node` is its proposer; `value` the hash of the proposed bytes
    (hexadecimal); `proposed` the value itself as text (None: no longer known); `quorum` the acceptors that
    accepted it; `time` when enough of them had accepted it, so that the value was chosen, in seconds (None:
    never).

    In Multi-Paxos, `instance` is a slot, `ballot` equals `round`, and `value` is the hash of the log up to
    that slot. `time` is when the leader learned of its quorum. `proposed` is None: `log()` has the entries.
    """

    instance: int
    ballot: int
    round: int
    node: int
    value: str
    quorum: tuple[int, ...]
    time: float | None
    group: int = 0
    proposed: str | None = None

    @classmethod
    def from_report(cls, row: Mapping[str, Any]) -> Ballot:
        """From a row of the JSON of ``qrt_trace_ballots``."""
        return super().from_report({**row, "quorum": tuple(row["quorum"])})

    @property
    def chosen(self) -> bool:
        """Whether a quorum has accepted the ballot."""
        return self.time is not None
