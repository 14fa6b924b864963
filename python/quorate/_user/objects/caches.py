"""The entries of `functools` caches that belong to a node. A stale entry is a bug, which a fork must keep.

A cache has no interface for its entries, so they are read through the garbage collector. The table of a cache
with a `maxsize` cannot be written. There the function is called for the copy, and the results are compared.
"""

from __future__ import annotations

import functools
import gc
from contextvars import ContextVar
from typing import Any, NamedTuple

from quorate._bridge.ffi import warn
from quorate._user.objects.canonical import Form
from quorate._user.objects.state import CACHE
from quorate._user.sharing.shared_code import Shared

# During a fork or a rollback: the names of the caches that have lost an entry. Other copies keep no entries.
_lost: ContextVar[set[str] | None] = ContextVar("lost", default=None)


class Entry(NamedTuple):
    """`key` has the arguments; then `KEYWORDS` with names and values; then the types, if they count."""

    cache: Any
    key: Any
    result: Any


def _table(cache: Any) -> dict[Any, Any]:
    return [one for one in gc.get_referents(cache) if type(one) is dict and one is not vars(cache)][-1]


def _find_keywords_mark() -> object:
    (cache := functools.cache(lambda name: name))(name=0)
    return next(iter(_table(cache)))[0]


KEYWORDS = _find_keywords_mark()


def entries_of(cache: Any) -> list[Entry]:
    """The least recently used one is first."""
    table = _table(cache).copy()
    if not table or cache.cache_info().maxsize is None:
        return [Entry(cache, *pair) for pair in table.items()]
    link = type(next(iter(table.values())))
    held = [one for one in gc.get_referents(cache) if one is not link and one is not CACHE]
    return [Entry(cache, *held[2 * i : 2 * i + 2]) for i in range(len(table))]


def _counts_by_identity(kind: Any) -> bool:
    return kind.__hash__ is object.__hash__


def entries_of_objects(shared: Shared) -> list[Entry]:
    """Those in the caches of classes and modules whose first argument counts by identity, as `self` does."""
    entries = [
        one for cache in shared.caches for one in entries_of(cache) if type(one.key) is tuple and one.key
    ]
    by_identity = [one for one in entries if _counts_by_identity(type(one.key[0]))]
    return [one for one in by_identity if shared.is_own(type(one.key[0]).__module__)]


def name_of(cache: Any) -> str:
    """That of its function."""
    return getattr(cache, "__name__", "a function")


def _call(cache: Any, key: Any) -> Any:
    items = list(key) if type(key) is tuple else [key]
    typed = cache.cache_parameters()["typed"]
    mark = next((at for at, one in enumerate(items) if one is KEYWORDS), None)
    if mark is None:
        return cache(*items[: len(items) // 2 if typed else None])
    named = items[mark + 1 :]
    if typed:
        del named[(len(named) - mark) // 3 * 2 :]
    return cache(*items[:mark], **dict(zip(named[::2], named[1::2], strict=True)))


def put(entry: Entry, shared: Shared) -> bool:
    """Whether the cache has this result afterwards."""
    if entry.cache.cache_info().maxsize is None:
        _table(entry.cache).setdefault(entry.key, entry.result)
        return True
    try:
        return Form(shared=shared).of(_call(entry.cache, entry.key)) == Form(shared=shared).of(entry.result)
    except Exception:  # a user's function may raise anything
        return False


def are_kept() -> bool:
    """Whether this is within `Keeping`."""
    return _lost.get() is not None


def note_lost(entries: list[Entry]) -> None:
    """Within `Keeping`: a copy lacks these."""
    names = _lost.get()
    assert names is not None
    names.update(name_of(one.cache) for one in entries)


class Keeping:
    """The nodes that are copied in this block keep their entries. Warns of those that they cannot keep."""

    def __enter__(self) -> None:
        self._names: set[str] = set()
        self._token = _lost.set(self._names)

    def __exit__(self, *_: object) -> None:
        _lost.reset(self._token)
        for name in sorted(self._names):
            warn(
                f"the copy of a node lacks an entry in the cache of {name}, which a new call does not "
                "reproduce, so it may act differently; use functools.cache without a maxsize, or a dict"
            )
