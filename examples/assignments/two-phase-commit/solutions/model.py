"""Two-phase commit with presumed abort (Mohan, Lindsay and Obermarck 1986)."""

import quorate as q

TICK = 0.1


class Commit(q.Node):
    def on_start(self):
        count, prepared, outcomes = self.stored or [0, {}, {}]
        # prepared: for how many ticks this node has waited since its yes. open: what it coordinates now.
        self.state = {"count": count, "prepared": prepared, "outcomes": outcomes, "open": {}}
        for transaction, outcome in outcomes.items():
            self.finish(transaction, outcome)
        self.set_timer("tick", TICK)

    def keep(self):
        self.persist([self.state[name] for name in ("count", "prepared", "outcomes")])

    def on_message(self, sender, message):
        getattr(self, "on_" + message[0])(sender, *message[1:])

    def tell(self, node, *message):
        if node == self.id:
            self.on_message(node, message)
        else:
            self.send(node, message)

    def on_timer(self, name):
        for transaction, coordinated in list(self.state["open"].items()):
            coordinated["ticks"] += 1
            if coordinated["ticks"] > 3:
                self.conclude(transaction, "abort")
        for transaction in list(self.state["prepared"]):
            self.state["prepared"][transaction] += 1
            self.wait(transaction)
        self.set_timer("tick", TICK)

    # --- the coordinator ---

    def on_propose(self, value, ticket):
        self.state["count"] += 1
        self.keep()
        transaction = self.begin(self.state["count"])
        self.state["open"][transaction] = {"ticket": ticket, "yes": [], "ticks": 0}
        for node in (*self.peers, self.id):
            self.tell(node, "prepare", transaction)

    def on_vote(self, sender, transaction, yes):
        coordinated = self.state["open"].get(transaction)
        if coordinated is None:
            return
        coordinated["yes"] = sorted({*coordinated["yes"], sender})
        if not yes or len(coordinated["yes"]) > len(self.peers):
            self.conclude(transaction, "commit" if yes else "abort")

    def conclude(self, transaction, outcome):
        self.on_outcome(self.id, transaction, outcome)
        self.send_all(["outcome", transaction, outcome])
        self.reply(self.state["open"].pop(transaction)["ticket"], outcome)

    def on_ask(self, sender, transaction):
        """A transaction that is neither open nor decided was open when this node crashed."""
        if transaction not in self.state["open"]:
            self.tell(sender, "outcome", transaction, self.state["outcomes"].get(transaction, "abort"))

    # --- a participant ---

    def on_prepare(self, sender, transaction):
        if transaction in self.state["outcomes"]:
            return
        yes = self.willing(transaction)
        if yes:
            self.state["prepared"].setdefault(transaction, 0)
            self.keep()
        self.vote(transaction, yes)
        self.tell(sender, "vote", transaction, yes)

    def wait(self, transaction):
        """A yes is binding: only the coordinator knows the outcome."""
        self.tell(transaction >> 48, "ask", transaction)

    def on_outcome(self, sender, transaction, outcome):
        if transaction not in self.state["outcomes"]:
            self.state["prepared"].pop(transaction, None)
            self.state["outcomes"][transaction] = outcome
            self.keep()
            self.finish(transaction, outcome)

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
