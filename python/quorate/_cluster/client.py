"""A client: its own id, links and session. It runs one operation at a time, exactly once however often it is
resent."""

from __future__ import annotations

import struct
from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import TYPE_CHECKING, Any, TypeVar

import quorate
from quorate._bridge.ffi import NOTHING, Finalized, Seconds, bytes_at, c_text, encode_value, ffi, lib
from quorate._cluster.blocking import Change, block, start_wait, unsigned
from quorate._cluster.key_transactions import KeyTransaction, start_reads, transact
from quorate._cluster.locks import HeldLock, Lock, start_list, start_lock
from quorate._cluster.pending import Pending
from quorate._cluster.slips import ClientSlips
from quorate.errors import ClosedError, NotFoundError, QuorateError

if TYPE_CHECKING:
    from typing_extensions import Self

    from quorate._cluster.awaitables import AwaitableClient
    from quorate._cluster.cluster import Cluster

T = TypeVar("T")
Value = str | bytes | float  # a number is stored as its text


class Operations:
    """The operations that Client and Remote share.

    Each starts a request, and returns what `_finish` or `_block` makes of it. The forms under `aio` run these
    same methods, with a driver that returns a coroutine instead (awaitables.py).
    """

    def _as_client(self) -> Client:
        raise NotImplementedError

    def _finish(self, pending: Pending[T], timeout: Seconds | None) -> T:
        return pending.result(timeout)

    def _block(self, pending: Pending[T]) -> T:
        """For a request that has its time limit in the core."""
        return block(pending)

    def _submit(
        self,
        operation: str,
        convert: Callable[[Any, QuorateError | None], T],
        key: Value = b"",
        value: Value = b"",
        expected: Value | None = None,
        read: str | None = None,
        token: int | None = None,
    ) -> Pending[T]:
        parts = [
            encode_value(key),
            encode_value(value),
            encode_value(expected) if expected is not None else None,
        ]
        held = [ffi.from_buffer("uint8_t[]", part) if part is not None else ffi.NULL for part in parts]
        command = ffi.new("qrt_command *")
        command.operation = getattr(lib, f"QRT_{operation.upper()}")
        command.key, command.value, command.expected = held
        command.key_size, command.value_size, command.expected_size = (len(part or b"") for part in parts)
        client, ticket = self._as_client(), ffi.new("uint64_t *")
        if token is None:
            client.cluster._call(lib.qrt_client_read, client._open_id(), _read_mode(read), command, ticket)
        else:
            fence = unsigned("`token` is the number lock.token", token)
            client.cluster._call(lib.qrt_client_fenced, client._open_id(), fence, command, ticket)
        return Pending(client.cluster, int(ticket[0]), convert)

    def start(
        self,
        operation: str,
        key: Value = b"",
        value: Value = b"",
        expected: Value | None = None,
        *,
        read: str | None = None,
        token: int | None = None,
    ) -> Pending[Any]:
        """Sends an operation of a built-in machine without waiting. `result()` returns what the method of
        that name returns."""
        if operation not in _CONVERT:
            raise NotFoundError(f"there is no operation {operation!r}; there are {', '.join(_CONVERT)}")
        if operation in ("acquire", "release") and not value:
            value = self.owner
        return self._submit(operation, _CONVERT[operation], key, value, expected, read, token)

    @property
    def owner(self) -> str:
        """The default owner of its locks: its name. With :func:`quorate.connect` a random part follows, so
        that no other connection has it."""
        client = self._as_client()
        return client.cluster._handle.text(lib.qrt_client_owner, client._open_id())

    # --- keys ---

    def get(self, key: Value, timeout: Seconds | None = None, *, read: str | None = None) -> str | None:
        """Reads a key as text; for binary data use `get_bytes`. Returns None if the key is absent."""
        return self._finish(self._as_client()._start_get(key, read, _decoded), timeout)

    def get_bytes(
        self, key: Value, timeout: Seconds | None = None, *, read: str | None = None
    ) -> bytes | None:
        """Reads a key as bytes. Returns None if the key is absent."""
        return self._finish(self._as_client()._start_get(key, read, lambda data: data), timeout)

    def put(
        self, key: Value, value: Value, timeout: Seconds | None = None, *, token: int | None = None
    ) -> None:
        """Sets a key to a value.

        With the `token` of a :meth:`lock`, this and every other write is executed only if that lock is still
        held, and otherwise raises FencedError.
        """
        return self._finish(self._submit("put", _done, key, value, token=token), timeout)

    def delete(self, key: Value, timeout: Seconds | None = None, *, token: int | None = None) -> bool:
        """Removes a key. Returns whether it existed."""
        return self._finish(self._submit("delete", _found, key, token=token), timeout)

    def append(
        self, key: Value, value: Value, timeout: Seconds | None = None, *, token: int | None = None
    ) -> int:
        """Appends to a key's value; an absent key counts as empty. Returns the new length in bytes."""
        return self._finish(self._submit("append", _integer, key, value, token=token), timeout)

    def cas(
        self,
        key: Value,
        expected: Value | None,
        value: Value,
        timeout: Seconds | None = None,
        *,
        token: int | None = None,
    ) -> bool:
        """Compare and set: puts `value` if the key holds `expected` (None: if the key is absent). Returns
        whether it did.

        A register has the empty key: ``cas("", "1", "2")``.
        """
        return self._finish(self._submit("cas", _swapped, key, value, expected, token=token), timeout)

    def scan(
        self,
        start: Value = "",
        end: Value = "",
        limit: int | None = None,
        timeout: Seconds | None = None,
        *,
        read: str | None = None,
    ) -> list[tuple[str, str]]:
        """Returns pairs of key and value in key order, from `start` up to but not including `end`.

        An empty `end` means no upper bound. `limit` is the largest number of pairs.
        """
        limit_text = "" if limit is None else str(int(limit))
        return self._finish(self._submit("scan", _pairs, start, limit_text, end, read), timeout)

    def wait(self, key: Value, since: int | None = None, timeout: Seconds | None = None) -> Change:
        """Waits until a key is written or deleted after the log index `since`. Returns its value, and the
        index for the next call (docs/guides/locks.md). Without `since` it returns at once.

        It may return without a change, but never misses one. Raises WaitTimeout after `timeout` seconds; by
        default it has no limit.
        """
        return self._block(self.start_wait(key, since, timeout))

    def start_wait(
        self, key: Value, since: int | None = None, timeout: Seconds | None = None
    ) -> Pending[Change]:
        """Like :meth:`wait`, but returns a :class:`quorate.Pending` at once."""
        return start_wait(self._as_client(), key, since, timeout)

    def lock(self, name: Value, ttl: Seconds = 10, timeout: Seconds | None = None) -> Lock:
        """Takes a lock that expires `ttl` seconds after its last renewal (docs/guides/locks.md)::

            with client.lock("leader", ttl=10) as lock:
                client.put("plan", "a", token=lock.token)

        Waits while the lock is held, in order of arrival. Raises WaitTimeout after `timeout` seconds; by
        default it has no limit.
        """
        return self._block(self.start_lock(name, ttl, timeout))

    def start_lock(self, name: Value, ttl: Seconds = 10, timeout: Seconds | None = None) -> Pending[Lock]:
        """Like :meth:`lock`, but returns a :class:`quorate.Pending` at once."""
        return start_lock(self._as_client(), name, ttl, timeout)

    def locks(self, timeout: Seconds | None = None) -> list[HeldLock]:
        """Lists the locks that are held now, by name, with their owners."""
        return self._finish(start_list(self._as_client()), timeout)

    # --- register, counter, lock ---

    def read(self, timeout: Seconds | None = None, *, read: str | None = None) -> str | None:
        """The value of a register or counter as text; None if the register was never written."""
        return self._finish(self._submit("read", _text, read=read), timeout)

    def write(self, value: Value, timeout: Seconds | None = None) -> None:
        """Sets a register to a value."""
        return self._finish(self._submit("write", _done, b"", value), timeout)

    def acquire(self, lock: Value, owner: Value = "", timeout: Seconds | None = None) -> int | None:
        """Takes a lock for `owner` (default: the client's own). Returns its fencing token, or None if it is
        held."""
        return self._finish(self._submit("acquire", _token, lock, owner or self.owner), timeout)

    def release(self, lock: Value, owner: Value = "", timeout: Seconds | None = None) -> bool:
        """Releases a lock. Returns False if it is free or has another owner."""
        return self._finish(self._submit("release", _swapped, lock, owner or self.owner), timeout)

    # --- transactions over several keys ---

    def get_many(self, keys: Iterable[Value], timeout: Seconds | None = None) -> list[str | None]:
        """Reads keys of any shards atomically. The value of an absent key is None."""
        return self._finish(start_reads(self._as_client(), keys), timeout)

    def transact(self, work: Callable[[KeyTransaction], T], timeout: Seconds | None = None) -> T:
        """Runs ``work(t)`` in a transaction, again after each conflict, and returns its result. It is never
        committed twice: after UnknownOutcome it is not tried again."""
        return transact(self._as_client(), work, timeout)

    # --- a machine of your own ---

    def call(self, command: Value, *, read: bool | str = False, timeout: Seconds | None = None) -> bytes:
        """Sends a command through the log, or as a query with `read` (true: linearizable). Returns the
        machine's answer."""
        return self._finish(self.start_call(command, read=read), timeout)

    def start_call(self, command: Value, *, read: bool | str = False) -> Pending[bytes]:
        """Like :meth:`call`, but returns a :class:`quorate.Pending` without waiting."""
        data = encode_value(command)
        how = "linearizable" if read is True else read or None
        client, ticket = self._as_client(), ffi.new("uint64_t *")
        client.cluster._call(
            lib.qrt_client_read_raw, client._open_id(), _read_mode(how), data, len(data), ticket
        )
        return Pending(client.cluster, int(ticket[0]), _answer)


