"""Locks that expire (docs/guides/locks.md)."""

import asyncio
import random
from contextlib import suppress

import pytest
import quorate as q
from live_support import PatientCluster, eventually
from quorate._bridge.ffi import ffi, lib
from quorate.prove import prove
from sizes import sized

BOTH = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
ELECTION = 0.15


def judged(c, name):
    return next((p.verdict for p in c.check().properties if p.name == name), None)


@pytest.fixture
def c(protocol):
    with q.Cluster(protocol, nodes=3, seed=3, snapshot_threshold=20, snapshot_keep=2) as cluster:
        cluster.wait_leader()
        yield cluster
        assert judged(cluster, "lock-exclusion") == "ok" and cluster.check()


@BOTH
def test_it_ends_at_its_holder_before_the_next_one_has_it(c):
    first = c.client().lock("door", ttl=1)
    began, waiting = c.now, c.client().start_lock("door")
    assert 0.98 < first.left < 1
    c.run(first.left)
    assert not first.held and not waiting.done
    second = waiting.result()
    assert second.token > first.token and c.now - began < 1.03


@BOTH
def test_with_renews_it_and_hands_it_over_at_once(c):
    other = c.client()
    with c.client().lock("door", ttl=0.3) as lock:
        for timeout in (0, 3):
            with pytest.raises(q.WaitTimeout):
                other.lock("door", timeout=timeout)
        assert lock.held and other.lock("window", timeout=0).held
        waiting = other.start_lock("door")
        c.run(0.05)
        began = c.now
    assert not lock.held and waiting.result().held and c.now - began < 0.02
    assert not lock.release()


@BOTH
def test_a_holder_that_slept_beyond_its_ttl_is_fenced(c):
    sleeper, other = c.client(), c.client()
    old = sleeper.lock("door", ttl=0.5)
    sleeper.put("x", "a", token=old.token)
    assert sleeper.cas("x", "a", "b", token=old.token) and sleeper.append("x", "c", token=old.token) == 2
    c.run(0.6)
    for _ in ("while the lock is free", "and when another client has it"):
        for write in (("put", "z"), ("append", "z"), ("cas", "bc", "z"), ("delete",)):
            with pytest.raises(q.FencedError):
                getattr(sleeper, write[0])("x", *write[1:], token=old.token)
        with pytest.raises(q.FencedError):
            old.renew()
        new = other.lock("door", ttl=0.5)
    assert not old.release() and other.get("x") == "bc" and other.delete("x", token=new.token)
    assert judged(c, "lock-fencing") == "ok"


@BOTH
def test_a_new_leader_continues_the_count(c):
    first, began = c.client().lock("door", ttl=4), c.now
    c.run(2)
    c.crash(c.leader)
    assert c.client().lock("door").token > first.token and 4 < c.now - began < 4.2


@BOTH
@pytest.mark.parametrize("period", [0.25, 1.5])
def test_transfers_do_not_prolong_a_lock(c, period):
    client = c.client()
    client.put("web", "address", lock=client.lock("web", ttl=3))
    for _ in range(round(3 / period)):
        assert client.get("web")
        c.run(period)
        c.transfer(c.leader % 3 + 1)
    c.run(0.2)
    assert client.get("web") is None


@BOTH
@pytest.mark.parametrize("fault", ["crash", "pause", "isolate"])
@pytest.mark.parametrize("outage", [1, 5])
def test_only_a_living_holder_keeps_its_lock_after_an_outage(c, fault, outage):
    client, old = c.client(), c.leader
    c.client().lock("dead", ttl=2)
    with client.lock("living", ttl=2) as lock:
        c.run(0.6)
        c.crash(old)
        getattr(c, fault)(old % 3 + 1, for_=outage)
        c.run(outage)
        c.transfer(6 - old - c.wait_leader())
        c.run(2.2)
        assert lock.held and [held.name for held in client.locks()] == ["living"]


@BOTH
@pytest.mark.parametrize("fault", ["crash", "pause", "isolate"])
def test_a_kept_lock_outlasts_its_leader(c, fault):
    client = c.client()
    with client.lock("door", ttl=2) as lock:
        getattr(c, fault)(c.leader)
        for _ in range(50):
            c.run(0.1)
            assert lock.held
        client.put("x", "1", token=lock.token)


@BOTH
def test_locks_and_tokens_are_in_snapshots(c):
    client = c.client()
    ended = client.lock("window")
    lock = client.lock("door", ttl=5)
    ended.release()
    for i in range(60):
        client.put("y", i)
    c.crash("all", for_="100ms")
    c.run(1)
    client.put("x", "1", token=lock.token)
    assert client.lock("window").token > lock.token
    assert c.client().lock("door").token > lock.token and not lock.held


