"""Shards replace nodes that stay away, and give new nodes their share."""

import re
import runpy
from collections import Counter

import pytest
import quorate as q
from checkout import ROOT
from schedules import seeds, step_until
from sharded import place
from sizes import cases, sized

BENCH = runpy.run_path(str(ROOT / "bench/experiments/takeover.py"))
KEYS = {f"mine{i}": str(i) for i in range(24)}
BOTH = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])


def cluster(protocol="raft", **options):
    c = q.Cluster(protocol, **{"nodes": 6, "shards": 2, "seed": 3, "replace_after": "500ms", **options})
    c.wait_leader()
    return c


def members(c):
    return [shard["nodes"] for shard in c.status().shards]


def held(c):
    return Counter(node for nodes in members(c) for node in nodes)


def write(client):
    for key, value in KEYS.items():
        client.put(key, value)


def read(client, **how):
    return {key: client.get(key, **how) for key in KEYS}


@pytest.mark.slow
@BOTH
def test_one_of_nine_nodes_dies_under_load(protocol):
    m = BENCH["measure"](protocol, 200)
    assert m["ok"] and 1 < m["took"] < 2
    assert sorted(shard for shard, _ in m["built"]) == [1, 2]
    assert all(len(nodes) == 3 and 3 not in nodes for nodes in m["after"].values())
    for shard in (3, 4):
        assert m["after"][shard] == m["before"][shard]
        assert max(m["times"][shard, True]) < 1.5 * max(m["times"][shard, False])


@pytest.mark.slow
@BOTH
def test_the_new_member_learns_and_votes_before_the_old_one_goes(protocol):
    with cluster(protocol) as c:
        c.crash(2)
        steps = []
        for _ in range(1500):
            c.run("1ms")
            first = c.status().shards[0]
            if (step := (first["nodes"], first["learners"])) not in steps:
                steps.append(step)
        assert steps == [([1, 2, 3], []), ([1, 2, 3], [4]), ([1, 2, 3, 4], []), ([1, 3, 4], [])]
        assert [e.node for e in c.trace if e.kind == "repair"] == [2]


def test_a_node_that_is_back_in_time_stays():
    with cluster(replace_after="1s") as c:
        for _ in range(3):
            c.crash(2)
            c.run("900ms")
            c.restart(2)
            c.run("200ms")
        assert not any(e.kind == "members" for e in c.trace)


@pytest.mark.slow
@BOTH
def test_a_shard_without_its_majority_is_not_rebuilt(protocol):
    with cluster(protocol) as c:
        write(c.client())
        c.crash(1)
        c.crash(2)
        c.run("5s")
        assert not any(e.kind == "members" for e in c.trace)
        assert "shard 1, on n1, n2 and n3: 1 of 3 nodes are up, 2 are needed" in str(c.status())
        c.restart(2)
        c.run_until("replicated")
        assert members(c)[0] == [2, 3, 4] and read(c.client()) == KEYS


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["crash", "fill"])
@BOTH
def test_a_learner_that_fails_is_replaced_too(protocol, fault):
    with cluster(protocol) as c:
        c.crash(2)
        while not c.status().shards[0]["learners"]:
            c.run("1ms")
        c.apply(q.Plan().at(0, fault, node=4))
        c.run_until("replicated")
        assert members(c)[0] in ([1, 3, 5], [1, 3, 6])
        assert c.check().ok


@pytest.mark.parametrize("how", [{}, {"read": "stale"}])
@BOTH
def test_clients_find_a_shard_whose_first_nodes_are_all_gone(protocol, how):
    with cluster(protocol, nodes=9, shards=3) as c:
        old = c.client()
        write(old)
        for node in (1, 2, 3):
            c.crash(node, disk="gone")
            c.run_until("replicated")
        assert read(old, **how) == read(c.client(), **how) == KEYS
        before = c.now
        read(old, **how)
        assert c.now - before < 0.1, "it has kept the new members"