KeyValue = Operations  # its released name


class Client(Operations, ClientSlips, Finalized):
    """Sends operations to the cluster's state machine and waits for the answer, in the cluster's time.

    Keys and values are text (UTF-8) or bytes; a number is stored as its text.
    Reads take `read`, the guarantee: "linearizable" (the default),
    "leased", "follower", "stale" or "cached" (docs/guides/reads.md). Every call takes `timeout` in seconds
    (default: the cluster's option). It raises FailedError if the operation was certainly not executed, and
    UnknownOutcome if it may have been; the client is then busy until it knows. Other errors: NoLeaderError,
    TooLargeError, SessionError.

    ``client.start("put", key, value)`` sends without waiting and returns a :class:`quorate.Pending`, so that
    several clients can have operations under way at once.

    `close()`, or the end of a ``with`` block, frees the client's place. So does dropping the client.
    """

    _owner = "client"
    _closed = False

    def __init__(self, cluster: Cluster, id: int) -> None:
        self.cluster = cluster
        self.id = id
        self._finalize = NOTHING  # see `Cluster.client`

    def close(self) -> None:
        """Frees the client's place for a later client. You can call it again.

        An operation that is under way goes on, unless it waits for a key or a lock. The client neither
        releases nor renews its locks. Later calls raise ClosedError.
        """
        if not self._closed:
            with suppress(ClosedError, NotFoundError):  # its cluster was closed, or rolled back
                self.cluster._call(lib.qrt_client_close, self.id)
        self._closed, self._finalize = True, NOTHING

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _open_id(self) -> int:
        """The id for a call of the core. After `close` it may belong to another client."""
        if self._closed:
            raise ClosedError(f"the client {self.name} is closed: make another one with client()")
        return self.id

    @property
    def name(self) -> str:
        """The client's name in plans and histories, such as "c1"."""
        return f"c{self.id - int(lib.QRT_CLIENT)}"

    def _as_client(self) -> Client:
        return self

    def _start_get(self, key: Value, read: str | None, decode: Callable[[bytes | None], T]) -> Pending[T]:
        return self._submit("get", lambda result, error: decode(_bytes(result, error)), key, read=read)

    def _directive_id(self) -> str:
        return self.name

    def __repr__(self) -> str:
        return f"<Client {self.name}>"

    @property
    def aio(self) -> AwaitableClient:
        """Awaitable forms of every operation: ``await client.aio.put("k", "v")``; see :mod:`quorate.aio`."""
        from quorate._cluster.awaitables import AwaitableClient

        return AwaitableClient(self)

    # --- a connection has these two names from Cluster ---

    def add(self, delta: int = 1, timeout: Seconds | None = None) -> int:
        """Adds to a counter. Returns its new value."""
        return self._finish(self._submit("add", _integer, b"", str(int(delta))), timeout)

    def transaction(self, timeout: Seconds | None = None) -> KeyTransaction:
        """Reads and writes keys of any shards atomically (docs/guides/shards.md)::

            with client.transaction() as t:
                t["a"] = str(int(t["a"]) - 1)

        Raises Conflict if another client has changed what `t` has read; nothing is written then.
        """
        return KeyTransaction(self, timeout)


