"""Raft's elections and log; see handout.md."""

import quorate as q

TIMEOUT, HEARTBEAT = 0.1, 0.04


class Raft(q.Node):
    def on_start(self):
        term, vote, log = self.stored or [0, 0, []]  # an entry is [term, value]
        self.state = {"term": term, "vote": vote, "log": log, "role": "follower", "commit": 0}
        self.set_timer("election", TIMEOUT * (1 + self.random.random()))

    def on_timer(self, name):
        """A follower or a candidate starts an election. A leader sends heartbeats."""

    def on_propose(self, value, ticket):
        """The leader appends the value. Other nodes call self.refuse(ticket, leader)."""

    def on_message(self, sender, message):
        """Handle RequestVote, AppendEntries, and their replies."""
