"""Finds the functions whose assertions ``python -O`` has removed."""

from __future__ import annotations

import ast
import dis
import sys
import sysconfig
from collections.abc import Iterator
from types import FunctionType, ModuleType
from typing import Any

from quorate._user.calls.callbacks import is_library
from quorate._user.properties.returns import (
    can_object,
    computes_result,
    outer_names,
    returns_nothing,
    unwrapped,
)
from quorate._user.sharing.shared_code import codes
from quorate._user.source.syntax import tree_of


def is_stripped(function: Any, kind: type) -> bool:
    """Whether it has lost an assertion, or a helper has that it names. `kind` is the class of the nodes."""
    if not sys.flags.optimize:
        return False
    function = unwrapped(function)
    function = function if isinstance(function, FunctionType) else type(function).__call__
    if isinstance(function, FunctionType) and tree_of(function) is None:  # `python -c` keeps no source
        return returns_nothing(function, kind)
    return isinstance(function, FunctionType) and (
        _asserts(function)
        or any(  # in a helper that computes a part of the answer, an assertion only guards its arguments
            _asserts(helper) and not (can_object(function) and computes_result(helper))
            for helper in _helpers(function, kind, {function})
        )
    )


def _asserts(function: FunctionType) -> bool:
    tree = tree_of(function)
    if not tree or "@pytest_ar" in function.__globals__:  # pytest rewrites assertions, so that they stay
        return False
    return any(isinstance(one, ast.Assert) for one in ast.walk(tree))


def _helpers(function: FunctionType, kind: type, seen: set[FunctionType]) -> Iterator[FunctionType]:
    """The user's functions and methods that it names, and those that they name."""
    outer = outer_names(function)
    steps = [step for code in codes(function.__code__) for step in dis.get_instructions(code)]
    named = [outer.get(step.argval) for step in steps if step.opname in ("LOAD_GLOBAL", "LOAD_DEREF")]
    attributes = {step.argval for step in steps if step.opname in ("LOAD_ATTR", "LOAD_METHOD")}
    if can_object(function):  # `seen.update(...)` does not call the node's `update`
        attributes -= {name for container in (dict, list, set) for name in vars(container)}
    owners = [kind, *(one for one in named if isinstance(one, ModuleType | type))]
    scopes = [vars(base) for one in owners for base in getattr(one, "__mro__", [one])]
    for one in [*named, *(scope[name] for scope in scopes for name in attributes if name in scope)]:
        helper = one.fget if isinstance(one, property) else getattr(one, "__func__", one)
        if _is_users(helper) and isinstance(helper := unwrapped(helper), FunctionType) and helper not in seen:
            seen.add(helper)
            yield helper
            yield from _helpers(helper, kind, seen)


def _is_users(function: Any) -> bool:
    """A library's assertions guard that library, and not the protocol."""
    if not isinstance(function, FunctionType):
        return False
    file = unwrapped(function).__code__.co_filename
    return not (is_library(file) or "-packages" in file or file.startswith(sysconfig.get_path("stdlib")))
