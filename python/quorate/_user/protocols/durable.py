"""A class's `durable` attributes. The core saves them, and bindings/python/shadow.c finds their changes. This
file checks their names, words the errors, and restores them.
"""

from __future__ import annotations

from typing import Any

from quorate import plain
from quorate._bridge.ffi import hint, shadows_encode, shadows_new
from quorate._user.objects.state import attributes
from quorate._user.protocols.node import Node
from quorate.errors import WrongTypeError

# By a node's number: its shadows, and the attributes that its constructor has set to a subclass of dict.
watched: dict[int, tuple[object, dict[str, type]]] = {}


def durable_of(kind: type[Node]) -> list[str] | None:
    """The names that the class declares, or None."""
    names = getattr(kind, "durable", None)
    if names is None:
        return None
    if not isinstance(names, tuple | list) or not all(type(n) is str and n.isidentifier() for n in names):
        raise WrongTypeError(
            f'durable of {kind.__name__} names the attributes that survive a crash, as in ["term"], and '
            f"cannot be {names!r:.80}; rename anything else"
        )
    return list(names)


def refusal(node: Node, names: list[str] | None) -> str:
    """Why these attributes of a new node would not survive, or ""."""
    kind, own = type(node), attributes(node)
    if "durable" in own:
        return f"{kind.__name__} sets self.durable, which is reserved: declare it in the class, or rename it"
    for name in names or ():
        title, of_class = f"durable of {kind.__name__} has {name!r}", getattr(kind, name, None)
        if not hasattr(node, name):
            return (
                f"{title}, which neither the class nor its __init__ sets{hint(name, sorted(own))}. Give it "
                "its first value in __init__: on_start would overwrite the saved one"
            )
        if isinstance(of_class, property) and of_class.fset is None:
            return f"{title}, a property that a restart cannot set; name the attributes that it reads"
    return ""


def subclasses_of_dict(node: Node, names: list[str]) -> dict[str, type]:
    """The types of those attributes of a new node that are a Counter or the like."""
    first = {name: type(value) for name, value in attributes(node).items() if name in names}
    return {name: kind for name, kind in first.items() if issubclass(kind, dict) and kind is not dict}


def watch(number: int, subclasses: dict[str, type]) -> None:
    """Begins to watch a new node."""
    watched[number] = shadows_new(), subclasses


def _readable(node: Node, name: str, made: type | None) -> Any:
    """The attribute with the exact types of plain data, as far as a restart can undo that."""
    scripts, value = node._scripts, getattr(node, name, None)
    if name not in scripts.durable or node.id in scripts.byzantine:  # it need not come back
        return plain.decode(plain.encode(value, f"self.{name}"))
    if not hasattr(node, name):
        raise TypeError(f"self.{name} is durable, so it cannot be deleted; set it to None")
    if made is None or not isinstance(value, dict):
        return value
    if type(value) is not made:
        raise TypeError(
            f"self.{name} is a {type(value).__name__}, which would come back as the {made.__name__} that "
            "__init__ makes; keep it one"
        )
    return dict(value)


def read(node: Node, number: int, wanted: bytes, changes: bool) -> bytes:
    """These attributes, as `qrt_reply_wanted` asks for them. bindings/python/steps.c does the usual read."""
    shadows, classes = watched[number]
    values = {name: _readable(node, name, classes.get(name)) for name in wanted.decode().split()}
    try:
        return shadows_encode(shadows, [*values.values()], changes)
    except TypeError, ValueError, OverflowError, RecursionError:
        for name, value in values.items():
            plain.explain(value, f"self.{name}")
        raise


def restore(node: Node, number: int, stored: dict[str, Any]) -> None:
    """Sets the attributes. A Counter or the like stays the one that the constructor has made."""
    classes = watched[number][1]
    for name, value in stored.items():
        first: Any = getattr(node, name, None)
        if type(value) is dict and name in classes:
            first.clear()
            first.update(value)
        elif value is not None or first is not None:
            setattr(node, name, value)
