"""Objects as bytes that are the same in every process, and back. state.py says what the objects are.

The bytes are JSON: ``[root]`` if the root is a tree of what JSON keeps, else ``[root, row, row, ...]``. A row
is an object that can change, or be held twice. Rows and all values but JSON's scalars are ``[tag, ...]``.

A constant without data is ``["constant", name, ...]``. Any other is ``["like", names, value]``: reading takes
today's constant only if that has the same value.

Reading calls only what `Code.may_call` allows, and finds names only in `LIBRARY` and among the constants.

A closure loses the name that `functools.wraps` gave it. An array cannot be saved if it holds Python objects,
or shares memory with another.
"""

from __future__ import annotations

import copyreg
import enum
import gc
import importlib
import io
import json
import logging
import math
import struct
import sys
import threading
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterator, Mapping, Set
from contextlib import contextmanager, suppress
from itertools import chain
from types import BuiltinMethodType, CellType, FunctionType, MethodType
from typing import Any, NamedTuple, get_origin

from quorate._user.machines import by_name
from quorate._user.machines.names import Names
from quorate._user.objects import state
from quorate._user.objects.class_data import is_code
from quorate._user.objects.shared_code import Shared
from quorate._user.objects.state import NotStateError, Parts

_MAKERS = """builtins.bytearray builtins.complex builtins.range builtins.slice array._array_reconstructor
    datetime.date datetime.datetime datetime.time datetime.timedelta datetime.timezone decimal.Decimal
    fractions.Fraction functools.partial itertools.count logging.getLogger operator.attrgetter
    operator.itemgetter pathlib.PosixPath pathlib.PurePosixPath pathlib.PureWindowsPath pathlib.WindowsPath
    random.Random re._compile types.SimpleNamespace uuid.UUID zoneinfo.ZoneInfo builtins.frozendict"""
_VALUES = """array.array collections.Counter collections.OrderedDict collections.defaultdict collections.deque
    collections.ChainMap collections.UserDict collections.UserList collections.UserString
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
    "lock": threading.Lock,
    "rlock": threading.RLock,
    "condition": threading.Condition,
}
_FILLS: dict[Any, Any] = {state.blank: state.fill_object, CellType: state.fill_named}
_BINDABLE = {list, dict, set, deque, defaultdict, Counter, OrderedDict}
_CONCURRENCY = {"threading", "queue", "concurrent", "asyncio"}
_TEXTS = {type(None), bool, str}
_JSON = {*_TEXTS, int, float, list, dict}
_UNNAMED = "has no variable in the machine's code (`from MODULE import NAME` makes one)"
TREE_DEPTH = 30
dumps = json.JSONEncoder(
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


def hashed_by_value(kind: Any) -> bool:
    return kind.__hash__ not in (None, object.__hash__)


def is_any_lock(value: Any) -> bool:
    return state.is_lock(value) or type(value) is threading.Condition


@contextmanager
def without_collector() -> Iterator[None]:
    """A walk keeps what it allocates. Collections would find nothing, and take up to half of its time."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def _tree(root: Any, heed_limit: Callable[[], None]) -> Set[int] | None:
    """The ids of the lists and dicts, if JSON keeps the value. Its loops are in C, one level at a time."""
    ids: dict[int, None] = {}
    level = [root]
    for _ in range(TREE_DEPTH):
        heed_limit()
        kinds = set(map(type, level))
        if not kinds <= _JSON:
            return None
        lists = [one for one in level if type(one) is list] if list in kinds else []
        dicts = [one for one in level if type(one) is dict] if dict in kinds else []
        if not (expected := len(lists) + len(dicts)):
            return ids.keys()
        expected += len(ids)
        ids |= dict.fromkeys(map(id, lists + dicts))
        if len(ids) < expected or not {str}.issuperset(map(type, chain.from_iterable(dicts))):
            return None
        level = [*chain.from_iterable(lists), *chain.from_iterable(map(dict.values, dicts))]
    return None


class Written(NamedTuple):
    data: bytes
    ids: Set[int]  # of the objects that can change, in an order that follows from the bytes
    is_tree: bool
    runs_code: bool = False  # reading may call the user's code, such as a __hash__
    has_lock: bool = False


class LateError(Exception):
    """The node cannot wait any longer for a snapshot."""


