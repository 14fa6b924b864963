"""Finds out whether the nodes of a user's protocol share variables.

Each node models a separate machine. In one process, however, all nodes see the same variables of their class,
its module and its closures, so they can communicate past the network. To detect that, a seed runs again with
private copies of these variables for every node. If the trace, the answers, the states or the verdicts
differ, the nodes shared something. A constant, or a cache of a pure function, makes no difference.
"""

from __future__ import annotations

import copy
import dis
import importlib
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import lru_cache, wraps
from types import BuiltinMethodType, FunctionType, MethodWrapperType, ModuleType
from typing import Any

from quorate._user.canonical import Form
from quorate._user.node import OPERATIONS, Node
from quorate._user.shared_watch import codes, contents
from quorate._user.unheard import names_in

HANDLERS = ("__init__", "on_start", "on_message", "on_timer", "on_propose", "on_opinion", *OPERATIONS)
# Class attributes that the library reads.
SETTINGS = {"judged_by", "fault_model", "time_limit", "byzantine", "workload", "operations"}
ABSENT = object()


@dataclass(frozen=True, eq=False)
class Place:
    """The location of a variable: an attribute of a class or a module, a closure's cell, or a function's
    defaults.
    """

    name: str
    holder: Any
    key: str

    def words(self) -> str:
        if self.key.endswith("defaults__"):
            return f"{self.name}, which Python creates only once"
        return f"the cache of {self.name}()" if _is_cache(self.get()) else f"the variable {self.name}"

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


def _is_cache(value: object) -> bool:
    """Whether it is a function with functools.cache, or a static or class method of one."""
    if isinstance(value, classmethod | staticmethod):
        value = value.__func__
    return hasattr(type(value), "cache_info")


def _is_bound(value: object) -> bool:
    """Whether it is a method of built-in data, such as ``items.append``."""
    built_in = isinstance(value, BuiltinMethodType | MethodWrapperType)
    return built_in and not isinstance(getattr(value, "__self__", None), ModuleType | type | None)


def _is_data(value: object) -> bool:
    code = (type, FunctionType, BuiltinMethodType, ModuleType, property, classmethod, staticmethod)
    return not isinstance(value, code) or _is_cache(value) or _is_bound(value)


def _copy(value: Any, memo: dict[int, Any]) -> Any:
    """A deep copy, also of what `deepcopy` would share. The copy of a cache is empty."""
    if value is ABSENT:
        return value
    if isinstance(value, classmethod | staticmethod):
        return type(value)(_copy(value.__func__, memo))
    if _is_cache(value):
        return memo.setdefault(id(value), lru_cache(**value.cache_parameters())(value.__wrapped__))
    if _is_bound(value):
        return getattr(copy.deepcopy(value.__self__, memo), value.__name__)
    return copy.deepcopy(value, memo)


def state_form(state: object) -> str:
    """A text that is the same for equal states of different runs; "" if it cannot be written."""
    try:
        return Form(for_people=True).of(state)
    except Exception:
        return ""


def _is_library(module: str) -> bool:
    return module.startswith("quorate.") or module in ("builtins", "abc", "typing")


class _PlaceFinder:
    """Finds every place that the handlers of a class can reach by name."""

    def __init__(self, kind: type[Node]) -> None:
        self.places: dict[tuple[int, str], Place] = {}
        self._seen: set[int] = set()
        classes = [cls for cls in kind.__mro__ if not _is_library(cls.__module__)]
        self._modules = {cls.__module__ for cls in classes}
        files = (getattr(sys.modules.get(module), "__file__", None) for module in self._modules)
        self._folders = {os.path.dirname(file) for file in files if file}
        for cls in classes:
            self._visit(cls)

    def _add(self, name: str, holder: Any, key: str) -> None:
        if (id(holder), key) in self.places:
            return
        place = self.places[id(holder), key] = Place(name, holder, key)
        met: list[Any] = []  # data leads to further code: a table of functions, the class of an object
        contents(place.get(), met)
        for one in met:
            if self._is_own(getattr(one, "__module__", None)):
                self._visit(one)

    def _visit(self, thing: Any) -> None:
        """Visits a user's function or class."""
        if isinstance(thing, property | classmethod | staticmethod):
            thing = getattr(thing, "fget", None) or getattr(thing, "__func__", None)
        if _is_cache(thing):
            thing = thing.__wrapped__
        if id(thing) in self._seen or not isinstance(thing, type | FunctionType):
            return
        self._seen.add(id(thing))
        if isinstance(thing, FunctionType):
            self._visit_function(thing)
            return
        for base in thing.__bases__:
            if self._is_own(base.__module__):
                self._visit(base)
        members = list(vars(thing).items())
        methods = [m.__func__ if isinstance(m, classmethod | staticmethod) else m for _, m in members]
        written = {n for m in methods if isinstance(m, FunctionType) for n in names_in(m.__code__)}
        for name, value in members:
            self._visit(value)
            if _is_data(value) and not name.startswith("__") and name not in (*SETTINGS, *HANDLERS):
                self._add(f"{thing.__name__}.{name}", thing, name)
        for name in written:
            if not hasattr(thing, name):  # a handler may make it: type(self).count = 1
                self._add(f"{thing.__name__}.{name}", thing, name)

    def _is_own(self, name: object) -> bool:
        """Whether a module is that of the class or a base, or another of the user's from the same folder."""
        file = getattr(sys.modules.get(str(name)), "__file__", None) or ""
        tops = [os.path.join(folder, str(name).partition(".")[0]) for folder in self._folders]
        return name in self._modules or any(file.startswith((top + os.sep, top + ".")) for top in tops)

    def _visit_names(self, variables: dict[str, Any], names: list[str], prefix: str) -> None:
        for name in names:
            value = variables.get(name, ABSENT)
            if value is ABSENT or _is_data(value):
                self._add(prefix + name, variables, name)
                if _is_cache(value) and self._is_own(value.__module__):
                    self._visit(value)
            elif isinstance(value, ModuleType):
                if self._is_own(value.__name__) and f".{name}." not in f".{prefix}":
                    self._visit_names(vars(value), names, f"{prefix}{name}.")
            elif self._is_own(getattr(value, "__module__", None)):
                self._visit(value)

    def _visit_function(self, function: FunctionType) -> None:
        names = sorted(set(names_in(function.__code__)))
        self._visit_names(function.__globals__, names, "")
        for module in self._imported(function):
            self._visit_names(vars(module), names, f"{module.__name__}.")
        for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
            try:
                value = cell.cell_contents
            except ValueError:  # not yet filled
                continue
            self._visit(value)
            if _is_data(value):
                self._add(name, cell, "cell_contents")
        for key in ("__defaults__", "__kwdefaults__"):
            if getattr(function, key):
                self._add(f"a default of {function.__name__}()", function, key)
        for name in {*vars(function), *(names if function.__name__ in names else ())}:
            if not name.startswith("__") and _is_data(vars(function).get(name)):
                self._add(f"{function.__name__}.{name}", vars(function), name)

    def _imported(self, function: FunctionType) -> Iterator[ModuleType]:
        """The user's modules that a function imports when it runs."""
        steps = [step for code in codes(function.__code__) for step in dis.get_instructions(code)]
        for name in (step.argval for step in steps if step.opname == "IMPORT_NAME"):
            paths = [os.path.join(folder, *name.split(".")) for folder in self._folders if name]
            if any(os.path.isdir(path) or os.path.isfile(path + ".py") for path in paths):
                with suppress(Exception):  # the handler will raise it
                    importlib.import_module(name)
            if name in sys.modules and self._is_own(name):
                yield sys.modules[name]


