"""Wrong protocols whose mistakes a campaign must find without the help of many kinds of faults."""

import quorate as q


class FirstWins(q.Node):
    """Two proposals at the same time break it."""

    fault_model = {"crashes": "0"}  # noqa: RUF012
    chosen = None

    def on_propose(self, value, ticket):
        self.on_message(self.id, value)
        self.reply(ticket)

    def on_message(self, sender, value):
        if self.chosen is None:
            self.chosen = value
            self.send_all(value)
            self.decide(1, value)


class Impatient(q.Node):
    """A node gives up if n1 is silent for a second. It also counts on its reliable links."""

    fault_model = {"crashes": "0", "links": "reliable fifo", "pause": False}  # noqa: RUF012
    sent = heard = 0

    def on_start(self):
        self.set_timer("tick", 0.05 if self.id == 1 else 1)

    def on_timer(self, name):
        if self.id != 1:
            self.state = "gave up"
            return
        self.sent += 1
        self.send_all(self.sent)
        self.set_timer("tick", 0.05)

    def on_message(self, sender, number):
        self.heard += 1
        assert number == self.heard
        self.set_timer("tick", 1)

    def on_propose(self, value, ticket):
        self.reply(ticket)


class InMemory(q.Node):
    """A store that a crash empties."""

    workload = "lin-kv"

    def on_start(self):
        self.data = {}

    def on_request(self, request):
        kind, key = request["type"], request["key"]
        if kind != "write" and key not in self.data:
            self.fail(request, "key-does-not-exist")
        elif kind == "read":
            self.reply(request, self.data[key])
        elif kind == "cas" and self.data[key] != request["from"]:
            self.fail(request, "precondition-failed")
        else:
            self.data[key] = request["value" if kind == "write" else "to"]
            self.reply(request)
