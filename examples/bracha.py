"""Bracha's reliable broadcast: of 3f + 1 nodes, f Byzantine ones cannot split the others, and f + 1 can."""

from typing import ClassVar

import quorate as q


class Bracha(q.Node):
    """Node 1 broadcasts one value. No two honest nodes deliver different values, even if node 1 lies."""

    fault_model: ClassVar = {"crashes": "0"}  # for campaigns: honest nodes persist nothing, and do not crash

    def on_start(self):
        self.state = {"echo": {}, "ready": {}, "delivered": None}  # echo, ready: the first value of each node

    def on_propose(self, value, ticket):
        if self.id != 1:
            return self.refuse(ticket, leader=1)
        self.broadcast("initial", value)
        self.reply(ticket)

    def broadcast(self, kind, value):
        if self.id not in self.state.get(kind, ()):  # one echo and one ready
            self.send_all([kind, value])
            self.on_message(self.id, [kind, value])

    def on_message(self, sender, message):
        kind, value = message
        if kind == "initial":
            return self.broadcast("echo", value) if sender == 1 else None
        self.state[kind].setdefault(sender, value)
        echoes, readies = (list(self.state[name].values()).count(value) for name in ("echo", "ready"))
        n = len(self.peers) + 1
        f = (n - 1) // 3
        if 2 * echoes > n + f or readies > f:
            self.broadcast("ready", value)
        if readies > 2 * f and self.state["delivered"] is None:
            self.state["delivered"] = value
            self.decide(1, value)


class Liar(q.Node):
    """Byzantine nodes collude: in every phase they tell odd ids "attack", and even ids "retreat"."""

    def on_propose(self, value, ticket):
        for peer in self.peers:
            for kind in ("initial", "echo", "ready"):
                self.send(peer, [kind, "attack" if peer % 2 else "retreat"])
        self.reply(ticket)

    def on_message(self, sender, message):
        pass


def broadcast(nodes, faulty, seed=1):
    """What each honest node delivers if nodes 1 to `faulty` lie, and the verdicts."""
    byzantine = dict.fromkeys(range(1, faulty + 1), Liar)
    with q.Cluster(Bracha, nodes=nodes, byzantine=byzantine, seed=seed) as c:
        for node in byzantine or [1]:
            c.propose_later("attack", node=node)
        c.propose("retreat", node=1)  # honest nodes may deliver only what was proposed
        c.run(1)
        return {node: c.state(node)["delivered"] for node in c.nodes[faulty:]}, c.check()


if __name__ == "__main__":
    delivered, report = broadcast(nodes=7, faulty=2)
    print("f = 2 Byzantine nodes of 7:", delivered)
    print(report)
    delivered, report = broadcast(nodes=7, faulty=3)
    print("f + 1 = 3 Byzantine nodes of 7:", delivered)
    print(report["agreement"].text)
    print("This violation is on purpose, so `quorate run` exits with 1.")