@BOTH
def test_a_new_node_takes_its_share(protocol):
    with cluster(protocol, nodes=4, shards=8, spares=2) as c:
        write(c.client())
        c.load(clients=4, operations=400, rate=200, wait=False)
        assert c.add() == 5 and held(c)[5] == 4
        assert c.add() == 6 and set(held(c).values()) == {4}
        with pytest.raises(q.QuorateError, match="no spare is left"):
            c.add()
        c.run_until("idle")
        assert read(c.client()) == KEYS and c.check().ok and c.load_report().ok == c.load_report().operations


@pytest.mark.parametrize("disk", ["kept", "wiped"])
@BOTH
def test_a_replaced_node_returns_and_takes_a_share_again(protocol, disk):
    with cluster(protocol, nodes=4, shards=4, snapshot_threshold=5, snapshot_keep=0) as c:
        write(c.client())
        c.crash(1, disk=disk)
        c.run_until("replicated")
        fork = c.fork()
        for one in (c, fork):
            one.restart(1)
            one.run_until("replicated on 1")
            one.crash("all")
            one.restart("all")
            one.run_until("replicated on 1")
        assert (c.hash, c.fingerprint) == (fork.hash, fork.fingerprint)
        assert set(held(c).values()) == {3} and read(c.client()) == KEYS and c.check().ok


@pytest.mark.slow
@BOTH
def test_a_replacement_continues_after_a_restart_of_all_nodes(protocol):
    with cluster(protocol) as c:
        c.crash(2, disk="gone")
        while len(members(c)[0]) < 4:
            c.run("1ms")
        c.crash("all")
        c.restart("all")
        c.run_until("replicated")
        assert members(c)[0] == [1, 3, 4] and c.check().ok


@BOTH
@pytest.mark.parametrize(("replace_after", "most"), [("1s", 1), (0, 2)])
def test_leaders_are_spread_again(protocol, replace_after, most):
    with cluster(
        protocol, nodes=3, shards=3, spares=int(replace_after != 0), replace_after=replace_after
    ) as c:
        c.load(clients=4, operations=400, rate=200, wait=False)
        c.crash(1)
        c.run("600ms")
        c.restart(1)
        c.run_until("idle")
        assert max(Counter(shard["leader"] for shard in c.status().shards).values()) == most
        terms = [shard["term"] for shard in c.status().shards]
        c.run("3s")
        assert [shard["term"] for shard in c.status().shards] == terms, "then leaders stay"
        assert c.check().ok and c.load_report().ok == c.load_report().operations


def test_reports_follow_the_new_members():
    with cluster() as c:
        c.crash(2)
        c.run_until("replicated")
        c.client().put("x", "1")
        c.run("10s")
        assert float(re.search(r"logs agreed ([\d.]+) %", c.check().details())[1]) > 90
        for node in (1, 3, 4):
            c.crash(node)
        with pytest.raises(q.WaitTimeout, match="shard 1, on n1, n3 and n4: 0 of 3 nodes are up"):
            c.run_until("replicated", timeout=1)
    with cluster(replace_after=0) as c, pytest.raises(q.WaitTimeout, match="a voter is down"):
        c.crash(2)
        c.run_until("replicated", timeout=1)


@pytest.mark.slow
@BOTH
def test_random_faults(protocol):
    result = q.campaign(protocol, seeds=sized(10, 30), nodes=5, shards=3, replace_after="100ms", save=None)
    assert result.ok, str(result)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("protocol", "transport"), cases([("raft", "inproc"), ("multi-paxos", "ipc")], [("raft", "ipc")])
)
def test_live(protocol, transport, tmp_path):
    options = {"nodes": 4, "spares": 1, "placement": "ring", "runtime": "live", "transport": transport}
    options |= {"disk": "folder", "data": tmp_path, "timeout": 60, "log": "error", "protocol": protocol}
    with cluster(**options) as c:
        write(c.client())
        c.crash(3)
        c.run_until("replicated")
        assert 3 not in held(c) and c.add() == 5
        assert c.check().ok
    with cluster(**options) as c:
        assert read(c.client()) == KEYS
        c.run_until("replicated on 3")
    for other, says in [
        ({"replace_after": 0, "spares": 0}, "created with replace_after="),
        ({"placement": "jump"}, "created with placement=ring, and this cluster has jump"),
    ]:
        with pytest.raises(q.QuorateError, match=says):
            cluster(**options | other)


