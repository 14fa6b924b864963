"""What a user's objects are. Copies, forms, snapshots and the watch of shared variables all follow from it.

Every value that a node or a state machine holds is one of four things.

1. A scalar (`SCALARS`) counts by its value.
2. A constant counts by its identity, and copies share it: classes, modules, members of enums, loggers, and
   every object that the user's code reaches without a node, before any node runs. It has a name that is the
   same in every process.
3. An own value is one of the `CONTAINERS`, or it has `Parts`, from which it is rebuilt.
4. Anything else, such as a generator or a lock, cannot be state: `NotStateError`.

``shared = Shared([a class or a factory])`` walks the code, and ``shared.describe(value)`` then says which
it is. ``shared.constants`` has the constants that it has reached, by name.
"""

from __future__ import annotations

import ast
import builtins
import copyreg
import enum
import functools
import gc
import importlib.util
import io
import itertools
import linecache
import logging
import re
import sys
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import suppress
from contextvars import ContextVar
from pathlib import Path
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

from quorate._user.callbacks import Callbacks

SCALARS = {type(None), bool, int, float, complex, str, bytes, range}
CONTAINERS = {tuple, frozenset, list, set, dict}
HOLDERS = (type, ModuleType, FunctionType)  # they have variables
CACHE: Any = type(functools.cache(len))
EXCEPTIONS = {one for one in vars(builtins).values() if type(one) is type and issubclass(one, BaseException)}
_NAMED = (*HOLDERS, CACHE, CodeType, enum.Enum, logging.Logger, Callbacks)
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
        with suppress(AttributeError):  # the slot is empty
            found[name] = slot.__get__(value)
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


def blank(kind: Any, *contents: Any) -> Any:
    """An object without attributes. No code of its class runs."""
    return _layout(kind)[0].__new__(kind, *contents)


def fill_object(made: Any, state: tuple[Any, ...]) -> None:
    """`state`: the attributes, and then the arguments for the built-in type, such as a list's items."""
    native, slots = _layout(type(made))  # type: ignore[arg-type]
    for name, value in state[0].items():
        slot = dict(slots).get(name)
        slot.__set__(made, value) if slot else vars(made).update({name: value})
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
    """Does what pickle does with the rest of a result of ``__reduce_ex__``."""
    state, items, pairs, setter = parts
    for item in items:
        made.append(item)
    for key, item in pairs:
        made[key] = item
    if state is not None and (setter := setter or getattr(type(made), "__setstate__", None)):
        setter(made, state)
    elif state is not None:
        named, slots = state if type(state) is tuple else (state, None)
        fill_object(made, ({**(named or {}), **(slots or {})},))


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
        return Parts(blank, tuple(args), (attributes(value), *rest), fill_object)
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
    return Parts(reduced[0], reduced[1], (state, list(items or ()), list(pairs or ()), setter), fill_reduced)


def _public_name(value: Any) -> str | None:
    """The name of what is a constant wherever it comes from."""
    kind = type(value)
    if kind in CONTAINERS:
        return f"vars({value['__name__']})" if kind is dict and "__loader__" in value else None
    if not issubclass(kind, _NAMED):
        return None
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


def _is_bookkeeping(name: str) -> bool:
    """Python and enum keep caches under such names."""
    return name == "_abc_impl" or (name.startswith("_") and name.endswith("_"))


def _can_change(result: Any) -> bool:
    """Whether a result in a cache can carry news from one node to another."""
    try:
        return hash(result) == object.__hash__(result) and bool(attributes(result)) and not callable(result)
    except TypeError:
        return True


@functools.lru_cache(maxsize=512)
def _cached_properties(kind: type) -> list[str]:
    members = [member for base in kind.__mro__ for member in vars(base).items()]
    return [name for name, one in members if isinstance(one, functools.cached_property)]


