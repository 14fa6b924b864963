"""Named tuples and frozen dataclasses with slots are saved by position. A live node adds the names of their
fields, so that newer code may reorder them.

A renamed field that keeps its position keeps its value.
"""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Mapping, Sequence
from typing import Any

from quorate._user.objects.state import Parts, blank


def is_generated(kind: Any) -> bool:
    """Whether it is a dataclass whose hooks for pickle, if it has any, are not the user's."""
    hooks = (getattr(kind, name, None) for name in ("__getstate__", "__setstate__", "__reduce__"))
    homes = {getattr(hook, "__module__", "dataclasses") for hook in hooks}
    return dataclasses.is_dataclass(kind) and homes == {"dataclasses"}


@functools.lru_cache(maxsize=512)
def _names(kind: Any) -> str:
    if issubclass(kind, tuple):
        return " ".join(getattr(kind, "_fields", ()))
    return " ".join(field.name for field in dataclasses.fields(kind)) if is_generated(kind) else ""


def with_names(kind: Any, parts: Parts) -> Parts:
    if not (names := _names(kind)):
        return parts
    if parts.make is blank:
        return parts._replace(state=(*parts.state, names)) if issubclass(kind, tuple) else parts
    by_position = type(parts.state[0]) is list
    return parts._replace(state=(*parts.state[:3], names, *parts.state[4:])) if by_position else parts


def _matched(kind: Any, names: str, items: Sequence[Any], defaults: Mapping[str, Any]) -> dict[str, Any]:
    """A new name in the place of one that is gone is that field, renamed."""
    old, new = names.split(), _names(kind).split()
    renamed = {name: one for name, was, one in zip(new, old, items, strict=False) if was not in new}
    known = {**defaults, **renamed, **dict(zip(old, items, strict=False))}
    return {name: known[name] for name in new if name in known}


def tuple_items(kind: Any, names: str, items: tuple[Any, ...]) -> tuple[Any, ...]:
    """Only the last fields may lack a value: migrate() can still read such a tuple."""
    if _names(kind) in (names, ""):
        return items
    found = _matched(kind, names, items, kind._field_defaults)
    if tuple(found) != kind._fields[: len(found)]:
        raise ValueError(f"{kind.__name__} had the fields {names}; add new fields at its end")
    return tuple(found.values())


def fill(made: Any, names: str, items: list[Any]) -> None:
    fields = dataclasses.fields(made)
    defaults = {field.name: field.default for field in fields if field.default is not dataclasses.MISSING}
    for name, one in _matched(type(made), names, items, defaults).items():
        object.__setattr__(made, name, one)