@pytest.mark.slow
@BOTH
def test_idle_shards_do_not_keep_the_log_files_of_a_busy_one(protocol):
    with q.Cluster(protocol, nodes=3, shards=3, seed=3, snapshot_threshold=30) as c:
        c.wait_leader()
        client = c.client()
        for key in ("a", "b", "c", "d"):
            client.put(key, "1")
        for _ in range(400):
            client.put("hot", "x" * 4000)
        saved = Counter(
            e.text.split("shard ")[1][0] for e in c.trace if e.kind == "checkpoint" and e.node == 1
        )
        assert sorted(saved.values())[:2] == [1, 1], "each idle shard has taken one checkpoint"
        c.crash("all")
        c.restart("all")
        c.wait_leader()
        assert [client.get(key) for key in "abcd"] == ["1"] * 4 and c.check().ok


def test_placements():
    spreads = {}
    for placement in ("modulo", "ring", "jump", "maglev", "rendezvous"):
        with cluster(shards=4, placement=placement) as c:
            spreads[placement] = slots = tuple(shard["slots"] for shard in c.status().shards)
            assert sum(slots) == 1024 and 190 < min(slots) <= max(slots) < 330
            write(c.client())
            place(c, "mine0", 1)
            place(c, "mine1", 2)
            c.run_until("idle")
            assert read(c.client()) == KEYS
    assert spreads["modulo"] == (256,) * 4 and len(set(spreads.values())) >= 4


def test_a_detector_sees_the_nodes_of_other_shards():
    with cluster(replace_after=0, detector="timeout") as c:
        c.run("1s")
        assert not any(e.kind in ("opinion", "reject") for e in c.trace)


@pytest.mark.parametrize(
    ("options", "says"),
    [
        ({"replicas": 2}, "needs at least 3 replicas"),
        ({"nodes": 3}, "no node could take over"),
        ({"nodes": 65, "shards": 30}, "at most 64 nodes"),
        ({"detector": "none"}, "needs a failure detector"),
        ({"quorum": "all"}, "needs quorum=majority"),
        ({"repair": "restart"}, "use replace_after="),
        ({"placement": "rign"}, "ring"),
    ],
)
def test_what_does_not_go_together(options, says):
    with pytest.raises(q.QuorateError, match=says):
        q.Cluster(**{"protocol": "raft", "nodes": 6, "shards": 3, "replace_after": "1s", **options})


def test_members_are_not_changed_by_hand():
    with cluster(spares=1) as c:
        for call in (
            lambda: c.remove(1),
            lambda: c.promote(1),
            lambda: c.apply(q.Plan().at(1, "remove", node=1)),
        ):
            with pytest.raises(q.UnsupportedError, match="no promotion or removal on request"):
                call()
        c.crash(1)
        c.crash(2)
        with pytest.raises(q.QuorateError, match="n7 was added, and does not have its share"):
            c.add(timeout=1)


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_learner_catches_up_while_snapshots_are_taken(protocol):
    """The leader takes several snapshots while it sends one, and keeps the entries that follow the one it
    sends.
    """
    slow = {"snapshot_threshold": 20, "snapshot_keep": 0, "chunk_size": 64, "delay": "1ms"}
    with q.Cluster(protocol, nodes=4, shards=2, replace_after="200ms", **slow) as c:
        c.wait_leader()
        c.load(clients=4, operations=100_000, keys=100, wait=False)
        c.run("500ms")
        c.crash(3, disk="gone")
        c.run_until("replicated", timeout="5s")
        assert all(3 not in shard["nodes"] for shard in c.status().shards)


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_node_that_runs_but_is_cut_off_is_replaced(protocol):
    """n3 suspects all other nodes."""
    with q.Cluster(protocol, nodes=5, shards=2, replace_after="1s", seed=1) as c:
        c.wait_leader()
        assert any(3 in shard["nodes"] for shard in c.status().shards)
        c.isolate(3)
        c.run(3)
        assert not any(3 in shard["nodes"] for shard in c.status().shards)


