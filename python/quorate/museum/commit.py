"""Two-phase commit (Gray 1978): naive, and right."""

from __future__ import annotations

from quorate.textbook.two_phase_commit import TwoPhaseCommit


class SecondThoughts(TwoPhaseCommit):
    """The coordinator of a transaction asks all other nodes. If all vote yes, it commits; otherwise, or after
    a timeout, it aborts; then it tells them. A participant that has voted yes and gets no answer changes its
    mind: the coordinator must be dead, so an abort seems safe. But the coordinator was only slow, or cut off,
    and committed."""

    def in_doubt(self, t: str) -> None:
        self.status[t] = "aborted"


class SteadyCommit(TwoPhaseCommit):
    """The same, but a yes vote is binding: the participant asks until it has the decision, however long that
    takes.
    """
