"""Walks a user's code, and finds the variables that it reaches without a node. They hold the constants.

Loggers of logging, loguru and structlog do not count as shared state.
"""

from __future__ import annotations

import builtins
import dis
import enum
import functools
import importlib.util
import linecache
import sys
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from types import (
    CodeType,
    FunctionType,
)
from typing import Any, NamedTuple

from quorate._user.objects.contents import contents, is_bookkeeping, is_installed
from quorate._user.objects.state import CACHE, CONTAINERS, HOLDERS, SCALARS, Parts, parts_of, public_name

Key = tuple[str, str]  # of a variable: "attribute", "global", "cell", "default" or "import"; and its name
_PLACES = {"GLOBAL": "global", "DEREF": "cell", "ATTR": "attribute"}  # by the end of an instruction's name
_DISPATCH = functools.singledispatch(len).dispatch.__code__
_ASSIGNS_ANY = {"setattr", "delattr", "globals", "vars", "exec", "__dict__", "__globals__", "import_module"}


def codes(code: CodeType) -> Iterator[CodeType]:
    """A function's code, and that of the functions which it defines."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from codes(constant)


def source_of(code: CodeType) -> list[str]:
    """The lines of a function, from `co_firstlineno` on. Empty if they are not known."""
    last = max(line or 0 for one in codes(code) for *_, line in one.co_lines())
    return linecache.getlines(code.co_filename)[code.co_firstlineno - 1 : last]


class _Mentions(NamedTuple):
    words: list[str]  # all names and texts
    globals: list[str]
    assigned: set[Key]
    imports: list[tuple[str, tuple[str, ...]]]  # a module, and the names that are taken from it


def _loads_self(step: dis.Instruction) -> bool:
    """From Python 3.13 on, one instruction may load two variables."""
    names = step.argval if type(step.argval) is tuple else (step.argval,)
    return "LOAD" in step.opname and names[-1:] == ("self",)


@functools.lru_cache(maxsize=4096)
def mentions(code: CodeType) -> _Mentions:
    """Reads a function's bytecode, because generated functions have no source."""
    found = _Mentions([], [], set(), [])
    for one in codes(code):
        found.words.extend(word for word in (*one.co_names, *one.co_consts) if isinstance(word, str))
        steps = [step for step in dis.get_instructions(one) if step.opname != "EXTENDED_ARG"]
        for at, step in enumerate(steps):
            verb, _, place = step.opname.partition("_")
            if "GLOBAL" in place or step.opname == "LOAD_NAME":
                found.globals.append(step.argval)
            if verb in ("STORE", "DELETE") and place in _PLACES:
                found.assigned.add((_PLACES[place], step.argval))
                if place != "DEREF" and not (place == "ATTR" and _loads_self(steps[at - 1])):
                    found.assigned.add(("outside self", step.argval))
            if step.opname == "IMPORT_NAME":
                level, names = steps[at - 2].argval, steps[at - 1].argval
                found.imports.append(("." * level + step.argval, names if type(names) is tuple else ()))
    return found


def _variable(space: Any, name: str) -> Any:
    """Completes a `lazy import`, as the first use of the variable would."""
    if type(space[name]).__name__ == "lazy_import":
        with suppress(Exception):  # the handler will raise it
            space[name] = space[name].resolve()
    return space[name]


