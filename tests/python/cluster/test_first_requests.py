"""A new cluster serves its first requests, also with small limits or after an early crash."""

import pytest
import quorate as q

LOGS = ["raft", "multi-paxos", "primary-backup", "chain-replication"]


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize("limit", [{"max_pending": 1}, {"max_pending": 8}, {"max_pending_bytes": 20}])
def test_proposals_that_wait_for_a_leader_also_wait_for_room(protocol, limit):
    with q.Cluster(protocol, seed=1, **limit) as c:
        indexes = [one.index for one in c.propose_many(map(str, range(200)))]
    assert indexes == list(range(indexes[0], indexes[0] + 200))


@pytest.mark.slow
@pytest.mark.parametrize("limit", [{"max_pending": 8}, {"max_pending_bytes": 200}])
def test_they_keep_their_order_in_a_live_cluster(limit):
    with q.Cluster("raft", runtime="live", election_timeout="1s", **limit) as c:
        c.pause("all")
        waiting = [c.propose_later(str(number)) for number in range(1000)]
        c.resume("all")
        indexes = [one.result(timeout=60).index for one in waiting]
    assert indexes == sorted(indexes)


def test_a_wait_for_room_that_times_out_names_the_option():
    with q.Cluster("raft", seed=1, max_pending=8) as c, pytest.raises(q.QuorateError) as raised:
        c.propose_many(map(str, range(1000)), timeout=0.5)
    assert "max_pending" in str(raised.value.outcomes[-1])


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize(("sessions", "delay"), [(1, "80ms"), (1, "200ms"), (2, "200ms")])
def test_a_client_does_not_evict_its_own_session(protocol, sessions, delay):
    with q.Cluster(protocol, seed=1, sessions=sessions, delay=delay, election_timeout="2s") as c:
        c.wait_leader(timeout=30)
        client = c.client()
        for letter in "abc":
            client.append("k", letter)
        assert client.get("k") == "abc"
        assert c.load(clients=1, operations=5, timeout=5).ok == 4 + 5


@pytest.mark.parametrize("protocol", LOGS)
@pytest.mark.parametrize("node", [1, 4, "all"])
def test_a_restart_before_the_first_write_does_no_harm(protocol, node):
    with q.Cluster(protocol, nodes=4, seed=1) as c:
        c.crash(node, for_=0.5)
        c.run(3)
        c.propose("a")
        assert c.check().ok