def _inside(value: Any) -> Iterable[Any]:
    """What can be seen in shared data, even if it cannot be state."""
    kind = type(value)
    if kind in CONTAINERS:
        items = [*value, *value.values()] if kind is dict else value
        return sorted(items, key=repr) if kind in (set, frozenset) else items
    if issubclass(kind, enum.Enum):
        return [kind, value.value, *(one for name, one in vars(value).items() if not _is_bookkeeping(name))]
    if kind is CACHE:
        held = [one for one in gc.get_referents(value) if one is not vars(value)]
        table = [{}, *(one for one in held if type(one) is dict)][-1]
        return [
            value.__wrapped__,
            *(v for v in (*held, *table.values()) if v is not table and _can_change(v)),
        ]
    if _public_name(value) is not None:
        return []
    with suppress(NotStateError):
        if isinstance(parts := parts_of(value), str):
            return []
        for name in _cached_properties(kind) if parts.make is blank else ():  # type: ignore[arg-type]
            if not _can_change(parts.state[0].get(name)):
                parts.state[0].pop(name, None)
        return [kind, *parts.args, parts.state]
    if hasattr(kind, "hexdigest"):  # a running hash
        return [value.digest()]
    if isinstance(value, ContextVar | io.IOBase):
        return [value.get(None)] if isinstance(value, ContextVar) else []
    frame = getattr(value, "gi_frame", None)
    locked = value.locked() if kind.__module__ == "_thread" and hasattr(value, "locked") else None
    seen = [frame.f_lineno, dict(frame.f_locals)] if frame else gc.get_referents(value)
    return [id(value), locked, dict(getattr(value, "__dict__", {})), *seen]


def contents(value: Any, closed: Callable[[Any], bool] | None = None) -> tuple[list[Any], list[Any]]:
    """A list that changes when data does, and all objects in the data. Code and what is `closed` count by
    their identity."""
    marks: list[Any] = []
    numbers: dict[int, int] = {}
    met = [value]
    for one in met:
        if type(one) in SCALARS or isinstance(one, HOLDERS) or (closed and closed(one)):
            marks.append(repr(one) if type(one) in SCALARS else id(one))
            continue
        try:
            inside = list(_inside(one))
        except Exception:  # it refuses to be looked at
            inside = [id(one)]
        marks.append(type(one))
        if SCALARS.issuperset(map(type, inside)):
            marks.append((inside, list(map(type, inside))))
            continue
        for part in inside:
            if type(part) not in SCALARS and id(part) not in numbers:
                numbers[id(part)] = len(met)
                met.append(part)
            marks.append(repr(part) if type(part) in SCALARS else numbers[id(part)])
    return marks, met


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


@functools.lru_cache(maxsize=4096)
def _words_in(code: CodeType) -> tuple[list[str], list[str], list[str]]:
    """A function's names and texts; the names that may be globals; the modules that it imports."""
    source = "".join(source_of(code))
    names = [name for one in codes(code) for name in one.co_names]
    texts = [text for one in codes(code) for text in one.co_consts if isinstance(text, str)]
    only_attributes = {*re.findall(r"\.(\w+)", source)} - {*re.findall(r"(?<![.\w])\w+", source)}
    statements = re.findall(r"^\s*(?:from|import) ([\w.]+(?:, [\w.]+)*)", source, re.M)
    imports = [name for statement in statements for name in statement.split(", ")]
    return names + texts, [name for name in names if name not in only_attributes], imports


@functools.cache
def _is_installed(file: str) -> bool:
    """Whether the file of a top-level module or package is in a folder that an installer has written."""
    folder = Path(file).parent.parent if Path(file).stem == "__init__" else Path(file).parent
    return folder.name.endswith("-packages") or any(folder.glob("*.dist-info"))


