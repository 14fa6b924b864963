"""Push gossip reaches all of n nodes after about log2 n + ln n rounds (Frieze and Grimmett; Pittel).

python examples/push_gossip.py [SEEDS]   # single runs differ by rounds: a good mean needs some 200
"""

import math
import statistics
import sys
from typing import ClassVar

import quorate as q

ROUND = 0.01  # seconds; far more than a message takes


class Gossip(q.Node):
    """A node that knows the rumour tells one random peer in each round."""

    fault_model: ClassVar = {"time_scale": "150ms"}  # for campaigns: its clock times only the rounds

    def on_start(self):
        self.state = {"rumour": None, "heard_in": None}

    def on_propose(self, value, ticket):
        self.on_message(self.id, value)
        self.reply(ticket)

    def on_message(self, sender, rumour):
        if self.state["rumour"] is None:
            self.state = {"rumour": rumour, "heard_in": int(self.now / ROUND)}
            self.decide(self.hash(rumour), rumour)  # an instance for each rumour
            self.set_timer("round", ROUND - self.now % ROUND)

    def on_timer(self, name):
        self.send(self.random.choice(self.peers), self.state["rumour"])
        self.set_timer("round", ROUND)


def rounds(nodes, seed):
    """After how many rounds the last node knows the rumour, and the verdicts."""
    with q.Cluster(Gossip, nodes=nodes, seed=seed, disk="memory") as c:
        c.propose("rumour")
        c.run_until(lambda c: all(c.state(n)["rumour"] for n in reversed(c.nodes)), every=ROUND)
        return max(c.state(n)["heard_in"] for n in c.nodes), c.check()


if __name__ == "__main__":
    seeds = int(sys.argv[1]) if len(sys.argv) > 1 else 3
    for n in (10, 100, 1000):
        counts, reports = zip(*(rounds(n, seed) for seed in range(1, seeds + 1)), strict=True)
        theory = math.log2(n) + math.log(n)
        print(f"{n:4} nodes: {statistics.mean(counts):5.2f} rounds; log2 n + ln n = {theory:5.2f}")
    print(reports[-1])
