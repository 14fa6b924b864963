"""Finds the functions whose assertions ``python -O`` has removed."""

from __future__ import annotations

import ast
import sys
import sysconfig
from types import FunctionType, ModuleType
from typing import Any

from quorate._user.calls.callbacks import is_library
from quorate._user.properties.returns import outer_names, returns_nothing, unwrapped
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
    return _has_lost(function, kind, set())


def _has_lost(function: Any, kind: type, seen: set[FunctionType]) -> bool:
    if not isinstance(function, FunctionType) or function in seen:
        return False
    seen.add(function)
    outer = outer_names(function)
    names = {name for code in codes(function.__code__) for name in code.co_names + code.co_freevars}
    tree = tree_of(function)
    if tree and "@pytest_ar" not in outer and any(isinstance(one, ast.Assert) for one in ast.walk(tree)):
        return True  # pytest rewrites assertions, so that they stay
    owners = [kind, *(one for one in map(outer.get, names) if isinstance(one, ModuleType | type))]
    scopes = [outer, *(vars(base) for one in owners for base in getattr(one, "__mro__", [one]))]
    named = [scope[name] for scope in scopes for name in names if name in scope]
    helpers = [one.fget if isinstance(one, property) else getattr(one, "__func__", one) for one in named]
    return any(_has_lost(unwrapped(one), kind, seen) for one in helpers if _is_users(one))


def _is_users(function: Any) -> bool:
    """A library's assertions guard that library, and not the protocol."""
    if not isinstance(function, FunctionType):
        return False
    file = unwrapped(function).__code__.co_filename
    return not (is_library(file) or "-packages" in file or file.startswith(sysconfig.get_path("stdlib")))
