"""Wrong: a node does not persist an outcome before it tells others of it."""

from model import Commit


class ForgetsDecision(Commit):
    def on_outcome(self, sender, transaction, outcome):
        if transaction not in self.state["outcomes"]:
            self.state["prepared"].pop(transaction, None)
            self.state["outcomes"][transaction] = outcome
            self.finish(transaction, outcome)
