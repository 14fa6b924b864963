"""The register of Attiya, Bar-Noy and Dolev (ABD): any node reads and writes, and a majority is enough."""

import quorate as q

NOTHING = [[0, ""], None]  # a write is a timestamp and a value; the name of a round breaks ties


class Register(q.Node):
    writes_back = True

    def on_start(self):
        starts, newest = self.stored or [0, NOTHING]
        self.state = {"starts": starts + 1, "count": 0, "newest": newest, "rounds": {}}
        self.persist([starts + 1, newest])

    def on_read(self, ticket):
        self.begin("read", ticket, None, NOTHING)

    def on_write(self, value, ticket):
        self.begin("write", ticket, value, NOTHING)

    def begin(self, why, ticket, value, write):
        """An operation has two rounds: find the newest write at a majority, then store one at a majority."""
        self.state["count"] += 1  # counts repeat after a restart, and late answers may arrive
        name = f"{self.id}.{self.state['starts']}.{self.state['count']}"
        self.state["rounds"][name] = [why, ticket, value, {}]
        self.send_all(["ask", name, write])
        self.on_message(self.id, ["answer", name, self.store(write)])

    def store(self, write):
        if write[0] > self.state["newest"][0]:
            self.state["newest"] = write
            self.persist([self.state["starts"], write])
        return self.state["newest"]

    def on_message(self, sender, message):
        kind, name, write = message
        if kind == "ask":
            self.send(sender, ["answer", name, self.store(write)])
        elif name in self.state["rounds"]:
            why, ticket, value, answers = self.state["rounds"][name]
            answers[sender] = write
            if 2 * len(answers) > len(self.peers) + 1:
                del self.state["rounds"][name]
                self.finish(name, why, ticket, value, max(answers.values()))

    def finish(self, name, why, ticket, value, newest):
        if why == "write":
            self.begin("store", ticket, value, [[newest[0][0] + 1, name], value])
        elif why == "read" and self.writes_back:  # so that no later read misses it
            self.begin("store", ticket, newest[1], newest)
        else:
            self.reply(ticket, value if why == "store" else newest[1])


if __name__ == "__main__":
    print(q.grade(Register, seeds=10, events=300))
    Register.writes_back = False
    print("if reads do not write back:", q.explore(Register, clients=["write a", ["read", "read"]]))
    print("This violation is on purpose, so `quorate run` exits with 1.")
