"""What a user's objects are. Copies, forms, snapshots and the watch of shared variables all follow from it.

Every value that a node or a state machine holds is one of four things.

1. A scalar (`SCALARS`) counts by its value.
2. A constant counts by its identity, and copies share it: classes, modules, members of enums, loggers, and
   every object that the user's code reaches without a node, before any node runs. It has a name that is the
   same in every process.
3. An own value is one of the `CONTAINERS`, or it has `Parts`, from which it is rebuilt.
4. Anything else, such as a generator or a file, cannot be state: `NotStateError`.

`Shared` of shared_code.py finds the constants, and then says which of the four a value is.

A subclass of a named tuple has an identity, unless it sets ``__slots__ = ()``. Copies share a class that a
handler defines; a fork refuses it if one of its variables is a list, dict or set.
"""

from __future__ import annotations

import ast
import builtins
import copyreg
import enum
import functools
import itertools
import logging
import sys
import threading
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable
from contextlib import suppress
from types import (
    BuiltinFunctionType,
    CellType,
    CodeType,
    FunctionType,
    MemberDescriptorType as Slot,
    MethodType,
    ModuleType,
)
from typing import Any, Generic, NamedTuple
from weakref import ProxyTypes

from quorate._user.calls.callbacks import Callbacks

SCALARS = {type(None), bool, int, float, complex, str, bytes, range}
CONTAINERS = {tuple, frozenset, list, set, dict}
HOLDERS = (type, ModuleType, FunctionType)  # they have variables
CACHE: Any = type(functools.cache(len))
EXCEPTIONS = {one for one in vars(builtins).values() if type(one) is type and issubclass(one, BaseException)}
_NAMED = (*HOLDERS, CACHE, CodeType, enum.Enum, logging.Logger, Callbacks)
_LOGGERS = ("loguru._logger", "structlog._config")  # the modules of other loggers than logging's
_FIXED = (int, float, complex, str, bytes, tuple, frozenset)
_NATIVE = (object, *_FIXED, list, set, dict, deque, defaultdict, OrderedDict)
_HOOKS = {"__reduce__", "__reduce_ex__", "__getstate__", "__setstate__"}


class NotStateError(TypeError):
    """A value hides its state."""


class Parts(NamedTuple):
    """An own value is ``made = make(*args)``, followed by ``fill(made, state)`` unless `state` is None.

    `state` may lead back to the value. So may `args`, but only through the `state` of another value.
    """

    make: Callable[..., Any]
    args: tuple[Any, ...]
    state: Any = None
    fill: Any = None


def attributes(value: object) -> dict[str, Any]:
    """An object's attributes, from its dict and from its slots."""
    found = dict(vars(value)) if type(value).__dictoffset__ else {}
    for name, slot in _layout(type(value))[1]:  # type: ignore[arg-type]
        try:
            found[name] = slot.__get__(value)
        except AttributeError:  # the slot is empty; suppress() is slow
            continue
    return found


@functools.lru_cache(maxsize=512)
def _layout(kind: type) -> tuple[Any, list[tuple[str, Any]]]:
    """The built-in type to which a class only adds attributes, or None; and the slots of the class."""
    native: Any = next(base for base in kind.__mro__ if base in _NATIVE)
    added = [base for base in kind.__mro__ if base not in (*native.__mro__, Counter, Generic)]
    for base in added:
        in_python = "__slots__" in vars(base) or base.__dictoffset__
        if not in_python or _HOOKS & {*vars(base)} or type(vars(base).get("__new__")) is BuiltinFunctionType:
            native = None
    members = [member for base in added if "__slots__" in vars(base) for member in vars(base).items()]
    return native, [(name, slot) for name, slot in members if isinstance(slot, Slot)]


def slots_of(kind: type) -> list[tuple[str, Any]]:
    """The names and the descriptors of a class's slots."""
    return _layout(kind)[1]


