"""A class's `durable` attributes. The core saves and compares them; this file reads and restores them."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from quorate import plain
from quorate._bridge.ffi import hint, warn
from quorate._user.protocols.figure import Figure
from quorate._user.protocols.node import Node
from quorate.errors import WrongTypeError


def durable_of(kind: type[Node], words: Collection[str]) -> list[str] | None:
    """The names that the class declares, or None if it uses `durable` for something else, or not at all.

    `words` are the names in its code.
    """
    names = getattr(kind, "durable", None)
    if not isinstance(names, tuple | list) or not all(type(n) is str and n.isidentifier() for n in names):
        if issubclass(kind, Figure):
            raise WrongTypeError(
                f'durable of {kind.__name__} is a list of names, such as ["term"], not {names!r:.80}'
            )
        return None
    unknown = [name for name in names if name not in words and not hasattr(kind, name)]
    if not issubclass(kind, Figure):
        if len(unknown) == len(names) and any(word in words for word in ("durable", "persist", "decide")):
            return None  # they are no attributes, and the class does not rely on them
        if "persist" in words:
            if "durable" not in words:
                title = kind.__name__
                warn(f"{title} calls persist(), so Quorate does not save its `durable`; use one of the two")
            return None
    for name in unknown:
        meant = hint(name, sorted(words)) or "; assign it in __init__, or leave it out"
        why = f"durable of {kind.__name__} has {name!r}, which no method uses{meant}"
        if issubclass(kind, Figure):
            raise WrongTypeError(why)
        warn(why)
    return list(names)


def read(node: Node, wanted: bytes) -> bytes:
    """These attributes, as `qrt_reply_wanted` asks for them. bindings/python/steps.c does the usual read."""
    values = [plain.encode(getattr(node, name, None), f"self.{name}") for name in wanted.decode().split()]
    return plain.encode([plain.decode(value) for value in values])


def restore(node: Node, stored: dict[str, Any]) -> None:
    """Sets the attributes that have changed since the constructor. A Counter or the like keeps its class."""
    for name, value in stored.items():
        first = getattr(node, name, None)
        if type(value) is dict and isinstance(first, dict) and name in vars(node):
            first.clear()
            first.update(value)
        elif value is not None or first is not None:
            setattr(node, name, value)
