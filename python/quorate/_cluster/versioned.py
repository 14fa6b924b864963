"""The client of a versioned store, whose keys may have several values (docs/protocols/versions.md)."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any, TypeAlias

from quorate._bridge.ffi import Seconds, encode
from quorate._cluster.client import Client, T, Value, _strings
from quorate._cluster.pending import Pending
from quorate._results.display import Result
from quorate.errors import Conflict, QuorateError

Merge: TypeAlias = Callable[[Sequence[str]], str]


@dataclass(frozen=True)
class Siblings(Result):
    """The values of a key in a versioned store.

    `values` were written concurrently; the latest comes first. An absent key has no values. A write with this
    `context` replaces them all.
    """

    values: tuple[str, ...]
    context: str

    @property
    def value(self) -> str | None:
        """The only value; None if the key is absent. Raises Conflict if there are several."""
        if len(self.values) > 1:
            raise Conflict(
                f"the key has {len(self.values)} concurrent values: use `values`, or set the option `merge`"
            )
        return self.values[0] if self.values else None


class VersionedClient(Client):
    """The client of a versioned store, which ``cluster.client()`` returns.

    Its operations take the `context` of an earlier answer for the same key, and return :class:`Siblings`. A
    write that is resent may be stored twice.
    """

    def get(  # type: ignore[override]
        self, key: Value, timeout: Seconds | None = None, *, context: str = "", read: str | None = None
    ) -> Siblings:
        """Reads a key. With `context`, the answer is not older than that context.

        If the cluster has a `merge` function, it combines several values into one. If that function raises an
        error, this call raises it, and the siblings stay.
        """
        found: Siblings = self.start("get", key, context=context, read=read).result(timeout)
        merge = self.cluster._merge
        return replace(found, values=(merge(found.values),)) if merge and len(found.values) > 1 else found

    def put(  # type: ignore[override]
        self, key: Value, value: Value, timeout: Seconds | None = None, *, context: str = ""
    ) -> Siblings:
        """Replaces the values that `context` has seen; all others become siblings of this one."""
        return self._submit("put", _siblings, key, value, context).result(timeout)

    def delete(  # type: ignore[override]
        self, key: Value, timeout: Seconds | None = None, *, context: str | None = None
    ) -> Siblings:
        """Removes the values that `context` has seen. Without a context, it reads the key first."""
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
        """Sends "get", "put" or "delete" without waiting. It neither merges nor reads first."""
        if operation in ("get", "put", "delete"):
            return self._submit(operation, _siblings, key, value, context, read, token)
        # The cluster refuses it, and says why.
        return super().start(operation, key, value, expected, read=read, token=token)

    def _start_get(self, key: Value, read: str | None, decode: Callable[[bytes | None], T]) -> Pending[T]:
        def only(result: Any, error: QuorateError | None) -> T:
            value = _siblings(result, error).value
            return decode(None if value is None else encode(value))

        return self._submit("get", only, key, read=read)


def _siblings(result: Any, error: QuorateError | None) -> Siblings:
    context, *values = _strings(result, error)
    return Siblings(tuple(values), context)
