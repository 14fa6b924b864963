"""Gives a live node's variables the values of a snapshot that release 0.11.0 or earlier has written.

Loading first refills a variable's original object, so that all references to it stay valid. A second reading
then finds that object, as it finds any constant with the saved value (graph.py).

Before a node executes its commands again, the variables that they have changed get their first values back.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Callable
from contextlib import suppress
from types import FunctionType, SimpleNamespace
from typing import Any

from quorate._user.machines.graph import Code, hashed_by_value
from quorate._user.machines.variables import Variables, value_at
from quorate._user.objects.shared_code import mentions
from quorate._user.objects.state import HOLDERS, NotStateError, Parts, blank, fill_object, parts_of
from quorate._user.sharing.places import ABSENT, Place


def saved_variables(saved: dict[str, Any]) -> dict[str, list[Any]]:
    """For each name: whether it had its original object, and its value; empty if it did not exist."""
    return dict(saved["="]["+"]["variables"]) if type(saved.get("=")) is dict else {}


def _refill(into: Any, value: Any) -> None:
    if value is into or type(value) is not type(into):
        return
    if type(into) in (list, dict, set, bytearray):
        into.clear()
        type(into).__init__(into, value)
    elif type(into) is SimpleNamespace:
        vars(into).clear()
        vars(into).update(vars(value))
    elif not hashed_by_value(type(into)) and not isinstance(into, HOLDERS):
        with suppress(NotStateError):
            if isinstance(parts := parts_of(value), Parts) and parts.make is blank:
                if isinstance(into, dict):
                    (OrderedDict if isinstance(into, OrderedDict) else dict).clear(into)
                getattr(into, "__dict__", {}).clear()
                fill_object(into, parts.state)


def _assign(place: Place, value: Any) -> None:
    if value is not value_at(place):
        place.set(value)


class OldVariables:
    """Keeps the first values of a new machine's variables."""

    def __init__(self, code: Code, variables: Variables, machine: Any) -> None:
        self._code, self._variables, self._machine = code, variables, machine
        self._places = list({(id(one.holder), one.key): one for one in variables.places()}.values())
        self._originals = {(id(one.holder), one.key): value_at(one) for one in self._places}
        self._copies: dict[int, bytes] = {}  # by the id of the original
        for one in variables.all:
            with suppress(NotStateError, RecursionError):
                self._copies[id(value_at(one.place))] = code.write([value_at(one.place)], machine).data
        self._touched: dict[str, Place] = {}

    def _original(self, place: Place) -> Any:
        return self._originals.get((id(place.holder), place.key), ABSENT)

    def _find(self, name: str) -> Place | None:
        """A name has its module, or ends with apostrophes, if several variables had it."""
        bare = name.rstrip("'")
        owner, _, key = bare.rpartition(".")
        found = [
            one
            for one in self._places
            if one.name == bare
            or (type(one.holder) is dict and (one.holder.get("__name__"), one.key) == (owner, key))
        ]
        for holder, _ in () if found else self._variables.holders.values():  # only a command creates it
            if holder.__name__ == owner:
                found.append(Place(bare, holder, key))
            elif type(holder) is FunctionType and ("global", bare) in mentions(holder.__code__).assigned:
                found.append(Place(bare, holder.__globals__, bare))
            elif not owner and not callable(holder) and self._variables.is_own(holder.__name__):
                found += [Place(bare, vars(holder), bare)] * self._variables.may_assign(("attribute", bare))
        return found[min(len(name) - len(bare), len(found) - 1)] if found else None

    def migrated(self) -> None:
        """From now on, the variables hold no data."""
        self._variables.note_changes()
        self._touched |= self._variables.written
        self._variables.written.clear()
        self._variables.loaded.clear()
        self._variables.begin()

    def undo(self) -> None:
        self.migrated()
        for place in self._touched.values():
            original = self._original(place)
            if id(original) in self._copies:
                with suppress(ValueError):  # it held a bare object, which has only a name
                    _refill(original, self._code.read(self._copies[id(original)], self._machine)[0])
            _assign(place, original)
        self._touched.clear()
        self._variables.begin()

    def load(self, read: Callable[[], dict[str, Any]]) -> dict[str, Any]:
        """Returns what `read` gives once the variables are loaded."""
        saved = read()
        values = saved_variables(saved)
        self._variables.note_changes()
        if not (values or self._touched or self._variables.written or self._variables.loaded):
            return saved
        self.undo()
        places = {name: place for name in values if (place := self._find(name))}
        for name, place in places.items():
            if values[name] and values[name][0]:
                _refill(self._original(place), values[name][1])
        values = saved_variables(saved := read())
        for name, place in places.items():
            _assign(place, values[name][1] if values[name] else ABSENT)
        self._touched |= places
        self._variables.loaded |= {name.rstrip("'") for name in values}
        return saved
