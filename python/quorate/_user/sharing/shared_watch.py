"""Notices when a variable changes that all nodes share. A search refuses that."""

from __future__ import annotations

import gc
import linecache
import marshal
import operator
import os
import re
from collections import deque, namedtuple
from collections.abc import Collection, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from itertools import batched, chain
from types import FunctionType, MemberDescriptorType
from typing import Any

from quorate._bridge.ffi import state_bytes, warn
from quorate._user.calls.impure import is_global_random
from quorate._user.objects.caches import Results
from quorate._user.objects.contents import contents
from quorate._user.objects.lines import line_of_attribute
from quorate._user.objects.shared_code import Key, Shared, assign, path_of, source_of
from quorate._user.objects.state import CACHE, HOLDERS, SCALARS
from quorate.errors import ArgumentError

# Attributes of a class that no node runs.
JUDGES = ("invariants", "eventually", "sometimes", "must_reach", "model")
_FROZEN = (*HOLDERS, property, MemberDescriptorType, type(vars(namedtuple("Any", "field"))["field"]))
# The sizes that may be compared around calls, to tell the script's changes from the nodes': at first, and
# more with each call.
_CREDIT_FIRST, _CREDIT_EACH = 1 << 18, 64
_CREDIT_STEPS = 1 << 13  # likewise, after steps
_DEFAULTS = operator.attrgetter("__defaults__", "__kwdefaults__")
_WRITES = r"\b({})(\[.*\] *[-+|]?=[^=]|\.(add|append|clear|discard|extend|pop\w*|remove|update)\()"


def is_cache(value: Any) -> bool:
    """Whether it is a function with functools.cache, or a static or class method of one."""
    return type(value.__func__ if isinstance(value, classmethod | staticmethod) else value) is CACHE


def is_frozen(value: Any) -> bool:
    """Whether it can only be replaced. The variables of code are watched themselves."""
    if type(value) in (tuple, frozenset):
        return all(map(is_frozen, value))
    code = value.__func__ if isinstance(value, classmethod | staticmethod) else value
    return type(value) in (object, *SCALARS) or isinstance(code, _FROZEN)


def _code_only(kind: type) -> Any:
    """A layout, as in state_bytes.py."""
    if not issubclass(kind, HOLDERS):
        raise ValueError(kind)
    return ...


def _marshalled(value: Any) -> bytes:
    """Empty unless the value has only plain data and code. No code of the user's runs."""
    try:
        return marshal.dumps(value)
    except ValueError, BufferError:
        try:
            return state_bytes(None, _code_only, id, value)
        except ValueError:
            return b""


