"""Waiting for a change (docs/guides/locks.md)."""

import asyncio
import random

import pytest
import quorate as q
from live_support import PatientCluster
from quorate.prove import prove
from sizes import sized

BOTH = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])


def judged(c, name):
    return next((p.verdict for p in c.check().properties if p.name == name), None)


@pytest.fixture
def waiting(protocol):
    """A cluster, a writer, and a client's wait for x, which the leader has parked."""
    with q.Cluster(protocol, nodes=3, seed=2, snapshot_threshold=20, snapshot_keep=2) as c:
        waiter, writer = c.client(), c.client()
        writer.put("x", "old")
        value, index = waiter.wait("x")
        assert value == "old"
        parked = waiter.start_wait("x", index)
        c.run(0.05)
        yield c, writer, parked
        assert c.check()


def next_value(c, parked, old):
    """Waits again after each answer without a change."""
    change, again = parked.result(), c.client()
    while change.value == old:
        change = again.wait("x", change.index, timeout=5)
    return change.value


@BOTH
@pytest.mark.parametrize(
    ("write", "value"),
    [
        (("put", "new"), "new"),
        (("delete",), None),
        (("append", "er"), "older"),
        (("cas", "old", "new"), "new"),
    ],
)
def test_a_write_wakes_at_once_and_nothing_else_does(waiting, write, value):
    c, writer, parked = waiting
    for i in range(30):  # more than the log keeps
        writer.put("y", i)
    assert not writer.cas("x", "other", "new")
    c.run(2.1)
    assert not parked.done
    began = c.now
    getattr(writer, write[0])("x", *write[1:])
    assert parked.result().value == value and c.now - began < 0.02
    assert judged(c, "no-missed-change") == "ok"


@BOTH
@pytest.mark.parametrize("fault", ["crash", "pause", "isolate"])
def test_it_leaves_a_leader_that_fails(waiting, fault):
    c, writer, parked = waiting
    old = c.leader
    getattr(c, fault)(old)
    c.wait_leader(other_than=old)
    writer.delete("x")
    began = c.now
    assert next_value(c, parked, "old") is None and c.now - began < 1


@pytest.mark.parametrize("protocol", ["raft"])
def test_a_node_that_installed_a_snapshot_does_not_trust_its_memory(waiting):
    c, writer, parked = waiting
    first, late = c.leader, c.client()
    index = late.wait("x").index
    c.isolate(first)
    c.wait_leader(other_than=first)
    writer.delete("x")
    for i in range(60):
        writer.put("y", i)
    c.heal()
    c.run(1)
    assert any(f"n{first} " in line and " restore " in line for line in c.trace.lines())
    c.transfer(first)
    assert late.wait("x", index, timeout=1).value is None
    assert next_value(c, parked, "old") is None


def test_an_index_that_the_node_has_forgotten_or_never_had_wakes():
    with q.Cluster("raft", nodes=1, disk="memory", check=False, record="none") as c:
        client = c.client()
        index = client.wait("x").index
        client.put("x", "new")
        c.load(clients=8, operations=9000, mix={"put": 1})
        assert client.wait("x", index, timeout=1).value == "new"
        assert client.wait("x", 10**9, timeout=1).value == "new"


@BOTH
@pytest.mark.parametrize("seed", range(sized(2, 100)))
def test_it_sleeps_only_if_no_write_came_after_the_index(protocol, seed):
    """Against the definition, with any index that an earlier call has returned."""
    draw = random.Random(seed)
    with q.Cluster(protocol, nodes=3, seed=seed, snapshot_threshold=10, snapshot_keep=0) as c:
        client, data, writes, marks, slept = c.client(), {}, {"a": 0, "b": 0}, [], 0
        for step in range(150):
            key, what = draw.choice("ab"), draw.random()
            if what < 0.1:
                client.put(key, data.__setitem__(key, str(step)) or str(step))
                writes[key] += 1
            elif what < 0.2:
                writes[key] += client.delete(key)
                data.pop(key, None)
            elif what < 0.23:
                c.crash(c.wait_leader(), for_="100ms")
                c.run(0.5)
            else:
                since, then = draw.choice(marks[-8:] or [(None, None)])
                try:
                    value, index = client.wait(key, since, timeout=0)
                    assert value == data.get(key)
                    marks.append((index, dict(writes)))
                except q.WaitTimeout:
                    assert then[key] == writes[key]
                    slept += 1
        assert slept > 10 and c.check()


def test_its_timeout_may_be_longer_than_that_of_the_cluster():
    with q.Cluster("raft", nodes=3, timeout=1) as c:
        client = c.client()
        index, began = client.wait("x").index, c.now
        with pytest.raises(q.WaitTimeout):
            client.wait("x", index, timeout=3)
        assert c.now - began == pytest.approx(3)
        c.crash("all")
        with pytest.raises(q.FailedError):
            client.wait("x", index, timeout=3)


@pytest.mark.parametrize("options", [{}, {"runtime": "live"}], ids=["sim", "live"])
def test_a_cancelled_wait_frees_its_client(options):
    async def main(client, writer):
        change = await client.aio.wait("x")
        task = asyncio.create_task(client.aio.wait("never", change.index))
        await asyncio.sleep(0)
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)
        task = asyncio.create_task(client.aio.wait("x", change.index))
        await writer.aio.put("x", "1")
        change = await task
        while change.value is None:
            change = await client.aio.wait("x", change.index)
        return change.value

    with PatientCluster("raft", nodes=3, **options) as c:
        assert asyncio.run(main(c.client(), c.client())) == "1"


@pytest.mark.parametrize("protocol", ["raft"])
def test_a_fork_has_the_parked_request(waiting):
    c, _, _ = waiting
    with c.fork() as fork:
        for one in (c, fork):
            one.client().put("x", "new")
            one.run(0.1)
        assert fork.hash == c.hash


@pytest.mark.parametrize(
    "options", [{"protocol": "primary-backup"}, {"protocol": "versions"}, {"shards": 2}, {"machine": "lock"}]
)
def test_what_cannot_wait_says_so(options):
    with q.Cluster(**options) as c:
        for call in (lambda: c.client().wait("x"), lambda: c.load(waiters=1)):
            with pytest.raises(q.UnsupportedError):
                call()


def test_a_run_without_waits_reports_nothing_of_them():
    with q.Cluster("raft") as c:
        c.load(operations=20)
        assert judged(c, "no-missed-change") is None


@BOTH
def test_campaigns(protocol):
    assert q.campaign(protocol, seeds=sized(10, 1000), workload={"waiters": 2}).ok


@pytest.mark.slow(but=["raft"])
@BOTH
def test_a_missed_deletion_is_caught(protocol):
    [proof] = prove(["wait-misses-delete"], protocol=protocol, seeds=10)
    assert proof.caught