def places_of(kind: type[Node]) -> list[Place]:
    """Every variable that the handlers of a class can reach by name."""
    return list(_PlaceFinder(kind).places.values())


class Sharing:
    """Keeps copies of the variables of a class from before its first run, and tests if nodes share them.

    `changes`: whether a run has changed one of the variables.
    """

    def __init__(self, kind: type[Node]) -> None:
        self._kind = kind
        self.changes = False
        self._initial: dict[Place, Any] = {}
        memo: dict[int, Any] = {}
        for place in places_of(kind):
            try:
                self._initial[place] = _copy(place.get(), memo)
            except Exception:  # it cannot be copied: a file or a lock
                continue

    def explain(self, run: Callable[[bool], Sequence[object]]) -> str:
        """Names the variable that nodes share, or returns "". ``run(judged)`` runs a seed, and returns the
        parts of its outcome; if `judged`, also the verdicts of the user's properties.
        """
        places = list(self._initial)

        def outcome(private: list[Place]) -> list[object]:
            with self._reset(places), self._private_copies(private) as starts:
                before = [contents(place.get()) for place in places]
                parts = run(self.changes)
                self.changes |= before != [contents(place.get()) for place in places]
                return [starts, *parts]

        if not places:
            return ""
        judged, first = self.changes, outcome([])
        if judged != self.changes:
            first = outcome([])
        apart = outcome(places)
        if apart == first:
            return ""
        # A part that differs even without private copies proves nothing.
        stable = [i for i, part in enumerate(outcome([])) if part == first[i]]

        def differs(other: list[object]) -> bool:
            return any(other[i] != first[i] for i in stable)

        if not differs(apart):
            return ""
        held = [place for place in places if self._initial[place] is not ABSENT]
        which = next((place.words() for place in held if differs(outcome([place]))), "variables")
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
    def _private_copies(self, places: list[Place]) -> Iterator[list[str]]:
        """Gives every node its own copies of the variables, for the duration of the block. A restart loses
        them. The list gets the state of each node after each start.
        """
        starts: list[str] = []
        running: list[Node] = []
        # By id(); the node is kept alive, so that its id is not reused.
        held: dict[int, tuple[Node, list[Any]]] = {}

        def wrap(name: str, handler: Callable[..., Any]) -> Callable[..., Any]:
            @wraps(handler)
            def wrapped(node: Node, *args: Any, **named: Any) -> Any:
                if running:  # one handler calls another
                    return handler(node, *args, **named)
                outer = [place.get() for place in places]
                mine = held[id(node)][1] if id(node) in held else self._copies(places)
                for place, value in zip(places, mine, strict=True):
                    place.set(value)
                running.append(node)
                try:
                    return handler(node, *args, **named)
                finally:
                    running.clear()
                    if name == "on_start":
                        starts.append(state_form(getattr(node, "state", None)))
                    held[id(node)] = node, [place.get() for place in places]
                    for place, value in zip(places, outer, strict=True):
                        place.set(value)

            return wrapped

        own = [name for name in HANDLERS if getattr(self._kind, name) is not getattr(Node, name)]
        own += ["on_request", "on_answer"]  # the default of the first calls the handler of each type
        before = {name: vars(self._kind).get(name, ABSENT) for name in own}
        for name in own:
            setattr(self._kind, name, wrap(name, getattr(self._kind, name)))
        try:
            yield starts
        finally:
            for name, handler in before.items():
                Place(name, self._kind, name).set(handler)

    def _copies(self, places: list[Place]) -> list[Any]:
        memo: dict[int, Any] = {}
        return [_copy(self._initial[place], memo) for place in places]