class SharedWatch(Shared):
    """The shared variables of this code, as they are now. `size`: a comparison's cost."""

    def __init__(self, roots: Iterable[Any], without: Collection[str] = ()) -> None:
        super().__init__(roots, without)
        self._data = {number: one for number, one in self.data.items() if not is_frozen(one[1][0])}
        self._plain = {number: _marshalled(met[0]) for number, (_, met) in self._data.items()}
        holders = [one for one, _ in self.holders.values() if getattr(one, "__module__", "") != "builtins"]
        self._functions = [one for one in holders if isinstance(one, FunctionType)]
        self._cells = [cell for one in self._functions for cell in one.__closure__ or ()]
        # Only the globals that the code can reach: another one may be a live cluster, which would go on.
        used = [(one.__globals__, self._uses[id(one)][0]) for one in self._functions if id(one) in self._uses]
        whole = {id(space): space for space, names in used if "globals" in names}
        self._spaces = [space.values() for space in (*map(vars, holders), *whole.values())]
        named = {(id(space), name): space for space, names in used for name in names}
        self._globals = list(named.values()), [name for _, name in named], [...] * len(named)
        self._same = self._values()
        marks = [mark for marks, _ in self._data.values() for mark in marks]
        self.size = sum(len(mark[0]) if type(mark) is tuple else 1 for mark in marks)
        self.warning, self.silent, self._looks = "", False, 0
        self.variable = ""  # the name and place of one that the nodes have changed
        self._credit, self._step_credit, self._is_blind = _CREDIT_FIRST, _CREDIT_STEPS, False
        self.excused: set[str] = set()  # the names of variables that get no warning

    def changes(self) -> Iterator[tuple[Any, Key]]:
        """The variables that have changed, each with its holder."""
        data = set(filter(self.differs, self._data))
        values = self._values()
        is_as_long = len(values) == len(self._same)
        if not data and is_as_long and all(map(operator.is_, values, self._same, strict=True)):
            return
        for holder, before in self.holders.values():
            now = self.read(holder)
            for key in {**before, **now}:
                old, new = before.get(key, ...), now.get(key, ...)
                if id(old) in data or (new is not old and contents(new)[0] != contents(old)[0]):
                    values = self._same
                    yield holder, key
        self._same = values

    def differs(self, number: int) -> bool:
        """Whether the data with this id has changed. Equal bytes save the walk through a large table."""
        if number not in self._data:
            return False
        marks, met = self._data[number]
        plain = _marshalled(met[0])
        if plain and plain == self._plain[number]:
            return False
        differs = contents(met[0])[0] != marks
        self._plain[number] = b"" if differs else plain
        return differs

    def _values(self) -> list[Any]:
        """The values of all variables, and more. That is quick, and shows that none has been assigned to."""
        named = map(dict.get, *self._globals, strict=True)
        values = chain(*self._spaces, named, *map(_DEFAULTS, self._functions))
        return [*values, *gc.get_referents(*self._cells)]

    def changed(self) -> str:
        """The name of a variable that has changed, or ""."""
        return next((path_of(*variable) for variable in self.changes()), "")

    def source(self) -> str:
        """The source of the user's functions, as far as it is known."""
        own = [one.__code__ for one in self._functions if id(one) in self._uses]
        return "".join(line for code in own for line in source_of(code))

    def seems_written(self) -> bool:
        """Whether that source seems to change a shared container in place."""
        names = {
            re.escape(str(key[1]))
            for _, variables in self.holders.values()
            for key, value in variables.items()
            if id(value) in self._data
        }
        return bool(names and re.search(_WRITES.format("|".join(sorted(names))), self.source()))

    def running(self) -> AbstractContextManager[None]:
        """The context in which nodes run. What has changed outside of it is the work of the script."""
        return self._comparing() if self._data and not self._is_blind else nullcontext()

    @contextmanager
    def _comparing(self) -> Iterator[None]:
        self._credit += _CREDIT_EACH - self.size
        self._is_blind |= self._credit < 0
        self.accept()
        try:
            yield
        finally:
            self._is_blind = self._is_blind or any(map(self.differs, self._data))

    @contextmanager
    def restored(self) -> Iterator[None]:
        """The context of a second run. Then variables, containers and the user's objects are as before."""
        variables = [(holder, self.read(holder)) for holder, _ in self.holders.values()]
        met = contents([[*found.values()] for _, found in variables])[1]
        own = [one for one in met if not isinstance(one, HOLDERS) and self.is_own(type(one).__module__)]
        met += [getattr(one, "__dict__", None) for one in own]
        containers = [(one, _items(one)) for one in met if isinstance(one, list | dict | set | deque)]
        try:
            yield
        finally:
            for container, items in containers:
                _refill(container, items)
            for holder, before in variables:
                now = self.read(holder)
                for key in now.keys() | before.keys():
                    if now.get(key, ...) is not before.get(key, ...):
                        assign(holder, key, *([before[key]] if key in before else []))

    def accept(self) -> None:
        """Takes the present data for unchanged, if no node can have changed it."""
        for number in () if self._is_blind else list(filter(self.differs, self._data)):
            self._data[number] = contents(self._data[number][1][0])

    def look(self, may_skip: bool = False) -> str:
        """Returns `variable`. With `may_skip`, it looks only the 1st, 2nd, 4th, ... time."""
        self._looks += may_skip
        if not (self.variable or self.warning or (may_skip and self._looks & (self._looks - 1))):
            self.accept()
            self.variable = self._changed_by_nodes()
        return self.variable

    def blame(self) -> None:
        """Warns once of `variable`."""
        self.tell(
            f"{self.variable} has changed during the run, and all nodes share it. Nodes on different "
            "machines would not: keep what a node knows in the node itself, and create it when the node "
            "starts"
        )

    def look_after_step(self) -> None:
        """Notes a change that a later step may undo, as in a lock or a queue."""
        self._step_credit -= self.size + _CREDIT_EACH
        if self._step_credit > 0 and not self.variable:
            self.variable = self._changed_by_nodes()

    def _changed_by_nodes(self) -> str:
        for holder, key in self.changes():
            value = self.read(holder).get(key)
            if is_global_random(value):  # the printed result names the call
                continue
            if self.excused & {key[1], path_of(holder, key)}:
                continue
            in_place = value is self.holders[id(holder)][1].get(key)
            # What no node assigns to has been replaced by the caller.
            if not is_cache(value) and (in_place or self.may_assign(key)):
                return f"{path_of(holder, key)} ({_line_of(holder, key)})"
        return ""

    def tell(self, warning: str) -> None:
        """Gives a warning, unless it has given one."""
        first, self.warning = not self.warning, self.warning or warning
        if first and not self.silent:
            warn(warning)


