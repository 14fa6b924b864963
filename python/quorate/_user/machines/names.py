"""The names of constants in snapshots. Newer code must find the same object under a name, or none.

A name is ``module:path``, such as ``bank:Account`` or ``bank:RULES['half']``. It has two colons if another
module has that path too; otherwise the object may move to another module. An object has a name for each
variable that holds it. A name that fits two objects is no name.

A lambda in a list has only its position as a name. So it also has a mark, "#" and a hash of its code. If that
mark is now at another position, the lambdas have changed places.
"""

from __future__ import annotations

import enum
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cached_property
from types import CodeType, FunctionType, MappingProxyType, ModuleType
from typing import Any
from zlib import crc32

from quorate._user.objects import state
from quorate._user.objects.class_data import is_code
from quorate._user.objects.shared_code import Shared, codes

_MOST = 4  # names that a snapshot has for one object


def _definition(value: Any) -> tuple[str, str]:
    """The module and the path that a definition has given to its object. A path with "<" says too little."""
    if isinstance(value, ModuleType):
        return "import", value.__name__
    if isinstance(value, enum.Enum):
        return type(value).__module__, f"{type(value).__qualname__}.{value.name}"
    return (str(value.__module__), value.__qualname__) if isinstance(value, state.HOLDERS) else ("", "<")


def _places(prefix: str, items: Any) -> Iterator[tuple[str, Any]]:
    """A position says which item is meant only while their number stays the same."""
    return ((f"{prefix}[{at} of {len(items)}]", one) for at, one in enumerate(items))


def _behaviour(value: Any) -> Any:
    """What code does, without its place in a file."""
    if type(value) is FunctionType:
        cells = [state.parts_of(cell).state for cell in value.__closure__ or ()]  # type: ignore[union-attr]
        held = [*(value.__defaults__ or ()), *(value.__kwdefaults__ or {}).values()]
        held += [one["cell_contents"] for one in cells if one]
        return _behaviour(value.__code__), [one for one in held if type(one) in state.SCALARS]
    if type(value) is CodeType:
        return value.co_code, value.co_names, value.co_freevars, [*map(_behaviour, value.co_consts)]
    return sorted(map(ascii, value)) if type(value) is frozenset else value


