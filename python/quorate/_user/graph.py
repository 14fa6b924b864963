"""Objects as bytes that are the same in every process, and back. state.py says what the objects are.

The bytes are JSON: ``[root]`` if the root is a tree of what JSON keeps, else ``[root, row, row, ...]``. A row
is an object that can change, or be held twice. Rows and all values but JSON's scalars are ``[tag, ...]``.

Reading calls only what `Code.may_call` allows, and finds names only in `LIBRARY` and among the constants.
"""

from __future__ import annotations

import copyreg
import enum
import importlib
import io
import json
import logging
import math
import struct
import sys
from collections import defaultdict, deque
from collections.abc import Set
from itertools import chain
from types import CellType, FunctionType, MethodType
from typing import Any

from quorate._user import state
from quorate._user.contents import contents
from quorate._user.shared_code import Shared, codes
from quorate._user.state import NotStateError, Parts

_MAKERS = """builtins.bytearray builtins.complex builtins.range builtins.slice array._array_reconstructor
    datetime.date datetime.datetime datetime.time datetime.timedelta datetime.timezone decimal.Decimal
    fractions.Fraction functools.partial itertools.count logging.getLogger operator.attrgetter
    operator.itemgetter pathlib.PosixPath pathlib.PurePosixPath pathlib.WindowsPath random.Random re._compile
    types.SimpleNamespace uuid.UUID"""
_VALUES = """array.array collections.Counter collections.OrderedDict collections.defaultdict collections.deque
    builtins.bool builtins.bytes builtins.dict builtins.float builtins.frozenset builtins.int builtins.list
    builtins.max builtins.min builtins.object builtins.set builtins.str builtins.tuple"""
MAKERS = set(_MAKERS.split())
LIBRARY = {*MAKERS, *_VALUES.split(), *(f"builtins.{one.__name__}" for one in state.EXCEPTIONS)}
_NEW: Any = copyreg.__newobj__  # type: ignore[attr-defined]
_OURS: dict[str, Any] = {
    "blank": state.blank,
    "cached": state.cached,
    "exception": state.exception,
    "new": _NEW,
    "method": MethodType,
    "cell": CellType,
}
_FILLS: dict[Any, Any] = {state.blank: state.fill_object, CellType: state.fill_named}
_TEXTS = {type(None), bool, str}
_JSON = {*_TEXTS, int, float, list, dict}
_DEPTH = 30  # deeper rows are filled later, so that a long chain of objects needs no long stack
_dumps = json.JSONEncoder(
    ensure_ascii=False, check_circular=False, allow_nan=False, separators=(",", ":")
).encode


def _library_name(value: Any) -> str:
    module = str(getattr(value, "__module__", "")).partition(".")[0]
    return f"{module}.{getattr(value, '__qualname__', '')}"


def _from_library(name: str) -> Any:
    module, _, name = name.partition(".")
    return getattr(importlib.import_module(module), name)


def _is_listed(value: Any, names: set[str]) -> bool:
    return _library_name(value) in names and _from_library(_library_name(value)) is value


def _hashed_by_value(kind: Any) -> bool:
    return kind.__hash__ not in (None, object.__hash__)


def _tree(root: Any) -> set[int] | None:
    """The ids of the lists and dicts, if JSON keeps the value. Its loops are in C, one level at a time."""
    ids: set[int] = set()
    level = [root]
    for _ in range(_DEPTH):
        kinds = set(map(type, level))
        if not kinds <= _JSON:
            return None
        lists = [one for one in level if type(one) is list] if list in kinds else []
        dicts = [one for one in level if type(one) is dict] if dict in kinds else []
        if not (expected := len(lists) + len(dicts)):
            return ids
        expected += len(ids)
        ids.update(map(id, lists), map(id, dicts))
        if len(ids) < expected or not {str}.issuperset(map(type, chain.from_iterable(dicts))):
            return None
        level = [*chain.from_iterable(lists), *chain.from_iterable(map(dict.values, dicts))]
    return None


