"""Finds out whether the nodes of a user's protocol share variables.

Each node models a separate machine. In one process, however, all nodes see the same variables of their class,
its module and its closures, so they can communicate past the network. To detect that, a seed runs again with
private copies of these variables for every node. If the run differs, the nodes shared something. A cache or a
constant makes no difference.
"""

from __future__ import annotations

import copy
import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import wraps
from types import FunctionType, ModuleType
from typing import Any

from quorate._user.node import OPERATIONS, Node
from quorate._user.unheard import names_in

HANDLERS = ("__init__", "on_start", "on_message", "on_timer", "on_propose", "on_opinion", *OPERATIONS)
# Class attributes that the library reads.
SETTINGS = {"state", "judged_by", "fault_model", "time_limit", "byzantine", "workload", "operations"}
ABSENT = object()


@dataclass(frozen=True, eq=False)
class Place:
    """The location of a variable: an attribute of a class or a module, a closure's cell, or a function's
    defaults.
    """

    name: str
    holder: Any
    key: str

    def get(self) -> Any:
        if isinstance(self.holder, dict):
            return self.holder.get(self.key, ABSENT)
        if isinstance(self.holder, type):
            return vars(self.holder).get(self.key, ABSENT)
        return getattr(self.holder, self.key)

    def set(self, value: Any) -> None:
        if value is not ABSENT:
            if isinstance(self.holder, dict):
                self.holder[self.key] = value
            else:
                setattr(self.holder, self.key, value)
        elif isinstance(self.holder, dict):
            self.holder.pop(self.key, None)
        elif self.key in vars(self.holder):
            delattr(self.holder, self.key)


def _is_data(value: object) -> bool:
    return not callable(value) and not isinstance(value, ModuleType | property | classmethod | staticmethod)


class _PlaceFinder:
    """Finds every place that the handlers of a class can reach by name."""

    def __init__(self, kind: type[Node]) -> None:
        self.places: dict[tuple[int, str], Place] = {}
        self._seen: set[int] = set()
        self._module = kind.__module__
        self._folder = os.path.dirname(getattr(sys.modules.get(self._module), "__file__", None) or "")
        for cls in kind.__mro__:
            if cls is not object and not cls.__module__.startswith("quorate."):
                self._visit(cls)

    def _add(self, name: str, holder: Any, key: str) -> None:
        self.places.setdefault((id(holder), key), Place(name, holder, key))

    def _visit(self, thing: Any) -> None:
        """Visits a user's function or class."""
        if isinstance(thing, property | classmethod | staticmethod):
            thing = getattr(thing, "fget", None) or getattr(thing, "__func__", None)
        if id(thing) in self._seen or not isinstance(thing, type | FunctionType):
            return
        self._seen.add(id(thing))
        if isinstance(thing, FunctionType):
            self._visit_function(thing)
            return
        members = list(vars(thing).items())
        written = {n for _, m in members if isinstance(m, FunctionType) for n in names_in(m.__code__)}
        for name, value in members:
            self._visit(value)
            if _is_data(value) and not name.startswith("__") and name not in SETTINGS:
                self._add(f"{thing.__name__}.{name}", thing, name)
        for name in written:
            if not hasattr(thing, name):  # a handler may make it: type(self).count = 1
                self._add(f"{thing.__name__}.{name}", thing, name)

    def _is_own(self, name: object) -> bool:
        """Whether a module is that of the class, or another one of the user's from the same folder."""
        file = getattr(sys.modules.get(str(name)), "__file__", None) or ""
        top = os.path.join(self._folder, str(name).partition(".")[0])
        return name == self._module or bool(self._folder and file.startswith((top + os.sep, top + ".")))

    def _visit_names(self, variables: dict[str, Any], names: list[str], prefix: str) -> None:
        for name in names:
            value = variables.get(name, ABSENT)
            if value is ABSENT or _is_data(value):
                self._add(prefix + name, variables, name)
            elif isinstance(value, ModuleType):
                if self._is_own(value.__name__) and f".{name}." not in f".{prefix}":
                    self._visit_names(vars(value), names, f"{prefix}{name}.")
            elif self._is_own(getattr(value, "__module__", None)):
                self._visit(value)

    def _visit_function(self, function: FunctionType) -> None:
        names = sorted(set(names_in(function.__code__)))
        self._visit_names(function.__globals__, names, "")
        for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
            try:
                value = cell.cell_contents
            except ValueError:  # not yet filled
                continue
            self._visit(value)
            if _is_data(value):
                self._add(name, cell, "cell_contents")
        if function.__defaults__:
            self._add(f"a default of {function.__name__}()", function, "__defaults__")


