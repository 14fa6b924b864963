"""Keys spread over groups of nodes, each with a log and a leader of its own."""

import pytest
import quorate as q
from checkout import OWN_DATA
from live_support import PatientCluster
from sharded import place
from sizes import sized


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_crash_stops_only_the_shards_that_lose_a_majority(protocol):
    with q.Cluster(protocol, nodes=6, shards=2, seed=3) as c:
        c.wait_leader()
        assert [shard["nodes"] for shard in c.status().shards] == [[1, 2, 3], [4, 5, 6]]
        client = c.client()
        for i in range(20):
            client.put(f"k{i}", str(i))
        c.crash(1)
        c.crash(2)
        c.run("1s")
        first, second = c.status().shards
        assert first["leader"] == 0 and second["leader"] in (4, 5, 6)
        assert "shard 1, on n1, n2 and n3: 1 of 3 nodes are up, 2 are needed" in str(c.status())
        c.load(clients=4, operations=200, keys=20, timeout="200ms")
        report = c.load_report()
        assert report.ok > 50 and report.failed + report.unknown > 50
        c.restart(1)
        c.wait_leader()
        assert c.check().ok


@pytest.mark.slow
@pytest.mark.parametrize("runtime", ["sim", "live"])
def test_slots_move_under_load(runtime):
    with PatientCluster("raft", nodes=6, shards=3, seed=3, runtime=runtime) as c:
        c.wait_leader()
        client = c.client()
        for i in range(40):
            client.put(f"mine{i}", str(i))
        assert [shard["slots"] for shard in c.status().shards] == [342, 341, 341]
        c.load(clients=4, operations=1000, keys=40, wait=False)
        for i in range(40):
            place(c, f"mine{i}", 2)
            place(c, f"k{i}", 1 + i % 3)
        c.run_until("idle", timeout=30)
        slots = [shard["slots"] for shard in c.status().shards]
        assert slots[1] > 360 and sum(slots) == 1024
        assert [client.get(f"mine{i}") for i in range(40)] == [str(i) for i in range(40)]
        assert c.check().ok and c.load_report().ok == c.load_report().operations


def test_locks_keep_their_owners_and_tokens():
    with q.Cluster("raft", nodes=6, shards=2, machine="lock", seed=3) as c:
        c.wait_leader()
        client = c.client()
        tokens = [client.acquire("door", "anna")]
        for shard in (1, 2, 1):
            place(c, "door", shard)
            c.run_until("idle")
            assert client.acquire("door", "ben") is None
            assert client.release("door", "anna")
            tokens.append(client.acquire("door", "anna"))
        assert tokens == sorted(set(tokens))


def test_a_slot_waits_for_the_majority_that_has_it():
    with q.Cluster("raft", nodes=6, shards=2, seed=3) as c:
        c.wait_leader()
        client = c.client()
        client.put("x", "1")
        for node in (1, 2, 4, 5):
            c.crash(node)
        place(c, "x", 1)
        place(c, "x", 2)
        c.run("2s")
        for node in (1, 2, 4, 5):
            c.restart(node)
        c.run_until("idle")
        assert client.get("x") == "1"
        assert c.check().ok


def test_slow_links_carry_more_writes_with_more_shards():
    def writes_a_second(**options):
        with q.Cluster("raft", seed=3, **options) as c:
            c.wait_leader()
            c.bandwidth(1_000_000)
            begun = c.now
            c.load(clients=32, operations=2000, keys=1000, value_size=1000, mix={"put": 1})
            return 2000 / (c.now - begun)

    assert writes_a_second(nodes=9, shards=4) > 3 * writes_a_second(nodes=3)


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_leaders_are_spread(protocol):
    with q.Cluster(protocol, nodes=5, shards=5, seed=4) as c:
        c.wait_leader()
        assert [shard["leader"] for shard in c.status().shards] == [1, 2, 3, 4, 5]


def test_runs_repeat_and_fork():
    def run():
        c = q.Cluster("raft", nodes=5, shards=4, replicas=3, seed=7)
        c.load(clients=5, operations=300, keys=30)
        return c

    c = run()
    assert c.hash == run().hash
    fork = c.fork()
    for one in (c, fork):
        one.load(clients=2, operations=100)
    assert c.hash == fork.hash and c.fingerprint == fork.fingerprint


