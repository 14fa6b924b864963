"""The plain variables of a user's modules and classes. A process that imports these has other values, so
workers and run files (saved_settings.py) receive them.

A variable to which the code under test assigns is no setting, in any module. A worker refuses the work if the
user has replaced a function.
"""

from __future__ import annotations

import enum
import importlib
import numbers
import sys
from collections.abc import Iterator
from types import FunctionType, ModuleType, SimpleNamespace
from typing import Any

from quorate._user.objects.contents import contents, is_bookkeeping
from quorate._user.objects.shared_code import Shared, path_of
from quorate._user.objects.state import attributes, native_base
from quorate._user.source.project import is_users, member
from quorate._user.source.syntax import hash_of_functions

Variable = tuple[str, str, str]  # a module; a class or function in it, or ""; and a name

_added: dict[Variable, Any] = {}  # what earlier work has added to a class, where it hides a base's value
_adopted: dict[Variable, tuple[Any, Any]] = {}  # each value that earlier work has brought, and its contents

ATOMS = (numbers.Number, str, bytes, enum.Enum)
_DEPTH_MAX = 20  # it also ends a cycle


def module_of(one: Any) -> str:
    return str(one.__name__ if isinstance(one, ModuleType) else one.__module__)


def has_name(one: Any) -> bool:
    """Whether a module, class or function can be found by its name."""
    return isinstance(one, ModuleType) or member(sys.modules.get(one.__module__), one.__qualname__) is one


def _is_plain(value: Any, objects: bool, depth: int = 0) -> bool:
    if type(value) in (tuple, list, dict, set, frozenset):
        items = [*value, *value.values()] if type(value) is dict else value
    elif objects and is_record(value):
        items = [*attributes(value).values(), *(value if isinstance(value, tuple) else ())]
    else:
        return value is None or (isinstance(value, ATOMS) and has_name(type(value)))
    return depth < _DEPTH_MAX and all(_is_plain(one, objects, depth + 1) for one in items)


def is_record(value: Any) -> bool:
    kind = type(value)
    named_tuple = issubclass(kind, tuple) and hasattr(kind, "_fields")
    dataclass = hasattr(kind, "__dataclass_fields__")
    own = is_users(kind.__module__) and native_base(kind) is object
    return (named_tuple or dataclass or own or kind is SimpleNamespace) and has_name(kind)


def settings_of(shared: Shared, objects: bool = False) -> dict[Variable, Any]:
    """The plain variables that this code reaches, and never assigns. With `objects`, dataclasses, named
    tuples, namespaces and the user's own objects are plain too, if their values are."""
    return {variable: value for variable, value in _constants(shared).items() if _is_plain(value, objects)}


def local_settings_of(shared: Shared) -> dict[str, Any]:
    """The variables of local classes and of closures that are numbers or strings, and default arguments. A
    container there often collects results."""
    local: list[Any] = [
        *shared.functions(),
        *(one for one, _ in shared.holders.values() if isinstance(one, type) and not has_name(one)),
    ]
    return {
        f"{holder.__qualname__}:{path_of(holder, key)}": value
        for holder in local
        for key, value in shared.holders[id(holder)][1].items()
        if key[0] != "global" and not {("cell", key[1]), ("outside self", key[1])} & shared.assigned
        if isinstance(value, (*ATOMS, tuple)) and _is_plain(value, False)
    }


def functions_of(shared: Shared) -> dict[Variable, str]:
    """Likewise the variables that hold a function of the user's, each with its name and its hash."""
    return {
        variable: _definition(value)
        for variable, value in _constants(shared).items()
        if isinstance(value, FunctionType) and shared.is_own(value.__globals__.get("__name__"))
    }


def replaced(functions: dict[Variable, str]) -> Iterator[str]:
    """The names of those variables that hold another function in this process."""
    for (module, owner, name), definition in functions.items():
        holder = member(sys.modules.get(module), owner) if owner else sys.modules.get(module)
        if isinstance(holder, ModuleType | type) and _definition(vars(holder).get(name)) != definition:
            yield f"{owner or module}.{name}"


def value_of(variable: Variable) -> Any:
    """Its value in this process, or Ellipsis."""
    module, owner, name = variable
    holder = member(sys.modules.get(module), owner) if owner else sys.modules.get(module)
    return (holder.__globals__ if isinstance(holder, FunctionType) else getattr(holder, "__dict__", {})).get(
        name, ...
    )


def _definition(value: Any) -> str:
    return f"{value.__qualname__}:{hash_of_functions([value])}" if isinstance(value, FunctionType) else ""


def _constants(shared: Shared) -> dict[Variable, Any]:
    found = {}
    for holder, variables in shared.holders.values():
        for (where, name), value in variables.items():
            if where == "global":
                module = holder.__globals__.get("__name__", "")
                # In a spawned worker, __main__ has only a copy of its functions' variables.
                owner = holder.__qualname__ if module == "__main__" and has_name(holder) else ""
            elif not isinstance(holder, FunctionType | enum.EnumMeta) and has_name(holder):
                module, owner = module_of(holder), holder.__qualname__ if isinstance(holder, type) else ""
            else:
                continue
            fixed = ("outside self", name) not in shared.assigned
            if fixed and module and shared.is_own(module) and not is_bookkeeping(name):
                found[module, owner, name] = value
    return found


def adopt(settings: dict[Variable, Any]) -> None:
    """Gives the variables of this process these values. A container stays if earlier work has brought the
    same: it may be a cache that another thread is using."""
    for variable in _added.keys() - settings.keys():
        delattr(_added.pop(variable), variable[2])
    for (module, owner, name), value in settings.items():
        try:
            imported = importlib.import_module(module)
        except ImportError:  # the work will raise it, if it needs the module
            continue
        sent = contents(value)[0]
        if (earlier := _adopted.get((module, owner, name))) and earlier[1] == sent:
            value = earlier[0]
        _adopted[module, owner, name] = value, sent
        holder = member(imported, owner) if owner else imported
        if isinstance(holder, FunctionType):
            holder.__globals__[name] = value
        elif holder is not None and contents(vars(holder).get(name, ...))[0] != sent:  # keeps a sentinel
            if owner and name not in vars(holder):
                _added[module, owner, name] = holder
            setattr(holder, name, value)
