"""Every call that waits can be awaited, without holding up the event loop, and cancelled."""

import asyncio
import inspect
import statistics
import sys
import time
from pathlib import Path

import pytest
import quorate as q
from live_processes import children
from live_support import PATIENCE
from plain_nodes import Quiet
from quorate._bridge.ffi import ffi, lib
from quorate._cluster import event_loop
from quorate._cluster.awaitables import AwaitableClient, AwaitableCluster
from sizes import sized

WAITING = {
    "run", "run_until", "step", "wait_leader", "propose", "propose_many", "elect", "transfer", "checkpoint",
    "add", "promote", "remove", "load",
    "transaction", "check", "close",
}  # fmt: skip
OPERATIONS = {
    "get", "get_bytes", "put", "delete", "append", "cas", "scan", "read", "write", "add", "acquire",
    "release", "call", "get_many", "transact", "wait", "lock", "locks",
}  # fmt: skip
LIVE = {"runtime": "live", "timeout": "1000s"}


def awaited(coroutine):
    """The answer of a coroutine, unless it hangs."""
    return asyncio.run(asyncio.wait_for(coroutine, 5 * PATIENCE))


def sleeps() -> int:
    """How often this thread has slept. Only Linux counts that."""
    if sys.platform != "linux":
        return 0
    import resource

    return resource.getrusage(resource.RUSAGE_THREAD).ru_nvcsw


async def others_go_on(task):
    """This task gets a hundred turns while that one waits, and the thread seldom sleeps between them."""
    counts = []
    for _ in range(100):
        before = sleeps()
        await asyncio.sleep(0)
        counts.append(sleeps() - before)
    assert not task.done() and statistics.median(counts) == 0


@pytest.mark.parametrize(
    ("face", "blocking", "names"),
    [(AwaitableCluster, q.Cluster, WAITING), (AwaitableClient, q.Client, OPERATIONS)],
)
def test_every_waiting_call_has_an_awaitable_form(face, blocking, names):
    """The same names, and the same parameters in the same order, with the same defaults."""
    assert {name for name in dir(face) if not name.startswith("_")} == names
    for name in names:
        ours = inspect.signature(getattr(face, name)).parameters
        theirs = inspect.signature(getattr(blocking, name)).parameters
        shape = [(p.name, p.kind, p.default) for p in theirs.values() if p.name != "wait"]
        assert [(p.name, p.kind, p.default) for p in ours.values()] == shape, name
    for name in ("campaign", "replay", "shrink", "bench", "twice"):
        assert list(inspect.signature(getattr(q.aio, name)).parameters) == list(
            inspect.signature(getattr(q, name)).parameters
        )


def test_a_simulated_run_is_the_same_awaited():
    """Slices do not change a run: awaited, it has the hash that the blocking calls give."""

    def blocking():
        with q.Cluster("raft", nodes=5, seed=7) as c:
            c.crash(c.wait_leader())
            c.wait_leader()
            c.propose_many(["x", "y"])
            c.load(clients=4, operations=500)
            c.run(2)
            return c.check().hash

    async def other():
        async with q.Cluster("raft", nodes=5, seed=7) as c:
            c.crash(await c.aio.wait_leader())
            await c.aio.wait_leader()
            await c.aio.propose_many(["x", "y"])
            await c.aio.load(clients=4, operations=500)
            await c.aio.run(2)
            return (await c.aio.check()).hash

    assert awaited(other()) == blocking()


def test_tasks_that_share_a_simulated_cluster_repeat():
    """Real time decides nothing: three tasks on one cluster give the same hash, whatever the machine does."""

    async def write(client, count):
        for i in range(count):
            await client.aio.append("k", str(i))

    async def work(delay):
        async with q.Cluster("raft", nodes=5, seed=3) as c:
            running = asyncio.create_task(c.aio.run(3))
            await c.aio.wait_leader()
            writers = [asyncio.create_task(write(c.client(), 30)) for _ in range(3)]
            for _ in range(5):
                time.sleep(delay)  # the machine is busy
                await c.aio.run_until(lambda c: True)
                await c.aio.propose("x")
            await asyncio.gather(running, *writers)
            return c.hash

    assert awaited(work(0)) == awaited(work(0.01))


