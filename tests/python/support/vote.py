"""A protocol with a bug that ten clicks find. vote.lua has the same in Lua."""

import quorate as q


class Vote(q.Node):
    """A node decides its value when a majority has voted for it. But a vote expires."""

    def on_start(self):
        self.vote, self.voters = None, []

    def on_propose(self, value, ticket):
        if self.vote is None:
            self.vote, self.voters = value, [self.id]
            self.send_all(["ask", value])
        self.reply(ticket, self.vote)

    def on_message(self, sender, message):
        kind, value = message
        if kind == "ask" and self.vote is None:
            self.vote = value
            self.send(sender, ["yes", value])
            self.set_timer("forget", 1.0)
        elif kind == "yes":
            self.voters.append(sender)
            if len(self.voters) == (len(self.peers) + 1) // 2 + 1:
                self.decide(1, value)

    def on_timer(self, name):
        self.vote = None