@pytest.mark.slow
def test_random_faults():
    for protocol in ("raft", "multi-paxos"):
        result = q.campaign(protocol, seeds=sized(12, 60), nodes=6, shards=3, save=None)
        assert result.ok, str(result)


def test_a_learner_that_lags_under_load_is_not_stuck():
    """In this run a message holds one entry, and the learner gains only slowly."""
    found = q.replay(OWN_DATA / "lagging-learner.run.json").check()
    assert found.verdict == found["progress"].verdict == "ok", found


@pytest.mark.slow
def test_a_mistake_is_found_and_names_its_shard():
    result = q.campaign("raft", seeds=sized(12, 100), nodes=6, shards=3, bug="vote-before-sync", save=None)
    assert not result.ok
    assert result.violations[0].text.startswith("shard ")


@pytest.mark.parametrize(
    ("options", "says"),
    [
        ({"nodes": 3, "replicas": 5}, "replicas=5 needs as many nodes, and nodes= is 3"),
        ({"nodes": 9, "shards": 2}, "some of 9 would hold no data"),
        ({"spares": 1}, "set replace_after="),
        ({"machine": "counter"}, "machine=counter has none: use kv or lock"),
        ({"protocol": "chain-replication"}, "chain-replication cannot be sharded; raft and multi-paxos can"),
    ],
)
def test_what_does_not_go_together(options, says):
    with pytest.raises(q.QuorateError, match=says):
        q.Cluster(**{"protocol": "raft", "nodes": 6, "shards": 3, **options})


@pytest.mark.parametrize(
    ("call", "says"),
    [
        (lambda c: c.propose("x"), "write through a client"),
        (lambda c: c.transfer(), "no transfer of leadership"),
        (lambda c: c.checkpoint(), "no checkpoints on request"),
        (lambda c: c.state(1), "no logs and values to show by node"),
        (lambda c: c.log(1), "read through a client"),
        (lambda c: c.client().scan(), "key by key"),
        (lambda c: c.load(mix={"scan": 1}), "key by key"),
        (lambda c: c.add(), "cannot change its members"),
        (lambda c: c.move("x", to=4), "there is no shard 4; shards are 1 to 3"),
    ],
)
def test_what_is_for_one_log_is_refused(call, says):
    with q.Cluster("raft", nodes=6, shards=3) as c:
        c.wait_leader()
        with pytest.raises(q.QuorateError, match=says):
            call(c)


def test_a_cluster_without_shards_has_none_to_move():
    with q.Cluster("raft", nodes=3) as c, pytest.raises(q.UnsupportedError, match="use shards="):
        c.move("x", to=1)


@pytest.mark.slow
@pytest.mark.parametrize("transport", ["inproc", "ipc"])
def test_live(transport, tmp_path):
    options = {
        "nodes": 4,
        "shards": 3,
        "runtime": "live",
        "transport": transport,
        "disk": "folder",
        "data": tmp_path,
    }
    with PatientCluster("raft", **options) as c:
        c.wait_leader()
        client = c.client()
        for i in range(12):
            client.put(f"mine{i}", str(i))
        c.crash(1)
        c.load(clients=4, operations=400, keys=50)
        c.restart(1)
        c.wait_leader()
        assert c.check().ok
    with PatientCluster("raft", **options) as c:
        c.wait_leader()
        client = c.client()
        assert [client.get(f"mine{i}") for i in range(12)] == [str(i) for i in range(12)]
        for i in range(12):  # the same client id as before, in another session
            place(c, f"mine{i}", 1)
            assert client.append(f"mine{i}", "!") == len(f"{i}!")
    with pytest.raises(q.QuorateError, match="created with shards=3, and this cluster has 2"):
        PatientCluster("raft", **options | {"shards": 2})


@pytest.mark.parametrize("runtime", ["sim", "live"])
def test_a_move_to_the_same_shard_is_refused(runtime):
    with PatientCluster("raft", nodes=3, shards=2, runtime=runtime) as c:
        c.wait_leader()
        c.move(0, to=2)
        c.run_until("idle")
        c.wait_leader()
        with pytest.raises(q.ArgumentError, match="shard 2 has slot 0 already"):
            c.move(0, to=2)
        place(c, 0, 2)  # a plan cannot know where the slot will be
        c.run_until("idle")
        c.wait_leader()
        assert [shard["slots"] for shard in c.status().shards] == [511, 513]
