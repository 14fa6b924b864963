"""A client finds the leader although the nodes that it asks name a wrong one for ever."""

import pytest
import quorate as q
from schedules import SEEDS, written


def depose_and_fill(c, old):
    """Without check_quorum the isolated leader does not step down. Its queue stays full."""
    c.isolate(old)
    for value in "xy":
        c.propose_later(value, node=old)
    c.wait_leader(other_than=old)


def test_a_client_leaves_a_deposed_leader_whose_queue_stays_full():
    for seed in SEEDS:
        with q.Cluster("raft", nodes=3, seed=seed, check_quorum=False, max_pending=2) as c:
            client, old, _ = written(c)
            depose_and_fill(c, old)
            client.put("a", "new", timeout=2)


def test_the_holder_of_a_lock_leaves_such_a_leader_too():
    options = {"nodes": 3, "seed": 1, "check_quorum": False, "max_pending": 2}
    with q.Cluster("raft", **options) as c, c.client().lock("a", ttl=3) as lock:
        depose_and_fill(c, c.leader)
        c.run(6)
        assert lock.held


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in SEEDS[1:])])
def test_a_new_client_finds_a_shard_whose_former_replicas_name_each_other(seed):
    with q.Cluster("multi-paxos", nodes=3, spares=3, shards=1, replace_after="1s", seed=seed) as c:
        new = [c.add() for _ in range(3)]
        client = c.client()
        client.put("a", "old")
        c.run(0.5)
        old = c.leader
        others = [n for n in (1, 2, 3) if n != old]
        c.isolate(old)
        c.pause(old)
        c.cut((client.name, old))
        for node in others:
            c.run(4)
            c.crash(node)
        c.run(4)
        c.restart(others)
        c.run(1)  # they delete their replicas
        assert sorted(c.status().shards[0]["nodes"]) == new
        client.put("a", "new")
        c.crash(others)
        c.heal()
        c.partition([[old, *others], new])
        c.restart(others)
        c.resume(old)
        c.run(5)
        assert c.client().get("a", timeout=20) == "new"
