"""Notices when a machine keeps data in a variable of a class, module or closure. No snapshot has such data.

The program around the machine may change a variable too. So a small one is compared around each command. A
large one is compared with its first value, so any change counts. A handle such as a database connection
shows no change, so it always counts. So does a file that a command writes (files.py), and a result in a
`functools.cache` that has changed.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from types import FunctionType, GeneratorType, ModuleType
from typing import Any

from quorate._user.calls.impure import is_global_random
from quorate._user.machines.files import Files
from quorate._user.machines.graph import Code, hashed_by_value, is_any_lock
from quorate._user.machines.inventory import Kind, line
from quorate._user.objects.caches import Results, name_of
from quorate._user.objects.contents import contents, is_bookkeeping
from quorate._user.objects.shared_code import Key
from quorate._user.objects.state import CONTAINERS, HOLDERS, NotStateError, parts_of, public_name
from quorate._user.objects.state_bytes import glance
from quorate._user.sharing.outside import may_touch_outside
from quorate._user.sharing.places import ABSENT, Place, place_of
from quorate._user.sharing.shared_watch import SharedWatch, is_cache, is_frozen

_GUARDED = 4096  # bytes, or marks, that are compared around each command
_LARGE = 1 << 16  # a variable of more bytes is compared only for a snapshot that is kept


def value_at(place: Place) -> Any:
    with suppress(AttributeError, ValueError):  # an empty cell
        return place.get()
    return ABSENT


def roots_of(code: Code, machine: Any) -> list[Any]:
    """The machine's class, and the code in its fields. A closure that was made for it is part of a field."""
    held = contents(machine, lambda one: one is not machine and isinstance(one, type(machine)))[1]
    found = [
        one
        if code.shared.knows(one) or type(one) is not FunctionType
        else code.names.outer.get(id(one.__code__))
        for one in held
        if isinstance(one, HOLDERS)
    ]
    return list(dict.fromkeys(one for one in (type(machine), *found) if one is not None))


def _hides(value: Any) -> bool:
    """Whether `glance` leaves it out."""
    try:
        return not (isinstance(value, HOLDERS) or public_name(value) or parts_of(value))
    except NotStateError:
        return True


def _is_handle(value: Any) -> bool:
    is_stream = any(
        value is one for one in (sys.stdin, sys.stdout, sys.stderr, sys.__stdout__, sys.__stderr__)
    )
    return hasattr(type(value), "close") and type(value) is not GeneratorType and not is_stream


class Variable:
    """One that holds an object which can change. `is_closed`: the objects whose contents do not count."""

    def __init__(self, place: Place, is_closed: Callable[[Any], bool]) -> None:
        self.place, self._is_closed = place, is_closed
        self.begin()

    def begin(self) -> None:
        """Takes the value as the first one."""
        met = contents(value_at(self.place), self._is_closed)[1]
        samples = {type(one): one for one in met if type(one) not in CONTAINERS}.values()
        hidden = [one for one in samples if not self._is_closed(one) and _hides(one)]
        self.handle = next((type(one).__name__ for one in hidden if _is_handle(one)), "")
        self._is_quick = not hidden and not any(map(self._is_closed, samples))
        self.first = self.look()

    def look(self) -> bytes | list[Any]:
        """What changes when the value does."""
        value = value_at(self.place)
        if self._is_quick:
            with suppress(Exception):  # a user's class may raise anything
                return bytes(glance(value))
        return contents(value, self._is_closed)[0]

    def size(self) -> int:
        first = self.first
        return len(first) if type(first) is bytes else sum(len(one[0]) for one in first if type(one) is tuple)