def places_of(kind: type[Node]) -> list[Place]:
    """Every variable that the handlers of a class can reach by name."""
    return list(_PlaceFinder(kind).places.values())


class Sharing:
    """Keeps copies of the variables of a class from before its first run, and tests if nodes share them."""

    def __init__(self, kind: type[Node]) -> None:
        self._kind = kind
        self._initial: dict[Place, Any] = {}
        memo: dict[int, Any] = {}
        for place in places_of(kind):
            try:
                value = place.get()
                self._initial[place] = value if value is ABSENT else copy.deepcopy(value, memo)
            except Exception:  # it cannot be copied: a file or a lock
                continue

    def explain(self, run: Callable[[], str]) -> str:
        """Names the variable that nodes share, or returns "". `run` runs a seed, and returns its hash."""
        places = list(self._initial)

        def hashed(private: list[Place]) -> str:
            with self._reset(places), self._private_copies(private):
                return run()

        if not places:
            return ""
        first = hashed([])
        # The second test: the run is not deterministic anyway.
        if hashed(places) == first or hashed([]) != first:
            return ""
        held = [place for place in places if self._initial[place] is not ABSENT]
        name = next((place.name for place in held if hashed([place]) != first), "")
        which = f"the variable {name}" if name else "variables"
        return f"nodes share {which}: keep what a node knows in self.state"

    @contextmanager
    def _reset(self, places: list[Place]) -> Iterator[None]:
        """Resets the variables to their values from before the first run, and restores them afterwards."""
        before = [place.get() for place in places]
        for place, value in zip(places, self._copies(places), strict=True):
            place.set(value)
        try:
            yield
        finally:
            for place, value in zip(places, before, strict=True):
                place.set(value)

    @contextmanager
    def _private_copies(self, places: list[Place]) -> Iterator[None]:
        """Gives every node its own copies of the variables, for the duration of the block."""
        # By id(); the node is kept alive, so that its id is not reused.
        held: dict[int, tuple[Node, list[Any]]] = {}

        def wrap(handler: Callable[..., Any]) -> Callable[..., Any]:
            @wraps(handler)
            def wrapped(node: Node, *args: Any) -> Any:
                outer = [place.get() for place in places]
                mine = held[id(node)][1] if id(node) in held else self._copies(places)
                for place, value in zip(places, mine, strict=True):
                    place.set(value)
                try:
                    return handler(node, *args)
                finally:
                    held[id(node)] = node, [place.get() for place in places]
                    for place, value in zip(places, outer, strict=True):
                        place.set(value)

            return wrapped

        own = [name for name in HANDLERS if getattr(self._kind, name) is not getattr(Node, name)]
        own += ["on_request", "on_answer"]  # the default of the first calls the handler of each type
        before = {name: vars(self._kind).get(name, ABSENT) for name in own}
        for name in own:
            setattr(self._kind, name, wrap(getattr(self._kind, name)))
        try:
            yield
        finally:
            for name, handler in before.items():
                Place(name, self._kind, name).set(handler)

    def _copies(self, places: list[Place]) -> list[Any]:
        memo: dict[int, Any] = {}
        return [v if v is ABSENT else copy.deepcopy(v, memo) for v in (self._initial[p] for p in places)]
