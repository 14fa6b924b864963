"""Locks that expire. The core counts their time and renews them."""

from __future__ import annotations

import weakref
from contextlib import suppress
from io import BytesIO
from typing import TYPE_CHECKING, Any, NamedTuple

from quorate._bridge.ffi import Seconds, bytes_at, checked_wait, encode_value, ffi, lib, to_ns
from quorate._cluster.blocking import limit_ns, start
from quorate._cluster.lock_exit import Exit, guard, guarding
from quorate._cluster.pending import Pending
from quorate.errors import BusyError, ClosedError, ForkedError, OperatingError, QuorateError

if TYPE_CHECKING:
    from quorate._cluster.client import Client, Value

_EXPIRES_ANYWAY = (OperatingError, BusyError, ClosedError, ForkedError)


class HeldLock(NamedTuple):
    """One lock in the result of :meth:`quorate.Client.locks`.

    Attributes:
        name: The name of the lock.
        owner: The `owner` name of the client that holds the lock, or None if the leader does not know it.
        token: The holder's fencing token.
        ttl: The lock's time to live, in seconds.
        waiters: The number of clients that are waiting for the lock.
    """

    name: str
    owner: str | None
    token: int
    ttl: float
    waiters: int


class Lock:
    """A lock that :meth:`quorate.Client.lock` has taken (docs/guides/locks.md).

    A `with` or ``async with`` block renews the lock, and releases it at the end. A lock that is not renewed
    expires after its time to live.

    Attributes:
        name: The name of the lock.
        token: The fencing token, an integer that is greater than all earlier tokens.
    """

    _exit: weakref.ref[Exit] | None = None

    def __init__(self, client: Client, name: Value, token: int, _ticket: int = 0) -> None:
        self._client, self._ticket = client, _ticket
        self.name = name
        self.token = token

    def _token(self) -> int:
        return int(lib.qrt_lock_token(self._client.cluster._pointer, self._ticket, self.token))

    @property
    def left(self) -> float:
        """The time for which the lock is certainly still held, in seconds, or 0 if it may be lost.

        The client computes this time without contacting a node.
        """
        left = ffi.new("int64_t *")
        self._client.cluster._call(lib.qrt_lock_left, self._token(), left)
        return int(left[0]) / 1e9

    @property
    def held(self) -> bool:
        """Whether the lock is certainly held now. After an outage it may become true again, if no other
        client has had the lock in between."""
        return self.left > 0

    def keep(self, renewed: bool = True) -> Lock:
        """Turns the automatic renewal of the lock on or off, and returns the lock.

        Args:
            renewed: Whether the client renews the lock in the background from now on.
        """
        self._client.cluster._call(lib.qrt_lock_keep, self._token(), bool(renewed))
        return self

    def renew(self, timeout: Seconds | None = None) -> None:
        """Renews the lock, so that its time to live starts again.

        Args:
            timeout: The longest time to wait, in seconds. None uses the cluster's option `timeout`.

        Raises:
            FencedError: The lock has expired or was released.
        """
        self._start_renew(timeout).result(timeout)

    def _start_renew(self, timeout: Seconds | None = None) -> Pending[None]:
        checked_wait(timeout)
        return start(self._client, _renewed, lib.qrt_client_renew, self._token())

    def release(self, timeout: Seconds | None = None) -> bool:
        """Releases the lock. Returns False if the lock had already expired or been released.

        Args:
            timeout: The longest time to wait, in seconds. None uses the cluster's option `timeout`.
        """
        return self._start_release(timeout).result(timeout)

    def _start_release(self, timeout: Seconds | None = None) -> Pending[bool]:
        checked_wait(timeout)
        return start(self._client, _released, lib.qrt_client_unlock, self._token())

    def _abandon(self) -> None:
        """Releases it without waiting. Another client sends that, so that the lock's own is free at once."""
        with self._client.cluster.client() as deputy:
            Lock(deputy, self.name, self.token)._start_release()

    @property
    def aio(self) -> AwaitableLock:
        """Provides ``await lock.aio.renew()`` and ``await lock.aio.release()``."""
        return AwaitableLock(self)

    def _keep_for_block(self) -> Lock:
        guard(self._exit, self._client.cluster._pointer, self._ticket, self.token)
        return self.keep()

    def __enter__(self) -> Lock:
        if not self.held:
            self.renew()
        return self._keep_for_block()

    @guarding
    def __exit__(self, *_: object) -> None:
        with suppress(*_EXPIRES_ANYWAY):
            self.release()

    async def __aenter__(self) -> Lock:
        if not self.held:
            await self._start_renew()
        return self._keep_for_block()

    @guarding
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
        await self._lock._start_renew(timeout).aio.result(timeout)

    async def release(self, timeout: Seconds | None = None) -> bool:
        """Like :meth:`quorate.Lock.release`."""
        return await self._lock._start_release(timeout).aio.result(timeout)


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
        return Lock(client, name, int(bytes_at(result.data, result.size)), ticket)

    data = encode_value(name)
    sent = start(client, taken, lib.qrt_client_lock, data, len(data), to_ns(ttl), limit_ns(timeout))
    ticket = sent.ticket
    return sent


def _listed(result: Any, error: QuorateError | None) -> list[HeldLock]:
    if error is not None:
        raise error
    data, found = BytesIO(bytes_at(result.data, result.size)), []

    def number(size: int, signed: bool = False) -> int:
        return int.from_bytes(data.read(size), "little", signed=signed)

    def text() -> str:
        return data.read(number(4)).decode("utf-8", "surrogateescape")

    while data.tell() < result.size:
        name, owner = text(), text()
        token, ttl_ns, waiters = number(8), number(8, signed=True), number(4)  # see qrt_client_locks
        found.append(HeldLock(name, owner or None, token, ttl_ns / 1e9, waiters))
    return found


def start_list(client: Client) -> Pending[list[HeldLock]]:
    return start(client, _listed, lib.qrt_client_locks)