@pytest.mark.parametrize("protocol", ["raft"])
def test_a_fork_renews_and_expires_too(c):
    c.client().lock("kept", ttl=0.3).keep()
    c.client().lock("left", ttl=0.3)
    with c.fork() as fork:
        for one in (c, fork):
            one.client().lock("left")
            with pytest.raises(q.WaitTimeout):
                one.client().lock("kept", timeout=1)
        assert fork.hash == c.hash


@BOTH
def test_a_fenced_write_is_a_write_for_caches_and_waits(protocol):
    with q.Cluster(protocol, nodes=3, cache_lease="500ms") as c:
        writer, reader, waiter = c.client(), c.client(), c.client()
        token = writer.lock("door").token
        waiting = waiter.start_wait("x", waiter.wait("x").index)
        c.run(0.05)
        assert reader.get("x", read="cached") is None
        writer.put("x", "1", token=token)
        assert reader.get("x", read="cached") == "1" == waiting.result(0.1).value


def test_a_live_client_renews_while_its_program_does_something_else():
    """The answer to a renewal is an event, also if a stall has made the renewal too late."""

    def answers():
        trace = c.trace
        return sum(kind == lib.QRT_KIND_LOCK for kind in trace["kind"])

    with PatientCluster("raft", nodes=3, runtime="live") as c:
        lock = c.client().lock("door", ttl=0.6).keep()
        before = answers()
        assert not lock.held or eventually(lambda: answers() > before)


def test_with_asyncio():
    async def count(client):
        async with await client.aio.lock("counter") as lock:
            await client.aio.put("n", int(await client.aio.get("n") or 0) + 1, token=lock.token)

    async def main(c):
        await asyncio.gather(*(count(c.client()) for _ in range(8)))

    with q.Cluster("raft", nodes=3) as c:
        asyncio.run(main(c))
        assert c.client().get("n") == "8" and c.now < 2 and c.check()


@pytest.mark.slow
@BOTH
def test_a_scheduler_outlives_100_kills(c):
    """examples/scheduler.py in virtual time. A worker stops renewing, and still tries to write."""
    draw, ttl, workers = random.Random(1), 0.5, [c.client() for _ in range(3)]
    waiting = {worker: worker.start_lock("scheduler", ttl=ttl) for worker in workers}

    def next_leader():
        while not (done := [worker for worker in waiting if waiting[worker].done]):
            c.run(0.005)
        [worker] = done
        return worker, waiting.pop(worker).result().keep()

    worker, lock = next_leader()
    for job in range(100):
        worker.append("finished", f"{job} ", token=lock.token)
        c.run(draw.random() * ttl)
        lock.keep(False)
        if draw.random() < 0.3:
            c.crash(old := c.leader, for_="300ms")
            c.wait_leader(other_than=old)
        began, dead, stale = c.now, worker, lock
        worker, lock = next_leader()
        assert c.now - began < 1.01 * ttl + 2 * ELECTION
        with pytest.raises(q.FencedError):
            dead.append("finished", f"{job} ", token=stale.token)
        waiting[dead] = dead.start_lock("scheduler", ttl=ttl)
    assert worker.get("finished").split() == [str(job) for job in range(100)]


@pytest.mark.parametrize(
    "options", [{"protocol": "primary-backup"}, {"protocol": "versions"}, {"shards": 2}, {"machine": "lock"}]
)
def test_what_has_no_such_locks_says_so(options):
    with q.Cluster(**options) as c:
        for call in (
            lambda: c.client().lock("door"),
            lambda: c.client().start("put", "x", "1", token=1),
            lambda: c.load(ttl=1),
        ):
            with pytest.raises(q.UnsupportedError):
                call()


def test_bad_arguments_leave_the_client_free():
    with q.Cluster("raft", nodes=3) as c:
        client = c.client()
        for ttl in (0, -1, 10**7):
            with pytest.raises(ValueError):
                client.lock("door", ttl=ttl)
        with pytest.raises(ValueError):
            client.start("get", "x", token=1)
        for token in (0, 1, 2**62):
            with pytest.raises(q.FencedError):
                client.put("x", "1", token=token)
        assert client.get("x") is None


@pytest.mark.slow(but=["multi-paxos"])
@BOTH
def test_campaigns(protocol):
    assert q.campaign(protocol, seeds=sized(8, 1000), workload={"ttl": "150ms"}).ok


