"""Schedules within Raft's fault model, after which it must keep its data and make progress."""

import pytest
import quorate as q
from schedules import SEEDS, in_flight, step_until, written

seeds = pytest.mark.parametrize("seed", [SEEDS[0], *(pytest.param(s, marks=pytest.mark.slow) for s in SEEDS[1:])])


@seeds
def test_a_snapshot_that_waited_for_a_checkpoint_keeps_the_entries_that_were_acknowledged_meanwhile(seed):
    """Two entries reach a follower after the snapshot that covers the first, while it saves a checkpoint."""
    with q.Cluster("raft", nodes=3, seed=seed, snapshot_keep=0) as c:
        clients = {key: c.client() for key in "xy"}
        for key, client in clients.items():
            client.put(key, "old")
        _, leader, (other, slow) = written(c)
        first = c.node(leader).last + 1
        writes = [client.start("put", key, "new") for key, client in clients.items()]
        step_until(c, lambda: c.node(leader).last == first + 1)
        began = c.now
        for message in in_flight(c, leader, slow):
            c.postpone(message, 0.085)
        c.lose(max(in_flight(c, leader, other), key=lambda m: m["sent"]))
        step_until(c, lambda: c.node(leader).commit == first)
        c.cut((leader, other))
        c.slow(slow, 0.09, disk=True)
        c.apply(q.Plan().at(0, "checkpoint", node=[leader, slow]))
        c.run(began + 0.086 - c.now)
        c.cut((leader, slow), one_way=True)
        for write in writes:
            write.result(timeout=1)
        c.slow(slow, 0)
        c.crash(leader)
        c.heal()
        assert c.client().get_many(["x", "y"]) == ["new", "new"]
        assert c.check().verdict == "ok"