def native_base(kind: Any) -> Any:
    """The built-in base of a class, if its objects have only attributes and its contents; else None."""
    if kind in copyreg.dispatch_table or issubclass(kind, _NAMED) or kind.__module__ in _LOGGERS:
        return None
    # A frozen dataclass with slots gets hooks for pickle, which only list its fields.
    hooks = {getattr(vars(kind)[name], "__module__", "") for name in _HOOKS & vars(kind).keys()}
    return object if hooks == {"dataclasses"} and kind.__bases__ == (object,) else _layout(kind)[0]


def items_of(value: Any) -> tuple[Any, ...]:
    """What an object holds beside its attributes, because its class derives from a container."""
    parts = parts_of(value) if isinstance(value, list | dict | set | deque) else None
    return tuple(parts.state[1:]) if isinstance(parts, Parts) and parts.make is blank else ()


def blank(kind: Any, *contents: Any) -> Any:
    """An object without attributes. No code of its class runs."""
    return _layout(kind)[0].__new__(kind, *contents)


def fill_object(made: Any, state: tuple[Any, ...]) -> None:
    """`state`: the attributes, and then the arguments for the built-in type, such as a list's items."""
    native, slots = _layout(type(made))  # type: ignore[arg-type]
    named = dict(state[0])
    if named.get("__dict__") is made:
        object.__setattr__(made, "__dict__", named.pop("__dict__"))
    for name, slot in reversed(slots):
        if name in named:
            slot.__set__(made, named.pop(name))
    if named:
        dict.update(vars(made), named)
    if state[1:] and native is OrderedDict:  # its __init__ would call the __setitem__ of a subclass
        for key, item in state[1]:
            native.__setitem__(made, key, item)
    elif state[1:]:
        native.__init__(made, *state[1:])


def fill_named(made: Any, state: dict[str, Any]) -> None:
    """Assigns the attributes of a function or a cell."""
    for name, value in state.items():
        setattr(made, name, value)


def fill_reduced(made: Any, parts: tuple[Any, ...]) -> None:
    """Does what pickle does with the rest of a result of ``__reduce_ex__``. `_added` may follow it."""
    state, items, pairs, setter, *added = parts
    for item in items:
        made.append(item)
    for key, item in pairs:
        made[key] = item
    if state is not None and (setter := setter or getattr(type(made), "__setstate__", None)):
        setter(made, state)
    elif state is not None:
        named, slots = state if type(state) is tuple else (state, None)
        fill_object(made, ({**(named or {}), **(slots or {})},))
    if added:
        fill_object(made, (added[0],))


def _added(value: Any) -> list[dict[str, Any]]:
    """The attributes, if any, of an object that inherits its pickling from the standard library or from C.
    That may omit them, as Decimal's does."""
    base = next(one for one in type(value).__mro__ if _HOOKS & vars(one).keys())
    in_python = any(isinstance(vars(base).get(hook), FunctionType) for hook in _HOOKS)
    if base is type(value) or _is_standard(type(value)) or (in_python and not _is_standard(base)):
        return []
    standard = {name for name, slot in _layout(type(value))[1] if _is_standard(slot.__objclass__)}  # type: ignore[arg-type]
    named = {name: one for name, one in attributes(value).items() if name not in standard}
    return [named] if named else []


def _is_standard(kind: type) -> bool:
    return kind.__module__.partition(".")[0] in sys.stdlib_module_names


def exception(kind: Any, *args: Any) -> Any:
    """An exception with these `args`. The ``__init__`` of its class may take others, and does not run."""
    native = next(base for base in kind.__mro__ if base in EXCEPTIONS)
    made = native.__new__(kind, *args)
    native.__init__(made, *args)
    return made


def is_lock(value: Any) -> bool:
    """A lock holds nothing between two steps."""
    return type(value).__module__ == "_thread" and hasattr(value, "acquire")


def cached(function: Any, maxsize: int | None, typed: bool) -> Any:
    """A function with an empty cache."""
    return functools.lru_cache(maxsize, typed)(function)