@pytest.mark.slow
@BOTH
def test_an_expiry_that_ignores_a_renewal_is_caught(protocol):
    [proof] = prove(["lock-expiry-ignores-renewal"], protocol=protocol, seeds=100)
    assert proof.caught


def test_a_closed_client_renews_its_lock_no_more_and_takes_no_other():
    with q.Cluster("raft") as c:
        with c.client() as first:
            lock = first.lock("leader", ttl=1).keep()
        assert not lock.held
        with pytest.raises(q.ClosedError):
            first.lock("other")
        assert c.client().lock("leader", timeout=2).token > lock.token


def test_the_timeout_of_a_result_does_not_change_the_limit_of_a_wait():
    with q.Cluster("raft") as c:
        reader, writer = c.client(), c.client()
        waiting = reader.start_wait("k", since=reader.wait("k").index)
        with pytest.raises(q.UnknownOutcome):
            waiting.result(timeout=30)
        c.run(1)
        writer.put("k", "late")
        assert waiting.result().value == "late"


def test_a_closed_client_stops_waiting_for_a_lock():
    with q.Cluster("raft", seed=1) as c:
        lock, closed = c.client().lock("x"), c.client()
        closed.start_lock("x", ttl=600)
        c.run(1)
        closed.close()
        lock.release()
        c.run(1)
        assert c.client().lock("x", timeout=0).held


@pytest.mark.parametrize("step", range(12))
def test_a_client_that_is_told_of_a_timeout_has_not_taken_the_lock(step):
    with q.Cluster("raft", seed=1, profile="wan", election_timeout=1) as c:
        late = c.client()
        late.put("a", "1", timeout=20)
        lock, asking = c.client().lock("x", ttl=600), late.start_lock("x", ttl=600, timeout=2)
        c.run(1.3 + step * 0.05)
        lock.release()
        with suppress(q.WaitTimeout):
            asking.result(10).release()
        assert c.client().lock("x", timeout=20).held


@pytest.mark.parametrize("first", ["renew", "unlock"])
def test_a_renewal_beside_the_release_does_not_bring_the_lock_back(first):
    """Threads that share a connection send the two through different clients."""
    calls = {"renew": lib.qrt_client_renew, "unlock": lib.qrt_client_unlock}
    for seed in range(8):  # in some, the second overtakes the first
        with q.Cluster("raft", seed=seed) as c:
            clients = [c.client(), c.client()]
            for client in clients:
                client.put("a", "1")
            lock = clients[0].lock("x", ttl=60)
            for client, name in zip(clients, sorted(calls, key=lambda name: name != first), strict=True):
                c._call(calls[name], client.id, lock.token, ffi.new("uint64_t *"))
            c.run(1)
            assert c.client().lock("x", timeout=0).held and not lock.held


def test_the_replay_of_a_capture_does_not_vouch_for_waits_and_locks(tmp_path):
    with q.Cluster("raft", seed=1, capture=str(tmp_path / "c")) as c:
        c.client().lock("x")
        c.client().wait("k")
    replayed = q.replay(str(tmp_path / "c"))
    unknown = {p.name for p in replayed.properties if p.verdict == "unknown"}
    assert unknown == {"no-missed-change", "lock-exclusion", "lock-fencing"} and replayed.verdict == "unknown"


@BOTH
def test_it_is_released_while_its_client_waits(c):
    client = c.client()
    with client.lock("door", ttl=100):
        again = client.start_lock("door", timeout=1)
    assert again.result().held


@BOTH
def test_an_expiry_that_met_full_disks_is_soon_repeated(c):
    c.client().lock("door", ttl=20)
    c.fill_disk("all")
    with suppress(q.OperatingError):
        c.client().put("k", "v" * 262144)
    c.run(21 - c.now)
    c.free_disk("all")
    assert c.client().lock("door", timeout=5).held


def test_with_refuses_a_lock_that_is_gone():
    async def enter(lock):
        async with lock:
            pass

    with q.Cluster("raft", seed=1) as c:
        released, expired = c.client().lock("a"), c.client().lock("b", ttl=0.1)
        released.release()
        c.run(1)
        for lock in released, expired:
            with pytest.raises(q.FencedError), lock:
                pass
            with pytest.raises(q.FencedError):
                asyncio.run(enter(lock))


def test_a_ttl_of_nothing():
    with q.Cluster("raft", seed=1) as c:
        assert c.load(ttl=0, operations=10).ok and not judged(c, "lock-exclusion")
        with pytest.raises(q.RangeError, match="at least 1 ms"):
            c.load(ttl=1e-4)
        with pytest.raises(q.WrongTypeError, match="a correct call: lock"):
            c.client().lock("door", ttl=None)
