"""Transactions of clients over keys of several shards."""

import asyncio
import random

import pytest
import quorate as q
from live_support import PatientCluster
from sharded import place

ACCOUNTS = [f"account{i}" for i in range(6)]
OPTIONS = {"nodes": 6, "shards": 3}


def test_all_is_written_or_nothing():
    with q.Cluster("raft", **OPTIONS, seed=3) as c:
        c.wait_leader()
        client, other = c.client(), c.client()
        for key in "abcdef":
            client.put(key, f"old {key}")
        with client.transaction() as t:
            t["a"] = t["b"] + "!"
            del t["c"]
            assert (t["a"], t.get("c"), t.get("none")) == ("old b!", None, None)
            assert other.get("a") == "old a"
        assert [other.get(key) for key in "abc"] == ["old b!", "old b", None]
        with pytest.raises(q.Conflict, match="nothing was written"), client.transaction() as t:
            t["d"] = t["e"]
            other.put("e", "new e")
        with pytest.raises(KeyError), client.transaction() as t:
            t["d"] = "never"
            t["none"]
        assert client.get("d") == "old d"


def test_transact_tries_again_after_a_conflict():
    with q.Cluster("raft", **OPTIONS, seed=3) as c:
        c.wait_leader()
        client, other = c.client(), c.client()
        client.put("a", "1")
        tries = []

        def work(t):
            tries.append(t["a"])
            if len(tries) < 3:
                other.put("a", str(len(tries) + 1))
            t["b"] = t["a"]
            return t["a"]

        assert client.transact(work) == "3" and tries == ["1", "2", "3"]
        assert other.get("b") == "3"
        assert c.check().ok


class Bank:
    """Clients that move money between accounts, and read all accounts. Every value is written once."""

    def __init__(self, cluster, seed):
        self.cluster, self.random, self.ended = cluster, random.Random(seed), {}

    async def work(self, client, operations):
        done = self.ended[client.name] = {"ok": 0, "unknown": 0, "failed": 0}
        for number in range(operations):
            mine = f" {client.name} {number}"
            try:
                if number % 4 == 0:
                    assert await client.aio.transact(self.total) == 600
                elif number % 4 == 1:
                    for key in ACCOUNTS:
                        await client.aio.get(key)
                else:
                    await client.aio.transact(lambda t, mine=mine: self.transfer(t, client.name, mine))
                    done["ok"] += 1
            except q.UnknownOutcome:
                done["unknown"] += number % 4 > 1
            except (q.FailedError, q.NoLeaderError, q.Conflict):
                done["failed"] += 1

    async def transfer(self, t, name, mine):
        giver, taker = self.random.sample(ACCOUNTS, 2)
        for key, change in ((giver, -5), (taker, 5), (name, 1)):
            before = int((await t.get(key) or "0").split()[0])
            t[key] = f"{before + change}{mine}"

    async def total(self, t):
        return sum([int((await t.get(key)).split()[0]) for key in ACCOUNTS])

    async def run(self, clients, operations):
        await asyncio.gather(*(self.work(client, operations) for client in clients))

    def judge(self, client):
        """Nothing is locked, nothing is lost, and no transfer was executed twice."""
        begun = self.cluster.now
        assert sum(int(client.get(key).split()[0]) for key in ACCOUNTS) == 600
        for name, done in self.ended.items():
            count = int((client.get(name) or "0").split()[0])
            assert done["ok"] <= count <= done["ok"] + done["unknown"], (name, count, done)
        assert self.cluster.now - begun < 2
        verdict = self.cluster.check()
        assert verdict.ok, str(verdict)
        assert "strict-serializability" in [p.name for p in verdict.properties]


