"""Wrong: a leader commits any entry that a majority has, also one of an earlier term (figure 8)."""

from model import Raft


class CommitsOldEntries(Raft):
    def may_commit(self, index):
        return True
