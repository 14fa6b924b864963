"""Writes any object as canonical text, its form, so that a search can compare the states of nodes.

Two objects have the same form if they have the same types and contents, and share the same parts. Sharing
matters: changing a list that two attributes refer to changes both.
"""

from __future__ import annotations

import enum
import logging
from collections import OrderedDict, defaultdict, deque
from collections.abc import Iterable
from types import CellType, FunctionType, MemberDescriptorType, MethodType, ModuleType
from typing import Any

from quorate._user.randomness import NodeRandom

SCALARS = {type(None), bool, int, float, complex, str, bytes, range}
_HEAP_TYPE = 1 << 9  # Py_TPFLAGS_HEAPTYPE: set for classes that a class statement makes
# Written by name: their contents are not a node's state.
_OPAQUE = (type, ModuleType, enum.Enum, logging.Logger, NodeRandom)


def attributes(value: object) -> dict[str, Any]:
    """An object's attributes, from its dict and from its slots."""
    found = dict(getattr(value, "__dict__", {}))
    for kind in type(value).__mro__:
        for name, slot in vars(kind).items() if "__slots__" in vars(kind) else ():
            if isinstance(slot, MemberDescriptorType) and hasattr(value, name):
                found[name] = slot.__get__(value)
    return found


def _hashes_by_address(value: object) -> bool:
    if isinstance(value, tuple | frozenset):
        return any(map(_hashes_by_address, value))
    return type(value) not in SCALARS and type(value).__hash__ is object.__hash__


class Form:
    """Writes the form of one object.

    Dicts and sets are sorted, unless the form is `for_people`. Objects in `known` are only referred to by
    number. Raises TypeError for an object that hides its state, such as a generator.
    """

    def __init__(self, known: Iterable[object] = (), for_people: bool = False) -> None:
        self._for_people = for_people
        # Keeps them alive, so ids are not reused.
        self._seen = {id(one): (number, one) for number, one in enumerate(known)}

    def of(self, value: Any) -> str:
        """The form of a value."""
        kind = type(value)
        if kind in SCALARS:
            return repr(value)
        if kind is tuple:
            return f"({self._joined(value)},)"
        if id(value) in self._seen:
            return f"<object {self._seen[id(value)][0]}>"
        if kind is frozenset:
            return f"frozenset({self._joined(self._sorted(value))})"
        if kind not in (list, dict, set) and isinstance(value, _OPAQUE):
            return "self.random" if kind is NodeRandom else repr(value)
        self._seen[id(value)] = len(self._seen), value
        if kind is list:
            text = f"[{self._joined(value)}]"
        elif kind is dict:
            text = "{" + ", ".join([f"{self.of(k)}: {self.of(value[k])}" for k in self._sorted(value)]) + "}"
        elif kind is set:
            text = "{" + self._joined(self._sorted(value)) + "}" if value else "set()"
        else:
            text = f"{kind.__qualname__}({self._joined(self._parts(value))})"
        if self._for_people:  # for people, a shared part is written twice; only a cycle is cut
            del self._seen[id(value)]
        return text

    def objects(self) -> list[Any]:
        """The objects that it has written, and that can change."""
        return [one for _, one in self._seen.values()]

    def _joined(self, values: Iterable[Any]) -> str:
        return ", ".join([repr(one) if type(one) in SCALARS else self.of(one) for one in values])

    def _sorted(self, values: Iterable[Any]) -> Iterable[Any]:
        """A set of objects that hash by their address has no order that a second run would repeat."""
        if self._for_people and (isinstance(values, dict) or not any(map(_hashes_by_address, values))):
            return values
        return sorted(values, key=self._sort_key)

    def _parts(self, value: Any) -> list[Any]:
        return parts_of(value)

    def _sort_key(self, value: Any) -> str:
        """The form of a value, independent of the order in which its neighbours are written."""
        return (
            repr(value) if type(value) in SCALARS else Form(one for _, one in self._seen.values()).of(value)
        )


def parts_of(value: Any) -> list[Any]:
    """Everything that an object holds."""
    parts: list[Any]
    kind: Any = type(value)
    named = attributes(value)  # first, because asking for them makes the dict of some objects
    if isinstance(value, FunctionType):
        place = f"{value.__module__}.{value.__qualname__}:{id(value.__code__)}"
        parts = [place, value.__defaults__, value.__kwdefaults__, *(value.__closure__ or ())]
    elif isinstance(value, CellType):
        parts = [] if value == CellType() else [value.cell_contents]
    elif isinstance(value, MethodType):
        return [value.__func__, value.__self__]
    elif isinstance(value, OrderedDict):
        parts = list(value.items())
    elif isinstance(value, dict):
        parts = [dict(value), *([value.default_factory] if isinstance(value, defaultdict) else ())]
    elif isinstance(value, set | frozenset):
        parts = [set(value)]
    elif isinstance(value, list | tuple | deque):
        parts = [list(value), *([value.maxlen] if isinstance(value, deque) else ())]
    elif kind.__new__ is object.__new__ and kind.__flags__ & _HEAP_TYPE:
        parts = []
    else:
        parts = _pickled(value)
    return [*parts, named] if named else parts


def _pickled(value: Any) -> list[Any]:
    """The parts that pickle would write for an object of a C type."""
    try:
        reduced = value.__reduce_ex__(4)
    except TypeError:
        raise TypeError(f"a {type(value).__name__}, whose state cannot be compared") from None
    if isinstance(reduced, str):
        return [reduced]
    return [*reduced[:3], *(list(items or ()) for items in reduced[3:5])]
