"""Writes a user's object as bytes, in much less time than its form takes (canonical.py).

The bytes are equal only for the same types, contents, order and sharing. They are not canonical, and mean
nothing in another process. bindings/python/state.c walks the objects. It asks this module for the `Layout` of
each class. If the layout is ``...``, an object counts by its identity. If it is None, the walk asks for a
substitute, and writes that instead of the object. If substitutes nest without end, the bytes are empty.
"""

from __future__ import annotations

import enum
import itertools
from collections import defaultdict, deque
from functools import lru_cache, partial
from types import CodeType, EllipsisType, FunctionType
from typing import Any, NamedTuple

from quorate._bridge.ffi import state_bytes
from quorate._user.objects.canonical import NOTHING_SHARED, frozen_contents
from quorate._user.objects.node_base import NodeBase
from quorate._user.objects.randomness import NodeRandom
from quorate._user.objects.shared_code import Shared
from quorate._user.objects.state import CONTAINERS, NotStateError, Parts, blank, native_base, slots_of

_LAYOUTS_KEPT = 256
_POPPED = b"\xf0"  # TAG_POPPED of state.c
# For each built-in base: the type that iterates over the items, and the descriptors of its other contents.
_BASES: dict[type | None, tuple[Any, ...]] = {
    **{kind: (kind,) for kind in CONTAINERS},
    object: (None,),
    deque: (deque, vars(deque)["maxlen"]),
    defaultdict: (dict, vars(defaultdict)["default_factory"]),
}
_numbers = itertools.count()


class Layout(NamedTuple):
    """Where the objects of a class keep their contents."""

    number: int  # stands for the class
    container: type | None
    slots: tuple[Any, ...]  # descriptors
    has_dict: bool


def _layout(kind: type, number: int, ignored: tuple[str, ...]) -> Layout | None:
    """`ignored`: slots of a node."""
    if kind is NodeRandom:
        return Layout(number, None, (), False)
    is_node = issubclass(kind, NodeBase)
    base = object if is_node else native_base(kind)
    if base not in _BASES:
        return None
    container, *slots = _BASES[base]
    slots += [slot for name, slot in slots_of(kind) if not (is_node and name in ignored)]
    return Layout(number, container, tuple(slots), bool(kind.__dictoffset__))


def _rare_scalar(value: Any) -> tuple[str]:
    """The substitute of a scalar that C does not write. repr() refuses a very long integer."""
    return (hex(value) if type(value) is int else ascii(value),)


@lru_cache(_LAYOUTS_KEPT)
def _glance_layout(kind: type) -> Layout | EllipsisType | None:
    if issubclass(kind, type | enum.Enum):
        return ...
    return _layout(kind, id(kind), ("_scripts", "_x", "__made_as__", "how", "random"))


def _glance_substitute(value: Any) -> Any:
    try:
        parts = NOTHING_SHARED.describe(value)
    except NotStateError:
        return None
    if isinstance(parts, Parts) and type(value) is FunctionType:  # its globals may be a whole notebook
        return FunctionType, value.__code__, value.__closure__, parts.state
    if isinstance(parts, Parts):
        return type(value), parts.args, parts.state
    return _rare_scalar(value) if parts is None else parts


# glance(value): bytes that change when the value does. They leave out what cannot be state.
glance = partial(state_bytes, None, _glance_layout, _glance_substitute)


def _refuse_new_code(shared: Shared, value: Any) -> None:
    """Neither the name nor the address identifies code that a handler has made."""
    is_code = isinstance(value, CodeType) or (isinstance(value, type) and shared.is_own(value.__module__))
    if is_code and not shared.knows(value):
        raise NotStateError("code that a handler has made")


def _key_layout(shared: Shared, kind: type) -> Layout | None:
    _refuse_new_code(shared, kind)
    return _layout(kind, next(_numbers), ("_scripts", "_x"))  # a later class may get the same address


def _key_substitute(shared: Shared, value: Any) -> Any:
    _refuse_new_code(shared, value)
    parts = shared.describe(value)
    if isinstance(parts, Parts):
        make = None if parts.make is blank else parts.make
        return type(value), make, parts.args, parts.state, frozen_contents(value, parts)
    if isinstance(value, enum.Enum):
        return type(value), parts
    return _rare_scalar(value) if parts is None else parts


class Keys:
    """Makes the keys of the model checker's cache. Values with equal keys have equal forms."""

    def __init__(self, shared: Shared) -> None:
        self._constants = frozenset(map(id, shared.constants.values()))
        self._layout = lru_cache(_LAYOUTS_KEPT)(partial(_key_layout, shared))
        self._substitute = partial(_key_substitute, shared)
        (popped := {1, 2}).pop()
        self._shows_pops = [(self.of(one) or b"")[:1] == _POPPED for one in ({1, 2}, popped)] == [False, True]

    def rules_out_pops(self, key: bytes | None) -> bool:
        """Whether no set in the value with that key was popped from."""
        return self._shows_pops and key is not None and key[:1] != _POPPED

    def of(self, value: Any) -> bytes | None:
        """None if the value has no key."""
        try:
            return state_bytes(self._constants, self._layout, self._substitute, value) or None
        except Exception:  # if it is an error, the form reports it with its place
            return None
