"""`quorate rebuild DATA --to NEW` lets a live cluster go on with its best logs."""

import shutil

import pytest
import quorate as q
from commands import quorate
from live_support import PatientCluster, eventually
from sharded import keys_of, place

pytestmark = pytest.mark.slow
LOGS = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
KEYS = {f"k{i}": str(i) for i in range(40)}
OFTEN = {"snapshot_threshold": 10, "snapshot_keep": 0}


def opened(folder, protocol="raft", **options):
    return PatientCluster(protocol, runtime="live", disk="folder", data=str(folder), log="off", **options)


def fill(c):
    client = c.client()
    for key, value in KEYS.items():
        client.put(key, value)
    return client


def lose(folder, *nodes):
    for node in nodes:
        shutil.rmtree(folder / f"n{node}")


def rebuilt(old, new):
    done = quorate("rebuild", old, "--to", new, "--yes")
    assert done.returncode == 0, done.stderr
    return done.stdout


def assert_serves(folder, protocol, expected, **options):
    for life in ("first", "second"):
        with opened(folder, protocol, **options) as c:
            client = c.client()
            assert {key: client.get(key) for key in expected} == expected
            expected = dict.fromkeys(expected, life)
            for key in expected:
                client.put(key, life)
            assert not c.check().violations


def move(c, key, shard):
    """Returns when the only key of the cluster is in that shard, and nowhere else."""
    place(c, key, shard)
    assert eventually(lambda: [i for i, s in enumerate(c.balance().shards, 1) if s["keys"]] == [shard])


def leaders(c):
    c.wait_leader()
    return [shard["leader"] for shard in c.status().shards]


@LOGS
@pytest.mark.parametrize("options", [{}, OFTEN], ids=["log", "snapshot"])
def test_the_cluster_waits_and_then_goes_on_with_the_best_log(tmp_path, protocol, options):
    old, new = tmp_path / "old", tmp_path / "new"
    with opened(old, protocol, quorum="all", **options) as c:  # so that every node has all writes
        fill(c)
    lose(old, 1, 3)
    report = rebuilt(old, new)
    assert "n1 has no data" in report and "the log of n2" in report
    assert_serves(new, protocol, KEYS, quorum="all", **options)


@LOGS
def test_the_status_names_the_command_and_the_report_names_the_loss(tmp_path, protocol):
    old, new = tmp_path / "old", tmp_path / "new"
    with opened(old, protocol, nodes=5) as c:
        fill(c)
    assert "loses no acknowledged write" in rebuilt(old, tmp_path / "whole")
    assert_serves(tmp_path / "whole", protocol, KEYS, nodes=5)
    lose(old, 1, 2, 3)
    with q.Cluster(protocol, nodes=5, runtime="live", disk="folder", data=str(old), log="off") as c:
        assert eventually(lambda: "quorate rebuild DATA --to NEW" in c.status().summary)
    assert "THESE WRITES ARE LOST: all that were acknowledged after that entry" in rebuilt(old, new)
    with opened(new, protocol, nodes=5) as c:
        c.client().put("a", "served")


@LOGS
def test_changed_members_stay(tmp_path, protocol):
    old, new = tmp_path / "old", tmp_path / "new"
    with opened(old, protocol, nodes=2, spares=3, **OFTEN) as c:
        c.promote(c.add())
        c.remove(1)
        fill(c)  # both voters have it
    lose(old, 1, 3)
    rebuilt(old, new)
    assert_serves(new, protocol, KEYS, nodes=2, spares=3, **OFTEN)
    with opened(new, protocol, nodes=2, spares=3, **OFTEN) as c:
        assert c.wait_leader() in (2, 3)
        assert c.add() == 4


@LOGS
@pytest.mark.parametrize("options", [{}, OFTEN], ids=["log", "snapshot"])
def test_each_shard_goes_on_with_its_own_best_log(tmp_path, protocol, options):
    old, new = tmp_path / "old", tmp_path / "new"
    options = {"nodes": 4, "shards": 2, "replicas": 2, **options}
    with opened(old, protocol, **options) as c:
        fill(c)
    lose(old, 1, 4)
    report = rebuilt(old, new)
    assert "Shard 1 starts from the log of n2" in report and "Shard 2 starts from the log of n3" in report
    assert "had moved" not in report
    assert_serves(new, protocol, KEYS, **options)


