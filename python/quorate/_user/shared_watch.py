"""Notices when a handler changes a variable that all nodes share. A search cannot undo such a change.

The watch covers every namespace that handlers can reach: classes, modules, closures, and the defaults and
attributes of functions. Data is followed to any depth, and may lead to further namespaces. The code of
libraries is not followed, so their own caches do not count. Their variables count if a handler names them.
"""

from __future__ import annotations

import contextlib
import dis
import enum
import functools
import gc
import importlib
import io
import sys
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextvars import ContextVar
from dataclasses import dataclass, field
from pathlib import Path
from types import CodeType, FunctionType, GetSetDescriptorType, MemberDescriptorType, ModuleType
from typing import Any

from quorate._user.callbacks import Callbacks
from quorate._user.canonical import SCALARS, Form, attributes, parts_of

_NAMESPACES = (type, ModuleType, FunctionType)
_CONSTANT = (*_NAMESPACES, GetSetDescriptorType, MemberDescriptorType, Callbacks)
_OF_THE_INTERPRETER = {"modules", "stdin", "stdout", "stderr"}  # in sys; they change during any search


def _is_bookkeeping(name: str) -> bool:
    """Python and enum keep caches under such names."""
    return name == "_abc_impl" or (name.startswith("_") and name.endswith("_"))


@functools.cache
def _is_installed(file: str) -> bool:
    """Whether the file of a top-level module or package is in a folder that an installer has written."""
    folder = Path(file).parent.parent if Path(file).stem == "__init__" else Path(file).parent
    return folder.name.endswith("-packages") or any(folder.glob("*.dist-info"))


def _is_frozen(value: Any) -> bool:
    """Whether it can only be replaced. A descriptor holds only functions, which are watched themselves."""
    if isinstance(value, tuple | frozenset):
        return not hasattr(value, "__dict__") and all(map(_is_frozen, value))
    descriptor = (
        isinstance(value, property | classmethod | staticmethod) or type(value).__name__ == "_tuplegetter"
    )
    return descriptor or type(value) in SCALARS or isinstance(value, _CONSTANT)


def _hidden_parts(value: Any) -> list[Any]:
    """What can be seen of an object that pickle cannot write, such as a generator, a lock or a file."""
    if isinstance(value, ContextVar):
        return [value.get(None)]
    if isinstance(value, io.IOBase):
        return []
    frame = getattr(value, "gi_frame", None)
    locked = value.locked() if type(value).__module__ == "_thread" and hasattr(value, "locked") else None
    return [id(value), frame and frame.f_lasti, locked, attributes(value), *gc.get_referents(value)]


class _Contents(Form):
    """The form of shared data, with dicts in their own order. Namespaces count by identity: see `met`."""

    def __init__(self) -> None:
        super().__init__()
        self.met: list[Any] = []

    def of(self, value: Any) -> str:
        if isinstance(value, _CONSTANT):
            self.met.append(value)
            return f"<{id(value)}>"
        if isinstance(value, enum.Enum) and id(value) not in self._seen:
            self._seen[id(value)] = len(self._seen), value
            return repr(value) + self.of({k: v for k, v in vars(value).items() if not _is_bookkeeping(k)})
        return super().of(value)

    def _sorted(self, values: Iterable[Any]) -> Iterable[Any]:
        return values

    def _parts(self, value: Any) -> list[Any]:
        self.met.append(type(value))
        try:
            if not hasattr(type(value), "cache_info"):  # pickle writes only the name of a cached function
                return parts_of(value)
        except Exception:
            pass
        return _hidden_parts(value)


def contents(value: Any, met: list[Any] | None = None) -> str:
    """A text that changes when shared data does. `met` gets the classes, modules and functions in it."""
    form = _Contents()
    try:
        return form.of(value)
    except Exception:  # it is nested too deeply, or refuses to be looked at
        return f"<{id(value)}>"
    finally:
        if met is not None:
            met += form.met