@pytest.mark.slow
def test_the_loop_is_not_held_up(monkeypatch):
    """A simulated cluster under load, a check, a campaign and a live cluster do not hold up the event
    loop. bench/speed/waits.py measures the longest turn.
    """

    def events(c):
        count = ffi.new("uint64_t *")
        c._call(lib.qrt_cluster_hash, ffi.NULL, count)
        return count[0]

    async def simulate(c):
        c.load(clients=8, operations=0, wait=False)
        await c.aio.run(10)
        await c.aio.run_until(lambda c: c.now > 20, 100)
        for i in range(sized(500, 2000)):
            await c.aio.propose(str(i))

    async def work():
        async with q.aio.cluster("raft", nodes=5, record="none") as c:
            task = asyncio.create_task(simulate(c))
            while not task.done():
                before = events(c)
                await asyncio.sleep(0)
                assert events(c) - before < 2 * event_loop.MANY
            await task

        task = asyncio.create_task(q.aio.campaign("raft", seeds=10**8))
        await others_go_on(task)
        task.cancel()
        await asyncio.wait([task])

        async with q.aio.cluster("raft", **LIVE) as c:
            c.pause("all")
            puts = asyncio.gather(c.aio.wait_leader(), *(c.client().aio.put(f"k{i}", "v") for i in range(20)))
            await others_go_on(puts)
            c.resume("all")
            await puts
            await c.aio.load(clients=8, operations=2000, timeout=PATIENCE)
            task = asyncio.create_task(c.aio.check())
            await asyncio.sleep(0)
            assert not task.done()
            assert (await task).verdict == "ok"

    monkeypatch.setattr(event_loop, "BRIEF_NS", 1)  # each turn of a check does one piece of its work
    awaited(work())


def test_errors_are_the_same():
    """An awaited call raises what the blocking one raises, in the same words."""

    async def work():
        async with q.Cluster("raft", nodes=3, seed=1) as c:
            c.crash(1)
            c.crash(2)
            with pytest.raises(q.NoLeaderError, match="1 of 3 nodes are up"):
                await c.aio.propose("x", timeout=0.5)
            with pytest.raises(q.NoLeaderError):
                await c.aio.wait_leader(timeout=0.5)
            with pytest.raises(q.WaitTimeout):
                await c.aio.run_until("commit >= 10", timeout=0.5)
            with pytest.raises(q.WaitTimeout):
                await c.aio.run_until(lambda c: False, timeout=0.5)
            with pytest.raises(q.RangeError):
                await c.aio.load(operations=0)
        with pytest.raises(q.ClosedError):
            await c.aio.run(1)

    awaited(work())


@pytest.mark.slow
@pytest.mark.parametrize("options", [{"timeout": "1000s"}, LIVE], ids=["sim", "live"])
def test_cancelling_stops_the_wait_alone(options):
    """A cancelled wait leaves the cluster usable, and the proposal's result can still be fetched."""

    async def work():
        async with q.aio.cluster("raft", nodes=3, **options) as c:
            await c.aio.wait_leader()
            for condition in (None, lambda c: False, "commit >= 1000000"):
                wait = c.aio.run_until(condition, 1e9) if condition else c.aio.run(1e9)
                task = asyncio.create_task(wait)
                await asyncio.sleep(0.02)
                task.cancel()
                with pytest.raises(asyncio.CancelledError):
                    await asyncio.wait_for(task, PATIENCE)  # instead of 1e9 s
            for n in (1, 2):
                c.crash(n)
            pending = c.propose_later("x")
            with pytest.raises(asyncio.TimeoutError):
                await asyncio.wait_for(pending.aio.result(1e9), 0.05)
            c.restart("all")
            assert (await pending).index
            assert (await c.aio.check()).verdict == "ok"

    awaited(work())


def test_a_cancelled_campaign_ends_its_threads():
    """A cancelled campaign ends its threads, and so does a cluster that is cancelled while it is being
    made.
    """

    async def work():
        task = asyncio.create_task(q.aio.campaign("raft", seeds=10**6))
        await asyncio.sleep(0.1)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        opening = asyncio.create_task(q.aio.cluster("raft", **LIVE)._make())
        await asyncio.sleep(0)
        opening.cancel()
        with pytest.raises(asyncio.CancelledError):
            await opening

    awaited(work())


