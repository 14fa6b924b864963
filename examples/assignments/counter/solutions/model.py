"""A grow-only counter (Shapiro et al. 2011): each node counts its own requests, and gossips all counts."""

import quorate as q


class Counter(q.Node):
    def on_start(self):
        self.state = {"counts": {self.id: self.stored or 0}}
        self.merge({})
        self.set_timer("gossip", 0.25)

    def on_propose(self, value, ticket):
        self.merge({self.id: self.state["counts"][self.id] + 1})
        self.keep()
        self.tell()
        self.reply(ticket, str(self.state["total"]))

    def keep(self):
        """The reply waits until this is durable."""
        self.persist(self.state["counts"][self.id])

    def tell(self):
        self.send_all(self.state["counts"])

    def on_timer(self, name):
        """Any message may have been lost, so the counts are sent again and again."""
        self.send_all(self.state["counts"])
        self.set_timer("gossip", 0.25)

    def on_message(self, sender, message):
        self.merge(message)

    def merge(self, known):
        """The maximum is the same for copies of a message, and in any order."""
        counts = self.state["counts"]
        for node, count in known.items():
            counts[node] = max(counts.get(node, 0), count)
        self.state["total"] = sum(counts.values())
