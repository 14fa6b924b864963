"""The entries of `functools` caches that belong to a node. A stale entry is a bug, which a fork must keep.

A cache has no interface for its entries, so they are read through the garbage collector. A cache with a
`maxsize` also has a linked list, which cannot be written. So another cache gives it an entry: `_move`.
"""

from __future__ import annotations

import functools
import gc
import threading
from collections import deque
from contextlib import suppress
from contextvars import ContextVar
from typing import Any, NamedTuple

from quorate._bridge.ffi import advise
from quorate._user.calls.interpreter import silenced
from quorate._user.objects.canonical import Form
from quorate._user.objects.contents import can_change, contents
from quorate._user.objects.shared_code import Shared
from quorate._user.objects.state import CACHE

# During a fork or a rollback: the names of the caches that have lost an entry. Other copies keep no entries.
_lost: ContextVar[set[str] | None] = ContextVar("lost", default=None)
_UNFINISHED: list[Any] = []  # caches that must not be freed: after Ctrl-C, a moved entry points into them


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


def _call(cache: Any, key: Any, *, uncached: bool = False) -> Any:
    function = cache.__wrapped__ if uncached else cache
    items = list(key) if type(key) is tuple else [key]
    typed = cache.cache_parameters()["typed"]
    mark = next((at for at, one in enumerate(items) if one is KEYWORDS), None)
    if mark is None:
        return function(*items[: len(items) // 2 if typed else None])
    named = items[mark + 1 :]
    if typed:
        del named[(len(named) - mark) // 3 * 2 :]
    return function(*items[:mark], **dict(zip(named[::2], named[1::2], strict=True)))


def _changeable(caches: list[Any]) -> list[Entry]:
    return [one for cache in caches for one in entries_of(cache) if can_change(one.result)]


def _is_as_new(entry: Entry) -> bool:
    """Whether a new call returns an equal result. It is not made with arguments that it could change."""
    arguments = entry.key if type(entry.key) is tuple else ()
    with suppress(Exception), silenced():  # a user's function may raise anything
        if not any(map(can_change, arguments)):
            return contents(_call(entry.cache, entry.key, uncached=True))[0] == contents(entry.result)[0]
    return False


class Results:
    """The results in caches that a node could change, such as dicts. To add an entry changes nothing."""

    def __init__(self, caches: list[Any]) -> None:
        self._known = {id(one.result): (one, contents(one.result)[0]) for one in _changeable(caches)}

    def are_unchanged(self, cache: Any) -> bool:
        """A node may have changed a new result at once, so the function is called again for each of those."""
        for entry in _changeable([cache]):
            marks = contents(entry.result)[0]
            if id(entry.result) not in self._known and _is_as_new(entry):
                self._known[id(entry.result)] = entry, marks
            if self._known.get(id(entry.result), (entry, None))[1] != marks:
                return False
        return True


def _move(key: Any, source: Any, target: Any) -> None:
    """A hit takes the entry out of whichever list has it, and appends it to the list of the called cache."""
    hits = target.cache_info().hits
    _UNFINISHED.append(source)
    _table(target)[key] = _table(source).pop(key)
    _call(target, key)
    if target.cache_info().hits > hits:
        _UNFINISHED.remove(source)


def _spare(entry: Entry) -> Any:
    """An empty cache whose function returns the entry's result."""
    return functools.lru_cache(1, entry.cache.cache_parameters()["typed"])(lambda *_, **__: entry.result)


def _is_only_thread() -> bool:
    others = set(threading.enumerate()) - {threading.current_thread()}
    return all(one.name == "quorate-watchdog" for one in others)


def _put(entry: Entry, oldest: deque[Entry], originals: set[int], shared: Shared) -> bool:
    """Whether the copy will get this result. The cache does not drop the keys whose ids are `originals`."""
    cache, info = entry.cache, entry.cache.cache_info()
    if info.maxsize is None or entry.key in _table(cache):
        _table(cache).setdefault(entry.key, entry.result)
        return True
    if info.currsize >= info.maxsize:
        dropped = oldest.popleft() if oldest and id(oldest[0].key) not in originals else None
        if dropped is None or not _is_only_thread():  # another thread could free the entry while it moves
            with silenced():
                result = _call(cache, entry.key, uncached=dropped is None)
            return Form(shared=shared).of(result) == Form(shared=shared).of(entry.result)
        _move(dropped.key, cache, _spare(entry))
    _call(spare := _spare(entry), entry.key)
    _move(next(iter(_table(spare))), spare, cache)
    return True


def put(copies: list[Entry], originals: list[Entry], shared: Shared) -> None:
    """Within `Keeping`. The user's function is called only if its cache is full."""
    keys = {id(one.key) for one in originals}
    oldest = {cache: deque(entries_of(cache)) for cache in {one.cache for one in copies}}
    for entry in copies:
        with suppress(Exception):  # a user's function may raise anything
            if _put(entry, oldest[entry.cache], keys, shared):
                continue
        note_lost([entry])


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
            advise(
                f"the copy of a node lacks an entry in the cache of {name}, which a new call does not "
                "reproduce, so it may act differently; raise its maxsize, or use a dict"
            )