def faults(seed):
    """Crashes, partitions and moving slots for three seconds."""
    draw, at = random.Random(seed), 0.0
    while at < 3:
        at += draw.uniform(0.02, 0.2)
        node = draw.randint(1, 6)
        yield {"at": at, "do": "move", "slot": draw.choice(ACCOUNTS), "to": draw.randint(1, 3)}
        yield {"at": at, "do": "crash", "node": node, "for": draw.uniform(0.01, 0.3)}
        yield {
            "at": at + 0.05,
            "do": "partition",
            "groups": [[draw.randint(1, 6)]],
            "for": draw.uniform(0.01, 0.2),
        }


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize("seed", range(3))
def test_a_bank_keeps_its_money(protocol, seed):
    with q.Cluster(protocol, **OPTIONS, seed=seed, timeout="500ms") as c:
        c.wait_leader()
        first, clients = c.client(), [c.client() for _ in range(4)]
        for key in ACCOUNTS:
            first.put(key, "100 at first")
        c.apply(q.Plan(faults(seed)))
        bank = Bank(c, seed)
        asyncio.run(bank.run(clients, 12))
        c.run(4)
        c.wait_leader()
        bank.judge(first)


@pytest.fixture
def locked():
    """A cluster where a transaction has locked "a" in shard 1, and waits for shard 3, which is down."""
    with q.Cluster("raft", nodes=9, shards=3, seed=3, timeout="500ms", snapshot_threshold=50) as c:
        c.wait_leader()
        client = c.client()
        for key, shard in (("a", 1), ("b", 3)):
            client.put(key, "1")
            place(c, key, shard)
        c.run_until("idle")
        for node in (7, 8, 9):
            c.crash(node)
        with pytest.raises(q.FailedError), client.transaction() as t:
            t["a"] = t["b"] = "2"
        yield c


def test_a_client_that_gives_up_leaves_no_lock(locked):
    other = locked.client()
    assert other.get("a") == "1"
    assert locked.status().shards[2]["leader"] == 0
    for node in (7, 8, 9):
        locked.restart(node)
    locked.wait_leader()
    assert other.get("b") == "1" and locked.check().ok


def test_locks_survive_forks_snapshots_and_crashes(locked):
    fork = locked.fork()
    assert fork.fingerprint == locked.fingerprint
    client = locked.client()
    for number in range(120):
        client.put("anna", str(number))  # in shard 1
    for node in (1, 2, 3):
        locked.crash(node)
    for node in (1, 2, 3):
        locked.restart(node)
    locked.run(0.4)  # not so long that the sweeper ends the transaction
    assert locked.status().nodes[0].first > 1
    for c in (fork, locked):
        begun = c.now
        assert c.client().get("a") == "1"
        assert c.now - begun > 0.04  # the transaction is given time before it is aborted


def test_a_slot_with_locked_keys_moves(locked):
    locked.move("a", to=2)
    locked.run_until("idle", timeout=5)
    assert [shard["locked"] for shard in locked.balance().shards[:2]] == [0, 1]
    assert locked.client().get("a") == "1"


@pytest.mark.parametrize(
    ("options", "says"),
    [
        ({"shards": 0, "machine": "counter"}, "machine=counter has no transactions: use kv"),
        ({"machine": "lock"}, "machine=lock has no transactions: use kv"),
    ],
)
def test_where_there_are_no_transactions(options, says):
    with q.Cluster("raft", **{**OPTIONS, **options}) as c:
        c.wait_leader()
        with pytest.raises(q.UnsupportedError, match=says), c.client().transaction() as t:
            t["a"] = "1"


def test_too_much_for_one_transaction():
    with q.Cluster("raft", **OPTIONS) as c:
        c.wait_leader()
        client = c.client()
        with pytest.raises(q.TooLargeError, match="at most 524288 bytes together"), client.transaction() as t:
            for key in "abc":
                t[key] = "x" * 200_000
        assert client.get("a") is None


@pytest.mark.slow
def test_live():
    with PatientCluster("raft", **OPTIONS, runtime="live") as c:
        c.wait_leader()
        first = c.client()
        for key in ACCOUNTS:
            first.put(key, "100 at first")
        bank = Bank(c, 1)
        place(c, ACCOUNTS[0], 2)
        asyncio.run(bank.run([c.client() for _ in range(3)], 12))
        c.run_until("idle")
        bank.judge(first)


def test_lists_on_the_folder_of_an_earlier_cluster(tmp_path):
    """Its clients have the same names, and appended the same elements again: a false alarm."""
    for _ in range(2):
        with PatientCluster("raft", shards=2, runtime="live", disk="folder", data=tmp_path) as c:
            c.load(clients=1, operations=20, keys=1, transactions="list-append", timeout=30)
            assert c.check()["strict-serializability"].verdict == "ok"