class Code:
    """What a machine's code reaches, before the machine runs."""

    def __init__(self, roots: list[Any]) -> None:
        self.shared = Shared(roots)
        self.ids = set(map(id, self.shared.constants.values()))
        self.variables = {id(one): data for data in self.shared.data.values() for one in data[1]}
        self.variables |= self.shared.data
        self.inner: dict[str, tuple[Any, FunctionType]] = {}  # the code of lambdas and inner functions
        for name, outer in self.shared.constants.items():
            if isinstance(outer, FunctionType) and self.shared.is_own(outer.__module__):
                for code in list(codes(outer.__code__))[1:]:
                    key = f"{name}.{code.co_name}"
                    while key in self.inner:
                        key += "'"
                    self.inner[key] = code, outer
        self.keys = {id(code): key for key, (code, _) in self.inner.items()}

    def may_call(self, make: Any, args: Any) -> bool:
        """Whether reading may call it. Of the user's code, that is only what a class has for being copied."""
        if make is state.blank or make is state.exception:
            return self.shared.is_own(args[0].__module__) or not hasattr(args[0], "__del__")
        kind = args[0] if make is _NEW else make
        if isinstance(kind, enum.EnumMeta):
            return make is kind and len(args) == 1
        if isinstance(kind, type) and self.shared.is_own(kind.__module__):
            hooks = ("__reduce__", "__reduce_ex__", *(("__getstate__", "__setstate__") * (make is _NEW)))
            return any(getattr(kind, hook, None) is not getattr(object, hook, None) for hook in hooks)
        return _is_listed(kind, MAKERS) or (make is not _NEW and make in _OURS.values())

    def write(self, root: Any, machine: Any) -> tuple[bytes, Set[int]]:
        """The bytes, and the ids of the objects in them that can change. Raises NotStateError."""
        ids: Set[int] | None = _tree(root)
        try:
            text = _dumps([root]) if ids is not None and ids.isdisjoint(self.ids) else ""
        except ValueError:  # NaN, or a very long number
            text = ""
        if ids is None or not text:
            writer = _Writer(self, machine, {})
            text = writer.text(root)
            ids = {id(one): one for one in writer.held}.keys()  # keeps them alive, so no id is used again
        return text.encode("utf-8", "surrogatepass"), ids

    def read(self, data: bytes, machine: Any) -> Any:
        root, *rows = json.loads(data.decode("utf-8", "surrogatepass"))
        return _Reader(self, machine, rows).whole(root) if rows else root


def _outer_cells(outer: FunctionType) -> dict[str, Any]:
    return dict(zip(outer.__code__.co_freevars, outer.__closure__ or (), strict=True))


