"""Wrong: a node persists its term and its log, but not its vote."""

from model import Raft


class ForgetsVote(Raft):
    def keep(self):
        self.persist([self.state["term"], 0, self.state["log"]])
