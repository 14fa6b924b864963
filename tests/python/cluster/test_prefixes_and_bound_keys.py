"""Prefixes, and keys that are bound to locks (docs/reference/keys.md)."""

import asyncio
import itertools
import random

import pytest
import quorate as q
from live_support import PATIENCE, PatientCluster

BOTH = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
KEYS = [bytes(key) for size in range(4) for key in itertools.product(b"\0a\xff", repeat=size)]


@pytest.fixture
def c():
    with q.Cluster("raft", nodes=3, seed=1) as made:
        yield made


def keys_of(pairs):
    return [key.encode("utf-8", "surrogateescape") for key, _ in pairs]


def put_all(client, keys):
    with client.transaction() as t:
        for key in keys:
            t[key] = "v"


def test_a_scan_finds_the_keys_of_its_range_that_have_the_prefix(c):
    client, chance = c.client(), random.Random(1)
    put_all(client, KEYS)
    for prefix in KEYS:
        within = sorted(key for key in KEYS if key.startswith(prefix))
        assert keys_of(client.scan(prefix=prefix)) == within
        for start, end in (chance.sample(KEYS, 2) for _ in range(4)):
            wanted = [key for key in within if start <= key and (not end or key < end)]
            assert keys_of(client.scan(start, end, 3, prefix=prefix)) == wanted[:3]


def random_write(client, chance, locks, store):
    """Writes to the cluster and to `store`, which has each key's lock or None. Returns the changed keys."""
    key, other = chance.sample(KEYS[1:], 2)
    which, written, gone = chance.randrange(len(locks)), {}, []
    match chance.choice(
        ["put", "bind", "bind", "bind", "append", "cas", "delete", "prefix", "move", "release"]
    ):
        case "put" | "bind" as how:
            written[key] = locks[which] if how == "bind" else store.get(key)
            client.put(key, "v", lock=written[key] if how == "bind" else None)
        case "append":
            client.append(key, "")
            written[key] = store.get(key)
        case "cas" if client.cas(key, "v", "v"):
            written[key] = store[key]
        case "delete" if client.delete(key):
            gone = [key]
        case "prefix":
            gone = [one for one in store if one.startswith(key[:2])]
            assert client.delete(prefix=key[:2]) == len(gone)
        case "move" if key in store:
            with client.transaction() as t:
                t[other] = t[key]
                del t[key]
            written[other], gone = store.get(other), [key]
        case "release":
            gone = [one for one in store if store[one] is locks[which]]
            assert locks[which].release()
            locks[which] = client.lock(which, ttl=9999)
    store.update(written)
    for one in gone:
        del store[one]
    return [*written, *gone]


@BOTH
@pytest.mark.parametrize("rounds", [2, pytest.param(20, marks=pytest.mark.slow)])
def test_keys_waits_and_caches_agree_with_a_dict_across_restarts(protocol, rounds):
    options = {"snapshot_threshold": 20, "snapshot_keep": 2, "cache_lease": "2s"}
    with q.Cluster(protocol, nodes=3, seed=rounds, **options) as c:
        client, reader, chance, store = c.client(), c.client(), random.Random(rounds), {}
        locks = [client.lock(name, ttl=9999) for name in range(3)]
        watchers = {prefix: c.client() for prefix in (b"", b"a", b"a\xff", b"\xff\xff", b"\0aa")}
        for _ in range(rounds):
            for _ in range(40):
                since = client.wait(prefix="").index
                waits = {p: one.start_wait(prefix=p, since=since, timeout=0.2) for p, one in watchers.items()}
                c.run(0.02)
                changed = random_write(client, chance, locks, store)
                c.run(0.05)
                for prefix, wait in waits.items():
                    assert wait.done == any(key.startswith(prefix) for key in changed)
                assert keys_of(client.scan()) == sorted(store)
                for key, one in itertools.product(changed, (client, reader)):
                    assert (one.get(key, read="cached") is not None) == (key in store)
                c.run(0.2)
            for node in c.nodes:
                c.crash(node)
                c.restart(node)
            c.run(5)
        assert "violated" not in {p.verdict for p in c.check().properties}


