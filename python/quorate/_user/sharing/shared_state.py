"""Finds out whether the nodes of a user's protocol communicate through shared variables.

Each node models a separate machine. In one process, however, all nodes see the same variables of their class,
its module and its closures. If one of them changes, a seed runs again, and every node gets a private copy of
the code that reaches it. If the trace, the answers, the states or the verdicts differ, the nodes shared
something. A constant, a counter for debugging, or a cache of a pure function makes no difference.

A variable goes unnoticed if it first changes after `_STEPS_FOLLOWED` steps, and has its first value again at
the end.
"""

from __future__ import annotations

import builtins
import enum
import re
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import cached_property
from types import CellType, FunctionType, GetSetDescriptorType, MemberDescriptorType, ModuleType
from typing import TYPE_CHECKING, Any

from quorate._user.objects.canonical import NOTHING_SHARED, Form, copied
from quorate._user.objects.shared_code import Key, assign, is_dispatch, path_of
from quorate._user.objects.state import CACHE, HOLDERS, NotStateError, Parts, parts_of
from quorate._user.sharing.shared_watch import JUDGES, SharedWatch, is_cache, is_frozen

if TYPE_CHECKING:
    from quorate._user.protocols.node import Node

_STEPS_FOLLOWED = 500  # of a run, after each of which the variables are compared
_VALUES_COMPARED = 10**6  # at most, in all these steps
# A change may be undone before the run ends, as in a mailbox. After these steps, only the source shows it.
_UNDONE = (
    r"(global|nonlocal) .*\b{0}\b|del .*\b{0}\[|\b{0}(\[.*\])*\.(pop\w*|remove|discard|clear|get_nowait)\("
)


def state_form(state: object) -> str:
    """A text that is the same for equal states of different runs; "" if it cannot be written."""
    try:
        return Form(for_people=True).of(state)
    except Exception:
        return ""


def _describe(value: Any) -> str | Parts | None:
    """Shared data is copied, and a cache becomes empty. Code stays, and so does what cannot be copied."""
    with suppress(NotStateError):
        if not isinstance(value, HOLDERS):
            return parts_of(value) if type(value) is CACHE else NOTHING_SHARED.describe(value)
    return ""


def _copies(values: dict[Any, Any], replaced: dict[int, Any]) -> dict[Any, Any]:
    try:
        return dict(zip(values, copied([*values.values()], _describe, replaced), strict=True))
    except Exception:  # a user's class may raise anything; then only that value stays
        each = [_copies({key: one}, replaced) for key, one in values.items()] if len(values) > 1 else [values]
        return {key: one for copy in each for key, one in copy.items()}


