"""The checks of prefixes, bound keys and transactions without shards (docs/reference/keys.md#checks)."""

import asyncio
import json
from collections import Counter
from contextlib import suppress

import pytest
import quorate as q
from live_support import PatientCluster
from sizes import sized

BOTH = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
ORDER = "strict-serializability"
WORKLOAD = {"transactions": "prefixes", "ttl": 0.1, "waiters": 2}
BUGS = ["prefix-delete-skips-key", "expiry-leaves-bound-key", "transaction-skips-comparison"]
CACHE_LOOKUP_NS = 1000


def verdict_of(c, name=ORDER):
    return next(p.verdict for p in c.check().properties if p.name == name)


def together(*tasks):
    async def main():
        await asyncio.gather(*tasks)

    asyncio.run(main())


def count_events(history, counts):
    saved = json.loads(history.to_json())
    binding = set()
    for op in saved["history"]:
        counts[op["f"] if op["outcome"] == "ok" else op.get("status", "pending")] += 1
        if op["outcome"] == "ok":
            counts["cache hit"] += op["return_ns"] - op["invoke_ns"] == CACHE_LOOKUP_NS
            binding |= {int(op["expected"])} if op["f"] == "put-bound" else set()
    for lock in saved.get("lock_ends", ()):
        if lock["value"] in binding and "return_order" in lock:
            released = lock.get("invoke_order", lock["return_order"]) < lock["return_order"]
            counts["release" if released else "expiry"] += 1


@BOTH
def test_campaigns_pass_with_snapshots_and_caches(protocol):
    """With QUORATE_LONG=1 and `-s`, it prints what 2,000 seeds have reached."""
    counts = Counter()

    def counted(run):
        count_events(run.cluster.history(), counts)
        return True

    seeds = sized(8, 2000)
    found = q.campaign(
        protocol,
        seeds,
        workload=WORKLOAD,
        cache_lease="100ms",
        snapshot_threshold=20,
        snapshot_keep=5,
        properties=[counted],
    )
    print(found, dict(counts), found.sometimes)
    assert found.ok and not found.unknown
    assert not counts["unsupported"]
    assert found.sometimes["snapshot-installed"] >= seeds / 3
    wanted = ["scan", "delete-prefix", "put-bound", "txn", "conflict", "fenced", "expiry", "cache hit"]
    assert all(counts[name] >= seeds for name in wanted) and counts["release"], counts


@pytest.mark.slow(but=["raft"])
@BOTH
@pytest.mark.parametrize("bug", BUGS)
def test_each_bug_is_found_and_shrinks_and_replays(protocol, bug):
    run = q.campaign(protocol, 20, bug=bug, fail_fast=True, jobs=1).violations[0].run
    small = q.shrink(run)
    assert len(json.dumps(small)) < len(json.dumps(run))
    with q.replay(small) as c:
        assert verdict_of(c) == "violated"
        print(c.check().explain())


@pytest.mark.slow
@BOTH
@pytest.mark.parametrize("kind", ["bank", "list-append"])
def test_the_workloads_of_shards_run_without_them(protocol, kind):
    found = q.campaign(protocol, sized(5, 100), workload={"transactions": kind})
    assert found.ok and not found.unknown and ORDER in found.properties


@pytest.mark.slow
def test_the_bank_notices_a_skipped_comparison():
    found = q.campaign("raft", 5, bug=BUGS[2], workload={"transactions": "bank"})
    assert found.properties["bank-total"]


@BOTH
def test_the_first_prefix_delete_may_meet_a_full_log_and_a_lease(protocol):
    with q.Cluster(protocol, nodes=3, max_pending=1, cache_lease=0.3, client_retry=1, sync="20ms") as c:
        reader, writer, deleter = c.client(), c.client(), c.client()
        writer.put("b", "x")
        deleter.put("a/1", "x")
        reader.get("a/1", read="cached")
        c.isolate(reader.name)
        together(writer.aio.put("b", "y"), deleter.aio.delete(prefix="a/"))
        assert writer.get("a/1") is None


def test_other_loads_may_share_the_cluster():
    with q.Cluster("raft", nodes=3) as c:
        for kind in "prefixes", "list-append", "bank", "none":
            c.load(transactions=kind, operations=200)
        c.client().scan()
        assert c.check().verdict == "ok"
    with q.Cluster("raft", nodes=6, shards=2) as c, pytest.raises(q.UnsupportedError, match="shards"):
        c.load(transactions="prefixes")


@pytest.mark.parametrize("services", [20, pytest.param(300, marks=pytest.mark.slow)])
def test_a_registry_is_ok(services):
    async def serve(client, number):
        lock = await client.aio.lock(f"service {number}", ttl=1 + number % 7 / 10)
        await client.aio.put(f"services/{number}", "up", lock=lock)

    async def watch(client):
        since = None
        with suppress(q.WaitTimeout):
            while True:
                since = (await client.aio.wait(prefix="services/", since=since, timeout=5)).index
                sizes.append(len(await client.aio.scan(prefix="services/")))

    sizes = []
    with q.Cluster("raft", nodes=3, seed=1, delay="1ms..9ms") as c:
        c.crash("leader", at=1.3, for_=1)
        together(watch(c.client()), *(serve(c.client(), number) for number in range(services)))
        assert max(sizes) == services and sizes[-1] == 0
        assert c.check().verdict == verdict_of(c) == "ok"


def test_a_watched_configuration_with_repeated_values_is_ok():
    async def change(client):
        for turn in range(30):
            await client.aio.put(f"config/{turn % 4}", ["on", "off", ""][turn % 3])
            if turn % 10 == 9:
                await client.aio.delete(prefix="config/")

    async def watch(client):
        since = None
        with suppress(q.WaitTimeout):
            while True:
                since = (await client.aio.wait(prefix="config/", since=since, timeout=2)).index
                await client.aio.scan(prefix="config/")

    with q.Cluster("raft", nodes=3, seed=1, delay="1ms..9ms") as c:
        c.crash("leader", at=0.5, for_=1)
        together(*(task(c.client()) for task in [watch, change] * 5))
        assert c.check().verdict == verdict_of(c) == "ok"


