"""Ends the renewals of a lock however its ``with`` block ends.

Ctrl-C can come after ``__enter__`` has begun the renewals but before the block is entered, or before the
first line of ``__exit__``. No Python code can prevent that. But the statement fetches ``__exit__`` before it
calls ``__enter__``, and drops it when it ends. So that object ends the renewals when it is dropped, by calls
of C only.
"""

from __future__ import annotations

import weakref
from collections.abc import Callable
from functools import partial
from operator import attrgetter
from typing import Any, cast

from quorate._bridge.ffi import NOTHING, lib


class Exit(partial[Any]):
    """A bound ``__exit__``. Unlike the lock, it is in no frame, so no traceback keeps it. See `Finalized`."""

    _finalize: Callable[[], object] = NOTHING
    __del__ = property(attrgetter("_finalize"))


def guard(fetched: weakref.ref[Exit] | None, cluster: Any, ticket: int, token: int) -> None:
    """Call it before the renewals begin. `map` asks for the token only at the end, because a rollback may
    have undone the lock."""
    if fetched and (leave := fetched()):
        tokens = map(lib.qrt_lock_token, [cluster], [ticket], [token], strict=False)
        leave._finalize = partial(next, map(lib.qrt_lock_keep, [cluster], tokens, [False], strict=False))


class _Fetched:
    def __init__(self, method: Callable[..., Any]) -> None:
        self._method = method

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        if instance is None:
            return self._method
        bound = Exit(self._method, instance)
        instance._exit = weakref.ref(bound)
        return bound


def guarding[F: Callable[..., Any]](method: F) -> F:
    """For ``__exit__``: the instance's `_exit` refers weakly to the `Exit` that was fetched last."""
    return cast("F", _Fetched(method))