class Variables(SharedWatch):
    """`base`: the class of all machines. `transient`: the names that do not count.

    `written`: the variables that are known to hold data, by name. `loaded`: those of an old snapshot.
    """

    def __init__(self, roots: list[Any], base: type, transient: Collection[str]) -> None:
        super().__init__(roots)
        self._base, self._transient = base, transient
        self.written: dict[str, Place] = {}
        self.loaded: set[str] = set()
        self._files = Files(transient) if may_touch_outside(roots, self) else None
        self._caches = [one for one in self.caches if self.counts(name_of(one))]
        self._results, self._stale = Results(self._caches), set[str]()  # the caches with a changed result
        places = {(id(one.holder), one.key): one for one in self.places() if self.counts(one.name)}
        mutable = [one for one in places.values() if self._may_hold_data(value_at(one))]
        self.all = [Variable(one, self._is_closed) for one in mutable]
        self._divide()

    def _place(self, holder: Any, key: Key) -> Place | None:
        if isinstance(holder, FunctionType):
            is_own = id(holder) in self._uses
        else:
            is_own = self.is_own(holder.__name__ if isinstance(holder, ModuleType) else holder.__module__)
        if not is_own or key[0] == "import" or (key[0] != "default" and is_bookkeeping(key[1])):
            return None
        return (
            Place(key[1], vars(holder), key[1]) if isinstance(holder, ModuleType) else place_of(holder, key)
        )

    def places(self) -> Iterator[Place]:
        """The variables of the user's code."""
        for holder, variables in self.holders.values():
            yield from filter(None, (self._place(holder, key) for key in variables))

    def counts(self, name: str) -> bool:
        return name not in self._transient and name.rpartition(".")[2] not in self._transient

    def _is_closed(self, value: Any) -> bool:
        module = str(type(value).__module__)
        is_ours = module.startswith("quorate.") and not self.is_own(module)
        return is_ours or isinstance(value, self._base) or is_any_lock(value) or is_cache(value)

    def _may_hold_data(self, value: Any) -> bool:
        kind = type(value)
        if is_frozen(value) or self._is_closed(value) or is_global_random(value) or public_name(value):
            return False
        is_value = hashed_by_value(kind) and kind not in CONTAINERS and not isinstance(value, tuple)
        is_constant = is_value and not callable(value) and not self.is_own(kind.__module__)
        return (
            not is_constant and kind.__module__ not in ("functools", "typing")
        ) or kind.__name__ == "partial"

    def _divide(self) -> None:
        self._guarded, self._others, room = list[Variable](), list[Variable](), _GUARDED
        for one in sorted(self.all, key=Variable.size):
            room -= one.size() + 16
            (self._guarded if room > 0 else self._others).append(one)
        self.size = sum(map(Variable.size, self._others))

    def cached(self) -> int:
        """How many results the caches have."""
        return sum(one.cache_info().currsize for one in self._caches)

    def differs(self, number: int) -> bool:
        """So `changes` has only the variables that were assigned to."""
        return False

    def begin(self) -> None:
        """Takes all values as the first ones, as after a machine's ``__init__``."""
        for holder, _ in list(self.changes()):
            self.holders[id(holder)] = holder, self.read(holder)
        for one in self.all:
            if one.look() != one.first:
                one.begin()
        self._results = Results(self._caches)
        self._divide()

    def watch(self, command: Callable[..., Any], args: tuple[Any, ...]) -> Any:
        """Executes a command, and notes what it writes outside the machine."""
        if self._files:
            return self._files.watch(self._watch_variables, command, args)
        return self._watch_variables(command, args)

    def _watch_variables(self, command: Callable[..., Any], args: tuple[Any, ...]) -> Any:
        """Notes the small variables that the command changes."""
        if not self._guarded:
            return command(*args)
        before = [(one, one.look()) for one in self._guarded]
        try:
            return command(*args)
        finally:
            for one, seen in before:
                if one.look() != seen:
                    self.written[one.place.name] = one.place
                    self._guarded.remove(one)
                elif len(seen) > 16 * _GUARDED:  # the program has made it large
                    one.first = seen
                    self._guarded.remove(one)
                    self._others.append(one)

    def note_changes(self, all_sizes: bool = True) -> None:
        if all_sizes and self._caches:
            self._stale |= {name_of(one) for one in self._caches if not self._results.are_unchanged(one)}
        for one in self._others:
            if (all_sizes or one.size() <= _LARGE) and one.look() != one.first:
                self.written[one.place.name] = one.place
        for holder, key in self.changes():
            place = self._place(holder, key)
            if not place or not self.counts(place.name):
                continue
            is_watched = any(one.place.name == place.name for one in self.all)
            # What no method assigns to has been replaced by the program. Commands may change the new object.
            if self.may_assign(key) or (not is_watched and self._may_hold_data(value_at(place))):
                self.written[place.name] = place

    def losses(self, all_sizes: bool = True) -> list[str]:
        """What a snapshot would lack, as lines of the inventory."""
        self.note_changes(all_sizes)
        found = {one.place.name: f"holds a {one.handle}" for one in self.all if one.handle}
        found |= dict.fromkeys(self.written, "has changed")
        loaded = sorted(filter(self.counts, self.loaded))
        lost = [f"the variable {name} {found[name]}" for name in sorted(found) if name not in loaded]
        lost += [f"a result in the cache of {name} has changed" for name in sorted(self._stale)]
        lost += self._files.losses() if self._files else []
        return [line(Kind.OMITTED, one) for one in lost] + [line(Kind.LOADED, name) for name in loaded]
