"""Transactions without shards, under contention and faults."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import pytest
import quorate as q
from live_support import PatientCluster, by_hand, eventually
from lua_support import run_lua
from quorate._bridge.ffi import ffi, lib
from quorate._cluster.key_transactions import AwaitableKeyTransaction

PROTOCOLS = ["raft", "multi-paxos"]
WORKERS = 50


def draw(t):
    t["next"] = number = int(t.get("next") or 0) + 1
    t[f"drawn/{number}"] = number
    return number


async def draw_later(t):
    t["next"] = number = int(await t.get("next") or 0) + 1
    t[f"drawn/{number}"] = number
    return number


def draw_in_tasks(clients, each):
    async def worker(client):
        return [await client.aio.transact(draw_later) for _ in range(each)]

    async def everyone():
        return await asyncio.gather(*map(worker, clients))

    return [number for numbers in asyncio.run(everyone()) for number in numbers]


def assert_each_once(client, numbers):
    assert sorted(numbers) == list(range(1, len(numbers) + 1))
    keys = ["next", *(f"drawn/{number}" for number in numbers)]
    assert client.get_many(keys) == [str(number) for number in (len(numbers), *numbers)]


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize("workers", [4, pytest.param(WORKERS, marks=pytest.mark.slow)])
def test_contending_workers_all_commit_through_a_fail_over(protocol, workers):
    hashes = set()
    for _ in range(2):
        with q.Cluster(protocol, nodes=3, seed=5, snapshot_threshold=20) as c:
            leader = c.wait_leader()
            c.duplicate(0.1)
            c.apply(q.Plan([{"at": 0.03, "do": "crash", "node": leader, "for": 0.5}]))
            assert_each_once(c.client(), draw_in_tasks([c.client() for _ in range(workers)], 4))
            assert c.leader != leader
            assert c.check()["strict-serializability"].verdict == "ok"
            hashes.add(c.hash)
    assert len(hashes) == 1


def test_workers_on_shards_back_off():
    """Without pauses, their 60 transactions take about 300 attempts."""
    attempts = []

    async def count(t):
        attempts.append(int(await t.get("n") or 0))
        t["n"] = attempts[-1] + 1

    async def everyone(clients):
        async def worker(client):
            for _ in range(5):
                await client.aio.transact(count, timeout=60)

        await asyncio.gather(*map(worker, clients))

    with q.Cluster("raft", nodes=6, shards=2, seed=1) as c:
        asyncio.run(everyone([c.client() for _ in range(12)]))
        assert c.client().get("n") == "60" and len(attempts) < 150


def test_a_commit_whose_answer_died_with_the_leader_is_no_conflict():
    with q.Cluster("raft", nodes=3, seed=5) as c:
        client, leader = c.client(), c.wait_leader()
        client.put("next", 0)
        with client.transaction() as t:
            draw(t)
            c.cut(leader, client, one_way=True)
            c.apply(q.Plan([{"at": 0.05, "do": "crash", "node": leader}]))
        assert c.leader != leader
        assert_each_once(client, [1])


def test_an_idle_client_whose_session_expired_commits():
    with q.Cluster("raft", nodes=3, seed=5, sessions=2) as c:
        clients = [c.client() for _ in range(5)]
        assert_each_once(c.client(), [client.transact(draw) for client in clients * 2])


def test_reads_add_nothing_to_the_log_and_have_a_limit():
    with q.Cluster("raft", nodes=3, seed=5) as c:
        writer, reader = c.client(), c.client()
        writer.put("a", "x" * 200_000)
        before = writer.wait("b").index
        assert reader.transact(lambda t: [t.get("a"), t.get("b")]) == reader.get_many(["a", "b"])
        with pytest.raises(q.TooLargeError, match="reads at most 512 KiB, and"):
            reader.get_many(["a"] * 3)
        assert writer.wait("b").index == before


def test_an_attempt_refuses_misuse_from_c():
    with q.Cluster("raft") as c:
        client = c.client()
        attempt, ticket = client.transaction()._handle, ffi.new("uint64_t *")
        for step in (
            {"operation": 0},
            {"operation": lib.QRT_READ},
            {"operation": lib.QRT_PUT, "key_size": 1},
        ):
            with pytest.raises(q.ArgumentError):
                attempt.call(lib.qrt_attempt_add, ffi.new("qrt_command *", step))
        attempt.close()
        for pointer in (attempt.pointer, ffi.NULL):
            with pytest.raises(q.ClosedError, match="the attempt is closed"):
                c._call(lib.qrt_client_commit, client.id, pointer, False, ticket)
        assert client.transact(draw) == 1


def test_writes_that_would_be_dropped_are_refused():
    with q.Cluster("raft", seed=5) as c:
        client = c.client()
        with client.transaction() as t:
            draw(t)
        with pytest.raises(q.ClosedError, match="has ended"):
            t["next"] = 7
        with pytest.raises(q.ClosedError, match="has ended"):
            del t["next"]
        with pytest.raises(q.WrongTypeError, match="await aio"):
            client.transact(draw_later)
        assert t["next"] == client.get("next") == "1"


@pytest.mark.parametrize("kind", [q.KeyTransaction, AwaitableKeyTransaction])
def test_writes_that_are_never_committed_give_a_warning(kind):
    with q.Cluster("raft", seed=5) as c:
        with pytest.warns(UserWarning, match="never committed") as caught:
            kind(c.client(), None)["a"] = "1"
            del kind(c.client(), None)["a"]
        assert [warning.filename for warning in caught] == [__file__] * 2


def test_reads_and_a_late_with_give_no_warning(recwarn):
    with q.Cluster("raft", seed=5) as c:
        client = c.client()
        t = client.transaction()
        t["a"] = "1"
        with t:
            pass
        del t
        assert client.transaction()["a"] == "1"
    assert not [warning for warning in recwarn if warning.category is UserWarning]


def test_in_reads_the_key():
    with q.Cluster("raft", seed=5) as c:
        client = c.client()
        client.put("0", "job")
        with pytest.raises(q.Conflict), client.transaction() as t:
            assert "0" in t and "job" not in t
            c.client().put("job", "theirs")
            t["job"] = "ours"
        with pytest.raises(q.WrongTypeError, match="cannot list"):
            client.transact(list)


def test_the_last_conflict_says_what_to_do():
    with q.Cluster("raft", seed=5) as c, pytest.raises(q.Conflict, match="take a lock"):
        c.client().transact(lambda t: c.client().put("next", draw(t)), timeout=1)


def test_other_protocols_refuse():
    with (
        q.Cluster("primary-backup") as c,
        pytest.raises(q.UnsupportedError, match="raft and multi-paxos have"),
    ):
        c.client().get_many(["a"])


@pytest.mark.slow
def test_threads_of_a_live_cluster():
    with PatientCluster("raft", runtime="live") as c, ThreadPoolExecutor(WORKERS) as pool:
        clients = [c.client() for _ in range(WORKERS)]
        numbers = pool.map(lambda client: client.transact(draw), clients * 2)
        c.crash(c.wait_leader())
        assert_each_once(c.client(), list(numbers))
        with c.client().transaction() as t:  # threads may also share one attempt
            assert list(pool.map(lambda n: int(t[f"drawn/{n}"]), range(1, 100))) == list(range(1, 100))


@pytest.fixture(params=PROTOCOLS)
def hand(request, tmp_path):
    yield from by_hand(tmp_path, (f'protocol = "{request.param}"',))


@pytest.mark.slow
def test_threads_and_tasks_share_a_connection_through_a_fail_over(hand):
    with hand.connect("bob") as r, hand.connect("carol") as reader, ThreadPoolExecutor(WORKERS + 1) as pool:
        r.run_until(lambda: r.leader and all(node.up for node in r.status().nodes))
        with r.transaction() as t:
            first = draw(t)
        tasks = pool.submit(draw_in_tasks, [r] * WORKERS, 2)
        threads = pool.map(r.transact, [draw] * 2 * WORKERS)
        assert eventually(lambda: int(r.get("next")) > 20)
        hand.kill(r.wait_leader())
        numbers = [first, *threads, *tasks.result()]
        with pytest.raises(q.DeniedError, match="read"):
            reader.transact(draw)
        assert_each_once(reader, numbers)
        program = f"""local q = require "quorate"
        local r <close> = q.connect("{hand.file}", {{ key = "{hand.folder}/keys/bob.key" }})
        assert(r:transact(function(t) t.moved, t.next = t.next, nil end))
        print(table.unpack(r:get_many {{ "moved", "next" }}))"""
        assert run_lua(program).stdout == f"{len(numbers)}\tfalse\n"
