"""Ctrl-C at any line of a constructor, or of the edges of a lock's block, leaves nothing running.

Each test keeps the exception, as a notebook does.
"""

from __future__ import annotations

import asyncio
import gc
import itertools
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from types import FrameType
from typing import Any

import pytest
import quorate as q

pytestmark = pytest.mark.slow


def interrupted(work: Callable[[], object], counts: Callable[[FrameType], bool]) -> Iterator[BaseException]:
    """Repeats the work, with Ctrl-C at each call and line that counts, until the work ends without one."""
    left = 0

    def trace(frame: FrameType, event: str, _: object) -> Any:
        nonlocal left
        if event in ("call", "line") and counts(frame) and not (left := left - 1):
            raise KeyboardInterrupt
        return trace

    for moment in itertools.count(1):
        left, before = moment, sys.gettrace()
        sys.settrace(trace)
        try:
            work()
        except KeyboardInterrupt as stop:
            kept = stop
        else:
            assert moment > 5
            return
        finally:
            sys.settrace(before)
        yield kept


def test_a_live_cluster_frees_its_directory(tmp_path: Path) -> None:
    def work() -> None:
        made = q.Cluster("raft", nodes=1, runtime="live", disk="folder", data=str(tmp_path))
        sys.settrace(None)
        made.close()

    def counts(frame: FrameType) -> bool:
        return frame.f_code.co_name in ("construct", "call", "fill", "_construct", "_adopt", "__init__")

    for _ in interrupted(work, counts):
        work()


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
@pytest.mark.parametrize("style", ["with", "async with"])
def test_a_lock_expires(style: str) -> None:
    async def hold() -> None:
        async with c.client().aio.lock("a", ttl=1):
            pass

    def work() -> None:
        if style == "with":
            with c.client().lock("a", ttl=1):
                pass
        else:
            asyncio.run(hold())

    def counts(frame: FrameType) -> bool:
        return Path(frame.f_code.co_filename).name.startswith("lock")

    with q.Cluster("raft", nodes=1) as c:
        observer = c.client()
        for _ in interrupted(work, counts):
            c.run(3)
            assert not observer.locks()
    del _
    gc.collect()  # so that no other test gets the warnings


def test_looking_at_a_lock_does_not_end_its_renewals() -> None:
    with q.Cluster("raft", nodes=1) as c, c.client().lock("a", ttl=1) as lock:
        assert lock.__exit__ is not None
        c.run(3)
        assert lock.held