class Code:
    """What a machine's code reaches, before the machine runs. `shared`: of these roots, if it is at hand."""

    def __init__(self, roots: list[Any], shared: Shared | None = None) -> None:
        self.shared = shared or Shared(roots)
        self.names = Names(self.shared, roots)
        self.time_left: Callable[[], int] | None = None  # while a snapshot has a limit

    def heed_limit(self) -> None:
        if self.time_left and self.time_left() <= 0:
            raise LateError

    def may_call(self, make: Any, args: Any) -> bool:
        """Whether reading may call it. Of the user's code, that is only what a class has for being copied."""
        if make is state.blank or make is state.exception:
            return not hasattr(args[0], "__del__")  # a copy would free what the original owns
        kind = args[0] if make is _NEW else make
        if isinstance(kind, enum.EnumMeta):
            return make is kind and len(args) == 1
        if isinstance(kind, type) and self.shared.is_own(kind.__module__):
            hooks = ("__reduce__", "__reduce_ex__", *(("__getstate__", "__setstate__") * (make is _NEW)))
            return any(getattr(kind, hook, None) is not getattr(object, hook, None) for hook in hooks)
        return _is_listed(kind, MAKERS) or (make is not _NEW and make in _OURS.values())

    def tree(self, root: Any) -> Set[int] | None:
        """The ids of its lists and dicts, if JSON keeps the value and it holds no constant."""
        ids = _tree(root, self.heed_limit)
        return ids if ids is not None and ids.isdisjoint(self.names.of.keys()) else None

    def write(self, root: Any, machine: Any, fields: Mapping[int, str] = {}, named: bool = False) -> Written:
        """`fields`: the objects of which only these names are written, by id. `named`: see by_name.py.
        Raises NotStateError."""
        ids = self.tree(root)
        if ids is not None and ids.isdisjoint(fields):
            with suppress(ValueError):  # NaN, or a very long number
                return Written(dumps([root]).encode("utf-8", "surrogatepass"), ids, True)
        writer = _Writer(self, machine, {}, fields)
        writer.named = named
        text = writer.text(root)
        ids = {id(one): one for one in writer.held}.keys()  # keeps them alive, so no id is used again
        return Written(text.encode("utf-8", "surrogatepass"), ids, False, writer.runs_code, writer.has_lock)

    def read(self, data: bytes, machine: Any, fields: Mapping[str, Any] = {}) -> Any:
        """`fields`: the objects for the names that `write` was given."""
        root, *rows = json.loads(data.decode("utf-8", "surrogatepass"))
        if not rows:
            return root
        reader = _Reader(self, machine, fields, rows, {})
        value, constants = reader.whole(root), reader.constants()
        return _Reader(self, machine, fields, rows, constants).whole(root) if constants else value


def _outer_cells(outer: FunctionType) -> dict[str, Any]:
    return dict(zip(outer.__code__.co_freevars, outer.__closure__ or (), strict=True))