def codes(code: CodeType) -> Iterator[CodeType]:
    """A function's code, and that of the functions which it defines."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from codes(constant)


def _variables_of(function: FunctionType) -> dict[str, Any]:
    found = {f"{function.__name__}.{name}": value for name, value in vars(function).items()}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):  # the cell is empty
            found[name] = cell.cell_contents
    if function.__defaults__:
        found[f"a default of {function.__name__}()"] = function.__defaults__
    if function.__kwdefaults__:
        found[f"a keyword's default of {function.__name__}()"] = function.__kwdefaults__
    return found


@dataclass
class _Namespace:
    """Variables, and what they were before the search."""

    prefix: str
    read: Callable[[], dict[str, Any]]
    values: dict[str, Any] = field(default_factory=dict)
    forms: dict[str, str] = field(default_factory=dict)  # of the values that can change in place

    def remember(self, met: list[Any]) -> None:
        self.values = self.read()
        for name, value in self.values.items():
            if isinstance(value, _CONSTANT):
                met.append(value)
            elif type(value) not in SCALARS and name not in self.forms:
                form = contents(value, met)
                if not _is_frozen(value):
                    self.forms[name] = form

    def changed(self) -> str:
        now = self.read()
        if now.keys() != self.values.keys():
            return min(now.keys() ^ self.values.keys())
        for name, value in now.items():
            if name in self.forms:
                if contents(value) != self.forms[name]:
                    return name
            elif value is not self.values[name] and contents(value) != contents(self.values[name]):
                return name
        return ""


class SharedWatch:
    """The shared variables of these classes or functions, as they are now. `size`: a comparison's cost."""

    def __init__(self, kinds: Iterable[type | FunctionType]) -> None:
        met: list[Any] = list(kinds)
        self._packages = {(kind.__module__ or "").partition(".")[0] for kind in met} - {"quorate"}
        self._names: set[str] = set()  # all names and texts in the user's code
        self._globals: dict[int, set[str]] = {}  # by the id of a module's dict: the globals that code uses
        self._spaces: dict[int, _Namespace] = {}
        while new := {id(one): one for one in met if isinstance(one, _NAMESPACES)}:
            for one in new.values():
                self._add(one)
            met = [sys.modules[name] for name in self._names & sys.modules.keys() if self._is_own(name)]
            for space in self._spaces.values():  # new names may reach more of each
                space.remember(met)
            met = [one for one in met if id(one) not in self._spaces]
        self._watched = list(self._spaces.values())
        self.size = sum(len(form) for space in self._watched for form in space.forms.values())

    def changed(self) -> str:
        """The name of a variable that has changed, or ""."""
        return next((space.prefix + name for space in self._watched if (name := space.changed())), "")

    def _is_own(self, module: str | None) -> bool:
        """Whether a module is the user's. One that is installed is a library, unless it has the protocol."""
        package = (module or "").partition(".")[0]
        if package in self._packages:
            return True
        if package == "quorate" or package in sys.stdlib_module_names:
            return False
        file = getattr(sys.modules.get(package), "__file__", None)
        return not file or not _is_installed(file)

    def _add(self, one: Any) -> None:
        if id(one) in self._spaces:
            return
        if isinstance(one, FunctionType):
            own = self._is_own(one.__globals__.get("__name__"))
            self._spaces[id(one)] = _Namespace("", lambda: self._read_function(one, own))
            if own:
                self._add_code(one)
        elif isinstance(one, type) and self._is_own(one.__module__):
            self._spaces[id(one)] = _Namespace(f"{one.__name__}.", lambda: self._read_class(one))
            for base in (*one.__bases__, type(one)):
                self._add(base)
        else:
            own = isinstance(one, ModuleType) and self._is_own(one.__name__)
            self._spaces[id(one)] = _Namespace(f"{one.__name__}.", lambda: self._read_named(one, own))

    def _add_code(self, function: FunctionType) -> None:
        variables = function.__globals__
        used = self._globals.setdefault(id(variables), set())
        self._spaces.setdefault(id(variables), _Namespace("", lambda: _read_globals(variables, used)))
        self._add(sys.modules["builtins"])
        for code in codes(function.__code__):
            self._names.update(code.co_names, (text for text in code.co_consts if isinstance(text, str)))
            if "modules" in code.co_names:  # sys.modules[__name__]
                self._names.add(variables.get("__name__", ""))
            for instruction in dis.get_instructions(code):
                if instruction.opname.endswith("_GLOBAL"):
                    used.add(instruction.argval)
                elif instruction.opname == "IMPORT_NAME":
                    self._add_import(instruction.argval, variables.get("__package__"))

    def _add_import(self, name: str, package: str | None) -> None:
        """A handler imports it, perhaps for the first time, and perhaps relative to its package."""
        for spelling in (name, f".{name}") if package else (name,):
            with contextlib.suppress(Exception):
                self._add(importlib.import_module(spelling, package))

    def _read_function(self, function: FunctionType, own: bool) -> dict[str, Any]:
        """A library's function may be a decorator's wrapper around one of the user's."""
        if own:
            return _variables_of(function)
        return {name: value for name, value in vars(function).items() if name == "__wrapped__"}

    def _read_class(self, kind: type) -> dict[str, Any]:
        return {
            name: value
            for name, value in vars(kind).items()
            if isinstance(value, FunctionType) or name in self._names or not _is_bookkeeping(name)
        }

    def _read_named(self, holder: Any, own: bool) -> dict[str, Any]:
        """Of a library, collections are followed, other data counts by identity, and code may load lazily."""
        variables = vars(holder)
        names = variables.keys() & self._names
        if holder is sys:
            names -= _OF_THE_INTERPRETER
        found = {name: variables[name] for name in names if not _is_bookkeeping(name)}
        if own:
            return found
        data = {name: v for name, v in found.items() if not isinstance(v, ModuleType) and not callable(v)}
        return {name: v if isinstance(v, Collection) else id(v) for name, v in data.items()}


def _read_globals(variables: Mapping[str, Any], used: set[str]) -> dict[str, Any]:
    """With globals(), code can reach any of them."""
    names = [name for name in variables if not _is_bookkeeping(name)] if "globals" in used else used
    return {name: variables[name] for name in names if name in variables}
