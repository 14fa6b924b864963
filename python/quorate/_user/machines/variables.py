"""The variables of classes, modules and closures in which a machine's commands may keep data.

Only a live node saves them, because it has its process to itself. Loading first refills a variable's
original object, so that all references to it stay valid. A second reading then finds that object, as it finds
any constant with the saved value (graph.py). Last, the object gets back the keys that are no data: those that
newer code has added, and the process's own settings.

A setting is known only if commands use literal keys. Keys of the objects inside a variable are not told
apart.
"""

from __future__ import annotations

from collections import Counter, OrderedDict, defaultdict
from collections.abc import Callable, Iterator, Set
from contextlib import suppress
from types import FunctionType, ModuleType, SimpleNamespace
from typing import Any

from quorate._user.machines.commands import Commands
from quorate._user.machines.graph import hashed_by_value
from quorate._user.objects.contents import contents, is_bookkeeping
from quorate._user.objects.state import (
    CACHE,
    HOLDERS,
    SCALARS,
    NotStateError,
    Parts,
    attributes,
    blank,
    fill_object,
    parts_of,
    public_name,
)
from quorate._user.sharing.places import ABSENT, Place, place_of
from quorate._user.sharing.shared_code import Key, mentions
from quorate._user.sharing.shared_watch import SharedWatch, is_cache

_LARGE = 1000  # items
_KEYS = 256  # of an object whose keys are told apart


def word_of(name: str) -> str:
    """How the code names a field or a variable."""
    return name.rpartition(".")[2].rstrip("'")


def is_signal(value: Any) -> bool:
    """Whether it holds no data, as an event or a cache."""
    return type(value) is CACHE or type(value).__module__ in ("threading", "_thread")


def _by_key(watch: SharedWatch, value: Any) -> dict[Any, Any] | None:
    """A dict itself, or the attributes of a simple object."""
    kind = type(value)
    if kind in (dict, defaultdict, OrderedDict, Counter):
        return value  # type: ignore[no-any-return]
    is_simple = (
        kind.__bases__ == (object,) and watch.is_own(kind.__module__) and not hasattr(kind, "__slots__")
    )
    return vars(value) if is_simple or kind is SimpleNamespace else None


def _is_same(value: Any, scalar: Any) -> bool:
    return type(value) is type(scalar) and value == scalar


class Variable:
    """`assigned`, `suspect`: the code of commands assigns it; it does that, or changes it in place.
    `only_fed`: the machine never reads it. `guarded`: it is compared around each command instead of with its
    first value, because the program around the machine may change it too."""

    def __init__(self, watch: SharedWatch, place: Place) -> None:
        self._watch, self.place = watch, place
        self.original = self.get()
        marks, self.objects = watch.data.get(id(self.original), ([], []))
        self.is_large = sum(len(mark[0]) for mark in marks if type(mark) is tuple) > _LARGE
        self.used = self.assigned = self.suspect = self.written = False
        self.only_fed = self.guarded = False
        parts = _by_key(watch, self.original)
        self._parts = parts if parts is not None and len(parts) <= _KEYS else None
        self._first = {key: one for key, one in list((self._parts or {}).items()) if type(key) is str}
        self._settings: set[str] = set()

    def find_settings(self, commands: Commands) -> None:
        """The keys with a simple value that no command assigns, such as the node's id beside a metric."""
        if self._first and commands.name_parts(word_of(self.place.name), self.original):
            simple = [key for key, one in self._first.items() if type(one) in SCALARS]
            self._settings = {key for key in simple if not commands.later.assign(key)}

    def _own(self) -> list[str]:
        now = self._parts or {}
        return sorted(key for key in self._settings if _is_same(now.get(key, ABSENT), self._first[key]))

    def keys(self) -> list[list[str]]:
        """For a snapshot: the object's first keys, and the process's own among them. Empty if not known."""
        return (
            [[*self._first], self._own()] if self._parts is not None and self.get() is self.original else []
        )

    def merge(self, keys: list[list[str]], first: Callable[[], Any]) -> None:
        """Ends a loading. `keys`: of the snapshot. `first()`: a copy of the first value."""
        if not keys or self._parts is None or self.get() is not self.original:
            return
        known, own = keys
        self._settings -= self._parts.keys() - own
        for key in own:
            if key not in self._first:
                self._parts.pop(key, None)
        for key, one in self._first.items():
            if key in own or not (key in known or key in self._parts):
                self._parts[key] = one if type(one) in SCALARS else (_by_key(self._watch, first()) or {})[key]

    def compared(self) -> Any:
        """The value without what differs between right nodes: settings, and a new counter that is still 0."""
        now = self.get()
        own = self._own() if now is self.original else []
        if not (own or type(now) is dict):
            return now
        parts = list((_by_key(self._watch, now) or {}).items())
        kept = {key: one for key, one in parts if not (type(key) is str and (key in own or _is_same(one, 0)))}
        return kept if len(kept) < len(parts) else now

    def get(self) -> Any:
        with suppress(AttributeError, ValueError):
            return self.place.get()
        return ABSENT

    def look(self) -> None:
        """What no command may assign has been replaced by the program around the machine."""
        if self.written:
            return
        if (now := self.get()) is self.original:
            self.written = not self.guarded and self._watch.differs(id(now))
        elif self.assigned or self.suspect:
            self.written = contents(now)[0] != contents(self.original)[0]

    def saved(self) -> list[Any]:
        """Whether it has its original object, and its value; empty if it does not exist."""
        now = self.get()
        return [] if now is ABSENT else [now is self.original, now]

    def refill(self, saved: list[Any]) -> None:
        into = self.original
        if not (saved and saved[0]) or saved[1] is into or type(saved[1]) is not type(into):
            return
        if type(into) in (list, dict, set, bytearray):
            into.clear()
            type(into).__init__(into, saved[1])
        elif type(into) is SimpleNamespace:
            vars(into).clear()
            vars(into).update(vars(saved[1]))
        elif not hashed_by_value(type(into)) and not isinstance(into, HOLDERS):
            with suppress(NotStateError):
                if isinstance(parts := parts_of(saved[1]), Parts) and parts.make is blank:
                    if isinstance(into, dict):
                        (OrderedDict if isinstance(into, OrderedDict) else dict).clear(into)
                    getattr(into, "__dict__", {}).clear()
                    fill_object(into, parts.state)

    def assign(self, saved: list[Any]) -> None:
        value = saved[1] if saved else ABSENT
        if value is not self.get():
            self.place.set(value)