class _Writer:
    """Numbers the rows in the order in which it meets them. It opens sets last, when most of their members
    have a number. A writer with `known` numbers only describes a member, to sort it."""

    def __init__(self, code: Code, machine: Any, known: dict[int, int], fields: Mapping[int, str]) -> None:
        self.code, self.machine, self.known, self.fields = code, machine, known, fields
        self.numbers: dict[int, int] = {}
        self.held: list[Any] = []  # by number; so no id is used again
        self.waiting: deque[tuple[int, Any]] = deque()
        self.sets: deque[tuple[int, Any]] = deque()
        self.spaces = {id(getattr(machine, "__dict__", None))}  # of the dicts that hold attributes
        self.runs_code = self.named = self.has_lock = False
        self.memory: set[int] = set()  # of arrays

    def text(self, root: Any) -> str:
        first = self.value(root)
        rows: dict[int, Any] = {}
        while self.waiting or self.sets:
            number, parts = (self.waiting or self.sets).popleft()
            rows[number] = self.like(self.held[number], self.row(self.held[number], parts))
        for space in self.spaces & self.numbers.keys():
            raise _refusal(self.held[self.numbers[space]], "the __dict__ of an object")
        return dumps([first, *([rows[number] for number in range(len(rows))] or [None])])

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
        if id(value) in self.fields:
            return ["field", self.fields[id(value)]]
        if kind not in state.CONTAINERS and callable(value) and _is_listed(value, LIBRARY):
            return ["library", _library_name(value)]
        if id(value) in self.code.names.of and not isinstance(value, logging.Logger) and is_code(value):
            marks = self.code.names.marks(value) if self.named else []
            return ["constant", *self.code.names.of[id(value)], *marks]
        if kind is object and self.code.shared.knows(value):
            raise _refusal(value, "a marker that has no variable of its own")
        parts = None if kind in state.CONTAINERS else self.parts(value)
        # Libraries reuse their values as they like, so it must not count which of them are the same object.
        if parts and hashed_by_value(kind):
            own = self.code.shared.is_own(kind.__module__)
            if not own or isinstance(value, enum.Enum):
                return self.like(value, self.row(value, parts))
        if parts and parts.make is state.blank and kind.__dictoffset__ and vars(value) is not value:
            if id(vars(value)) in self.spaces:
                raise _refusal(value, "an object that shares its __dict__ with another")
            self.spaces.add(id(vars(value)))
        if parts and (parts.fill is state.fill_reduced or isinstance(kind.__hash__, FunctionType)):
            self.runs_code = True
        self.code.heed_limit()
        number = self.numbers[id(value)] = len(self.held)
        self.held.append(value)
        (self.sets if isinstance(value, set) else self.waiting).append((number, parts))
        return ["row", number]

    def like(self, value: Any, row: list[Any]) -> list[Any]:
        names = self.code.names.of.get(id(value))
        return ["like", ["tuple", *names], row] if names else row

    def parts(self, value: Any) -> Parts:
        numpy, kind = sys.modules.get("numpy"), type(value)
        if numpy and (kind is numpy.ndarray or isinstance(value, numpy.generic)):
            memory, file = id(value if value.base is None else value.base), io.BytesIO()
            if value.dtype.hasobject or (kind is numpy.ndarray and memory in self.memory):
                raise _refusal(value, "an array of objects, or one that shares its memory with another")
            self.memory |= {memory} if kind is numpy.ndarray else set()
            numpy.save(file, value, allow_pickle=False)
            return Parts(_array, (file.getvalue(), kind is not numpy.ndarray))
        if kind is FunctionType and id(value.__code__) in self.code.names.outer:
            outer = list(map(id, _outer_cells(self.code.names.outer[id(value.__code__)]).values()))
            cells = (None if id(cell) in outer else cell for cell in value.__closure__ or ())
            named = {"__defaults__": value.__defaults__, "__kwdefaults__": value.__kwdefaults__}
            return Parts(FunctionType, (value.__code__, *cells), named | vars(value))
        if kind is BuiltinMethodType and type(value.__self__) in _BINDABLE:
            return Parts(_bound, (value.__self__, value.__name__))
        if is_any_lock(value):  # it holds nothing between two commands
            self.has_lock = True
            if kind is threading.Condition:
                return Parts(kind, (value._lock,))
            return Parts(threading.RLock if kind.__name__ == "RLock" else threading.Lock, ())
        if kind.__module__.partition(".")[0] in _CONCURRENCY:  # another thread may wait at this object
            raise _refusal(value, f"a {kind.__name__}, which belongs to its process")
        if kind.__module__ == "zoneinfo" and value.key:
            return Parts(kind, (value.key,))
        if isinstance(value, enum.Enum | logging.Logger):
            made = (
                (kind, (value.value,)) if isinstance(value, enum.Enum) else (logging.getLogger, (value.name,))
            )
            return Parts(*made)
        try:
            parts = "" if isinstance(value, state.HOLDERS) else state.parts_of(value)
        except NotStateError as error:
            raise _refusal(value, str(error)) from None
        if isinstance(parts, str):
            raise _refusal(value, f"{value!r}, which {_UNNAMED}")
        setter = parts.fill is state.fill_reduced and parts.state[3]
        if setter or not self.code.may_call(parts.make, parts.args):
            why = (
                "has __del__" if hasattr(kind, "__del__") else "could be restored only by calling other code"
            )
            raise _refusal(value, f"a {kind.__name__}, which {why}")
        if parts.make is state.blank and "__orig_class__" not in self.code.shared.words:
            parts.state[0].pop("__orig_class__", None)  # the hint that Box[int]() leaves
            if isinstance(value, defaultdict) and (factory := get_origin(value.default_factory)):
                return parts._replace(state=(parts.state[0], factory, *parts.state[2:]))
        return by_name.with_names(kind, parts) if self.named else parts

    def row(self, value: Any, parts: Parts | None) -> list[Any]:
        self.code.heed_limit()
        if parts:
            make = next((name for name, one in _CALLED.items() if one is parts.make), None)
            return ["object", make or self.value(parts.make), self.row(parts.args, None), self.state(parts)]
        items = chain.from_iterable(value.items()) if type(value) is dict else value
        if type(value) in (set, frozenset):
            items = sorted(value) if set(map(type, value)) in ({str}, {int}, {bytes}) else self.sorted(value)
        return [type(value).__name__, *[one if type(one) is str else self.value(one) for one in items]]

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
            return sorted(members, key=lambda one: dumps(self.row(one, None)))  # a common case
        if self.known and type(members) is set:  # its members may lead back to it, so only simple ones count
            members = [one if type(one) in state.SCALARS else None for one in members]
        known = self.known or self.numbers or {0: 0}
        return sorted(
            members, key=lambda one: type(self)(self.code, self.machine, known, self.fields).text(one)
        )


