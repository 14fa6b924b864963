"""Operations that block until something happens in the store."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING, Any, NamedTuple

import quorate
from quorate._bridge.convert import whole
from quorate._bridge.ffi import NEVER, Seconds, bytes_at, encode_value, ffi, lib, to_ns
from quorate._cluster.pending import Convert, Pending
from quorate.errors import ArgumentError, QuorateError, RangeError, WrongTypeError

if TYPE_CHECKING:
    from quorate._cluster.client import Client, Value

_ITS_OWN_END = NEVER - 1  # as a deadline: the operation has its time limit in the core


class Change(NamedTuple):
    """The result of :meth:`quorate.Client.wait`.

    Attributes:
        value: The key's value, or None if the key is absent. A wait for a prefix always gives None.
        index: The index to pass as `since` to the next call of `wait`.
    """

    value: str | None
    index: int  # type: ignore[assignment]


def start[T](client: Client, convert: Convert[T], function: Any, *arguments: Any) -> Pending[T]:
    ticket = ffi.new("uint64_t *")
    client.cluster._call(function, client._open_id(), *arguments, ticket)
    return Pending(client.cluster, int(ticket[0]), convert, client)


def limit_ns(timeout: Seconds | None) -> int:
    return NEVER if timeout is None else to_ns(timeout)


def unsigned(what: str, number: int) -> int:
    if whole(what, number) < 0:
        raise RangeError(f"{what}, not {number}")
    return int(number)


def encode_prefix(call: str, prefix: Value, key: Value | None = None) -> bytes:
    """Also refuses a key beside the prefix."""
    if isinstance(prefix, bool):
        raise WrongTypeError(
            f'`prefix` is the beginning of the keys, not {prefix}: write {call}(prefix="a/")'
        )
    if key is not None:
        raise ArgumentError(f'{call} takes a key or a prefix, not both: write {call}(prefix="a/")')
    return encode_value(prefix)


def encode_key(call: str, key: Value | None) -> bytes:
    if key is None:
        raise WrongTypeError(f'{call} needs a key or a prefix: write {call}("a/1") or {call}(prefix="a/")')
    return encode_value(key)


@contextmanager
def _cancelling(pending: Pending[Any]) -> Iterator[None]:
    """Frees the client after Ctrl-C, or when its task is cancelled. Releases a lock that came too late."""
    try:
        yield
    except BaseException:
        with suppress(QuorateError):
            pending._cluster._call(lib.qrt_client_cancel, pending.ticket)
            if pending.done and isinstance(taken := pending._outcome(), quorate.Lock):
                taken._abandon()
        raise


def block[T](pending: Pending[T]) -> T:
    with _cancelling(pending):
        return pending.await_until(_ITS_OWN_END)


async def block_later[T](pending: Pending[T]) -> T:
    with _cancelling(pending):
        return await pending.aio.await_until(_ITS_OWN_END)


def _change(result: Any, error: QuorateError | None) -> Change:
    if result.status == lib.QRT_ENOTFOUND:
        return Change(None, result.index)
    if error is not None:
        raise error
    return Change(bytes_at(result.data, result.size).decode("utf-8", "surrogateescape"), result.index)


def _prefix_change(result: Any, error: QuorateError | None) -> Change:
    return Change(None, _change(result, error).index)


def start_wait(
    client: Client, key: Value | None, prefix: Value | None, since: int | None, timeout: Seconds | None
) -> Pending[Change]:
    if prefix is None:
        data, convert, function = encode_key("wait", key), _change, lib.qrt_client_wait
    else:
        data, convert, function = (
            encode_prefix("wait", prefix, key),
            _prefix_change,
            lib.qrt_client_wait_prefix,
        )
    index = 0 if since is None else unsigned("`since` is the index that the last wait returned", since)
    return start(client, convert, function, data, len(data), index, limit_ns(timeout))
