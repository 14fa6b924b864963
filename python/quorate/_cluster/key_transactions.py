"""Transactions of a client over several keys. The core keeps the state of each attempt.

A transaction that is used again after its block begins a new attempt, which includes the reads in between.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Coroutine, Iterable
from functools import partial
from typing import TYPE_CHECKING, Any, NoReturn

from quorate._bridge.ffi import NOTHING, Finalized, Handle, Seconds, bytes_at, encode_value, ffi, lib
from quorate._cluster.pending import Answered, Pending
from quorate.errors import ClosedError, Conflict, QuorateError, WrongTypeError

if TYPE_CHECKING:
    from typing import Self

    from quorate._cluster.client import Client, Value

_Step = tuple[int, bytes, bytes | None, bytes | None]  # operation, key, value, expected
_CONTENDED = "Each attempt until the timeout met a conflict: raise `timeout`, or let all writers take a lock"
_CHANGED = "a key that was read between two blocks has changed, so nothing is written: run the block again"
_DROPPED = "a transaction was never committed, so nothing was written: use `with client.transaction() as t`"


class _Attempt(Finalized):
    """Owns a qrt_attempt."""

    def __init__(
        self, client: Client, timeout: Seconds | None, again: bool = False, _handle: Handle | None = None
    ) -> None:
        self._finalize = NOTHING
        self._client = client
        self._timeout = timeout
        if _handle is None:
            _handle = Handle("attempt", lib.qrt_attempt_free)
            _handle.fill(client.cluster._call, lib.qrt_client_begin, client.cluster._deadline(timeout), again)
        self._handle = _handle
        self._blocks = 0  # the open `with` blocks; only the outermost one commits
        self._ended = self._failed = False
        self._read_after_end: dict[bytes, bytes | None] = {}
        self._carried: dict[bytes, bytes | None] = {}  # from before this block, which must read them again

    def __setitem__(self, key: Value, value: Value) -> None:
        self._add((lib.QRT_PUT, encode_value(key), encode_value(value), None))

    def __delitem__(self, key: Value) -> None:
        self._add((lib.QRT_DELETE, encode_value(key), None, None))

    def __repr__(self) -> str:
        return f"<{type(self).__name__}, {'ended' if self._ended else 'open'}>"

    def _enter(self) -> None:
        """A later block begins afresh, except for the reads since the last one, on which its writes may
        depend."""
        if self._ended:
            reads = self._read_after_end
            _Attempt.__init__(self, self._client, self._timeout)
            for name, value in reads.items():
                self._learn(name, value)
            self._carried = reads
        self._blocks += 1

    def _add(self, step: _Step) -> None:
        if self._ended and step[0] != lib.QRT_GET:
            raise ClosedError("nothing was written, because this transaction has ended: begin a new one")
        array, _held = _commands([step])
        self._handle.call(lib.qrt_attempt_add, array)
        if not self._blocks and step[0] != lib.QRT_GET:
            import warnings

            self._finalize = partial(warnings.warn, _DROPPED)

    def _look_up(self, name: bytes) -> tuple[bool, str | None]:
        """Whether the attempt knows the key, and its value. After a failed block, the store has the value."""
        if self._failed:
            _Attempt.__init__(self, self._client, self._timeout)
            self._ended = True
        known, present = ffi.new("bool *"), ffi.new("bool *")
        value, size = ffi.new("const uint8_t **"), ffi.new("size_t *")
        with self._handle.held():
            self._handle.call(lib.qrt_attempt_get, name, len(name), known, present, value, size)
            found = bytes_at(value[0], size[0]) if present[0] else None
        if self._ended and known[0]:
            self._read_after_end[name] = found
        return known[0] and name not in self._carried, _text(found)

    def _learn(self, name: bytes, value: bytes | None) -> str | None:
        if self._carried.get(name, value) != value:
            raise Conflict(_CHANGED)
        self._carried.pop(name, None)
        self._add((lib.QRT_GET, name, None, value))
        return self._look_up(name)[1]

    def _commit(self, error: BaseException | None = None) -> Pending[Any] | None:
        """Ends the block. An interrupt or an error of the library does not come from the values read."""
        self._ended, self._failed, self._finalize = True, True, NOTHING
        self._carried = {}
        if isinstance(error, QuorateError) or not isinstance(error, Exception | None):
            return None
        cluster, client, ticket = self._client.cluster, self._client._open_id(), ffi.new("uint64_t *")
        cluster._call(lib.qrt_client_commit, client, self._handle.pointer, error is not None, ticket)
        return Pending(cluster, int(ticket[0]), _values_read) if ticket[0] else None

    def _retry(self, conflict: Conflict) -> tuple[Self, int]:
        """The next attempt, and the pause before it in ns. Raises the conflict if the time is over."""
        following, pause = Handle("attempt", lib.qrt_attempt_free), ffi.new("int64_t *")
        retry = partial(self._client.cluster._call, lib.qrt_client_retry, self._handle.pointer)
        if not following.fill(lambda place: retry(place, pause)).pointer:
            conflict.args = (f"{conflict}. {_CONTENDED}",)
            raise conflict
        return type(self)(self._client, self._timeout, True, following), pause[0]


class KeyTransaction(_Attempt):
    """A client's transaction: ``t["a"]`` reads, ``t["a"] = "1"`` writes, ``del t["a"]`` deletes.

    Nothing is written before the ``with`` block ends. Then all writes take effect atomically, if every key
    that was read still has its value. Otherwise Conflict is raised. After any other exception, nothing is
    written. A ``with t:`` inside that block, or inside `transact`, neither commits nor aborts.
    """

    def get(self, key: Value) -> str | None:
        """Returns a key's value as a string, or None if the key is absent.

        Args:
            key: The key to read.
        """
        name = encode_value(key)
        known, value = self._look_up(name)
        return value if known else self._learn(name, self._client.get_bytes(name, self._timeout))

    def __getitem__(self, key: Value) -> str:
        value = self.get(key)
        if value is None:
            raise KeyError(key)
        return value

    def __contains__(self, key: Value) -> bool:
        return self.get(key) is not None

    def __iter__(self) -> NoReturn:
        raise WrongTypeError("a transaction cannot list the keys of the store: read each key by its name")

    def __enter__(self) -> KeyTransaction:
        self._enter()
        return self

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        self._blocks -= 1
        if self._blocks:
            return
        if commit := self._commit(error):
            commit.result(self._timeout)
        self._failed = error is not None


class AwaitableKeyTransaction(_Attempt):
    """The transaction of ``client.aio.transact``: like KeyTransaction, but ``await t.get("a")`` reads."""

    async def get(self, key: Value) -> str | None:
        """The value of a key as text; None if the key is absent."""
        name = encode_value(key)
        known, value = self._look_up(name)
        return value if known else self._learn(name, await self._client.aio.get_bytes(name, self._timeout))

    async def __aenter__(self) -> AwaitableKeyTransaction:
        self._enter()
        return self

    async def __aexit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        self._blocks -= 1
        if self._blocks:
            return
        if commit := self._commit(error):
            await commit.aio.result(self._timeout)
        self._failed = error is not None


def start_reads(client: Client, keys: Iterable[Value]) -> Pending[list[str | None]]:
    """Starts `Client.get_many` without waiting."""
    if isinstance(keys, str | bytes):
        raise WrongTypeError(f"get_many takes a list of keys: write [{keys!r}]")
    array, _held = _commands([(lib.QRT_READ, encode_value(key), None, None) for key in keys])
    number, ticket = client._open_id(), ffi.new("uint64_t *")
    if not len(array):
        return Answered(client.cluster, [])
    client.cluster._call(lib.qrt_client_transact, number, array, len(array), False, ticket)
    return Pending(client.cluster, int(ticket[0]), _values_read)


def transact[T](client: Client, work: Callable[[KeyTransaction], T], timeout: Seconds | None) -> T:
    """Implements `Client.transact`."""
    t = KeyTransaction(client, timeout)
    while True:
        try:
            with t:
                result = work(t)
                if isinstance(result, Coroutine):
                    result.close()
                    raise WrongTypeError("transact cannot run an async function: await aio.transact(work)")
                return result
        except Conflict as conflict:
            t, pause = t._retry(conflict)
        if pause:
            client.cluster._run(client.cluster._now_ns() + pause)


async def transact_later[T](
    client: Client, work: Callable[[AwaitableKeyTransaction], Awaitable[T]], timeout: Seconds | None
) -> T:
    """Implements `AwaitableClient.transact`."""
    from quorate._cluster.event_loop import Turns

    t = AwaitableKeyTransaction(client, timeout)
    while True:
        try:
            async with t:
                return await work(t)
        except Conflict as conflict:
            t, pause = t._retry(conflict)
        if pause:
            await Turns(client.cluster).pause(pause)


def _commands(steps: list[_Step]) -> tuple[Any, list[Any]]:
    """An array of qrt_command, and the buffers that must live while it is used."""
    array, held = ffi.new("qrt_command[]", len(steps)), []
    for command, (operation, *parts) in zip(array, steps, strict=True):
        held += [ffi.NULL if part is None else ffi.from_buffer("uint8_t[]", part) for part in parts]
        command.operation = operation
        command.key, command.value, command.expected = held[-3:]
        command.key_size, command.value_size, command.expected_size = (len(part or b"") for part in parts)
    return array, held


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