Key = tuple[str, str]  # of a variable: "attribute", "global", "cell", "default" or "import"; and its name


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
        self._words: set[str] = set()  # all names and texts in the user's code
        self._uses: dict[int, tuple[list[str], dict[Key, Any]]] = {}  # a function's globals and imports
        self.holders: dict[int, tuple[Any, dict[Key, Any]]] = {}
        self.data: dict[int, tuple[list[Any], list[Any]]] = {}
        self.constants: dict[str, Any] = {}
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
                for key, value in variables.items():
                    if id(value) not in self.data and type(value) not in SCALARS:
                        self.data[id(value)] = contents(value)
                        self._name(value, path_of(holder, key))
                        nested.append((path_of(holder, key), self.data[id(value)][1]))
                        met += self.data[id(value)][1]
        for path, objects in nested:
            for number, one in enumerate(objects):
                self._name(one, f"{path}/{number}")

    def describe(self, value: Any) -> str | Parts | None:
        """A constant's name; an own value's parts; None for a scalar or for a container that is an own value.
        Raises NotStateError.
        """
        if type(value) in SCALARS:
            return None
        name = self._names.get(id(value)) or _public_name(value)
        return name if name is not None or type(value) in CONTAINERS else parts_of(value)

    def knows(self, value: Any) -> bool:
        """Whether it is one of `constants`. Other constants may have equal names, such as two classes that
        a handler makes."""
        return id(value) in self._names

    def _name(self, value: Any, name: str) -> None:
        if id(value) in self._names or type(value) in (tuple, frozenset, *SCALARS):
            return
        if isinstance(value, type | FunctionType):
            name = value.__qualname__
        elif isinstance(value, enum.Enum):
            name = _public_name(value) or name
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
        return not file or not _is_installed(file)

    def _add(self, holder: Any) -> None:
        self.holders[id(holder)] = holder, {}
        self._name(holder, holder.__name__)
        if not isinstance(holder, FunctionType) or not self.is_own(holder.__globals__.get("__name__")):
            return
        variables = holder.__globals__
        self._name(variables, "globals()")
        for number, code in enumerate(codes(holder.__code__)):
            self._name(code, f"{self._names[id(holder)]}:{number}")
        words, names, imports = _words_in(holder.__code__)
        self._words.update(words)
        modules = [name for name in words if name in sys.modules and self.is_own(name)]
        modules += [variables.get("__name__", "")] if "modules" in words else []  # sys.modules[__name__]
        for name in imports:  # a handler may be the first to import a module
            with suppress(Exception):  # the handler will raise it
                modules.append(importlib.util.resolve_name(name, variables.get("__package__")))
                top = importlib.util.find_spec(modules[-1].partition(".")[0])
                if top and self.is_own(top.name) and not _is_installed(top.origin or "."):
                    importlib.import_module(modules[-1])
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
                and (name in self._words or not _is_bookkeeping(name) or _is_method(name, value))
            }
        names = self._words & named.keys()
        names -= {"modules", "stdin", "stdout", "stderr"} if holder is sys else set()
        found = {("attribute", name): named[name] for name in sorted(names) if not _is_bookkeeping(name)}
        # A library may load its code lazily, and its other objects have caches.
        return {key: v for key, v in found.items() if own or type(v) in SCALARS or _is_library_data(v)}

    def _read_function(self, function: FunctionType) -> dict[Key, Any]:
        found: dict[Key, Any] = {("attribute", name): value for name, value in vars(function).items()}
        for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
            with suppress(ValueError):  # the cell is empty
                found["cell", name] = cell.cell_contents
        if id(function) not in self._uses:  # a library's function may be a wrapper around one of the user's
            return {key: value for key, value in found.items() if isinstance(value, FunctionType)}
        (names, imports), variables = self._uses[id(function)], function.__globals__
        if "globals" in names:  # it reaches any of them
            names = [name for name in variables if not _is_bookkeeping(name)]
        found.update({("global", name): variables[name] for name in names if name in variables})
        for name in ("__defaults__", "__kwdefaults__"):
            if getattr(function, name):
                found["default", name] = getattr(function, name)
        return found | imports


def _is_method(name: str, value: Any) -> bool:
    return isinstance(value, FunctionType | classmethod | staticmethod) and not name.startswith("__annotate")


def _is_library_data(value: Any) -> bool:
    is_code = callable(value) and not isinstance(value, enum.EnumMeta)
    return type(value) is object or (isinstance(value, Collection) and not is_code)


def path_of(holder: Any, key: Key) -> str:
    """What people call a variable."""
    if key[0] == "default":
        return f"a default of {holder.__name__}()"
    return f"{holder.__name__}.{key[1]}" if key[0] == "attribute" else key[1]
