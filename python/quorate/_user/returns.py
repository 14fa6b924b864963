"""What a user's function means when it returns None, as far as its code shows that."""

from __future__ import annotations

import contextlib
import dis
import enum
import inspect
import itertools
import re
from collections.abc import Iterator
from functools import lru_cache
from types import CodeType, FunctionType
from typing import Any

from quorate._user.unheard import names_in

_TEXTS = ("BUILD_STRING", "FORMAT_VALUE", "FORMAT_SIMPLE", "FORMAT_WITH_SPEC")
_LEAVES_LOOP = ("SWAP", "ROT_TWO", "POP_TOP")  # between a value and its return
_STORES = ("STORE_SUBSCR", "STORE_GLOBAL", "STORE_DEREF", "STORE_ATTR")
_ACTS = re.compile(r"_?(assert|check|verify|validate).*|append|add|extend|update|setdefault|print|write")
_COMPUTED = object()


class Nothing(enum.Enum):
    """The meaning of None."""

    HOLDS = enum.auto()  # the function says only what is wrong
    GUARDED = enum.auto()  # it returns a value in some branches, and nothing in the others
    VALUE = enum.auto()  # it is a result like any other, such as that of `a and b`
    FORGOTTEN = enum.auto()  # the function cannot be false: it returns nothing else, and raises nothing


def unwrapped(function: Any) -> Any:
    """The function within a partial, a method or a decorator's wrapper."""
    function = getattr(function, "func", function)
    return inspect.unwrap(getattr(function, "__func__", function))


def meaning_of_none(function: Any, kind: type) -> Nothing:
    """`kind` is the class of the nodes, whose methods the function may call."""
    function = unwrapped(function)
    if not isinstance(function, FunctionType):
        function = type(function).__call__
    if not isinstance(function, FunctionType):
        return Nothing.HOLDS
    returned = _returned(function.__code__)
    if None not in returned:
        return Nothing.VALUE
    if True in returned and not _has(function.__code__, ("RAISE_VARARGS",)):
        return Nothing.VALUE
    if _COMPUTED in returned:
        return Nothing.GUARDED
    return Nothing.HOLDS if returned != {None} or _acts(function, kind, set()) else Nothing.FORGOTTEN


@lru_cache(maxsize=256)
def _returned(code: CodeType) -> frozenset[object]:
    """The constants that it returns, "" for a formatted text, and _COMPUTED for anything else."""
    steps = [step for step in dis.get_instructions(code) if step.opname not in _LEAVES_LOOP]
    ends = {step.offset for step in steps if step.opname == "RETURN_VALUE"}
    jumps = [step for step in steps if step.opcode in dis.hasjrel + dis.hasjabs and step.argval in ends]
    ends |= {step.offset for step in jumps if step.opname == "JUMP_FORWARD"}
    found = {step.argval for step in steps if step.opname == "RETURN_CONST"}
    found |= {_COMPUTED for step in jumps if step.opname != "JUMP_FORWARD"}
    for last in (a for a, b in itertools.pairwise(steps) if b.offset in ends):
        found.add(last.argval if last.opname == "LOAD_CONST" else "" if last.opname in _TEXTS else _COMPUTED)
    return frozenset(found)


@lru_cache(maxsize=256)
def _has(code: CodeType, opnames: tuple[str, ...]) -> bool:
    inner = (part for part in code.co_consts if isinstance(part, CodeType))
    local = code.co_cellvars
    steps = (s for s in dis.get_instructions(code) if s.opname != "STORE_DEREF" or s.argval not in local)
    return any(step.opname in opnames for step in steps) or any(_has(part, opnames) for part in inner)


def _callees(function: FunctionType, kind: type) -> Iterator[Any]:
    """What the names in its code may stand for."""
    names = set(names_in(function.__code__))
    values = [function.__globals__[name] for name in names if name in function.__globals__]
    values += [*(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).values()]
    for cell in function.__closure__ or ():
        with contextlib.suppress(ValueError):  # the cell is empty
            values.append(cell.cell_contents)
    for value in (*values, kind):
        yield value
        yield from value if isinstance(value, list | tuple) else ()
        yield from (inspect.getattr_static(value, name, None) for name in names)


def _acts(function: FunctionType, kind: type, seen: set[Any]) -> bool:
    """Whether it, or a function that it calls, raises an error or records what it sees."""
    seen.add(function)
    code = function.__code__
    if _has(code, ("RAISE_VARARGS", *_STORES)) or any(map(_ACTS.fullmatch, names_in(code))):
        return True
    callees = (unwrapped(one) for one in _callees(function, kind) if callable(one))
    return any(isinstance(f, FunctionType) and f not in seen and _acts(f, kind, seen) for f in callees)