@LOGS
def test_a_shard_keeps_the_replica_that_has_replaced_another(tmp_path, protocol):
    old, new = tmp_path / "old", tmp_path / "new"
    options = {"nodes": 3, "spares": 1, "shards": 1, "replace_after": "1s"}
    with opened(old, protocol, **options) as c:
        fill(c)
        c.add()
        c.crash(1)
        assert eventually(lambda: c.status().shards[0]["nodes"] == [2, 3, 4])
    lose(old, 2, 3)
    assert "the log of n4" in rebuilt(old, new)
    options["replace_after"] = "1000s"
    assert_serves(new, protocol, KEYS, **options)
    with opened(new, protocol, **options) as c:
        assert leaders(c)[0] != 1


@LOGS
@pytest.mark.parametrize(
    ("forget", "kept"), [((1,), "moved"), ((2,), None), ((1, 2), "first")], ids=["source", "target", "both"]
)
def test_a_slot_has_one_owner_although_a_shard_forgets_its_move(tmp_path, protocol, forget, kept):
    old, new = tmp_path / "old", tmp_path / "new"
    options = {"nodes": 3, "shards": 3, "replicas": 1}
    [key] = keys_of(0, 1)
    with opened(old, protocol, **options) as c:
        c.client().put(key, "first")
    shutil.copytree(old, tmp_path / "before")
    with opened(old, protocol, **options) as c:
        move(c, key, 2)
        c.client().put(key, "moved")
    lose(old, *forget)
    for node in forget:
        shutil.copytree(tmp_path / "before" / f"n{node}", old / f"n{node}")
    report = rebuilt(old, new)
    assert "had moved 1 slot" in report or forget == (1, 2)
    assert_serves(new, protocol, {key: kept}, **options)
    with opened(new, protocol, **options) as c:
        move(c, key, 3)
        assert c.client().get(key) == "second"


@LOGS
def test_a_shard_without_any_log_starts_empty(tmp_path, protocol):
    old, new = tmp_path / "old", tmp_path / "new"
    options = {"nodes": 2, "shards": 2, "replicas": 1}
    [moved], [stayed] = keys_of(0, 1), keys_of(2, 1)
    with opened(old, protocol, **options) as c:
        c.client().put(moved, "1")
        move(c, moved, 2)
        c.client().put(stayed, "2")
    lose(old, 1)
    assert "Shard 1 starts empty" in rebuilt(old, new)
    assert_serves(new, protocol, {moved: "1", stayed: None}, **options)


def test_refusals_create_nothing(tmp_path):
    old, new = tmp_path / "old", tmp_path / "new"

    def refusal(*words):
        done = quorate("rebuild", *words)
        assert done.returncode and not new.exists() and not (tmp_path / "new.new").exists()
        return done.stderr

    assert "has no node's data" in refusal(old, "--to", new, "--yes")
    with opened(old) as c:
        c.client().put("a", "1")
        assert "in use" in refusal(old, "--to", new, "--yes")
    assert "with --to" in refusal(old)
    assert "is not an empty directory" in refusal(old, "--to", old, "--yes")
    assert "takes one directory" in refusal(old / "n1", old / "n2", "--to", new)
    with opened(tmp_path / "chain", "chain-replication") as c:
        c.client().put("a", "1")
    assert "that protocol has no rebuild" in refusal(tmp_path / "chain", "--to", new, "--yes")


def test_the_new_directory_refuses_an_old_node(tmp_path):
    old, new = tmp_path / "old", tmp_path / "new"
    with opened(old) as c:
        c.client().put("a", "1")
    rebuilt(old, f"{new}/")
    lose(new, 2)
    shutil.copytree(old / "n2", new / "n2")
    with pytest.raises(q.QuorateError, match="data of another cluster"):
        opened(new)


def test_a_slot_stays_with_its_target_if_the_source_remembers_only_its_offer(tmp_path):
    old, new = tmp_path / "old", tmp_path / "new"
    options = {"nodes": 2, "shards": 2, "replicas": 1}
    [key] = keys_of(0, 1)
    with opened(old, "raft", **options) as c:
        c.client().put(key, "first")
        c.crash(2)
        c.move(key, to=2)
        c.run(0.5)
        shutil.copytree(old / "n1", tmp_path / "copy")
        c.restart(2)
        assert eventually(lambda: [one["keys"] for one in c.balance().shards] == [0, 1])
        c.client().put(key, "moved")
    lose(old, 1)
    shutil.copytree(tmp_path / "copy", old / "n1")
    assert "had moved 1 slot" in rebuilt(old, new)
    assert_serves(new, "raft", {key: "moved"}, **options)
