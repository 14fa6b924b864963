"""Paxos in rare schedules."""

import pytest
import quorate as q
from schedules import SEEDS


@pytest.mark.parametrize("seed", SEEDS)
def test_paxos_with_flexible_quorums_keeps_a_chosen_value(seed):
    """n1 accepts a higher ballot while it syncs its own promise, which must still report the chosen value."""
    with q.Cluster("paxos", nodes=5, seed=seed, quorum="flexible:2,4", learn_interval=10) as c:
        c.isolate(5)
        c.isolate(2, on="decide", by=2)
        assert c.propose("x", node=2).answer == b"x"  # n1 to n4 have accepted it, and only n2 knows

        c.cut((3, 1))
        c.lose(on="send:accept", link=(3, 4), count=1000)
        c.propose_later("z", node=3)  # ballot 2.n3 adopts "x", with the promises of n3 and n4
        c.run(0.01)

        c.slow(1, 0.05, disk=True)
        c.cut((1, 4))
        c.reconnect((1, 5))
        c.propose_later("y", node=1)  # ballot 2.n1, with the promises of n1 and n5
        c.run(0.001)
        c.reconnect((3, 1), one_way=True)
        c.run_until(lambda: c.node(5).accepted != 0, every=0.0001)

        c.isolate(1)
        c.isolate(3)
        c.reconnect((4, 5))
        last = c.propose_later("w", node=5)  # ballot 3.n5, with the promises of n4 and n5
        c.run(0.005)
        c.reconnect((5, 1))
        c.reconnect((5, 3))
        assert last.result().answer == b"x"
        assert c.check().verdict == "ok"


def test_a_wiped_node_learns_and_a_damaged_node_stays_down():
    c = q.Cluster("paxos", nodes=5)
    for value in "abc":
        c.propose(value, node=1)
    c.run(0.1)
    c.crash(2, disk="wiped", for_=0.01)
    c.crash(3, disk="damaged", for_=0.01)
    c.run(2)
    assert (c.node(2).recovering, c.node(2).known) == (True, 3)
    assert not c.node(3).up
