"""Moves whose target fails, whose links are slow, and whose process ends."""

import runpy
import shutil

import pytest
import quorate as q
from checkout import ROOT
from live_support import PatientCluster
from sharded import keys_of, place, unfinished
from sizes import sized

KEYS = keys_of(0, 64)  # shard 1 has slot 0 at first
KEY, TARGET = KEYS[0], (4, 5, 6)
both = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])


def cluster(protocol="raft", keys=1, size=4, **options):
    c = q.Cluster(protocol, nodes=6, shards=2, seed=1, **options)
    c.wait_leader()
    client = c.client()
    for key in KEYS[:keys]:
        client.put(key, key.ljust(size, "x"))
    return c, client


def has_all(c, keys, size):
    client = c.client()
    return all(client.get(key) == key.ljust(size, "x") for key in KEYS[:keys])


def slots(c):
    return [shard["slots"] for shard in c.status().shards]


def freeze(c):
    c.move(0, to=2)
    while not c.status().unserved:
        c.step()


FAULTS = {
    "down": (lambda c: [c.crash(n) for n in TARGET], lambda c: [c.restart(n) for n in TARGET]),
    "full": (lambda c: [c.fill_disk(n) for n in TARGET], lambda c: c.free_disk()),
    "apart": (lambda c: c.partition([[4], [5], [6], [1, 2, 3]]), lambda c: c.heal()),
}


@both
@pytest.mark.parametrize("fault", FAULTS)
def test_a_target_that_cannot_write_takes_no_key_offline(protocol, fault):
    c, client = cluster(protocol)
    harm, repair = FAULTS[fault]
    harm(c)
    c.move(0, to=2)
    for i in range(10):
        c.run(0.4)
        begun = c.now
        client.put(KEY, str(i))
        assert c.now - begun < 0.01
    c.run_until("idle", timeout=2)
    assert list(c.balance().cancelled) == [{"slot": 0, "from": 1, "to": 2}]
    assert "slot 0 stays in shard 1: its move to shard 2 was cancelled" in str(c.balance())
    repair(c)
    c.run(5)
    assert slots(c) == [512, 512]
    c.move(0, to=2)
    c.run_until("idle")
    assert slots(c) == [511, 513] and client.get(KEY) == "9" and not c.balance().cancelled and c.check().ok


@pytest.mark.slow
@both
def test_the_target_fails_after_any_event_of_a_move(protocol):
    """Before the hand-over the slot stays, and takes writes again. After it, the slot waits."""
    c, _ = cluster(protocol, keys=3, size=30_000, timeout=2)
    c.move(0, to=2)
    outcomes = []
    while slots(c) != [511, 513]:
        c.step(sized(9, 1))
        with c.fork() as f:
            FAULTS["down"][0](f)
            f.run(3)
            outcomes.append("stays" if slots(f)[0] == 512 else "waits")
            assert (0 in f.status().unserved) == (outcomes[-1] == "waits")
            if outcomes[-1] == "stays":
                f.client().put(KEYS[3], "later")
            FAULTS["down"][1](f)
            f.run(5)
            assert slots(f) == ([512, 512] if outcomes[-1] == "stays" else [511, 513])
            assert has_all(f, 3, 30_000) and f.check().ok
    assert outcomes == sorted(outcomes) and set(outcomes) == {"stays", "waits"}


def test_a_frozen_slot_is_named_and_can_be_read():
    c, client = cluster()
    assert c.status().unserved == [] and c.status().headline == "every shard has a leader"
    freeze(c)
    moving = "no shard serves slot 0: it is moving from shard 1 to shard 2"
    assert c.status().unserved == [0] and c.status().headline == moving
    with pytest.raises(q.QuorateError, match=moving):
        c.run_until("idle", timeout=0.0001)
    FAULTS["down"][0](c)
    assert client.get(KEY) == KEY.ljust(4, "x")
    assert c.status().headline.startswith("no leader: shard 2") and c.status().headline.endswith(moving)
    assert c.status().unserved == [0, *range(1, 1024, 2)]


def test_a_move_back_cancels():
    c, client = cluster()
    freeze(c)
    FAULTS["down"][0](c)
    c.move(0, to=1)
    begun = c.now
    client.put(KEY, "again")
    assert c.now - begun < 0.1 and c.balance().cancelled


def test_the_copy_of_a_cancelled_move_never_returns():
    c, client = cluster(keys=40, size=30_000, timeout=2)
    freeze(c)
    c.run(0.006)
    FAULTS["down"][0](c)
    c.run_until("idle", timeout=3)
    assert c.balance().cancelled
    for key in KEYS[:40]:
        client.delete(key)
    FAULTS["down"][1](c)
    c.move(0, to=2)
    c.run_until("idle")
    assert slots(c) == [511, 513] and [shard["keys"] for shard in c.balance().shards] == [0, 0]