@pytest.mark.slow
@pytest.mark.parametrize("transport", ["inproc", "tcp"])
def test_a_close_that_is_waited_for_twice(transport):
    """Two tasks close a cluster, one is cancelled, and the block ends. It is closed once, and a waiting task
    gets ClosedError.
    """

    async def work():
        async with q.aio.cluster("raft", nodes=3, transport=transport, **LIVE) as c:
            running = asyncio.create_task(c.aio.run(1e6))
            await c.aio.wait_leader()
            cancelled = asyncio.create_task(c.aio.close())
            other = asyncio.create_task(c.aio.close())
            await asyncio.sleep(0)
            cancelled.cancel()
            with pytest.raises(asyncio.CancelledError):
                await cancelled
            await other
        with pytest.raises(q.ClosedError):
            await running
        await c.aio.close()

    awaited(work())


def test_several_tasks_wait_for_one_cluster():
    """A check among them comes to its end although another task runs the cluster."""

    async def work():
        async with q.aio.cluster("raft", nodes=3, **LIVE) as c:
            running = asyncio.create_task(c.aio.run(1e6))
            client = c.client().aio
            assert await client.append("k", "v") == 1
            await asyncio.gather(c.aio.propose("x"), client.get("k"), c.aio.wait_leader())
            assert (await c.aio.check()).verdict == "ok"
            running.cancel()
        async with q.Cluster("2pc", nodes=3) as c:
            running = asyncio.create_task(c.aio.run(1e6))
            assert await c.aio.transaction({1: "a", 2: "b"})
            running.cancel()
        async with q.Cluster("bully", nodes=3) as c:
            assert (await c.aio.elect()).leader

    awaited(work())


@pytest.mark.slow
def test_what_is_not_a_cluster():
    """Calls without a cluster can be awaited too: comparisons, grades, histories, replays."""

    async def work():
        both = await q.aio.compare(["raft", "paxos"], operations=50)
        assert set(both) == {"raft", "paxos"}
        async with q.Cluster("raft") as c:
            await c.aio.load(operations=100)
            assert (await c.history().aio.check("kv")).verdict == "ok"
        found = await q.aio.campaign("raft", seeds=4, events=1000, bug="vote-before-sync")
        async with await q.aio.replay(found.violations[0].run) as again:
            assert again.hash == found.violations[0].run["hash"]
        assert await q.aio.shrink(found.violations[0].run) == q.shrink(found.violations[0].run)
        grade = await q.aio.grade(Quiet, seeds=2, events=500)
        assert grade.seeds == 2

    awaited(work())


@pytest.mark.slow(but=["awaited-shrink", "awaited-grade"])
@pytest.mark.parametrize("name", ["replay", "shrink", "grade"])
@pytest.mark.parametrize("module", [q, q.aio], ids=["plain", "awaited"])
def test_both_forms_take_a_specification(module, name):
    """A claim that is given as a keyword is judged, and a misspelt keyword is refused."""

    class Idle(q.Node):
        judged_by = ""

    def never(nodes):
        return False

    def call(**claims):
        if name == "grade":
            given, claims = Idle, {"seeds": 1, "events": 100, **claims}
        else:
            given = q.campaign(Idle, 1, events=100, invariants=[never]).violations[0].run
            claims["protocol"] = Idle
        if name == "shrink":
            claims["seconds"] = "1ms"  # any run will do
        result = getattr(module, name)(given, **claims)
        return result if module is q else awaited(result)

    assert name in module.__all__
    result = call(invariants=[never])
    if name == "grade":
        assert [row.held for row in result.properties if row.name == "never"] == [False]
    elif name == "shrink":
        assert result["shrunk"]["kept"] == "never"
    else:
        assert result.check().verdicts["never"] == "violated"
    with pytest.raises(q.UsageError, match="invariantz"):
        call(invariantz=1)


def test_a_soak(tmp_path: Path) -> None:
    """Other tasks go on while a soak is awaited. A cancelled soak leaves no process."""

    async def work() -> None:
        task = asyncio.create_task(q.aio.soak(3, nodes=3, clients=2, capture=str(tmp_path / "run")))
        turns = 0
        while not task.done():
            await asyncio.sleep(0.01)
            turns += 1
        done = await task
        assert done.ok and done.kills == 4 and done.replay is not None, str(done)
        assert turns > 20
        before = children()
        task = asyncio.create_task(q.aio.soak(1000, nodes=3, clients=2))
        while len(children()) < 3:
            await asyncio.sleep(0.01)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        while children() - before:  # a cluster that is still being made is closed once it is there
            await asyncio.sleep(0.01)

    awaited(work())
