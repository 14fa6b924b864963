"""The counter of gossip_counter.py on real processes: a node is an interpreter, a crash is kill -9."""

import quorate as q
from gossip_counter import GossipCounter


def no_invented_counts(nodes):
    """No node believes that another node has counted further than it has."""
    counts = {i: node.state["counts"] for i, node in nodes.items()}
    return all(known.get(i, 0) <= own[i] for i, own in counts.items() for known in counts.values())


class Counter(GossipCounter):
    judged_by = ""  # not a consensus protocol
    invariants = (no_invented_counts,)


with q.Cluster(Counter, nodes=3, runtime="live", transport="tcp") as c:
    for node in c.nodes:
        print(f"n{node} has counted to", c.propose("one more", node=node).answer.decode())
    c.crash(2)
    print(f"n2 is killed; n1 counts to {c.propose('one more', node=1).answer.decode()}")
    c.restart(2)  # a new interpreter; it recovers its persisted counts, and learns the rest from the others
    c.run_until(lambda c: c.state(2)["counts"].get(1) == 2)
    print("n2 knows", c.state(2)["counts"])
    print(c.check())
