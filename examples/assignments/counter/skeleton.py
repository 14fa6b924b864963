"""A replicated counter; see handout.md."""

import quorate as q


class Counter(q.Node):
    def on_start(self):
        # self.stored is the last value of self.persist(), or None.
        self.state = {"total": 0}

    def on_propose(self, value, ticket):
        """Count the request, and answer it with self.reply(ticket, str(self.state["total"]))."""

    def on_message(self, sender, message):
        """Handle what another node has sent with self.send() or self.send_all()."""

    def on_timer(self, name):
        """Handle a timer of self.set_timer(name, seconds)."""
