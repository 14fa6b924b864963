"""The client of a versioned store, whose keys may have several values (docs/protocols/versions.md)."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

from quorate._bridge.ffi import Seconds, checked_wait, encode
from quorate._cluster.client import Client, T, Value, _strings
from quorate._cluster.pending import Pending
from quorate._results.display import Result
from quorate.errors import Conflict, QuorateError

if TYPE_CHECKING:
    from quorate._cluster.awaitables import AwaitableVersionedClient

type Merge = Callable[[Sequence[str]], str]


@dataclass(frozen=True)
class Siblings(Result):
    """The concurrent values of one key in a versioned store.

    Attributes:
        values: The values that were written concurrently, with the latest first. An absent key has no values.
        context: The causal context of these values. A write that passes this context replaces all of them.
    """

    values: tuple[str, ...]
    context: str

    @property
    def value(self) -> str | None:
        """The key's value, or None if the key is absent. Raises Conflict if the key has several values."""
        if len(self.values) > 1:
            raise Conflict(
                f"the key has {len(self.values)} concurrent values: use `values`, or set the option `merge`"
            )
        return self.values[0] if self.values else None


class VersionedClient(Client):
    """The client that ``cluster.client()`` returns for the protocol "versions", a versioned store.

    Its operations take the causal `context` of an earlier answer for the same key, and return
    :class:`~quorate.Siblings`. A write that is resent may be stored twice. The other methods are inherited
    from :class:`~quorate.Client`.
    """

    def get(  # type: ignore[override]
        self, key: Value, timeout: Seconds | None = None, *, context: str = "", read: str | None = None
    ) -> Siblings:
        """Reads all concurrent values of a key.

        If the cluster has a `merge` function, that function combines the values into one. An exception in the
        function is raised by this call, and leaves the stored values unchanged.

        Args:
            key: The key to read.
            timeout: The longest time to wait, in seconds. None uses the cluster's option `timeout`.
            context: The context of an earlier answer. The new answer is at least as recent as that answer.
            read: Leave this out. The store has no read modes; for monotonic reads, pass `context`.
        """
        checked_wait(timeout)
        return self._merged(self.start("get", key, context=context, read=read).result(timeout))

    def _merged(self, found: Siblings) -> Siblings:
        merge = self.cluster._merge
        return replace(found, values=(merge(found.values),)) if merge and len(found.values) > 1 else found

    def put(  # type: ignore[override]
        self, key: Value, value: Value, timeout: Seconds | None = None, *, context: str = ""
    ) -> Siblings:
        """Writes a value that replaces the values which an earlier operation on the key returned.

        Args:
            key: The key to write.
            value: The new value.
            timeout: The longest time to wait, in seconds. None uses the cluster's option `timeout`.
            context: The context of the earlier answer. Values that the context does not cover are kept as
                siblings of the new value.
        """
        return self._finish(checked_wait(timeout), self._submit("put", _siblings, key, value, context))

    def delete(  # type: ignore[override]
        self, key: Value, timeout: Seconds | None = None, *, context: str | None = None
    ) -> Siblings:
        """Removes from a key the values that an earlier operation on that key returned.

        Args:
            key: The key whose values are removed.
            timeout: The longest time to wait, in seconds. None uses the cluster's option `timeout`.
            context: The context of the earlier answer. None reads the key first, and removes the values that
                it finds.
        """
        checked_wait(timeout)
        if context is None:
            context = self.start("get", key).result(timeout).context
        return self._submit("delete", _siblings, key, b"", context).result(timeout)

    def start(
        self,
        operation: str,
        key: Value = b"",
        value: Value = b"",
        expected: Value | None = None,
        *,
        read: str | None = None,
        token: int | None = None,
        context: str | None = None,
    ) -> Pending[Any]:
        """Sends an operation without waiting for the answer.

        Unlike :meth:`get`, this call does not apply the cluster's `merge` function to concurrent values.
        Unlike :meth:`delete`, it does not read the key first to obtain a missing `context`.

        Args:
            operation: "get", "put" or "delete".
            key: The key on which the operation acts.
            value: The value that a "put" writes.
            expected: Leave this out. It belongs to compare-and-set, and is ignored by "get", "put" and
                "delete".
            read: Leave this out. The store has no read modes.
            token: A fencing token, as for :meth:`quorate.Client.start`.
            context: The context of an earlier answer for the same key.
        """
        if operation in ("get", "put", "delete"):
            return self._submit(operation, _siblings, key, value, context, read, token)
        # The cluster refuses it, and says why.
        return super().start(operation, key, value, expected, read=read, token=token)

    @property
    def aio(self) -> AwaitableVersionedClient:
        """Makes every operation awaitable, as in ``await client.aio.put("k", "v")`` (:mod:`quorate.aio`)."""
        from quorate._cluster.awaitables import AwaitableVersionedClient

        return AwaitableVersionedClient(self)

    def _start_get(self, key: Value, read: str | None, decode: Callable[[bytes | None], T]) -> Pending[T]:
        def only(result: Any, error: QuorateError | None) -> T:
            value = _siblings(result, error).value
            return decode(None if value is None else encode(value))

        return self._submit("get", only, key, read=read)


def _siblings(result: Any, error: QuorateError | None) -> Siblings:
    context, *values = _strings(result, error)
    return Siblings(tuple(values), context)