class _Nameless(_Writer):
    """Writes a constant as it writes a copy of it."""

    def like(self, value: Any, row: list[Any]) -> list[Any]:
        return row


def _refusal(value: Any, what: str) -> NotStateError:
    error = NotStateError(what)
    vars(error)["value"] = value
    return error


def _array(data: bytes, scalar: bool) -> Any:
    array = importlib.import_module("numpy.lib.format").read_array(io.BytesIO(data), allow_pickle=False)
    return array[()] if scalar else array


def _bound(container: Any, name: str) -> Any:
    """A method of a container, as in ``self.get = self.state.get``."""
    method = getattr(container, name) if type(container) in _BINDABLE else None
    if type(method) is not BuiltinMethodType or method.__self__ is not container:
        raise ValueError(f"{name!r} is no method of a container")
    return method


_CALLED = _OURS | {"array": _array, "bound": _bound, "function": FunctionType}


def _is_inert(rest: Any, made: Any, make: Any) -> bool:
    """Whether filling an object finds the containers that it expects. An object in their place could have any
    function as its attribute `keys`."""
    if make is CellType or make is FunctionType or type(rest) is not tuple:
        return type(rest) is dict
    if make is state.blank:
        given = [rest[0], *rest[2 if isinstance(made, defaultdict) else 1 :]]
        return {*state.CONTAINERS, *state.SCALARS}.issuperset(map(type, given))
    if any(type(added) is not dict for added in rest[4:]):
        return False
    given = [rest[0], *rest[0]] if type(rest[0]) is tuple else [rest[0]]
    return not any("keys" in state.attributes(one) for one in given if not isinstance(one, type))


def rows_in(data: Any) -> Iterator[int]:
    """The numbers of the rows that a value or a row refers to."""
    if type(data) is list and data[0] == "row":
        yield data[1]
    elif type(data) is list:
        for one in data:
            if type(one) is list:
                yield from rows_in(one)


