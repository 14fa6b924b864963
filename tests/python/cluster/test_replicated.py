"""The condition "replicated" waits for the data of the replicas that the leader reaches."""

import pytest
import quorate as q


def missing_a_write(c):
    late = 2 if c.wait_leader() != 2 else 3
    c.crash(late)
    c.client().put("k", "v")
    c.run(1)
    c.restart(late)
    return late


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "primary-backup", "chain-replication"])
def test_a_replica_that_returns_gets_the_data(protocol):
    with q.Cluster(protocol, nodes=4) as c:
        late = missing_a_write(c)
        c.run_until("replicated")
        assert c.value(late, "k") == "v"


def test_an_isolated_replica_is_left_out():
    with q.Cluster("raft") as c:
        late = missing_a_write(c)
        c.isolate(late)
        c.run_until("replicated", timeout=0.01)
        assert c.value(late, "k") is None


def test_later_writes_do_not_prolong_the_wait():
    with q.Cluster("raft") as c:
        late = missing_a_write(c)
        c.delay("50ms", to=late)
        c.load(duration=10, think="1ms", wait=False)
        with pytest.raises(q.errors.QuorateError, match=f"n{late} still lacks"):
            c.run_until("replicated", timeout=0.01)
        c.run_until("replicated", timeout=1)
        assert c.value(late, "k") == "v"
