"""Raft (Ongaro and Ousterhout 2014): ElectedByLog is right, and the others have a mistake."""

from __future__ import annotations

from quorate.textbook.raft import Raft


class ElectedByLog(Raft):
    """The paper's figure 2: a node votes only for a candidate whose log is at least as up to date as its
    own."""


class ElectedBlind(Raft):
    """Everything is as in the paper's figure 2, except one line: a node grants its vote to the first
    candidate of a term, without comparing logs. So a node that was cut off may lead, and overwrite what a
    majority had committed."""

    def is_up_to_date(self, last_term: int, last_index: int) -> bool:
        return True


class CountsOldEntries(Raft):
    """A leader commits every entry that a majority has, also one of an earlier term. But a node whose last
    entry is of a later term can still be elected, and overwrites that entry. This is the paper's figure 8."""

    def may_commit(self, index: int) -> bool:
        return True
