"""Wrong: a participant waits for the outcome, which the coordinator sends only once."""

from model import Commit


class NeverAsks(Commit):
    def wait(self, transaction):
        if transaction >> 48 == self.id:
            super().wait(transaction)