def run_queue(c, jobs, limit):
    async def work(client, number):
        async def move(t):
            if await t.get(key) is not None:
                del t[key]
                t["done" + key] = "job"

        while waiting := await client.aio.scan(prefix="jobs/", limit=limit):
            key = waiting[number % 7 % len(waiting)][0]
            await client.aio.transact(move)

    producer = c.client()
    for job in range(jobs):
        producer.put(f"jobs/{job:05}", "job")
    c.crash("leader", at=c.now + 0.1, for_=1)
    together(*(work(c.client(), number) for number in range(10)))
    assert len(producer.scan(prefix="done")) == jobs


@pytest.mark.slow(but=["30-None"])
@pytest.mark.parametrize(("jobs", "limit"), [(30, None), (1000, None), (1000, 1)])
def test_a_queue_with_ten_workers_is_ok(jobs, limit):
    with q.Cluster("raft", nodes=3, seed=1, delay="1ms..9ms") as c:
        run_queue(c, jobs, limit)
        assert c.check().verdict == verdict_of(c) == "ok"


def test_a_key_that_outlives_its_lock_is_named_and_no_export_hides_it():
    with q.Cluster("raft", nodes=3, bug=BUGS[1]) as c:
        client = c.client()
        client.put("services/a", "up", lock=client.lock("a", ttl=1))
        c.run(2)
        assert client.scan(prefix="services/") and verdict_of(c) == "ok"  # no client knows of the expiry yet
        client.lock("a")
        client.scan(prefix="services/")
        assert verdict_of(c) == "violated"
        saved = q.History.parse(c.history().to_json())
        assert saved.to_json() == c.history().to_json()
        why = saved.check("kv").explanation
        assert 'found "services/a"' in why and "was deleted when the lock with token 1 ended" in why
        assert q.History.parse(saved.edn()).check("kv").verdict == "unknown"
        for model in (
            "cas-register",
            "append-kv",
            "lin-kv",
            "sequential",
            "causal",
            "rw-register",
            "list-append",
        ):
            assert saved.check(model).verdict == "unknown"
        assert saved.check("kv", initial="any").verdict == "unknown"


def test_a_key_must_not_vanish_while_its_lock_is_renewed():
    with q.Cluster("raft", nodes=3) as c:
        client = c.client()
        with client.lock("a", ttl=1) as lock:
            client.put("services/a", "up", lock=lock)
            c.run(5)
            client.scan(prefix="services/")
        saved = json.loads(c.history().to_json())
    saved["history"][-1]["result"] = "[]"
    assert 'did not find "services/a"' in q.History.parse(json.dumps(saved)).check("kv").explanation


@pytest.mark.slow
def test_pages_and_digests_of_large_scans_are_checked():
    with q.Cluster("raft", nodes=3) as c:
        client = c.client()
        client.delete(prefix="big/")
        for number in range(200):
            client.put(f"big/{number}", "x" * (5000 if number == 7 else 4000))
        for _ in range(6):
            client.scan(prefix="big/")
        client.put("big/7", "new")
        client.scan(prefix="big/")
        text = c.history().to_json()
        assert ":more" not in text and ":digest" in text and verdict_of(c) == "ok"
        assert q.History.parse(c.history().edn()).check("kv").ok
        assert q.History.parse(text.replace('"new"', '"old"')).check("kv").verdict == "violated"
        client.scan(prefix="big/", read="stale")
        assert verdict_of(c, "read-committed") == "unknown"


@pytest.mark.parametrize("bug", ["", "wait-misses-delete"])
@pytest.mark.parametrize("watched", [{"prefix": "a/"}, {"prefix": "a/b/c"}, {"key": "a/b/c"}], ids=str)
@pytest.mark.parametrize("how", ["delete", "prefix", "transaction", "release", "expiry"])
def test_a_missed_change_is_noticed_for_each_kind_of_deletion(how, watched, bug):
    def take(t):
        if t.get("a/b/c"):
            del t["a/b/c"]

    def read():
        return client.get(watched["key"]) if "key" in watched else client.scan(**watched)

    with q.Cluster("raft", nodes=3, bug=bug) as c:
        client = c.client()
        lock = client.lock("a", ttl=1)
        client.put("a/b/c", "x", lock=lock)
        since = client.wait(**watched).index
        assert read()
        {
            "delete": lambda: client.delete("a/b/c"),
            "prefix": lambda: client.delete(prefix="a/b/"),
            "transaction": lambda: client.transact(take),
            "release": lambda: (lock.release(), read()),
            "expiry": lambda: (c.run(2), read()),
        }[how]()
        with pytest.raises(q.WaitTimeout):
            while True:
                client.put("elsewhere", "x")
                since = client.wait(**watched, since=since, timeout=0).index
        assert verdict_of(c, "no-missed-change") == ("violated" if bug else "ok")


@pytest.mark.slow
@pytest.mark.parametrize(("ttl", "replayed"), [(0, "ok"), (0.5, "unknown")])
def test_a_live_run_is_checked_and_its_capture_lacks_the_locks(tmp_path, ttl, replayed):
    with PatientCluster("raft", nodes=3, runtime="live", capture=tmp_path / "capture") as c:
        c.load(transactions="prefixes", operations=400, ttl=ttl)
        assert c.check().verdict == verdict_of(c) == "ok"
    assert q.replay(tmp_path / "capture").verdicts[ORDER] == replayed
