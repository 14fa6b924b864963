"""Threads and tasks that wait for a live cluster sleep until their answer, their deadline or its end."""

from __future__ import annotations

import asyncio
import os
import sys
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import get_native_id
from typing import Any

import pytest
import quorate as q
from live_support import PATIENCE, PatientCluster, eventually
from quorate._cluster import sleepers


@pytest.fixture
def c(monkeypatch: pytest.MonkeyPatch) -> Iterator[q.Cluster]:
    monkeypatch.setattr(sleepers, "MERGE", 10 * PATIENCE)  # or its timer would hide a lost wake-up
    with PatientCluster(nodes=1, runtime="live") as made:
        made.client().put("first", "1")
        yield made


@pytest.fixture
def polls(monkeypatch: pytest.MonkeyPatch) -> Counter[int]:
    """How often Python has asked the core for each ticket."""
    counts: Counter[int] = Counter()
    poll = q.Pending._poll

    def counted(pending: q.Pending[Any], *arguments: Any) -> bool:
        counts[pending.ticket] += 1
        return poll(pending, *arguments)

    monkeypatch.setattr(q.Pending, "_poll", counted)
    return counts


def waits(c: q.Cluster, count: int) -> list[q.Pending[Any]]:
    index = c.client().wait("k").index
    return [c.client().start_wait("k", index) for _ in range(count)]


def sleeps(thread: int) -> int:
    status = Path(f"/proc/self/task/{thread}/status").read_text(encoding="utf-8")
    return int(status.split("voluntary_ctxt_switches:")[1].split()[0])


def test_one_idle_thread_wakes_to_merge_the_trace(c: q.Cluster) -> None:
    """When its wait ends, the next thread takes over."""

    def awake() -> list[str]:
        before = {key: sleeps(thread) for key, thread in threads.items()}
        c.run(0.05)
        return [key for key, thread in threads.items() if sleeps(thread) > before[key]]

    def wait(key: str) -> str | None:
        threads[key] = get_native_id()
        return c.client().wait(key, index).value

    threads: dict[str, int] = {}
    index = c.client().wait("a").index
    with ThreadPoolExecutor(3) as pool, c:
        values = {key: pool.submit(wait, key) for key in "abc"}
        assert eventually(lambda: len(threads) == 3)
        while threads:
            seen: list[list[str]] = []
            assert eventually(lambda seen=seen: seen.append(awake()) or len(seen[-1]) == 1)
            [key] = seen[-1]
            c.client().put(key, "new")
            assert values[key].result(PATIENCE) == "new"
            del threads[key]


@pytest.mark.skipif(sys.platform == "win32", reason="a task polls there")
def test_tasks_of_two_loops_wake_only_for_their_answers(c: q.Cluster, polls: Counter[int]) -> None:
    async def values(pendings: list[q.Pending[Any]]) -> list[str]:
        return [change.value for change in await asyncio.gather(*pendings)]

    pendings = waits(c, 6)
    with ThreadPoolExecutor(2) as pool, c:
        loops = [pool.submit(asyncio.run, values(half)) for half in (pendings[:3], pendings[3:])]
        assert eventually(lambda: all(polls[one.ticket] for one in pendings))
        for _ in range(20):
            c.client().put("other", "1")
        c.run(0.05)
        c.client().put("k", "new")
        assert [loop.result(PATIENCE / 2) for loop in loops] == [["new"] * 3] * 2
    assert max(polls[one.ticket] for one in pendings) <= 3  # the election's notice may come late


def test_a_task_wakes_at_its_deadline_and_at_the_end(c: q.Cluster) -> None:
    async def main() -> None:
        [pending] = waits(c, 1)
        descriptors = len(os.listdir("/proc/self/fd"))
        with pytest.raises(q.UnknownOutcome):
            await pending.aio.result(0.01)
        with pytest.raises(asyncio.TimeoutError):
            await asyncio.wait_for(pending, 0.01)
        assert len(os.listdir("/proc/self/fd")) <= descriptors
        asyncio.get_running_loop().call_later(0.01, c.close)
        with pytest.raises(q.ClosedError):
            await asyncio.wait_for(pending, PATIENCE / 2)

    asyncio.run(main())


@pytest.mark.linux("it sets the size of a pipe")
def test_a_full_pipe_loses_no_answer(c: q.Cluster) -> None:
    import fcntl

    async def main() -> None:
        pendings = waits(c, 600)
        tasks = asyncio.gather(*pendings, return_exceptions=True)
        await asyncio.sleep(0)
        [asleep] = sleepers._all.values()
        fcntl.fcntl(asleep._reader, fcntl.F_SETPIPE_SZ, 4096)
        for pending in pendings:
            pending._client.close()
        assert eventually(lambda: all(pending.done for pending in pendings))
        assert len(await asyncio.wait_for(tasks, PATIENCE / 2)) == 600

    asyncio.run(main())