def parts_of(value: Any) -> Parts | str:
    """Takes apart what is no scalar and no container. A text is the name by which pickle knows a constant."""
    kind: Any = type(value)
    native = None if kind in copyreg.dispatch_table else _layout(kind)[0]
    if native is object:
        return Parts(blank, (kind,), (attributes(value),), fill_object)
    if native:
        args, rest = [kind], list[Any]()
        if native in _FIXED:
            args += [frozenset(value)] if native is frozenset else native.__getnewargs__(value)
        elif native is OrderedDict:
            rest = [list(native.items(value))]
        elif native in (dict, defaultdict):
            rest = [*([value.default_factory] if native is defaultdict else ()), dict(dict.items(value))]
        else:
            rest = [(set if native is set else list)(native.__iter__(value))]
            rest += [value.maxlen] if native is deque else []
        named = {"__dict__": value} if kind.__dictoffset__ and vars(value) is value else attributes(value)
        return Parts(blank, tuple(args), (named, *rest), fill_object)
    if kind is FunctionType:
        named = {name: getattr(value, name) for name in ("__defaults__", "__kwdefaults__", "__qualname__")}
        made = value.__code__, value.__globals__, value.__name__, None, value.__closure__
        return Parts(kind, made, {**named, **vars(value)}, fill_named)
    if kind is CellType:
        with suppress(ValueError):  # the cell is empty
            return Parts(kind, (), {"cell_contents": value.cell_contents}, fill_named)
        return Parts(kind, ())
    if kind in (MethodType, classmethod, staticmethod):
        return Parts(kind, (value.__func__, value.__self__) if kind is MethodType else (value.__func__,))
    if kind is property:
        return Parts(kind, (value.fget, value.fset, value.fdel))
    if kind is CACHE:
        return Parts(cached, (value.__wrapped__, *value.cache_parameters().values()))
    if is_lock(value) and not value.locked():
        return Parts(kind if kind.__name__ == "RLock" else threading.Lock, ())
    if kind in ProxyTypes:  # it would give the parts of its target
        raise NotStateError("a weak proxy, which hides its state")
    try:
        if kind is itertools.count:  # newer versions of Python do not pickle it
            return Parts(kind, ast.literal_eval(repr(value)[len("count") : -1] + ",)"))
        # Dask registers its own way for every exception.
        reduce = None if isinstance(value, BaseException) else copyreg.dispatch_table.get(kind)
        reduced: Any = reduce(value) if reduce else value.__reduce_ex__(4)
    except Exception:  # a user's class may raise anything
        raise NotStateError(f"a {kind.__name__}, which hides its state") from None
    if isinstance(reduced, str):
        return f"{getattr(value, '__module__', '')}.{reduced}"
    if isinstance(value, BaseException) and not isinstance(kind.__reduce__, FunctionType):
        reduced = (exception, (kind, *reduced[1]), *reduced[2:]) if reduced[0] is kind else reduced
    state, items, pairs, setter = (*reduced, None, None, None, None)[2:6]
    filling = state, list(items or ()), list(pairs or ()), setter, *_added(value)
    return Parts(reduced[0], reduced[1], filling, fill_reduced)


def public_name(value: Any) -> str | None:
    """The name of what is a constant wherever it comes from."""
    kind = type(value)
    if kind in CONTAINERS:
        return f"vars({value['__name__']})" if kind is dict and "__loader__" in value else None
    if not issubclass(kind, _NAMED):
        return "a logger" if kind.__module__ in _LOGGERS else None
    if issubclass(kind, (type, FunctionType, CACHE)):
        found = sys.modules.get(value.__module__)
        for name in getattr(value, "__qualname__", "?").split("."):
            found = getattr(found, name, None)
        named = found is value or issubclass(kind, type)
        return f"{value.__module__}.{value.__qualname__}" if named else None
    if kind is CodeType:
        return f"{value.co_name}:{value.co_firstlineno}"
    if issubclass(kind, enum.Enum):
        return f"{kind.__qualname__}({value.name or value.value!r})"
    if issubclass(kind, logging.Logger):
        return f"getLogger({value.name!r})"
    return value.__name__ if issubclass(kind, ModuleType) else "a cluster"
