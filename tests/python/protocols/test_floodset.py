"""FloodSet with instances that overlap."""

import pytest
import quorate as q
from schedules import SEEDS, in_flight


@pytest.mark.parametrize("seed", SEEDS)
def test_nodes_that_never_fail_decide_the_last_instance(seed):
    """n4 and n5 return, and each begins an instance while the first is still running."""
    with q.Cluster("floodset", nodes=5, seed=seed, faults=2, instances=3) as c:
        c.crash([4, 5])
        c.propose_later("a", node=1)
        c.restart(4)
        c.run(0.005)
        c.restart(5)
        c.run(0.036)
        c.propose_later("b", node=4)
        c.run(0.005)
        c.propose_later("c", node=5)
        c.run(2)
        assert c.check().assumption is None
        assert c.propose("d", node=1).answer == c.propose("d", node=5).answer


@pytest.mark.parametrize("seed", SEEDS)
def test_a_node_joins_an_instance_that_the_next_has_overtaken(seed):
    """n3 stops listening just after instance 1 has begun, and begins instance 2. n2 hears that first."""
    c = q.Cluster("floodset", nodes=3, seed=seed)
    c.crash(3)
    c.restart(3)
    c.run(0.039)
    c.propose_later("a", node=1)
    c.postpone(in_flight(c, 1, 2)[0], "8ms")
    c.run(0.002)
    c.propose_later("b", node=3)
    c.run(1)
    assert [e.index for e in c.trace if (e.kind, e.node) == ("decide", 2)] == [2, 1]
    assert c.check().verdict == "ok"