class _Writer:
    """Numbers the rows in the order in which it meets them. It opens sets last, when most of their members
    have a number. A writer with `known` numbers only describes a member, to sort it."""

    def __init__(self, code: Code, machine: Any, known: dict[int, int]) -> None:
        self.code, self.machine, self.known = code, machine, known
        self.numbers: dict[int, int] = {}
        self.held: list[Any] = []  # by number; so no id is used again
        self.waiting: deque[tuple[int, Any]] = deque()
        self.sets: deque[tuple[int, Any]] = deque()
        self.changed: dict[int, bool] = {}
        self.memory: set[int] = set()  # of arrays

    def text(self, root: Any) -> str:
        first = self.value(root)
        rows: dict[int, Any] = {}
        while self.waiting or self.sets:
            number, parts = (self.waiting or self.sets).popleft()
            rows[number] = self.row(self.held[number], parts)
        return _dumps([first, *([rows[number] for number in range(len(rows))] or [None])])

    def value(self, value: Any) -> Any:
        kind = type(value)
        if kind in _TEXTS or (kind is float and math.isfinite(value)):
            return value
        if kind is int:
            return value if value.bit_length() < 1000 else ["int", hex(value)]
        if kind is float or kind is bytes:
            return [kind.__name__, (value if kind is bytes else struct.pack(">d", value)).decode("latin-1")]
        if kind is tuple or kind is frozenset:
            return self.row(value, None)
        if id(value) in self.numbers:
            return ["row", self.numbers[id(value)]]
        if id(value) in self.known or value is self.machine:
            return ["known", self.known[id(value)]] if id(value) in self.known else ["self"]
        if id(value) in self.code.ids and not self.has_changed(value):
            return ["constant", self.code.shared.describe(value)]
        if kind not in state.CONTAINERS and callable(value) and _is_listed(value, LIBRARY):
            return ["library", _library_name(value)]
        parts = None if kind in state.CONTAINERS else self.parts(value)
        # Libraries reuse their values as they like, so it must not count which of them are the same object.
        if parts and _hashed_by_value(kind):
            own = self.code.shared.is_own(kind.__module__)
            if not own or isinstance(value, tuple | enum.Enum):
                return self.row(value, parts)
        number = self.numbers[id(value)] = len(self.held)
        self.held.append(value)
        (self.sets if isinstance(value, set) else self.waiting).append((number, parts))
        return ["row", number]

    def has_changed(self, value: Any) -> bool:
        """Whether a constant is in a variable that has changed. Then its name would not say what it holds."""
        data = self.code.variables.get(id(value))
        if not data or callable(value) or type(value) is object or isinstance(value, enum.Enum):
            return False
        if id(data) not in self.changed:
            self.changed[id(data)] = contents(data[1][0])[0] != data[0]
        return self.changed[id(data)]

    def parts(self, value: Any) -> Parts:
        numpy, kind = sys.modules.get("numpy"), type(value)
        if numpy and (kind is numpy.ndarray or isinstance(value, numpy.generic)):
            memory, file = id(value if value.base is None else value.base), io.BytesIO()
            if value.dtype.hasobject or (kind is numpy.ndarray and memory in self.memory):
                raise _refusal(value, "an array of objects, or one that shares its memory with another")
            self.memory |= {memory} if kind is numpy.ndarray else set()
            numpy.save(file, value, allow_pickle=False)
            return Parts(_array, (file.getvalue(), kind is not numpy.ndarray))
        if kind is FunctionType and id(value.__code__) in self.code.keys:
            key = self.code.keys[id(value.__code__)]
            outer = list(map(id, _outer_cells(self.code.inner[key][1]).values()))
            cells = (None if id(cell) in outer else cell for cell in value.__closure__ or ())
            named = {"__defaults__": value.__defaults__, "__kwdefaults__": value.__kwdefaults__}
            return Parts(FunctionType, (key, *cells), named | vars(value))
        if isinstance(value, enum.Enum | logging.Logger):
            made = (
                (kind, (value.value,)) if isinstance(value, enum.Enum) else (logging.getLogger, (value.name,))
            )
            return Parts(*made)
        try:
            parts = state.parts_of(value)
        except NotStateError as error:
            raise _refusal(value, str(error)) from None
        if isinstance(parts, str) or isinstance(value, state.HOLDERS):
            raise _refusal(value, f"{value!r}, which the machine's code does not name")
        setter = parts.fill is state.fill_reduced and parts.state[3]
        if setter or not self.code.may_call(parts.make, parts.args):
            raise _refusal(value, f"a {kind.__name__}, which could be restored only by calling other code")
        return parts

    def row(self, value: Any, parts: Parts | None) -> list[Any]:
        if parts:
            make = next((name for name, one in _CALLED.items() if one is parts.make), None)
            return ["object", make or self.value(parts.make), self.row(parts.args, None), self.state(parts)]
        items = chain.from_iterable(value.items()) if type(value) is dict else value
        if type(value) in (set, frozenset):
            items = sorted(value) if set(map(type, value)) in ({str}, {int}, {bytes}) else self.sorted(value)
        return [type(value).__name__, *map(self.value, items)]

    def state(self, parts: Parts) -> Any:
        """The containers at the top of it were made for this purpose, so they need no row."""
        if type(parts.state) is not tuple:
            return parts.state and self.row(parts.state, None)
        inline = (dict, list, set) if parts.make is state.blank else ()
        return [
            "tuple",
            *(self.row(one, None) if type(one) in inline else self.value(one) for one in parts.state),
        ]

    def sorted(self, members: Any) -> list[Any]:
        if {tuple}.issuperset(map(type, members)) and {int, *_TEXTS}.issuperset(map(type, chain(*members))):
            return sorted(members, key=lambda one: _dumps(self.row(one, None)))  # a common case
        if self.known and type(members) is set:  # its members may lead back to it, so only simple ones count
            members = [one if type(one) in state.SCALARS else None for one in members]
        known = self.known or self.numbers or {0: 0}
        return sorted(members, key=lambda one: _Writer(self.code, self.machine, known).text(one))


def _refusal(value: Any, what: str) -> NotStateError:
    error = NotStateError(what)
    vars(error)["value"] = value
    return error


def _array(data: bytes, scalar: bool) -> Any:
    array = importlib.import_module("numpy.lib.format").read_array(io.BytesIO(data), allow_pickle=False)
    return array[()] if scalar else array


_CALLED = _OURS | {"array": _array, "function": FunctionType}


