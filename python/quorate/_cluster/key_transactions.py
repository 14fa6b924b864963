"""Transactions of a client over keys of several shards."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from typing import TYPE_CHECKING, Any, TypeVar

from quorate._bridge.ffi import Seconds, bytes_at, encode_value, ffi, lib
from quorate._cluster.pending import Pending
from quorate.errors import Conflict, QuorateError, WrongTypeError

if TYPE_CHECKING:
    from quorate._cluster.client import Client, Value

T = TypeVar("T")
_Step = tuple[int, bytes, bytes | None, bytes | None]  # operation, key, value, expected


class _ReadWriteSet:
    """The keys that a transaction has read, and those that it will write."""

    def __init__(self, client: Client, timeout: Seconds | None, again: bool = False) -> None:
        self._is_retry = again
        self._client = client
        self._timeout = timeout
        self._reads: dict[bytes, bytes | None] = {}
        self._writes: dict[bytes, bytes | None] = {}

    def __setitem__(self, key: Value, value: Value) -> None:
        self._writes[encode_value(key)] = encode_value(value)

    def __delitem__(self, key: Value) -> None:
        self._writes[encode_value(key)] = None

    def _is_unread(self, name: bytes) -> bool:
        return name not in self._writes and name not in self._reads

    def _value(self, name: bytes) -> str | None:
        return _text(self._writes[name] if name in self._writes else self._reads[name])

    def _commit(self) -> Pending[Any]:
        steps: list[_Step] = [(lib.QRT_GET, key, None, value) for key, value in self._reads.items()]
        steps += [
            (lib.QRT_DELETE if value is None else lib.QRT_PUT, key, value, None)
            for key, value in self._writes.items()
        ]
        return _start(self._client, steps, self._is_retry)

    def _ends_with_commit(self, error: BaseException | None) -> bool:
        """Whether the end of the block sends a commit.

        Reads are validated only at the commit, so an inconsistent set of reads may have caused `error`. In
        that case the reads are validated without the writes, and Conflict replaces the exception.
        """
        if error is None:
            return bool(self._reads or self._writes)
        self._writes.clear()
        return len(self._reads) > 1 and isinstance(error, Exception) and not isinstance(error, QuorateError)


class KeyTransaction(_ReadWriteSet):
    """A client's transaction: ``t["a"]`` reads, ``t["a"] = "1"`` writes, ``del t["a"]`` deletes.

    Nothing is written before the ``with`` block ends. Then all writes take effect atomically, if every key
    that was read still has its value. Otherwise Conflict is raised. After any other exception, nothing is
    written.
    """

    def get(self, key: Value) -> str | None:
        """Returns a key's value as a string, or None if the key is absent.

        Args:
            key: The key to read.
        """
        name = encode_value(key)
        if self._is_unread(name):
            self._reads[name] = self._client.get_bytes(name, self._timeout)
        return self._value(name)

    def __getitem__(self, key: Value) -> str:
        value = self.get(key)
        if value is None:
            raise KeyError(key)
        return value

    def __enter__(self) -> KeyTransaction:
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        if self._ends_with_commit(error):
            self._commit().result(self._timeout)


class AwaitableKeyTransaction(_ReadWriteSet):
    """The transaction of ``client.aio.transact``: like KeyTransaction, but ``await t.get("a")`` reads."""

    async def get(self, key: Value) -> str | None:
        """The value of a key as text; None if the key is absent."""
        name = encode_value(key)
        if self._is_unread(name):
            self._reads[name] = await self._client.aio.get_bytes(name, self._timeout)
        return self._value(name)

    async def __aenter__(self) -> AwaitableKeyTransaction:
        return self

    async def __aexit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        if self._ends_with_commit(error):
            await self._commit().aio.result(self._timeout)


def start_reads(client: Client, keys: Iterable[Value]) -> Pending[list[str | None]]:
    """Starts `Client.get_many` without waiting."""
    if isinstance(keys, str | bytes):
        raise WrongTypeError(f"get_many takes a list of keys: write [{keys!r}]")
    return _start(client, [(lib.QRT_READ, encode_value(key), None, None) for key in keys])


def transact(client: Client, work: Callable[[KeyTransaction], T], timeout: Seconds | None) -> T:
    """Implements `Client.transact`."""
    deadline, again = client.cluster._deadline(timeout), False
    while True:
        try:
            with KeyTransaction(client, timeout, again) as t:
                result = work(t)
            return result
        except Conflict:
            if client.cluster._now_ns() >= deadline:
                raise
            again = True


async def transact_later(
    client: Client, work: Callable[[AwaitableKeyTransaction], Awaitable[T]], timeout: Seconds | None
) -> T:
    """Implements `AwaitableClient.transact`."""
    deadline, again = client.cluster._deadline(timeout), False
    while True:
        try:
            async with AwaitableKeyTransaction(client, timeout, again) as t:
                result = await work(t)
            return result
        except Conflict:
            if client.cluster._now_ns() >= deadline:
                raise
            again = True


def _start(client: Client, steps: list[_Step], again: bool = False) -> Pending[list[str | None]]:
    array, held = ffi.new("qrt_command[]", len(steps)), []
    for command, (operation, *parts) in zip(array, steps, strict=True):
        held += [ffi.NULL if part is None else ffi.from_buffer("uint8_t[]", part) for part in parts]
        command.operation = operation
        command.key, command.value, command.expected = held[-3:]
        command.key_size, command.value_size, command.expected_size = (len(part or b"") for part in parts)
    ticket = ffi.new("uint64_t *")
    client.cluster._call(lib.qrt_client_transact, client._open_id(), array, len(steps), again, ticket)
    return Pending(client.cluster, int(ticket[0]), _values_read)


def _text(value: bytes | None) -> str | None:
    return None if value is None else value.decode("utf-8", "surrogateescape")


def _values_read(result: Any, error: QuorateError | None) -> list[str | None]:
    """Decodes the values that a transaction has read."""
    if error is not None:
        raise error
    data, at, values = bytes_at(result.data, result.size), 0, []
    while at < len(data):
        end = at + 5 + int.from_bytes(data[at + 1 : at + 5], "little")
        values.append(_text(data[at + 5 : end] if data[at] else None))
        at = end
    return values