class Names:
    """`of`: the names of each constant, by its id. `outer`: the function around inner code, by its id."""

    def __init__(self, shared: Shared, roots: list[Any]) -> None:
        self._shared = shared
        self._first: dict[int, str] = {}  # the path by which an object was met
        self._given: list[tuple[str, str, Any]] = []
        self.outer: dict[int, FunctionType] = {}
        variables = list(self._globals())
        named = (*shared.constants.values(), *(v[2] for v in variables))
        defined = [(*_definition(one), one) for one in named if type(one) not in state.CONTAINERS]
        # A decorator may have put another object under the name of a definition.
        held = {(module, name): one for module, name, one in variables}
        for module, path, kind in defined:
            if isinstance(kind, type) and held.get((module, path), kind) is kind:
                held |= {(module, f"{path}.{name}"): one for name, one in vars(kind).items()}
        plain = [one for one in defined if "<" not in one[1] and held.get(one[:2], one[2]) is one[2]]
        self._walk([*plain, *variables])
        self._walk(("", path, one) for path, one in _places("machine", roots))
        self._walk(one for one in defined if one[0] and id(one[2]) not in self._first and one[:2] not in held)

        self._objects: dict[str, dict[str, dict[int, Any]]] = {}  # by path, module and id
        for module, path, one in self._given:
            self._objects.setdefault(path, {}).setdefault(module, {})[id(one)] = one
        self.of: dict[int, list[str]] = {}
        settled: set[int] = set()  # their definitions name them, whatever variables hold them
        for module, path, one in self._given:
            modules = self._objects[path]
            if len(modules[module]) == 1 and id(one) not in settled:
                name = module + (":" if len(modules) == 1 or len(self._anywhere(path)) == 1 else "::") + path
                names = self.of.setdefault(id(one), [])
                if len(names) < _MOST and name not in names:
                    names.append(name)
                if type(one) not in state.CONTAINERS and (module, path) == _definition(one):
                    settled.add(id(one))

    def find(self, names: list[str]) -> list[Any]:
        """The objects that have these names today."""
        found: dict[int, Any] = {}
        for name in names:
            module, _, path = name.partition(":")
            fitting = self._objects.get(path.removeprefix(":"), {}).get(module) or self._anywhere(path)
            found |= fitting if len(fitting) == 1 else {}
        return list(found.values())

    @cached_property
    def _marks(self) -> dict[int, tuple[str, str]]:
        """The list and the mark of each function that has only a position, by its id."""
        functions = {id(one): one for _, _, one in self._given if type(one) in (FunctionType, CodeType)}
        return {
            number: (re.sub(r"\d+ of ", "", names[0]), f"#{crc32(ascii(_behaviour(one)).encode()):08x}")
            for number, one in functions.items()
            if (names := self.of.get(number)) and all(" of " in name for name in names)
        }

    @cached_property
    def _counts(self) -> Counter[tuple[str, str]]:
        return Counter(self._marks.values())

    def marks(self, constant: Any) -> list[str]:
        """Its mark, if it needs one, and no other function in its list has the same."""
        marked = self._marks.get(id(constant))
        return [marked[1]] if marked and self._counts[marked] == 1 else []

    def has_moved(self, constant: Any, mark: str) -> bool:
        """Whether a neighbour of the constant has the mark that was saved with its name."""
        where, own = self._marks.get(id(constant), ("", mark))
        return own != mark and (where, mark) in self._counts

    def _anywhere(self, path: str) -> dict[int, Any]:
        return {key: one for held in self._objects.get(path, {}).values() for key, one in held.items()}

    def _globals(self) -> Iterator[tuple[str, str, Any]]:
        """The constants in the user's modules, and the definitions that only an old snapshot may need."""
        shared = self._shared
        spaces = [one.__globals__ for one, _ in shared.holders.values() if isinstance(one, FunctionType)]
        spaces += [vars(one) for one, _ in shared.holders.values() if isinstance(one, ModuleType)]
        for space in {id(one): one for one in spaces if shared.is_own(one.get("__name__"))}.values():
            for name, one in list(space.items()):
                is_own = issubclass(type(one), type | FunctionType) and shared.is_own(one.__module__)
                if is_own or type(one) is object or shared.knows(one) or id(one) in shared.data:
                    yield space.get("__name__", ""), name, one

    def _walk(self, starts: Iterable[tuple[str, str, Any]]) -> None:
        met = list(starts)
        for module, path, one in met:
            # A snapshot has the contents of data, which show whether a position still means the same.
            loose = " of " in path and not is_code(one)
            self._given.append((module, re.sub(r" of \d+]", "]", path) if loose else path, one))
            if id(one) not in self._first:
                self._first[id(one)] = path
                steps = self._inside(one)
                met += [
                    (module, path + step, part) for step, part in steps if type(part) not in state.SCALARS
                ]

    def _inside(self, value: Any) -> Iterator[tuple[str, Any]]:
        if isinstance(value, enum.EnumMeta):
            yield from ((f".{name}", one) for name, one in dict[str, Any](value.__members__).items())
        if isinstance(value, state.HOLDERS):
            variables = self._shared.holders.get(id(value), (value, {}))[1]
            yield from ((f".{name}", one) for (kind, name), one in variables.items() if kind != "global")
            if isinstance(value, FunctionType) and self._shared.is_own(value.__module__):
                yield from self._inner(value)
        elif type(value) is dict and not state.public_name(value):
            for key, one in value.items():
                if type(one) not in state.SCALARS:
                    yield f"[{self._key(key)}]", one
                if type(key) not in state.SCALARS:
                    yield f"{{{self._key(key)}}}", key
        elif type(value) in (set, frozenset):
            yield from sorted(((f"{{{self._key(one)}}}", one) for one in value), key=lambda step: step[0])
        elif type(value) in (list, tuple):
            yield from _places("", value)
        elif type(value) is state.CACHE:
            yield ".__wrapped__", value.__wrapped__
        elif type(value) is MappingProxyType:
            yield from self._inside(dict(value))
        elif self._shared.knows(value) and not state.public_name(value):
            with suppress(state.NotStateError):
                if not isinstance(parts := state.parts_of(value), str):
                    yield from ((".args", parts.args), (".parts", parts.state))

    def _inner(self, function: FunctionType) -> Iterator[tuple[str, Any]]:
        alike: dict[str, list[CodeType]] = defaultdict(list)
        for code in list(codes(function.__code__))[1:]:
            alike[f".{code.co_name}({', '.join(code.co_varnames[: code.co_argcount])})"].append(code)
            self.outer[id(code)] = function
        for head, some in alike.items():
            yield from _places(head, some)

    def _key(self, key: Any) -> str:
        """A key or a member of a set, as a text that is the same in every process."""
        if type(key) in state.SCALARS:
            return repr(key)
        if isinstance(key, tuple):
            return ", ".join(map(self._key, key))
        if id(key) in self._first and is_code(key):
            return self._first[id(key)]
        return repr([one for one in state.attributes(key).values() if type(one) in state.SCALARS])
