"""The ballots of a run, from its trace."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from quorate._results.display import Report


@dataclass(frozen=True, repr=False)
class Ballot(Report, kind="ballot"):
    """A numbered proposal in one instance of consensus (Lamport 2001).

    Attributes:
        instance: The number of the consensus instance. In Multi-Paxos, it is the slot in the log.
        ballot: The ballot number, ``round << 16 | node``. In Multi-Paxos, it equals `round`.
        round: The round of the ballot.
        node: The id of the proposer.
        value: The hash of the proposed value, in hexadecimal. In Multi-Paxos, it is the hash of the log up to
            this slot.
        quorum: The ids of the acceptors that accepted the ballot.
        time: The time at which the value was chosen, in seconds, or None if it was never chosen. In
            Multi-Paxos, it is the time at which the leader learned that a quorum had accepted.
        group: The replication group of the ballot, in a cluster with shards.
        proposed: The proposed value, or None if it is no longer known. It is always None in Multi-Paxos,
            where :meth:`quorate.Cluster.log` returns the values.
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

    def __repr__(self) -> str:
        return f"<Ballot: {self}>"


class Ballots(list[Ballot]):
    """A list of ballots that prints one in each line. A pickle keeps only the list."""

    def __repr__(self) -> str:
        return "\n".join(map(str, self)) or "[]"

    def __reduce__(self) -> Any:
        return list, (list(self),)