class Shared:
    """The variables that code reaches without a node, as they are now, and the constants in them.

    `holders`: each class, module and function with its variables, by its id. `data`: the `contents` of each
    value, by its id. The code of libraries is not followed; their variables count if the user's code names
    them. Nor are the attributes of classes in `without` followed.
    """

    def __init__(self, roots: Iterable[Any], without: Collection[str] = ()) -> None:
        met = [one for root in roots for one in contents(root)[1]]
        self._packages = {(one.__module__ or "").partition(".")[0] for one in met if callable(one) and
                          isinstance(one, HOLDERS)} - {"quorate", *sys.stdlib_module_names}  # fmt: skip
        self._without = without
        self.ignored = ""  # the name of a node's cache, once `describe` has left out its entries
        self.words: set[str] = set()  # all names and texts in the user's code
        self.assigned: set[Key] = set()  # what its statements assign or delete
        self._uses: dict[int, tuple[list[str], dict[Key, Any]]] = {}  # a function's globals and imports
        self.holders: dict[int, tuple[Any, dict[Key, Any]]] = {}
        self.data: dict[int, tuple[list[Any], list[Any]]] = {}
        self.constants: dict[str, Any] = {}
        self.plain: set[type] = set()  # the constants that `copied` has found to be plain classes
        self._names: dict[int, str] = {}
        nested = [("root", met)]
        met = [*met, builtins]
        while new := {
            id(one): one for one in met if isinstance(one, HOLDERS) and id(one) not in self.holders
        }:
            for one in new.values():
                self._add(one)
            met = [
                base for one in new.values() if isinstance(one, type) for base in (*one.__mro__, type(one))
            ]
            for holder, variables in self.holders.values():  # new words may reach more of each
                if id(holder) in new or not isinstance(holder, FunctionType):
                    variables.update(self.read(holder))
                if "__subclasses__" in self.words and isinstance(holder, type):
                    met += type.__subclasses__(holder) if self.is_own(holder.__module__) else []
                for key, value in variables.items():
                    if id(value) not in self.data and type(value) not in SCALARS:
                        self.data[id(value)] = contents(value)
                        self._name(value, path_of(holder, key))
                        nested.append((path_of(holder, key), self.data[id(value)][1]))
                        met += self.data[id(value)][1]
        for path, objects in nested:
            for number, one in enumerate(objects):
                self._name(one, f"{path}/{number}")
        self.caches = [one for one in self.constants.values() if type(one) is CACHE]

    def describe(self, value: Any) -> str | Parts | None:
        """A constant's name; an own value's parts; None for a scalar or for a container that is an own value.
        Raises NotStateError.
        """
        if type(value) in SCALARS:
            return None
        name = self._names.get(id(value)) or public_name(value)
        if type(value) is CACHE and name is None and value.cache_info().currsize:
            self.ignored = getattr(value, "__name__", "a function")
        return name if name is not None or type(value) in CONTAINERS else parts_of(value)

    def knows(self, value: Any) -> bool:
        """Whether it is one of `constants`. Other constants may have equal names, such as two classes that
        a handler makes."""
        return id(value) in self._names

    def ids(self) -> Collection[int]:
        """The ids of `constants`."""
        return self._names

    def functions(self) -> list[FunctionType]:
        """The user's functions that the code reaches."""
        return [self.holders[number][0] for number in self._uses]

    def may_assign(self, key: Key) -> bool:
        """Whether the code may assign to such a variable, or delete it."""
        where, name = key
        named = ("attribute" if where == "default" else where, name) in self.assigned
        return named or not self.words.isdisjoint(_ASSIGNS_ANY)

    def _name(self, value: Any, name: str) -> None:
        if id(value) in self._names or type(value) in (tuple, frozenset, *SCALARS):
            return
        if isinstance(value, type | FunctionType):
            name = value.__qualname__
        elif isinstance(value, enum.Enum):
            name = public_name(value) or name
        while name in self.constants:
            name += "'"
        self.constants[name], self._names[id(value)] = value, name

    def is_own(self, module: str | None) -> bool:
        """Whether a module is the user's. One that is installed is a library, unless it has the protocol."""
        package = (module or "").partition(".")[0]
        if package in self._packages or (module or "").startswith(("quorate.museum", "quorate.textbook")):
            return True
        if package == "quorate" or package in sys.stdlib_module_names:
            return False
        file = getattr(sys.modules.get(package), "__file__", None)
        return not file or not is_installed(file)

    def _add(self, holder: Any) -> None:
        self.holders[id(holder)] = holder, {}
        self._name(holder, holder.__name__)
        if not isinstance(holder, FunctionType) or not self.is_own(holder.__globals__.get("__name__")):
            return
        variables = holder.__globals__
        self._name(variables, "globals()")
        for number, code in enumerate(codes(holder.__code__)):
            self._name(code, f"{self._names[id(holder)]}:{number}")
        words, names, assigned, imports = mentions(holder.__code__)
        self.assigned |= assigned
        self.words.update(words)
        modules = [name for name in words if name in sys.modules and self.is_own(name)]
        modules += [variables.get("__name__", "")] if "modules" in words else []  # sys.modules[__name__]
        for name, taken in imports:  # a handler may be the first to import a module
            with suppress(Exception):  # the handler will raise it
                modules.append(importlib.util.resolve_name(name, variables.get("__package__")))
                top = importlib.util.find_spec(modules[-1].partition(".")[0])
                if top and self.is_own(top.name) and not is_installed(top.origin or "."):
                    modules.append(__import__(modules[-1], fromlist=taken).__name__)
        self._uses[id(holder)] = (
            names,
            {("import", one): sys.modules[one] for one in modules if one in sys.modules},
        )

    def read(self, holder: Any) -> dict[Key, Any]:
        """The variables of a class, module or function."""
        if isinstance(holder, FunctionType):
            return self._read_function(holder)
        named = vars(holder)
        own = self.is_own(holder.__module__ if isinstance(holder, type) else holder.__name__)
        if own and isinstance(holder, type):
            members = {**named, **holder.__members__} if isinstance(holder, enum.EnumMeta) else named
            return {
                ("attribute", name): value
                for name, value in members.items()
                if name not in self._without
                and (name in self.words or not is_bookkeeping(name) or _is_method(name, value))
                and not _is_inherited_init(holder, name)
            }
        if own and "__path__" in named and "__getattr__" not in named:
            for name in sorted(self.words - named.keys()):
                with suppress(Exception):
                    getattr(holder, name)  # completes a `lazy import package.name`
        names = self.words & named.keys()
        names -= {"modules", "stdin", "stdout", "stderr"} if holder is sys else set()
        found = {
            ("attribute", name): _variable(named, name) if own else named[name]
            for name in sorted(names)
            if not is_bookkeeping(name)
        }
        # A library may load its code lazily, and its other objects have caches.
        return {key: v for key, v in found.items() if own or type(v) in SCALARS or _is_library_data(v)}

    def _read_function(self, function: FunctionType) -> dict[Key, Any]:
        found: dict[Key, Any] = {("attribute", name): value for name, value in vars(function).items()}
        for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
            with suppress(ValueError):  # the cell is empty
                found["cell", name] = cell.cell_contents
        if id(function) not in self._uses:  # a library's function may be a wrapper around one of the user's
            handlers = ("cell", "registry") if is_dispatch(function) else None
            return {
                key: one for key, one in found.items() if isinstance(one, FunctionType) or key == handlers
            }
        (names, imports), variables = self._uses[id(function)], function.__globals__
        if "globals" in names:  # it reaches any of them
            names = [name for name in variables if not is_bookkeeping(name)]
        found.update({("global", name): _variable(variables, name) for name in names if name in variables})
        for name in ("__defaults__", "__kwdefaults__"):
            if getattr(function, name):
                found["default", name] = getattr(function, name)
        return found | imports


