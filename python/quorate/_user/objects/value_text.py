"""A node's values as text for people. Objects show their fields, and no addresses.

A page writes every field after every step. So the text of a long value has only its beginning and its end.
"""

from __future__ import annotations

import collections
import enum
import inspect
import re
import sys
from collections.abc import Callable
from itertools import islice
from types import FunctionType, MethodType
from typing import Any

from quorate._user.objects.randomness import NodeRandom
from quorate._user.objects.state import CONTAINERS, SCALARS, attributes, public_name

_BASES = {*SCALARS, *CONTAINERS, collections.deque, collections.OrderedDict, collections.defaultdict}
_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+(?=>)")
_DEPTH_MAX = 20
_ITEMS_WHOLE, _ITEMS_FIRST, _ITEMS_LAST = 64, 8, 24  # of one container
_CHARACTERS_WHOLE, _CHARACTERS_AT_END = 1000, 200  # of one string
_SET_MAX = 500  # a set has no ends until all its items are written and sorted, so a larger one shows its size
_PARTS_MAX = 5000  # of one value: blocks that share their ancestors would have no end


def text_of(value: Any, node: object, by_fields: bool = False) -> str:
    """`by_fields` is for comparisons. It calls no ``__repr__`` of the user's, which may hide a field or have
    side effects, and it leaves out only what it has already written.
    """
    try:
        return _scalar(value, by_fields) if type(value) in SCALARS else _Writer(node, by_fields).text(value)
    except Exception:  # a user's class may raise anything
        return f"<{type(value).__name__}>"


def _scalar(value: Any, whole: bool) -> str:
    if whole or type(value) not in (str, bytes) or len(value) <= _CHARACTERS_WHOLE:
        return repr(value)
    first, last = value[:_CHARACTERS_AT_END], value[-_CHARACTERS_AT_END:]
    return f"{first!r} ... ({len(value)} in all) ... {last!r}"


class _Writer:
    def __init__(self, node: object, by_fields: bool) -> None:
        self._node, self._by_fields = node, by_fields
        self._above: list[int] = []
        self._met: set[int] = set()
        self._left = _PARTS_MAX

    def text(self, value: Any) -> str:
        kind = type(value)
        if kind in SCALARS:
            self._left -= not self._by_fields
            return _scalar(value, self._by_fields)
        if value is self._node or kind is NodeRandom:
            return "self" if value is self._node else "self.random"
        is_free = self._by_fields and id(value) not in self._met
        self._left -= not is_free
        if id(value) in self._above or len(self._above) == _DEPTH_MAX or (self._left < 0 and not is_free):
            return "..."
        self._met.add(id(value))
        self._above.append(id(value))
        text = self._object(value, kind)
        self._above.pop()
        return text

    def _is_long(self, count: int) -> bool:
        return count > _ITEMS_WHOLE and not self._by_fields

    def _listed(self, items: Any, write: Callable[[Any], str]) -> str:
        """The texts of the items; of many, only those of the first and the last ones."""
        if not self._is_long(len(items)):
            return ", ".join(map(write, items))
        last = [write(one) for one in islice(reversed(items), _ITEMS_LAST)]  # these change most often
        first = [write(one) for one in islice(items, _ITEMS_FIRST)]
        return ", ".join([*first, f"... ({len(items)} in all)", *reversed(last)])

    def _set(self, value: Any, base: Any) -> str:
        """Its text is the same in every process, although its order is not."""
        count = base.__len__(value)
        if self._by_fields or count <= min(self._left, _SET_MAX):
            texts = sorted(map(self.text, base.__iter__(value)), key=lambda text: (len(text), text))
            if self._by_fields or self._left >= 0:
                return "{" + self._listed(texts, str) + "}" if texts else "set()"
        return f"{{... ({count} in all)}}"

    def _items(self, value: Any, base: Any) -> str:
        """What an object holds because its class is, or derives from, that built-in type."""
        if base in SCALARS:
            return str(base.__repr__(value))
        if issubclass(base, dict):
            return "{" + self._listed(base.items(value), lambda pair: ": ".join(map(self.text, pair))) + "}"
        if base in (set, frozenset):
            return self._set(value, base)
        items = value if type(value) is base else list(base.__iter__(value))
        text = self._listed(items, self.text)
        return f"({text}{',' * (len(items) == 1)})" if base is tuple else f"[{text}]"

    def _object(self, value: Any, kind: Any) -> str:
        if kind in _BASES:
            return self._items(value, kind)
        base = next((one for one in kind.__mro__ if one in _BASES), None)
        if kind in (FunctionType, MethodType):
            return f"<{value.__qualname__}>"
        if issubclass(kind, enum.Enum) and self._by_fields:
            return f"{kind.__name__}.{value._name_ or value._value_}"
        if self._has_own_text(kind, base):
            return self._cut(_ADDRESS.sub("", repr(value)))
        if name := public_name(value):
            return name
        named = attributes(value)
        if base is tuple and hasattr(kind, "_fields"):
            named, base = dict(zip(kind._fields, tuple.__iter__(value), strict=False)) | named, None
        parts = [self._items(value, base)] if base else []
        parts += [f"{name}={self.text(one)}" for name, one in named.items()]
        return f"{kind.__name__}({', '.join(parts)})"

    def _cut(self, text: str) -> str:
        if self._by_fields or len(text) <= _CHARACTERS_WHOLE:
            return text
        return f"{text[:_CHARACTERS_AT_END]} ... {text[-_CHARACTERS_AT_END:]}"

    def _has_own_text(self, kind: Any, base: Any) -> bool:
        """Whether to use the ``__repr__`` of a class. Those of containers, dataclasses and named tuples would
        show the addresses of their parts."""
        owner = next(one for one in kind.__mro__ if "__repr__" in vars(one))
        package = owner.__module__.partition(".")[0]
        if owner in (object, base) or package in ("collections", "types"):
            return False
        code = getattr(inspect.unwrap(owner.__repr__), "__code__", None)
        if code is None or package in sys.stdlib_module_names:
            return True
        is_generated = code.co_filename in ("<string>", collections.__file__)
        return not (self._by_fields or is_generated)
