"""Lets asyncio tasks sleep until a live cluster has their answers. The core wakes them through a pipe."""

from __future__ import annotations

import asyncio
import os
from contextlib import suppress
from typing import TYPE_CHECKING
from weakref import WeakValueDictionary

import quorate
from quorate._bridge.ffi import lib
from quorate._system import system
from quorate.errors import ClosedError, ForkedError

if TYPE_CHECKING:
    from quorate._cluster.cluster import Cluster

# Seconds between two calls of the core, which merges its trace in them. A connection has few events.
MERGE, CONNECTION_MERGE = 0.1, 1.0
PIPE_BUF = 4096  # a pipe with fewer bytes was not full, so it has lost no ticket


def _wake(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)


class _Sleepers:
    """The tasks of one event loop that wait for one cluster. The last to leave closes the pipe."""

    def __init__(self, cluster: Cluster, loop: asyncio.AbstractEventLoop) -> None:
        self._handle, self._loop = cluster._handle, loop
        self._period = CONNECTION_MERGE if isinstance(cluster, quorate.Remote) else MERGE
        self._by_ticket: dict[int, list[asyncio.Future[None]]] = {}
        self._reader, self._writer = system.loop_pipe()
        loop.add_reader(self._reader, self._read)
        self._timer = loop.call_later(self._period, self._wake_one)

    def _read(self) -> None:
        data = os.read(self._reader, PIPE_BUF)
        for ticket in memoryview(data).cast("Q") if len(data) < PIPE_BUF else self._by_ticket:
            for future in self._by_ticket.get(ticket, ()):
                _wake(future)

    def _wake_one(self) -> None:
        _wake(next(iter(self._by_ticket.values()))[0])
        self._timer = self._loop.call_later(self._period, self._wake_one)

    async def sleep(self, ticket: int, seconds: float) -> bool:
        future: asyncio.Future[None] = self._loop.create_future()
        timer = self._loop.call_later(seconds, _wake, future)
        self._by_ticket.setdefault(ticket, []).append(future)
        try:
            if self._handle.more(lib.qrt_cluster_notify, ticket, self._writer):
                return False
            await future
            return True
        finally:
            timer.cancel()
            self._by_ticket[ticket].remove(future)
            if not self._by_ticket[ticket]:
                del self._by_ticket[ticket]
            if not self._by_ticket:
                self._close()

    def _close(self) -> None:
        _all.pop((id(self._handle), id(self._loop)), None)
        self._timer.cancel()
        with suppress(ForkedError):  # a child shares its parent's selector, and must not change it
            with suppress(ClosedError):
                self._handle.call(lib.qrt_cluster_notify, 0, self._writer)
            self._loop.remove_reader(self._reader)
        os.close(self._reader)
        os.close(self._writer)


_all: WeakValueDictionary[tuple[int, int], _Sleepers] = WeakValueDictionary()


async def sleep(cluster: Cluster, ticket: int, deadline_ns: int) -> bool:
    """Sleeps until the ticket may have ended, at most until the deadline. False: the caller must poll."""
    seconds = (deadline_ns - cluster._now_ns()) / 1e9
    loop = asyncio.get_running_loop()
    key = id(cluster._handle), id(loop)
    if (sleepers := _all.get(key)) is None:
        try:
            sleepers = _all[key] = _Sleepers(cluster, loop)
        except OSError:  # no file descriptor is left, or this is Windows
            return False
    return await sleepers.sleep(ticket, seconds)