@BOTH
def test_a_leader_that_got_its_bindings_in_a_snapshot_expires_them_in_one_entry(protocol):
    with q.Cluster(protocol, nodes=3, seed=3, snapshot_threshold=10, snapshot_keep=1) as c:
        client, leader = c.client(), c.wait_leader()
        late = leader % 3 + 1
        c.crash(late)
        lock = client.lock("worker", ttl=5).keep()
        for i in range(40):
            client.put(f"s/{i}", "up", lock=lock)
        c.restart(late)
        c.run(2)
        while (leader := c.wait_leader()) != late:
            c.crash(leader)
            c.wait_leader()
            c.restart(leader)
            c.run(1)
        lock.keep(False)
        c.run(1)
        index = client.wait(prefix="s/").index
        with c.fork() as copy:
            assert copy.client().wait("s/7", index) == (None, index + 1)
        assert len(client.scan(prefix="s/")) == 40
        assert client.wait(prefix="s/", since=index) == (None, index + 1)
        with pytest.raises(q.FencedError):
            client.put("s/0", "up", lock=lock)
        assert client.scan() == []


@pytest.mark.parametrize("write", [lambda x: x.delete(prefix="a/"), lambda x: put_all(x, ["a/1", "a/2"])])
def test_a_write_of_several_keys_outlasts_the_lease_of_a_client_that_is_cut_off(write):
    with q.Cluster("raft", nodes=3, seed=1, cache_lease="1s") as c:
        writer, reader = c.client(), c.client()
        writer.put("a/2", "old")
        leased = c.now
        reader.get("a/2", read="cached")
        c.isolate(reader)
        write(writer)
        assert c.now > leased + 1


def test_a_flood_of_writes_elsewhere_does_not_end_a_wait(c):
    client = c.client()
    index = client.wait(prefix="a/").index
    parked = c.client().start_wait(prefix="a/", since=index)
    c.run(0.1)
    put_all(client, ["a", "a0", *range(9000)])
    c.run(12)
    assert not parked.done
    assert client.wait(prefix="a/", since=index, timeout=0).index > index  # the leader cannot tell
    client.put("a/", "")
    assert parked.result(0.05).value is None


def test_a_prefix_delete_is_fenced_and_the_log_names_the_commands(c):
    client = c.client()
    lock = client.lock("door")
    client.put("a/1", "x", lock=lock)
    put_all(client, ["a/2"])
    for token in (0, lock.token + 1):
        with pytest.raises(q.FencedError):
            client.delete(prefix="a/", token=token)
    assert client.delete(prefix="a/", token=lock.token) == 2
    assert [entry["says"] for entry in c.log(c.leader)[-6:-2]] == [
        "the state machine is upgraded",
        "put a/1 = x, bound to the lock with token 1",
        "transaction: put a/2 = v",
        "delete the prefix a/",
    ]


def test_a_key_that_a_transaction_has_updated_still_ends_with_its_lock(c):
    client = c.client()
    with client.lock("web") as lock:
        client.put("web/1", "starting", lock=lock)
        put_all(client, ["web/1", "web/2"])
    assert client.scan(prefix="web/") == [("web/2", "v")]
    c.check().assert_ok()


def test_only_a_deletion_or_another_lock_ends_a_binding(c):
    client = c.client()
    with client.lock("web") as lock:
        for key in ("plain", "fenced", "deleted", "replaced", "taken"):
            client.put(key, "starting", lock=lock)
        client.put("plain", "up")
        client.put("fenced", "up", token=lock.token)
        client.delete("deleted")
        client.put("deleted", "up")
        with client.transaction() as t:
            del t["replaced"]
            t["replaced"] = "up"
        client.put("taken", "up", lock=client.lock("other"))
    assert [key for key, _ in client.scan()] == ["deleted", "replaced", "taken"]
    c.check().assert_ok()