def _is_mutable(value: Any) -> bool:
    return not (hashed_by_value(type(value)) or isinstance(value, HOLDERS) or public_name(value))


def _keys(watch: SharedWatch, commands: Commands) -> Iterator[tuple[Any, Key]]:
    """The variables of the user's code, also those that only a command will create."""
    outside = sorted(name for where, name in commands.assigned if where == "outside self")
    for holder, variables in watch.holders.values():
        if not watch.is_own(holder.__name__ if isinstance(holder, ModuleType) else holder.__module__):
            continue
        keys = [key for key in variables if key[0] == "default" or not is_bookkeeping(key[1])]
        keys += [("attribute", name) for name in outside if commands.assign_in(holder, name)]
        if isinstance(holder, FunctionType):
            keys += sorted(key for key in mentions(holder.__code__).assigned if key[0] == "global")
        yield from ((holder, key) for key in keys if key[0] != "import")


def variables_of(watch: SharedWatch, commands: Commands, machine: Any, held: Set[int]) -> dict[str, Variable]:
    """By their names in snapshots. `held`: the ids of the objects in the machine's fields."""
    found: dict[tuple[int, str], Variable] = {}
    for holder, (where, name) in _keys(watch, commands):
        place = place_of(holder, (where, name))
        if isinstance(holder, ModuleType):
            place = Place(name, vars(holder), name)
        one = found.setdefault((id(place.holder), place.key), Variable(watch, place))
        if where == "attribute":
            shadowed = holder in type(machine).__mro__ and name in attributes(machine)
            used = name in commands.words or "getattr" in commands.words
            assigned = commands.assign_in(holder, name)
            one.assigned |= ("outside self", name) in commands.assigned or "setattr" in commands.words
        else:
            shadowed = False
            used = name in commands.globals if where == "global" else holder in commands.functions
            assigned = used and (where, name) in commands.assigned
            one.assigned |= assigned or "globals" in commands.words
        in_place = any(map(_is_mutable, one.objects)) and not callable(one.original)
        one.suspect |= assigned or (used and in_place and not shadowed and commands.change(name))
        one.used |= used
        one.only_fed = used and commands.only_feed(name)
    reached = set(held).union(*(map(id, one.objects) for one in found.values() if one.used))
    wanted = [
        one
        for one in found.values()
        if (
            (one.used and one.assigned)
            or any(_is_mutable(part) for part in one.objects if id(part) in reached)
        )
        and not is_cache(one.original)
        and one.original is not machine
        and (one.suspect or not any(part is machine for part in one.objects))
    ]
    holders = Counter([*held, *(id(part) for one in wanted for part in one.objects)])
    for one in wanted:
        if holders[id(one.original)] == 1:
            one.find_settings(commands)
    names = [one.place.name for one in wanted]
    named: dict[str, Variable] = {}
    for one, name in zip(wanted, names, strict=True):
        if names.count(name) > 1 and type(one.place.holder) is dict:
            name = f"{one.place.holder.get('__name__')}.{name}"
        while name in named:
            name += "'"
        named[name] = one
    return named
