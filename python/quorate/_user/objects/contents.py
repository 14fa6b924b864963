"""What can be seen in data that nodes share, so that a change shows. Such data need not be fit for state."""

from __future__ import annotations

import enum
import functools
import gc
import io
import sys
from collections.abc import Callable, Iterable
from contextlib import suppress
from contextvars import ContextVar
from pathlib import Path
from typing import Any

from quorate._user.objects.state import (
    CACHE,
    CONTAINERS,
    HOLDERS,
    SCALARS,
    NotStateError,
    attributes,
    blank,
    parts_of,
    public_name,
)


def is_bookkeeping(name: str) -> bool:
    """Python and enum keep caches under such names."""
    return name == "_abc_impl" or (name.startswith("_") and name.endswith("_"))


@functools.cache
def is_installed(file: str) -> bool:
    """Whether the file of a top-level module or package is in a folder that an installer has written."""
    folder = Path(file).parent.parent if Path(file).stem == "__init__" else Path(file).parent
    return folder.name.endswith("-packages") or any(folder.glob("*.dist-info"))


def can_change(result: Any) -> bool:
    """Whether a result in a cache can carry news from one node to another."""
    try:
        return hash(result) == object.__hash__(result) and bool(attributes(result)) and not callable(result)
    except TypeError:
        return True


@functools.lru_cache(maxsize=512)
def _cached_properties(kind: type) -> dict[str, bool]:
    """For each name: whether a library has defined it."""
    return {
        name: bool(file := getattr(sys.modules.get(base.__module__.partition(".")[0]), "__file__", ""))
        and is_installed(file)
        for base in reversed(kind.__mro__)
        for name, one in vars(base).items()
        if isinstance(one, functools.cached_property)
    }


def _drop_cached(kind: Any, named: dict[str, Any]) -> None:
    """Removes the results of cached properties that carry no news. A library's objects there are views."""
    for name, of_library in _cached_properties(kind).items():
        if (of_library and type(named.get(name)) not in CONTAINERS) or not can_change(named.get(name)):
            named.pop(name, None)


def _inside(value: Any) -> Iterable[Any]:
    """What can be seen in shared data, even if it cannot be state."""
    kind = type(value)
    if kind in CONTAINERS:
        items = [*value, *value.values()] if kind is dict else value
        return sorted(items, key=repr) if kind in (set, frozenset) else items
    if issubclass(kind, enum.Enum):
        _drop_cached(kind, named := attributes(value))
        return [kind, value.value, *(one for name, one in named.items() if not is_bookkeeping(name))]
    if kind is CACHE:
        held = [one for one in gc.get_referents(value) if one is not vars(value)]
        table = [{}, *(one for one in held if type(one) is dict)][-1]
        return [
            value.__wrapped__,
            *(v for v in (*held, *table.values()) if v is not table and can_change(v)),
        ]
    if public_name(value) is not None:
        return []
    with suppress(NotStateError):
        if isinstance(parts := parts_of(value), str):
            return []
        if _cached_properties(kind):  # type: ignore[arg-type]
            for named in parts.state[:1] if parts.make is blank else parts.state[4:]:
                _drop_cached(kind, named)
        return [kind, *parts.args, parts.state]
    if hasattr(kind, "hexdigest"):  # a running hash
        return [value.digest()]
    if isinstance(value, ContextVar | io.IOBase):
        return [value.get(None)] if isinstance(value, ContextVar) else []
    frame = getattr(value, "gi_frame", None)
    locked = value.locked() if kind.__module__ == "_thread" and hasattr(value, "locked") else None
    seen = [frame.f_lineno, dict(frame.f_locals)] if frame else gc.get_referents(value)
    return [id(value), locked, dict(getattr(value, "__dict__", {})), *seen]


def contents(value: Any, closed: Callable[[Any], bool] | None = None) -> tuple[list[Any], list[Any]]:
    """A list that changes when data does, and all objects in the data. Code and what is `closed` count by
    their identity."""
    marks: list[Any] = []
    numbers: dict[int, int] = {}
    met = [value]
    for one in met:
        kind = type(one)
        if kind in SCALARS or issubclass(kind, HOLDERS) or (closed and closed(one)):
            marks.append(repr(one) if kind in SCALARS else id(one))
            continue
        try:
            inside = list(_inside(one))
        except Exception:  # it refuses to be looked at
            inside = [id(one)]
        kinds = [*map(type, inside)]
        for at, part in () if SCALARS.issuperset(kinds) else enumerate(inside):
            if kinds[at] not in SCALARS:
                inside[at] = numbers.setdefault(id(part), len(met))
                met += [part] * (inside[at] == len(met))
        marks += kind, (inside, kinds)
    return marks, met