def test_reads_and_texts_that_resemble_commands_do_not_upgrade_the_store(c):
    client = c.client()
    assert client.wait(prefix="a").index and client.get_many(["a"]) == [None]
    for text in ("get x", "hello " * 9, "Put x " * 9, "]" * 40):
        with pytest.raises(q.ArgumentError):
            client.call(text)
    assert "machine" not in {entry["kind"] for entry in c.log(c.leader)}


@pytest.mark.parametrize(
    ("call", "error", "text"),
    [
        (lambda x: x.delete(prefix=""), q.ArgumentError, "empty prefix"),
        (lambda x: x.delete("a", prefix="a"), q.ArgumentError, "not both"),
        (lambda x: x.delete("a/", prefix=True), q.WrongTypeError, r'delete\(prefix="a/"\)'),
        (lambda x: x.scan("a/", prefix=True), q.WrongTypeError, r'scan\(prefix="a/"\)'),
        (lambda x: x.wait(), q.WrongTypeError, "a key or a prefix"),
        (lambda x: x.wait(prefix="a" * 1025), q.TooLargeError, "prefix holds at most 1024"),
        (lambda x: x.put("a", "1", lock="door"), q.WrongTypeError, "client.lock"),
        (lambda x: x.put("a", "1", lock=x.lock("door"), token=7), q.ArgumentError, "leave out `token`"),
    ],
)
def test_a_wrong_call_says_what_to_write(c, call, error, text):
    with pytest.raises(error, match=text):
        call(c.client())


@pytest.mark.parametrize("options", [{"shards": 2}, {"machine": "counter"}, {"protocol": "primary-backup"}])
def test_other_clusters_refuse(c, options):
    lock = c.client().lock("door")
    with q.Cluster(**{"protocol": "raft", **options}, nodes=3) as other:
        client = other.client()
        for call in (client.delete, client.wait, lambda prefix: client.put(prefix, "", lock=lock)):
            with pytest.raises(q.UnsupportedError):
                call(prefix="a")


@pytest.mark.slow
def test_a_write_beyond_a_limit_changes_nothing():
    with q.Cluster("raft", nodes=1, seed=1) as c:
        client = c.client()
        lock = client.lock("door", ttl=9999)
        for i in range(10_000):
            client.put(f"a{i}", "", lock=lock)
        with pytest.raises(q.TooLargeError, match="10,000 bound keys"):
            client.put("b", "", lock=lock)
        client.put("a0", "again", lock=lock)
        for first in range(10_000, 100_000, 10_000):
            put_all(client, (f"a{i}" for i in range(first, first + 10_000)))
        client.put("a", "")
        with pytest.raises(q.TooLargeError, match="100,000 keys"):
            client.delete(prefix="a")
        assert client.delete("a") and client.delete(prefix="a") == 100_000 and client.scan() == []
        client.put("b" * 1024, "", lock=lock)
        assert client.delete(prefix="b" * 1024) == 1


def test_tasks_watch_a_prefix_of_a_live_cluster():
    async def main(watcher, worker):
        async with worker.aio.lock("w", ttl=PATIENCE) as lock:
            await worker.aio.put("s/w", "up", lock=lock)
            await worker.aio.put("t/1", "1")
            index = (await watcher.aio.wait(prefix="s/")).index
            assert await watcher.aio.scan(prefix="s/") == [("s/w", "up")]
            woken = asyncio.ensure_future(watcher.aio.wait(prefix="s/", since=index, timeout=PATIENCE))
        assert (await woken).index > index and await worker.aio.delete(prefix="t/") == 1
        assert await watcher.aio.scan() == []

    with PatientCluster("raft", nodes=3, runtime="live") as c:
        asyncio.run(main(c.client(), c.client()))