def _items(container: Any) -> list[Any]:
    return [*chain(*container.items())] if isinstance(container, dict) else [*container]


def _refill(container: Any, items: list[Any]) -> None:
    if [*map(id, _items(container))] == [*map(id, items)]:
        return
    container.clear()
    if isinstance(container, dict):
        for key, value in batched(items, 2, strict=True):
            container[key] = value
    else:
        (container.update if isinstance(container, set) else container.extend)(items)


def _line_of(holder: Any, key: Key) -> str:
    """Where a variable gets its first value: the nearest assignment above the code that uses it."""
    where, name = key
    if isinstance(holder, type) and name in vars(holder) and (found := line_of_attribute(holder, name)):
        return found[name]
    codes = [one.__code__ for one in (holder, *vars(holder).values()) if isinstance(one, FunctionType)]
    file = codes[0].co_filename if codes else getattr(holder, "__file__", None) or "in no file"
    first = codes[0].co_firstlineno if codes else 1
    indent = r"\s*(\w+\.)?" if where == "cell" or (where == "attribute" and callable(holder)) else ""
    assigns = re.compile(rf"{indent}(\w+, )*{re.escape(name)}(, \w+)*\s*[:=]").match
    numbers = [number for number, line in enumerate(linecache.getlines(file), 1) if assigns(line)]
    return (
        f"{os.path.basename(file)}, line {min(numbers or [first], key=lambda n: (n > first, abs(n - first)))}"
    )


class SearchWatch(SharedWatch):
    """That of a search. It lets caches fill, but copies their results and calls their functions again."""

    def __init__(self, roots: Iterable[Any]) -> None:
        super().__init__(roots)
        self._results = Results(self.caches)

    def changed(self) -> str:
        return next((path_of(*one) for one in self.changes() if not self._has_only_filled(*one)), "")

    def _has_only_filled(self, holder: Any, key: Key) -> bool:
        """Whether the variable is a cache whose results are as its function has returned them."""
        value = self.read(holder).get(key)
        is_same = is_cache(value) and value is self.holders[id(holder)][1].get(key)
        if not is_same or not self._results.are_unchanged(getattr(value, "__func__", value)):
            return False
        self._data[id(value)] = contents(value)
        return True


class Memory:
    """The variables and objects in which a specification's functions could remember earlier calls."""

    def __init__(self, functions: list[Any]) -> None:
        self._functions = functions
        self._accept()

    def _accept(self) -> None:
        self._variables = SharedWatch(self._functions)
        objects = (one for one in self._functions if not isinstance(one, FunctionType))
        self._objects = [(one, contents(one)[0]) for one in objects]

    def _changed(self) -> str:
        """The name of one that has changed, or "". A functools cache may fill."""
        watch = self._variables
        names = (path_of(one, key) for one, key in watch.changes() if not is_cache(watch.read(one).get(key)))
        objects = (f"{one!r:.80}" for one, marks in self._objects if contents(one)[0] != marks)
        return next(chain(names, objects), "")

    def refuse_change(self) -> None:
        """Raises an error if one of them has changed."""
        if name := self._changed():
            raise ArgumentError(
                f"a function of the specification uses {name}, which has changed, so one run could decide "
                "the verdict of another; keep history in the nodes, or compare two states with `steps`"
            )

    @contextmanager
    def refusing(self) -> Iterator[None]:
        """A context in which none of them may change. Outside of it, the script may change them."""
        if self._changed():
            self._accept()
        try:
            yield
        finally:
            self.refuse_change()
