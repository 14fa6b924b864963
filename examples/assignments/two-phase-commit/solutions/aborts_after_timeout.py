"""Wrong: a participant that has voted yes aborts when the coordinator stays silent."""

from model import Commit


class AbortsAfterTimeout(Commit):
    def wait(self, transaction):
        if self.state["prepared"][transaction] > 5:
            self.on_outcome(self.id, transaction, "abort")
        else:
            super().wait(transaction)