def test_a_voter_that_hears_nobody_does_not_block_the_replacement_of_another():
    with q.Cluster("raft", nodes=5, spares=1, shards=1, replicas=5, replace_after="1s", seed=1) as c:
        c.add()
        leader = c.wait_leader()
        deaf, lost, *_ = (n for n in c.status().shards[0]["nodes"] if n != leader)
        for node in set(c.nodes) - {deaf}:
            c.cut(from_=node, to=deaf, one_way=True)
        c.crash(lost)
        c.run(3)
        assert lost not in c.status().shards[0]["nodes"]


@pytest.mark.parametrize("chosen", [False, pytest.param(True, marks=pytest.mark.slow)])
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_newcomer_that_hears_no_node_is_passed_over(protocol, chosen):
    """All nodes hear n4, so no node suspects it."""
    with q.Cluster(protocol, nodes=5, shards=2, replace_after="300ms", seed=1) as c:
        c.wait_leader()
        c.crash(2)
        if chosen:
            c.run_until(lambda: c.status().shards[0]["learners"] == [4], every=0.0001)
        for node in (1, 3, 5):
            c.cut(from_=node, to=4, one_way=True)
        c.run(2)
        assert c.status().shards[0]["nodes"] == [1, 3, 5]


def first_shard(c):
    return c.status().shards[0]


@BOTH
@seeds
def test_a_shard_removes_the_replica_that_it_has_lost_and_not_its_replacement(seed, protocol):
    """Both other replicas suspect n3, so it counts as lost, although other nodes reach it."""
    with q.Cluster(protocol, nodes=6, shards=2, replace_after="1s", seed=seed) as c:
        c.wait_leader()
        assert first_shard(c)["nodes"] == [1, 2, 3]
        c.cut((3, 1))
        c.cut((3, 2))
        c.run(10)
        assert 3 not in first_shard(c)["nodes"]


def begin_replacement(c):
    """Crashes a follower of the first shard. Returns it, the leader, the other voter and the new learner."""
    c.wait_leader()
    leader = first_shard(c)["leader"]
    lost, other = (n for n in first_shard(c)["nodes"] if n != leader)
    c.crash(lost)
    return lost, leader, other, step_until(c, lambda: first_shard(c)["learners"])[0]


@BOTH
@seeds
def test_a_shard_takes_another_learner_if_the_leader_does_not_hear_the_first(seed, protocol):
    """That learner can never catch up, and two other nodes are free."""
    with q.Cluster(protocol, nodes=6, shards=2, replace_after="1s", seed=seed) as c:
        lost, leader, _, learner = begin_replacement(c)
        c.cut((learner, leader), one_way=True)
        c.run(10)
        assert lost not in first_shard(c)["nodes"]


@seeds
def test_a_shard_of_raft_replaces_a_replica_although_the_learner_reaches_only_the_leader(seed):
    """The learner has the whole log, and the leader has a quorum."""
    with q.Cluster("raft", nodes=6, shards=2, replace_after="1s", seed=seed) as c:
        lost, _, other, learner = begin_replacement(c)
        c.cut((learner, other))
        c.run(10)
        assert lost not in first_shard(c)["nodes"]


@pytest.mark.parametrize("trouble", ["slow", "cut"])
def test_a_shard_ends_a_replacement_although_the_learner_suspects_the_leader(trouble):
    with q.Cluster("raft", nodes=6, shards=2, replace_after="1s") as c:
        client = c.client()
        for i in range(600 if trouble == "slow" else 0):
            client.put(f"k{i}", "x" * 10_000)
        c.bandwidth(200_000)
        lost, leader, _, learner = begin_replacement(c)
        if trouble == "cut":
            c.cut((leader, learner), one_way=True)
        c.run(120 if trouble == "slow" else 10)
        assert lost not in first_shard(c)["nodes"]