class _Reader:
    """Fills each row after the rows that it holds, as far as cycles allow. `made`: rows that are complete."""

    def __init__(
        self, code: Code, machine: Any, fields: Mapping[str, Any], rows: list[Any], made: dict[int, Any]
    ) -> None:
        self.code, self.machine, self.fields, self.made = code, machine, fields, made
        self.names = {number: row[1][1:] for number, row in enumerate(rows) if row and row[0] == "like"}
        self.rows = [row[2] if number in self.names else row for number, row in enumerate(rows)]
        self.filled = set(made)

    def whole(self, root: Any) -> Any:
        cyclic = []
        for number in self.inner_first(root):
            if self.filled.issuperset(rows_in(self.rows[number])):
                self.fill(self.value(["row", number]), self.rows[number])
                self.filled.add(number)
            else:
                cyclic.append(number)
        for number in filter(self.is_blank, cyclic):  # a set in the cycle may need its hash
            _, *named = self.rows[number][3][1]
            pairs = zip(named[::2], named[1::2], strict=True)
            if hashed_by_value(type(made := self.value(["row", number]))):
                state.fill_object(
                    made, ({name: self.value(one) for name, one in pairs if self.is_ready(one)},)
                )
        for number in cyclic:
            self.fill(self.value(["row", number]), self.rows[number])
        return self.value(root)

    def inner_first(self, root: Any) -> Iterator[int]:
        """Does not recurse, because a chain of objects may be long."""
        seen, stack = set(self.made), [(-1, rows_in(root))]
        while stack:
            number = next((one for one in stack[-1][1] if one not in seen), None)
            if number is not None:
                seen.add(number)
                stack.append((number, rows_in(self.rows[number])))
            elif (number := stack.pop()[0]) >= 0:
                yield number

    def is_blank(self, number: int) -> bool:
        """Whether a row's object is made from its class alone."""
        return bool(self.rows[number][:2] == ["object", "blank"] and len(self.rows[number][2]) == 2)

    def is_ready(self, data: Any) -> bool:
        """Whether a value can be made without a look into a row that is not filled."""
        match data:
            case ["tuple", *items]:
                return all(map(self.is_ready, items))
            case ["row", number] if self.is_blank(number):
                return True
        return self.filled.issuperset(rows_in(data))

    def equal(self, value: Any, names: list[str]) -> Iterator[list[tuple[Any, Any]]]:
        """For each constant of these names that has this value: its objects, paired with the value's."""
        for constant in self.code.names.find(names):
            ours, theirs = (_Nameless(self.code, self.machine, {}, {}) for _ in range(2))
            with suppress(NotStateError):
                if ours.text(value) == theirs.text(constant):
                    yield [(value, constant), *zip(ours.held, theirs.held, strict=True)]

    def constants(self) -> dict[int, Any]:
        """The constants that can take the places of rows. No row becomes two objects, and no two rows one."""
        found: dict[int, Any] = {}
        rows: dict[int, int] = {}  # the inverse
        numbers = {id(one): number for number, one in self.made.items()} if self.names else {}
        for number, names in self.names.items():
            for pairs in () if number in found else self.equal(self.made[number], names):
                new = {numbers[id(ours)]: theirs for ours, theirs in pairs if id(ours) in numbers}
                if all(found.get(at, one) is one and rows.get(id(one), at) == at for at, one in new.items()):
                    found |= new
                    rows |= {id(one): at for at, one in new.items()}
        return found

    def value(self, data: Any, number: int | None = None) -> Any:
        """`number`: it is that row, and is filled later."""
        if type(data) is not list:
            return data
        match data:
            case ["row", int(number)]:
                return self.made[number] if number in self.made else self.value(self.rows[number], number)
            case ["tuple" | "frozenset" as tag, *items]:
                return (tuple if tag == "tuple" else frozenset)([self.value(one) for one in items])
            case ["list" | "dict" | "set" as tag, *_]:
                made = {"list": list, "dict": dict, "set": set}[tag]()
            case ["object", "blank", [_, kind, ["tuple", *_] as items], [_, _, str(names)]]:
                kind = self.value(kind)
                made = self.make(state.blank, (kind, by_name.tuple_items(kind, names, self.value(items))))
            case ["object", _, args, _]:
                made = self.make(self.maker(data), tuple(self.value(args)))
            case ["like", [_, *names], inner]:
                made = self.value(inner)
                return next((pairs[0][1] for pairs in self.equal(made, names)), made)
            case ["bytes" | "float" as tag, str(text)]:
                return (
                    text.encode("latin-1")
                    if tag == "bytes"
                    else struct.unpack(">d", text.encode("latin-1"))[0]
                )
            case ["int", str(text)]:
                return int(text, 16)
            case ["constant", *names]:
                mark = names.pop() if names[-1].startswith("#") else ""
                if len(found := self.code.names.find(names)) != 1 or not is_code(found[0]):
                    raise ValueError(f"it needs {' = '.join(names)}; keep that in the code, as it was")
                if mark and self.code.names.has_moved(found[0], mark):
                    raise ValueError(f"{names[0]} has changed places with another lambda; put them back")
                return found[0]
            case ["field", name]:
                return self.fields[name]
            case ["library", name] if name in LIBRARY:
                return _from_library(name)
            case ["self"]:
                return self.machine
            case _:
                raise ValueError(f"the machine's code has no {data!r:.80}")
        if number is not None:
            self.made[number] = made
        else:
            self.fill(made, data)
        return made

    def maker(self, data: list[Any]) -> Any:
        return _CALLED[data[1]] if type(data[1]) is str else self.value(data[1])

    def make(self, make: Any, args: tuple[Any, ...]) -> Any:
        if make is FunctionType:
            code, outer = args[0], self.code.names.outer[id(args[0])]
            cells = zip(code.co_freevars, args[1:], strict=True)
            closure = tuple(_outer_cells(outer)[name] if cell is None else cell for name, cell in cells)
            return FunctionType(code, outer.__globals__, None, None, closure)
        if make is not _array and make is not _bound and not self.code.may_call(make, args):
            raise ValueError(f"a snapshot cannot call {make!r}")
        return make(*args)

    def fill(self, made: Any, data: list[Any]) -> None:
        if data[0] != "object":
            items = [self.value(one) for one in data[1:]]
            type(made).__init__(
                made, zip(items[::2], items[1::2], strict=True) if data[0] == "dict" else items
            )
            return
        make, rest = self.maker(data), self.value(data[3])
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
        elif isinstance(made, enum.Enum | logging.Logger) or make in (MethodType, _bound):
            raise ValueError(f"a snapshot cannot change {made!r}")
        elif type(rest[3]) is str and by_name.is_generated(type(made)):
            by_name.fill(made, rest[3], rest[0])
        else:
            state.fill_reduced(made, (*rest[:3], None, *rest[4:]))
