"""What a user's function can return, by its bytecode. So a verdict does not depend on a source file.

lua/quorate/returns.lua is the same for Lua.
"""

from __future__ import annotations

import contextlib
import dis
import inspect
import sys
from collections.abc import Iterator
from functools import partial
from types import FunctionType, MethodType
from typing import Any, TypeGuard

from quorate._user.calls.callbacks import is_library
from quorate._user.objects.shared_code import codes
from quorate._user.objects.state import CACHE

_COMPARES = ("COMPARE_OP", "IS_OP", "CONTAINS_OP", "UNARY_NOT")
_WRAPPERS = (partial, MethodType, staticmethod, classmethod, CACHE)
_FORMATS = ("BUILD_STRING", "FORMAT_")
_TIDIES = ("SWAP", "POP_TOP", "POP_ITER", "NOP", "EXTENDED_ARG")  # as a loop is left
_CONSTANTS = ("LOAD_CONST", "LOAD_COMMON_CONSTANT")


def results_of(function: FunctionType) -> set[str]:
    """Which of "nothing", "complaint" (False or a string), "truth" and "computed" it can return."""
    steps = list(dis.get_instructions(function))
    exits = {step.offset for step in steps if step.opname == "RETURN_VALUE"}
    found = set()
    for at, step in enumerate(steps):
        jumps = step.opcode in dis.hasjump and step.argval in exits
        if step.offset in exits or (jumps and step.opname == "JUMP_FORWARD"):
            found.add(_value(steps[:at]))
        elif jumps:  # the first part of `a and b`
            found.add("computed")
    return found


def _constant(value: object) -> str:
    if value is False or isinstance(value, str):
        return "complaint"
    return "nothing" if value is None else "truth" if value is True else "computed"


def _value(steps: list[dis.Instruction]) -> str:
    """What these instructions leave on the stack."""
    while steps[-1].opname.startswith(_TIDIES):
        steps.pop()
    last, depth = steps[-1], 0
    if last.opname in _CONSTANTS:
        return _constant(last.argval)
    if last.opname in _COMPARES:
        return "truth"
    for step in reversed(steps):  # to the start of the expression, as in "n%d lags" % id
        depth += dis.stack_effect(step.opcode, step.arg, jump=False) + (step.opname == "END_FOR")
        if depth > 0:
            break
    is_text = last.opname.startswith(_FORMATS) or (step.opname in _CONSTANTS and type(step.argval) is str)
    return "complaint" if is_text else "computed"


def may_raise(function: FunctionType, kind: type, seen: set[FunctionType]) -> bool:
    """Whether it asserts or raises, or code does that it names. `kind` is the class of the nodes."""
    seen.add(function)
    steps = [step for code in codes(function.__code__) for step in dis.get_instructions(code)]
    attributes = {step.argval for step in steps if step.opname == "LOAD_ATTR"}
    names = {step.argval for step in steps if step.opname == "LOAD_GLOBAL"}
    if any(step.opname in ("RAISE_VARARGS", "IMPORT_NAME") for step in steps):  # that may be of a helper
        return True
    if any(name.startswith("assert") for name in attributes):  # as of unittest
        return True
    if "fail" in attributes | names:  # of pytest or unittest
        return True
    variables = _variables(function, names)
    for one in (*variables, *_members(function, kind, variables, attributes)):
        helper = one.fget if isinstance(one, property) else one
        helper = unwrapped(helper) if isinstance(helper, _WRAPPERS) else helper
        if _is_helper(helper) and helper not in seen and may_raise(helper, kind, seen):
            return True
    return False


def _is_helper(value: Any) -> TypeGuard[FunctionType]:
    """The errors of Quorate and of the standard library are about their arguments, and check no property."""
    if not isinstance(value, FunctionType) or is_library(value.__code__.co_filename):
        return False
    return value.__globals__.get("__name__", "").partition(".")[0] not in sys.stdlib_module_names


def _variables(function: FunctionType, names: set[str]) -> list[Any]:
    """Its globals with these names, its defaults and its closure; and the items of those."""
    found: list[Any] = [function.__globals__.get(name) for name in names]
    found += [*(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).values()]
    for cell in function.__closure__ or ():
        with contextlib.suppress(ValueError):  # the cell is empty
            found.append(cell.cell_contents)
    lists = [one.values() if type(one) is dict else one for one in found if type(one) in (list, tuple, dict)]
    return found + [item for items in lists for item in items if callable(item)]


def _members(function: FunctionType, kind: type, variables: list[Any], names: set[str]) -> Iterator[Any]:
    """The attributes with these names: of the variables, and of the classes that a node's fields may have."""
    spaces = [function.__globals__, vars(sys.modules.get(kind.__module__, kind))]
    classes = [one for space in spaces for one in space.values() if isinstance(one, type)]
    for owner in (kind, *classes):  # `nodes.values()` calls no method of the user's
        yield from (inspect.getattr_static(owner, name, None) for name in names - {"keys", "values", "items"})
    for owner in variables:
        yield from (inspect.getattr_static(owner, name, None) for name in (*names, "__call__", "__init__"))


def unwrapped(function: Any) -> Any:
    """The function within a partial, a method or a decorator's wrapper."""
    function = getattr(function, "func", function)
    return inspect.unwrap(getattr(function, "__func__", function))
