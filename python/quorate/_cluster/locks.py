"""Locks that expire. The core counts their time and renews them."""

from __future__ import annotations

import struct
from contextlib import suppress
from io import BytesIO
from typing import TYPE_CHECKING, Any, NamedTuple

from quorate._bridge.ffi import Seconds, bytes_at, encode_value, ffi, lib, to_ns
from quorate._cluster.blocking import limit_ns, start
from quorate._cluster.pending import Pending
from quorate.errors import BusyError, ClosedError, ForkedError, OperatingError, QuorateError

if TYPE_CHECKING:
    from quorate._cluster.client import Client, Value

_EXPIRES_ANYWAY = (OperatingError, BusyError, ClosedError, ForkedError)
_NUMBERS = struct.Struct("<QqI")  # of a listed lock; see qrt_client_locks


class HeldLock(NamedTuple):
    """An entry of :meth:`quorate.Client.locks`. `owner` is the `owner` of the client or connection that holds
    the lock, or None if the leader does not know it. `ttl` is in seconds. `waiters` counts its queue."""

    name: str
    owner: str | None
    token: int
    ttl: float
    waiters: int


class Lock:
    """A lock that :meth:`quorate.Client.lock` has taken (docs/guides/locks.md). It has its `name`, and a
    `token` that is greater than all earlier ones.

    ``with`` and ``async with`` renew it, and release it at the end. Otherwise it expires after its ttl.
    """

    def __init__(self, client: Client, name: Value, token: int) -> None:
        self._client = client
        self.name = name
        self.token = token

    @property
    def left(self) -> float:
        """For how many seconds the lock is certainly still held; 0 if it may be lost. This asks no node."""
        left = ffi.new("int64_t *")
        self._client.cluster._call(lib.qrt_lock_left, self.token, left)
        return int(left[0]) / 1e9

    @property
    def held(self) -> bool:
        """Whether the lock is certainly held now. After an outage it may become true again, if no other
        client has had the lock in between."""
        return self.left > 0

    def keep(self, renewed: bool = True) -> Lock:
        """Has its client renew the lock from now on, whatever your code does meanwhile; with False, no
        longer. Returns the lock."""
        self._client.cluster._call(lib.qrt_lock_keep, self.token, bool(renewed))
        return self

    def renew(self, timeout: Seconds | None = None) -> None:
        """Begins the ttl again. Raises FencedError if the lock has expired or was released."""
        self._start_renew().result(timeout)

    def _start_renew(self) -> Pending[None]:
        return start(self._client, _renewed, lib.qrt_client_renew, self.token)

    def release(self, timeout: Seconds | None = None) -> bool:
        """Frees the lock for other clients. Returns False if it had expired or was released."""
        return self._start_release().result(timeout)

    def _start_release(self) -> Pending[bool]:
        return start(self._client, _released, lib.qrt_client_unlock, self.token)

    def _abandon(self) -> None:
        """Releases it without waiting. Another client sends that, so that the lock's own is free at once."""
        with self._client.cluster.client() as deputy:
            Lock(deputy, self.name, self.token)._start_release()

    @property
    def aio(self) -> AwaitableLock:
        """The awaitable forms: ``await lock.aio.renew()`` and ``await lock.aio.release()``."""
        return AwaitableLock(self)

    def __enter__(self) -> Lock:
        if not self.held:
            self.renew()
        return self.keep()

    def __exit__(self, *_: object) -> None:
        with suppress(*_EXPIRES_ANYWAY):
            self.release()

    async def __aenter__(self) -> Lock:
        if not self.held:
            await self._start_renew()
        return self.keep()

    async def __aexit__(self, *_: object) -> None:
        with suppress(*_EXPIRES_ANYWAY):
            await self._start_release()

    def __repr__(self) -> str:
        return f"<Lock {self.name!r}, token {self.token}>"


class AwaitableLock:
    """The awaitable forms of the methods of a Lock; see :mod:`quorate.aio`."""

    def __init__(self, lock: Lock) -> None:
        self._lock = lock

    async def renew(self, timeout: Seconds | None = None) -> None:
        """Like :meth:`quorate.Lock.renew`."""
        await self._lock._start_renew().aio.result(timeout)

    async def release(self, timeout: Seconds | None = None) -> bool:
        """Like :meth:`quorate.Lock.release`."""
        return await self._lock._start_release().aio.result(timeout)


def _renewed(_: Any, error: QuorateError | None) -> None:
    if error is not None:
        raise error


def _released(result: Any, error: QuorateError | None) -> bool:
    if error is not None and result.status != lib.QRT_ENOTFOUND:
        raise error
    return error is None


def start_lock(client: Client, name: Value, ttl: Seconds, timeout: Seconds | None) -> Pending[Lock]:
    def taken(result: Any, error: QuorateError | None) -> Lock:
        if error is not None:
            raise error
        return Lock(client, name, int(bytes_at(result.data, result.size)))

    data = encode_value(name)
    return start(client, taken, lib.qrt_client_lock, data, len(data), to_ns(ttl), limit_ns(timeout))


def _listed(result: Any, error: QuorateError | None) -> list[HeldLock]:
    if error is not None:
        raise error
    data, found = BytesIO(bytes_at(result.data, result.size)), []

    def text() -> str:
        return data.read(int.from_bytes(data.read(4), "little")).decode("utf-8", "surrogateescape")

    while data.tell() < result.size:
        name, owner = text(), text()
        token, ttl_ns, waiters = _NUMBERS.unpack(data.read(_NUMBERS.size))
        found.append(HeldLock(name, owner or None, token, ttl_ns / 1e9, waiters))
    return found


def start_list(client: Client) -> Pending[list[HeldLock]]:
    return start(client, _listed, lib.qrt_client_locks)