def assign(holder: Any, key: Key, *value: Any) -> None:
    """Sets a variable of a class, module or function. Without a value, deletes it."""
    where, name = key
    if where == "global":
        holder.__globals__.update({name: value[0]}) if value else holder.__globals__.pop(name, None)
    elif where != "import":
        if where == "cell":
            holder, name = holder.__closure__[holder.__code__.co_freevars.index(name)], "cell_contents"
        with suppress(AttributeError):
            setattr(holder, name, *value) if value else delattr(holder, name)


def is_dispatch(function: FunctionType) -> bool:
    """Whether it is the part of a functools.singledispatch that chooses the handler."""
    return function.__code__ is _DISPATCH


def _is_method(name: str, value: Any) -> bool:
    return isinstance(value, FunctionType | classmethod | staticmethod) and not name.startswith("__annotate")


def _is_inherited_init(kind: type, name: str) -> bool:
    """typing.Protocol puts the ``__init__`` of a base into a class when its first object is made."""
    return name == "__init__" and any(vars(base).get(name) is vars(kind)[name] for base in kind.__mro__[1:])


def _is_library_data(value: Any) -> bool:
    is_code = callable(value) and not isinstance(value, enum.EnumMeta)
    return type(value) is object or (isinstance(value, Collection) and not is_code)


def path_of(holder: Any, key: Key) -> str:
    """What people call a variable."""
    if key[0] == "default":
        return f"a default of {holder.__name__}()"
    return f"{holder.__name__}.{key[1]}" if key[0] == "attribute" else key[1]
