"""The order and the cost of waiting for a lock, and what an early end leaves (docs/reference/keys.md)."""

import asyncio
import inspect
import random
from contextlib import suppress
from unittest.mock import create_autospec

import pytest
import quorate as q

RETRY = 0.1
DISTANT = {"delay": "20ms", "election_timeout": "1s", "heartbeat_interval": "100ms", "client_retry": "400ms"}


@pytest.fixture(params=["raft", "multi-paxos"])
def c(request):
    with q.Cluster(request.param, nodes=3, seed=1, client_retry=RETRY) as cluster:
        cluster.wait_leader()
        yield cluster
        assert cluster.check()


def arrive(c, client, **more):
    waiting = client.start_lock("door", ttl=600, **more)
    c.run(0.02)
    return waiting


def test_a_hundred_waiters_are_served_in_order_and_cheaply(c):
    holder, clients = c.client(), [c.client() for _ in range(100)]
    random.Random(1).shuffle(clients)
    lock, before = holder.lock("door", ttl=600), holder.wait("any").index
    queue = [arrive(c, client) for client in clients]
    c.run(3)
    lock.release()
    for waiting in [*queue, holder.start_lock("door"), c.client().start_lock("window")]:
        assert waiting.result(RETRY).release()
    assert holder.wait("any").index - before <= 400


@pytest.mark.parametrize("end", ["timeout", "close", "cut", "deaf"])
def test_a_waiter_that_is_gone_delays_the_next_for_a_bounded_time(c, end):
    lock, gone = c.client().lock("door", ttl=600), c.client()
    arrive(c, gone, timeout=0.1 if end == "timeout" else None)
    waiting = arrive(c, c.client())
    if end == "close":
        gone.close()
    elif end != "timeout":
        c.loss(1, to=gone, both=end == "cut")
    c.run(0.1)
    lock.release()
    assert waiting.result(15 * RETRY if end in ("cut", "deaf") else RETRY).held


def test_a_newcomer_does_not_pass_a_slow_waiter(c):
    lock, slow = c.client().lock("door"), c.client()
    waiting = arrive(c, slow)
    c.delay("50ms", to=slow)
    lock.release()
    with pytest.raises(q.WaitTimeout):
        c.client().lock("door", timeout=0)
    assert waiting.result().held


def test_a_fork_has_the_queue(c):
    c.client().lock("door", ttl=0.2)
    late, early = c.client(), c.client()
    arrive(c, early), arrive(c, late)
    with c.fork() as fork:
        fork.run(0.2)
        assert [(lock.owner, lock.waiters) for lock in fork.client().locks()] == [(early.owner, 1)]


def test_locks_lists_the_holders_under_any_leader(c):
    first, second, reader = c.client(), c.client(), c.client()
    assert reader.locks() == []
    window, door = first.lock("window", ttl=60), second.lock("door", ttl=9).keep()
    arrive(c, first)
    held = [("door", second.owner, door.token, 9, 1), ("window", first.owner, window.token, 60, 0)]
    assert reader.locks() == held
    c.crash(c.leader, for_="1s")
    c.run(2)
    assert reader.locks() == held
    c.checkpoint()
    c.crash("all", for_="100ms")
    c.run(4)
    assert [lock.owner for lock in reader.locks()] == [second.owner, None]


@pytest.mark.parametrize("ms", range(10, 300, 40))
def test_a_timeout_at_any_moment_leaves_no_lock(ms):
    with q.Cluster("raft", nodes=3, seed=1, **DISTANT) as c:
        client = c.client()
        client.get("the leader")
        with suppress(q.WaitTimeout, q.FailedError):
            client.lock("door", ttl=600, timeout=ms / 1000).release()
        assert c.client().lock("door", timeout=0).held


@pytest.mark.parametrize("ms", range(10, 300, 40))
def test_a_cancelled_task_leaves_no_lock(ms):
    async def cancel(c, client):
        task = asyncio.create_task(client.aio.lock("door", ttl=600))
        await asyncio.sleep(0)
        c.run(ms / 1000)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task

    with q.Cluster("raft", nodes=3, seed=1, **DISTANT) as c:
        client = c.client()
        client.get("the leader")
        asyncio.run(cancel(c, client))
        assert client.lock("door", timeout=1).held


def test_a_lock_has_awaitable_forms(c):
    async def main(client):
        lock = await client.aio.lock("door", ttl=1)
        await c.aio.run(0.5)
        await lock.aio.renew()
        assert lock.left > 0.9 and await lock.aio.release() and not await lock.aio.release()
        with pytest.raises(q.WrongTypeError, match="ttl"):
            await client.aio.lock("door", ttl=None)

    asyncio.run(main(c.client()))


def test_aio_lock_is_a_coroutine_function_as_released(c):
    aio = c.client().aio
    taking = aio.lock("leader")
    assert inspect.iscoroutinefunction(aio.lock) and inspect.iscoroutine(taking)
    assert inspect.getcoroutinestate(taking) == inspect.CORO_CREATED
    assert asyncio.run(taking).held
    mock = create_autospec(type(aio), instance=True)
    asyncio.run(mock.lock("leader", ttl=3))
    mock.lock.assert_awaited_once_with("leader", ttl=3)


def test_aio_lock_can_be_entered_without_await(c):
    async def hold(ttl):
        async with c.client().aio.lock("leader", ttl) as lock:
            assert lock.held
        return lock

    assert not asyncio.run(hold(3)).held
    with pytest.raises(q.WrongTypeError):
        asyncio.run(hold([3]))
