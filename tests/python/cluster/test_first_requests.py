"""A new cluster serves its first requests, also with small limits or after an early crash."""

import pytest
import quorate as q
from live_support import PatientCluster
from schedules import step_until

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
        assert c.load(clients=1, operations=5, timeout=5).ok == 5


@pytest.mark.parametrize("protocol", LOGS)
@pytest.mark.parametrize("node", [1, 4, "all"])
def test_a_restart_before_the_first_write_does_no_harm(protocol, node):
    with q.Cluster(protocol, nodes=4, seed=1) as c:
        c.crash(node, for_=0.5)
        c.run(3)
        c.propose("a")
        assert c.check().ok


def first_writes(c, clients):
    """Raises UnknownOutcome if a client's session is evicted before its first write."""
    c.client().put("ready", "1", timeout=60)
    writers = [c.client() for _ in range(clients)]
    for request in [one.start("put", f"k{i}", "v") for i, one in enumerate(writers)]:
        request.result()


@pytest.mark.parametrize("protocol", LOGS)
def test_a_resent_request_opens_one_session(protocol):
    """The client resends while the commit is in flight."""
    with q.Cluster(protocol, delay="15ms", client_retry="10ms") as c:
        c.client().put("ready", "1")
        c.run(1)
        before, client = max(node.last for node in c.status().nodes), c.client()
        client.start("put", "a", "1")
        step_until(c, lambda: any(m.get("says") == "write" for m in c.under_way()))
        assert max(node.last for node in c.status().nodes) == before + 1


@pytest.mark.parametrize("protocol", LOGS)
@pytest.mark.parametrize(
    ("clients", "sessions"), [(60, 64), (200, 64), pytest.param(1000, 1024, marks=pytest.mark.slow)]
)
def test_new_clients_do_not_evict_each_others_sessions(protocol, clients, sessions):
    with q.Cluster(protocol, profile="wan", sessions=sessions, record="none", timeout=60) as c:
        first_writes(c, clients)


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "chain-replication"])
def test_nor_do_they_in_a_live_cluster(protocol):
    options = {"sessions": 64, "client_retry": "1ms", "timeout": 120, "log": "off"}
    with PatientCluster(protocol, runtime="live", **options) as c:
        first_writes(c, 60)


def test_a_client_that_never_writes_does_not_block_the_only_session():
    with q.Cluster("raft", sessions=1, delay="10ms") as c:
        leader, first = c.wait_leader(), c.client()
        last = c.node(leader).last
        first.start("put", "a", "1")
        step_until(c, lambda: c.node(leader).last > last)
        c.isolate(first.name)
        c.client().put("b", "2", timeout=3)


@pytest.mark.parametrize("link", [(1, 2), (2, 3)])
def test_a_chain_that_has_lost_a_request_for_a_session_gets_another(link):
    with q.Cluster("chain-replication", nodes=4) as c:
        c.client().put("a", "0")
        c.cut(link)
        c.apply(q.Plan().at(0.01, "heal"))
        c.client().put("a", "1", timeout=2)
        assert c.client().get("a") == "1"


def test_a_session_that_is_used_before_the_head_has_answered_is_not_new():
    with q.Cluster("chain-replication", nodes=6, sessions=1) as c:
        for _ in range(20):
            c.client().put("a", "1", timeout=0.5)


def test_clients_that_pause_before_they_write_use_the_free_sessions():
    with q.Cluster(seed=7, record="none") as c:
        report = c.load(clients=1000, operations=1000, think=3)
        assert report.ok == 1000 and not report.session_wait


def test_clients_that_read_first_keep_no_others_waiting():
    with q.Cluster(seed=7, sessions=8) as c:
        c.load(clients=8, operations=8, mix={"put": 1})
        report = c.load(clients=8, operations=8, mix={"get": 9, "put": 1})
        assert report.ok == 8 and not report.session_wait