class Sharing:
    """Keeps copies of the variables of a class from before its first run, and tests if nodes share them."""

    def __init__(self, kind: type[Node], watch: SharedWatch | None = None) -> None:
        self._kind, self._watch = kind, watch or SharedWatch([kind], JUDGES)
        self._first = _copies({number: met[0] for number, (_, met) in self._watch.data.items()}, {})
        self._reaching: dict[int, Any] = {}  # the code and the data that lead to `_changed`, by id

    @cached_property
    def _changed(self) -> dict[tuple[int, Key], Any]:
        """The first value of each variable that may have changed, by the id of its holder."""
        source = self._watch.source()
        return {
            (number, key): value
            for number, (_, variables) in self._watch.holders.items()
            for key, value in variables.items()
            if not callable(value) and re.search(_UNDONE.format(re.escape(key[1])), source)
        }

    def private(self) -> Callable[[], type[Node]]:
        """Makes copies of the class, each with its own variables that have their first values.
        A container that has grown begins empty.

        Raises LookupError if a changed one cannot be copied.
        """
        if self.changes():
            self._find_reaching()
        stays = (one for one in self._changed.values() if self._first.get(id(one), ...) is one)
        changed = {number for number, _ in self._changed}
        is_left_out = any(
            number not in self._reaching
            and (number in changed or self._reaching.keys() & map(id, its.values()))
            for number, (_, its) in self._watch.holders.items()
        )
        if is_left_out or id(self._kind) not in self._reaching or not all(map(is_frozen, stays)):
            raise LookupError
        for one in self._changed.values():  # an earlier run may have written what its first value has
            first = self._first.get(id(one))
            if isinstance(first, list | dict | set | deque) and len(one) > len(first):
                first.clear()
        copies = [self._copy({})]  # a failure shows here, and not in a callback
        return lambda: (copies.pop() if copies else self._copy({}))[id(self._kind)]

    def changes(self) -> bool:
        """Whether a run may have changed a variable."""
        for holder, key in self._watch.changes():
            self._changed[id(holder), key] = self._watch.holders[id(holder)][1].get(key)
        return bool(self._changed)

    def follow(self, run: Callable[[type[Node]], None]) -> None:
        """Notes the changes after each of a run's first steps. An invariant is called at these times."""
        steps = iter(range(min(_STEPS_FOLLOWED, _VALUES_COMPARED // (self._watch.size + 1))))

        def goes_on(_: object) -> bool:
            self.changes()
            return next(steps, None) is not None

        key = ("attribute", "invariants")
        own = [vars(self._kind)[key[1]]] if key[1] in vars(self._kind) else []
        assign(self._kind, key, [goes_on])  # a subclass would get what handlers assign to `type(self)`
        try:
            run(self._kind)
        finally:
            assign(self._kind, key, *own)

    def explain(self, run: Callable[[type[Node]], Sequence[object]]) -> str:
        """Names the variable that nodes share, or returns "". ``run(kind)`` runs a seed with a class, and
        returns the parts of its outcome.
        """
        holders = self._watch.holders
        if self.changes():
            self._find_reaching()
        if id(self._kind) not in self._reaching:
            return ""
        first, apart = self._outcome(run, None), self._outcome(run, set(map(id, self._changed.values())))
        if apart == first:
            return ""
        # A part that differs even without private copies proves nothing.
        stable = [i for i, part in enumerate(self._outcome(run, None)) if part == first[i]]

        def differs(other: list[object]) -> bool:
            return any(other[i] != first[i] for i in stable)

        words = {_words(holders[number][0], key, one): one for (number, key), one in self._changed.items()}
        if not differs(apart):  # what cannot be copied, such as a generator, is shared even among the runs
            stays = [text for text, one in words.items() if self._first.get(id(one), ...) is one]
            if not stays or len(stable) == len(first):
                return ""
            which = " or ".join(stays)
        elif differs(self._outcome(run, set())):  # what handlers assign to is private in every copy
            now = {(n, key): self._watch.read(holders[n][0]).get(key) for n, key in self._changed}
            bound = [(n, key) for (n, key), one in self._changed.items() if now[n, key] is not one]
            which = " or ".join(sorted({_words(holders[n][0], key, None) for n, key in bound} or words))
        else:
            guilty = (text for text, one in words.items() if differs(self._outcome(run, {id(one)})))
            which = next(guilty, "variables")
        return f"nodes share {which}: keep what a node knows in self.state"

    def _find_reaching(self) -> None:
        watch, found, size = self._watch, self._reaching, -1
        found.update((id(one), one) for one in self._changed.values() if id(one) in watch.data)
        changed = {number for number, _ in self._changed}
        while size < (size := len(found)):
            for number, (holder, variables) in watch.holders.items():
                parts = [*variables.values(), *getattr(holder, "__bases__", ())]
                if self._can_copy(holder) and (number in changed or found.keys() & map(id, parts)):
                    found[number] = holder
            found.update((n, met[0]) for n, (_, met) in watch.data.items() if found.keys() & map(id, met))

    def _can_copy(self, holder: Any) -> bool:
        module = holder.__name__ if isinstance(holder, ModuleType) else holder.__module__
        own = self._watch.is_own(module) and not isinstance(holder, enum.EnumMeta)
        return own or isinstance(holder, FunctionType)

    def _outcome(
        self, run: Callable[[type[Node]], Sequence[object]], private: set[int] | None
    ) -> list[object]:
        """Runs a copy of the class. Unless `private` is None, each start of a node gets a further copy, which
        shares the changed data whose id is not in `private`. The first part has the state after each start.
        """
        starts: list[str] = []

        def copy(common: dict[int, Any]) -> tuple[Any, dict[int, Any]]:
            made = self._copy(common)
            kind = made[id(self._kind)]
            start = kind.on_start

            def on_start(node: Node) -> None:
                start(node)
                starts.append(state_form(getattr(node, "state", None)))

            kind.on_start = on_start
            return kind, made

        kind, made = copy({})
        if private is not None:
            data = [id(one) for one in self._changed.values() if id(one) in made.keys() - private]
            common = {id(self._first[number]): made[number] for number in data}
            kind.__new__ = lambda asked: object.__new__(copy(common)[0] if asked is kind else asked)
        return [starts, *run(kind)]

    def _copy(self, common: dict[int, Any]) -> dict[int, Any]:
        """Copies what reaches the changed variables, with their first values. By the ids of the originals."""
        made: dict[int, Any] = {}

        def imports(*args: Any) -> Any:
            module = builtins.__import__(*args)
            return made.get(id(module), module)

        def space(variables: dict[str, Any], into: dict[str, Any]) -> Any:
            if id(variables) not in made:
                into.update(variables, __builtins__={**vars(builtins), "__import__": imports})
            return made.setdefault(id(variables), into)

        holders = [one for one in self._reaching.values() if isinstance(one, HOLDERS)]
        for one in sorted(holders, key=lambda one: len(getattr(one, "__mro__", ())) + callable(one)):
            if isinstance(one, ModuleType):
                space(vars(one), vars(made.setdefault(id(one), ModuleType(one.__name__))))
            elif isinstance(one, FunctionType):
                cells = tuple(made.setdefault(id(cell), _cell(cell)) for cell in one.__closure__ or ())
                new = FunctionType(
                    one.__code__, space(one.__globals__, {}), one.__name__, one.__defaults__, cells
                )
                new.__kwdefaults__, new.__dict__, made[id(one)] = one.__kwdefaults__, dict(vars(one)), new
                if is_dispatch(one):  # its cache has the original handlers
                    assign(new, ("cell", "dispatch_cache"), {})
            else:
                made[id(one)] = self._copy_class(one, [made.get(id(base), base) for base in one.__bases__])
        data = {n: first for n, first in self._first.items() if n in self._reaching and n not in made}
        kept = {id(first): self._watch.data[n][1][0] for n, first in self._first.items() if n not in data}
        made |= _copies(data, kept | made | common)
        for one in holders:
            variables = self._watch.holders[id(one)][1]
            for key in {*variables, *(key for number, key in self._changed if number == id(one))}:
                if (id(one), key) in self._changed or id(variables[key]) in made:
                    first = [made.get(id(variables[key]), variables[key])] if key in variables else []
                    assign(made[id(one)], key, *first)
        return made

    def _copy_class(self, kind: type, bases: list[type]) -> Any:
        """Neither ``__init_subclass__`` nor a metaclass of the user's runs again."""
        layout = (GetSetDescriptorType, MemberDescriptorType)
        members = {name: value for name, value in vars(kind).items() if not isinstance(value, layout)}
        quiet = type("Quiet", (), {"__slots__": (), "__init_subclass__": lambda _: None})
        meta: Any = next(one for one in type(kind).__mro__ if not self._watch.is_own(one.__module__))
        made = meta.__new__(type(kind), kind.__name__, (quiet, *bases), members)
        delattr(quiet, "__init_subclass__")
        return made


def _cell(cell: CellType) -> CellType:
    return CellType() if cell == CellType() else CellType(cell.cell_contents)


def _words(holder: Any, key: Key, value: Any) -> str:
    name = path_of(holder, key)
    if key[0] == "default":
        return f"{name}, which Python creates only once"
    return f"the cache of {name}()" if is_cache(value) else f"the variable {name}"
