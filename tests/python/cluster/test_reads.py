"""Reads by name: what each promises, and that a read is refused where it is not available."""

import pytest
import quorate as q
from live_support import PatientCluster


def test_stale_reads_answer_without_a_leader():
    with q.Cluster("raft", nodes=5, seed=3) as c:
        kv = c.client()
        kv.put("x", "old")
        c.run(1.0)
        for node in (1, 2, 3):
            c.crash(node)
        with pytest.raises(q.OperatingError):
            c.client().get("x", timeout=0.5)
        assert kv.get("x", read="stale") == "old"
        assert kv.scan(read="stale") == [("x", "old")]
        assert kv.start("get", "x", read="stale").result() == "old"


def test_stale_reads_may_be_old():
    """A client that asks a cut-off node gets a value that was once true."""
    with q.Cluster("raft", nodes=3, seed=5) as c:
        clients = [c.client() for _ in range(9)]
        clients[0].put("x", "old")
        c.run(1.0)
        cut = next(node for node in c.nodes if node != c.leader)
        c.isolate(cut)
        clients[0].put("x", "new")
        assert {client.get("x", read="stale") for client in clients} == {"old", "new"}
        assert {client.get("x") for client in clients} == {"new"}
        assert c.check()


def test_a_machine_of_ones_own_is_read_so_too():
    class Words(q.StateMachine):
        def __init__(self):
            self.state = []

        def apply(self, index, command):
            self.state.append(command.decode())
            return ""

        def query(self, command):
            return " ".join(self.state)

    with q.Cluster("raft", nodes=3, seed=2, machine=Words) as c:
        client = c.client()
        client.call("so")
        c.run(0.5)
        for node in c.nodes[:2]:
            c.crash(node)
        assert client.call("", read="stale") == b"so"


@pytest.mark.parametrize(
    ("ask", "says"),
    [
        (lambda k: k.get("x", read="stael"), "there is no read mode 'stael'; did you mean 'stale'?"),
        (lambda k: k.get("x", read="quorum"), "there are linearizable, leased, follower, stale and cached"),
        (lambda k: k.start("put", "x", "1", read="stale"), "put is not a read"),
        (lambda k: k.get("x", read="leased"), "leased reads need a cluster with a lease"),
        (lambda k: k.cluster.load(clients=1, operations=1, read="leased"), "need a cluster with a lease"),
        (
            lambda k: k.cluster.load(clients=1, operations=1, read={"stael": 1}),
            "there is no read mode 'stael'",
        ),
    ],
)
def test_what_is_no_read_is_refused(ask, says):
    with q.Cluster("raft", nodes=3) as c, pytest.raises(q.QuorateError, match=says.replace("?", r"\?")):
        ask(c.client())


def test_what_a_protocol_has_not_is_refused():
    with q.Cluster("multi-paxos", nodes=3) as c:
        c.wait_leader()
        assert c.client().get("x", read="stale") is None
        with pytest.raises(q.UnsupportedError, match="multi-paxos has no follower reads; raft has them"):
            c.client().get("x", read="follower")


@pytest.mark.parametrize("read", ["linearizable", "leased", "follower", "stale"])
def test_loads_read_so_while_leaders_die(read):
    """Few keys, and a leader that is cut off or crashes now and then: each kind of read keeps its promise."""
    with q.Cluster("raft", nodes=5, seed=11, lease="150ms") as c:
        c.wait_leader()
        c.apply(q.Plan().every(1.0, "crash", node="leader", for_="300ms"))
        c.apply(q.Plan().every(0.7, "partition", shape="leader", for_="400ms"))
        report = c.load(clients=8, operations=3000, keys=3, read=read, think="5ms")
        verdict = c.check()
        assert verdict and report.ok > 2900
        assert ("read-committed" in [p.name for p in verdict.properties]) == (read == "stale")


def test_a_leader_with_a_lease_asks_nobody():
    """Leased reads cost only the answer: the only messages between nodes are heartbeats and renewals."""
    sent = {}
    for read in ("leased", "linearizable"):
        with q.Cluster("raft", nodes=3, seed=4, lease="100ms") as c:
            client = c.client()
            client.put("x", "1")
            before = c.status().counts["delivered"]
            for _ in range(200):
                assert client.get("x", read=read) == "1"
            sent[read] = c.status().counts["delivered"] - before
    assert sent["leased"] < 600 < 1000 < sent["linearizable"], sent


def stale_lease(**drift):
    """A leader whose clock may be wrong is cut off while another is elected. Returns what its clients are
    told.
    """
    early = {"detector": "timeout", "detector_interval": "12ms"}
    with q.Cluster("raft", nodes=3, seed=4, lease="150ms", **early) as c:
        old = c.wait_leader()
        writer, reader = c.client(), c.client()
        reader.put("x", "old")
        if drift:
            c.skew(old, **drift)
        assert reader.get("x", read="leased") == "old"
        c.isolate(old)
        writer.put("x", "new")
        assert c.leader != old
        return reader.get("x", read="leased"), c.check()


def test_a_lease_is_safe_within_its_drift_and_not_beyond():
    told, verdict = stale_lease(drift=-9000)
    assert told == "new" and verdict
    told, verdict = stale_lease(drift=-500_000)
    assert told == "old" and not verdict
    assert "clock rates differ by at most one percent" in str(verdict)


def test_a_lease_is_at_most_an_election_timeout_long():
    with pytest.raises(q.RangeError, match="lease is 151 ms, and election_timeout 150 ms"):
        q.Cluster("raft", lease="151ms")


def test_live_nodes_read_so_too():
    with PatientCluster("raft", nodes=3, runtime="live", lease="150ms") as c:
        c.wait_leader()
        for read in ("leased", "follower", "stale"):
            assert c.load(clients=4, operations=200, keys=3, read=read).failed == 0
        assert c.check()


@pytest.mark.slow
@pytest.mark.parametrize("bug", ["commit-in-lease", "lease-from-answer"])
def test_mistakes_with_leases_are_caught(bug):
    """Their campaigns draw leases, and leaders that are cut off while they have one."""
    found = q.campaign("raft", seeds=100, bug=bug, save=None, fail_fast=True)
    assert any("linearizability" in v.properties for v in found.violations), found


def test_a_new_tail_of_a_chain_answers_reads_without_a_write():
    """The update that tells the tail that it has everything may be lost, or overtake the master's message."""
    for seed in range(40):
        with q.Cluster("chain-replication", nodes=3, seed=seed) as c:
            client = c.client()
            client.put("k", "v")
            c.crash(2)
            c.run("500ms")
            c.restart(2)
            c.apply(q.Plan().at(0, "loss", probability=0.3, link=(1, 2), for_="500ms"))
            c.run("1s")
            assert client.get("k") == "v" and c.check().ok


@pytest.mark.parametrize("machine", ["kv", "register"])
@pytest.mark.parametrize(("read", "verdict"), [("stale", "violated"), ("follower", "ok")])
def test_on_request_stale_reads_must_be_linearizable(machine, read, verdict):
    with q.Cluster("raft", nodes=3, seed=1, machine=machine) as c:
        c.load(operations=200, read=read)
        history = c.history()
        result = history.check("linearizable")
        assert result.verdict == verdict and "not checked" not in str(result)
        assert c.check().ok and history.check("kv").ok
