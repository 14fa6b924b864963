"""Two-phase commit; see handout.md."""

import quorate as q


class Commit(q.Node):
    def on_start(self):
        # self.stored is the last value of self.persist(), or None.
        self.state = {}

    def on_propose(self, value, ticket):
        """Begin a transaction. When it is decided, answer with self.reply(ticket, outcome)."""

    def on_message(self, sender, message):
        """Handle what another node has sent with self.send() or self.send_all()."""

    def on_timer(self, name):
        """Handle a timer of self.set_timer(name, seconds)."""

    # --- given ---

    def begin(self, count):
        """Reports a new transaction, and returns its number. A node must never use a count twice."""
        transaction = self.id << 48 | count
        self.note("state", index=transaction, detail=1, term=len(self.peers) + 1)
        return transaction

    def willing(self, transaction):
        """Whether this node can do its part."""
        return self.hash([transaction, self.id]) % 10 != 0

    def vote(self, transaction, yes):
        """Reports a vote. Call it each time that you send the vote."""
        self.note("vote", index=transaction, detail=1 if yes else 2)

    def finish(self, transaction, outcome):
        """Reports the outcome, "commit" or "abort"."""
        self.decide(transaction, outcome, outcome=1 if outcome == "commit" else 2)