def _is_inert(rest: Any, made: Any, make: Any) -> bool:
    """Whether filling an object finds the containers that it expects. An object in their place could have any
    function as its attribute `keys`."""
    if make is CellType or make is FunctionType or type(rest) is not tuple:
        return type(rest) is dict
    if make is state.blank:
        given = [rest[0], *rest[2 if isinstance(made, defaultdict) else 1 :]]
        return {*state.CONTAINERS, *state.SCALARS}.issuperset(map(type, given))
    given = [rest[0], *rest[0]] if type(rest[0]) is tuple else [rest[0]]
    return not any("keys" in state.attributes(one) for one in given if not isinstance(one, type))


class _Reader:
    def __init__(self, code: Code, machine: Any, rows: list[Any]) -> None:
        self.code, self.machine, self.rows = code, machine, rows
        self.made: dict[int, Any] = {}
        self.later: list[tuple[Any, Any, list[Any]]] = []

    def whole(self, root: Any) -> Any:
        value = self.value(root, 0)
        while self.later:
            self.fill(*self.later.pop(), 0)
        return value

    def value(self, data: Any, depth: int, number: int | None = None) -> Any:
        if type(data) is not list:
            return data
        match data:
            case ["row", int(number)]:
                return (
                    self.made[number] if number in self.made else self.value(self.rows[number], depth, number)
                )
            case ["tuple" | "frozenset" as tag, *items]:
                return (tuple if tag == "tuple" else frozenset)([self.value(one, depth) for one in items])
            case ["list" | "dict" | "set" as tag, *_]:
                made, make = {"list": list, "dict": dict, "set": set}[tag](), None
            case ["object", name, args, _]:
                make = _CALLED[name] if type(name) is str else self.value(name, depth)
                args = tuple(self.value(args, 0))
                if number in self.made:  # its arguments have led back to it
                    return self.made[number]
                made = self.make(make, args)
            case ["bytes" | "float" as tag, str(text)]:
                return (
                    text.encode("latin-1")
                    if tag == "bytes"
                    else struct.unpack(">d", text.encode("latin-1"))[0]
                )
            case ["int", str(text)]:
                return int(text, 16)
            case ["constant", name] if name in self.code.shared.constants:
                return self.code.shared.constants[name]
            case ["library", name] if name in LIBRARY:
                return _from_library(name)
            case ["self"]:
                return self.machine
            case _:
                raise ValueError(f"the machine's code has no {data!r:.80}")
        if number is not None:
            self.made[number] = made
        if make and (make not in _FILLS or _hashed_by_value(type(made))):  # it is used as soon as it is made
            self.fill(made, make, data, 0)
        elif depth < _DEPTH or number is None:
            self.fill(made, make, data, depth + 1)
        else:
            self.later.append((made, make, data))
        return made

    def make(self, make: Any, args: tuple[Any, ...]) -> Any:
        if make is FunctionType:
            code, outer = self.code.inner[args[0]]
            cells = zip(code.co_freevars, args[1:], strict=True)
            closure = tuple(_outer_cells(outer)[name] if cell is None else cell for name, cell in cells)
            return FunctionType(code, outer.__globals__, None, None, closure)
        if make is not _array and not self.code.may_call(make, args):
            raise ValueError(f"a snapshot cannot call {make!r}")
        return make(*args)

    def fill(self, made: Any, make: Any, data: list[Any], depth: int) -> None:
        if not make:
            items = [self.value(one, depth) for one in data[1:]]
            type(made).__init__(
                made, zip(items[::2], items[1::2], strict=True) if data[0] == "dict" else items
            )
            return
        if make is state.blank and _hashed_by_value(type(made)):  # an attribute may lead to a set that has it
            _, *named = data[3][1]
            simple = {
                name: one for name, one in zip(named[::2], named[1::2], strict=True) if type(one) is not list
            }
            state.fill_object(made, (simple,))
        rest = self.value(data[3], depth)
        if make is state.blank and type(made).__dictoffset__:
            vars(made).clear()  # so that the attributes get their order
        if rest is None:
            return
        if not _is_inert(rest, made, make):
            raise ValueError(f"the parts of a {type(made).__name__} are no plain containers")
        if make is FunctionType:
            made.__defaults__, made.__kwdefaults__ = rest.pop("__defaults__"), rest.pop("__kwdefaults__")
            vars(made).update(rest)
        elif make in _FILLS:
            _FILLS[make](made, rest)
        elif isinstance(made, enum.Enum | logging.Logger) or make is MethodType:
            raise ValueError(f"a snapshot cannot change {made!r}")
        else:
            state.fill_reduced(made, (*rest[:3], None))
