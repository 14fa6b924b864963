"""Wrong: a node votes for a candidate whose log lacks committed entries."""

from model import Raft


class VotesBlindly(Raft):
    def is_up_to_date(self, last):
        return True