def client_class(status: dict[str, Any]) -> type[Client]:
    """The class of the clients of a cluster with this status."""
    return quorate.VersionedClient if status.get("versioned") else Client


def _read_mode(read: str | None) -> Any:
    return ffi.NULL if read is None else c_text(read)


# --- conversions of answers; see components/machine/command.h ---


def _answer(result: Any, error: QuorateError | None) -> bytes:
    if error is not None:
        raise error
    return bytes_at(result.data, result.size)


def _done(result: Any, error: QuorateError | None) -> None:
    _answer(result, error)


def _bytes(result: Any, error: QuorateError | None) -> bytes | None:
    return None if result.status == lib.QRT_ENOTFOUND else _answer(result, error)


def _text(result: Any, error: QuorateError | None) -> str | None:
    return _decoded(_bytes(result, error))


def _decoded(data: bytes | None) -> str | None:
    return None if data is None else data.decode("utf-8", "surrogateescape")


def _found(result: Any, error: QuorateError | None) -> bool:
    return _bytes(result, error) is not None


def _swapped(result: Any, error: QuorateError | None) -> bool:
    if result.status in (lib.QRT_ECAS, lib.QRT_ENOTFOUND):
        return False
    _answer(result, error)
    return True


def _integer(result: Any, error: QuorateError | None) -> int:
    return int(_answer(result, error))


def _token(result: Any, error: QuorateError | None) -> int | None:
    return None if result.status == lib.QRT_ECAS else _integer(result, error)


def _strings(result: Any, error: QuorateError | None) -> list[str]:
    data, at, texts = _answer(result, error), 0, []
    while at < len(data):
        (size,) = struct.unpack_from("<I", data, at)
        texts.append(data[at + 4 : at + 4 + size].decode("utf-8", "surrogateescape"))
        at += 4 + size
    return texts


def _pairs(result: Any, error: QuorateError | None) -> list[tuple[str, str]]:
    texts = _strings(result, error)
    return list(zip(texts[::2], texts[1::2], strict=True))


_CONVERT: dict[str, Callable[[Any, QuorateError | None], Any]] = {
    "get": _text,
    "put": _done,
    "delete": _found,
    "append": _integer,
    "cas": _swapped,
    "scan": _pairs,
    "read": _text,
    "write": _done,
    "add": _integer,
    "acquire": _token,
    "release": _swapped,
}