def test_a_slot_moves_on_when_its_first_shard_is_lost():
    with q.Cluster("raft", nodes=3, shards=3, replicas=1) as c:
        c.move(0, to=2)
        c.run_until("idle")
        c.crash(1, disk="gone")
        c.move(0, to=3)
        c.run_until("idle", timeout=10)
        assert slots(c) == [None, 341, 342]


# ---- slow and long links ----


@both
@pytest.mark.parametrize(
    ("keys", "size", "retry"), [(1, 250_000, "30s"), (1, 250_000, "100ms"), (50, 10_000, "100ms")]
)
def test_what_is_slow_is_sent_once(protocol, keys, size, retry):
    c, _ = cluster(protocol, keys, size, election_timeout="20s", client_retry=retry, timeout=60)
    c.run(10)
    c.bandwidth(60_000)
    before = c.measures()["bytes"]
    c.move(0, to=2)
    c.run_until("idle", timeout=60)
    assert slots(c) == [511, 513]
    assert c.measures()["bytes"] - before < 1.3 * 4 * keys * size  # to the mover, the leader, two followers
    c.heal()
    assert has_all(c, keys, size)


@pytest.mark.slow
@both
def test_several_chunks_are_under_way(protocol):
    """One chunk of 256 KiB at a time needs four round trips for each, 20 s in all."""
    c, _ = cluster(protocol, 64, 100_000, election_timeout="2s")
    c.delay(0.1)
    begun = c.now
    c.move(0, to=2)
    c.run_until("idle", timeout=60)
    assert c.now - begun < 12 and slots(c) == [511, 513]
    c.heal()
    assert has_all(c, 64, 100_000)


@both
def test_lost_and_overtaken_chunks_are_sent_again(protocol):
    c, _ = cluster(protocol, 64, 10_000)
    c.loss(0.1), c.duplicate(0.2), c.reorder(0.3)
    for shard in (2, 1, 2):
        c.move(0, to=shard)
        c.run_until("idle", timeout=60)
    c.heal()
    c.wait_leader()
    assert slots(c) == [511, 513] and has_all(c, 64, 10_000) and c.check().ok


def test_ten_times_the_moves_send_ten_times_the_bytes():
    """bench/experiments/moves.py has the long version."""
    sent = runpy.run_path(str(ROOT / "bench/experiments/moves.py"))["sent"]
    assert sent("raft", 100) < 11 * sent("raft", 10)


# ---- the process ends ----

LIVE = {"nodes": 6, "shards": 2, "runtime": "live", "disk": "folder", "log": "off"}


@pytest.mark.slow
def test_a_move_that_release_0_3_0_left_is_ended(tmp_path):
    """Its source had given the slot of "x" away, while the target was down."""
    shutil.unpack_archive(ROOT / "tests/released/unfinished/move-of-0.3.0.tar.xz", tmp_path)
    with PatientCluster("raft", **LIVE, data=tmp_path) as c:
        client = c.client()
        assert client.get("x") == "acknowledged" and client.id == 0x8001
    assert 'shards = "2, format 2"' in (tmp_path / "made-with").read_text()


@pytest.mark.slow
def test_a_lost_shard_holds_up_no_other_move_or_transaction(tmp_path):
    options = LIVE | {"nodes": 3, "shards": 3, "replicas": 1, "data": tmp_path, "client_retry": "20ms"}
    locked = keys_of(0, 1) + keys_of(1, 1)
    with PatientCluster("raft", **options) as c:
        c.wait_leader()
        client = c.client()
        client.put(keys_of(24, 1)[0], "kept")
        c.crash(2), c.crash(3)
        place(c, 48, 3), place(c, 24, 2)
        t = client.transaction()
        t[locked[0]] = t[locked[1]] = "1"
        t._commit()
        c.run_until(unfinished, every=0.02)
    with PatientCluster("raft", **options, timeout=2) as c:
        c.crash(3)
        c.run_until(lambda c: slots(c)[1] == 342 and not unfinished(c), every=0.05, timeout=120)
        assert c.balance().shards[1]["keys"] == 1


@pytest.mark.slow
@both
@pytest.mark.linux("a live cluster")
def test_kills_at_random_moments(protocol, tmp_path):
    """bench/experiments/kills.py has the long version."""
    kills = runpy.run_path(str(ROOT / "bench/experiments/kills.py"))["kills"]
    assert kills(protocol, sized(1, 5), tmp_path, seed=1)["acknowledged keys"]
