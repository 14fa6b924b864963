"""Says whether handlers can touch anything outside their nodes, such as a file, a socket or a logger.

To watch every step would be slow, and a sample would miss a rare branch. So this reads the code instead: a
handler can use only what its class reaches. Whatever is not known to be harmless counts as outside.
"""

from __future__ import annotations

import builtins
import os
import sys
from collections.abc import Iterable
from types import BuiltinFunctionType, FunctionType, ModuleType
from typing import Any

from quorate._user.objects.shared_code import Shared, mentions
from quorate._user.sharing.shared_watch import JUDGES

_HARMLESS = """abc array attr attrs base64 binascii bisect blake2 collections contextlib
copy copyreg dataclasses datetime decimal enum fractions functools graphlib hashlib heapq hmac itertools json
math numbers numpy operator pickle pytest.assertion random re reprlib secrets sortedcontainers
statistics string struct textwrap thread threading time types typing typing_extensions uuid weakref zlib
quorate._user quorate.node quorate.adapter quorate.errors quorate.plain"""
_PREFIXES = tuple(f"{name}." for name in _HARMLESS.split())
_BUILTINS = {"open", "input", "exec", "eval", "__import__", "breakpoint"}
_EXCEPT = {  # modules that are harmless without these names
    "builtins": _BUILTINS,
    "numpy": {"save", "savez", "savez_compressed", "savetxt", "tofile", "dump", "memmap"},
    "quorate": {"connect", "Cluster", "campaign", "replay", "sweep"},
    "os": vars(os).keys() - {"urandom", "getpid", "getenv", "environ", "name"},
}


def _is_harmless(module: str, names: set[str]) -> bool:
    """Whether code stays inside if it uses only these names of a module."""
    if module in _EXCEPT:
        return names.isdisjoint(_EXCEPT[module])
    return f"{module.lstrip('_')}.".startswith(_PREFIXES)


def _stays_inside(value: Any, code: Shared) -> bool:
    if isinstance(value, ModuleType):
        return code.is_own(value.__name__) or _is_harmless(value.__name__, code.words)
    if isinstance(value, BuiltinFunctionType):
        module = value.__module__ or type(value.__self__).__module__
        return value is os.urandom or _is_harmless(module, {value.__name__})
    named = value if isinstance(value, type | FunctionType) else type(value)
    return code.is_own(named.__module__) or _is_harmless(named.__module__, {named.__name__})


def may_touch_outside(kinds: Iterable[type], code: Shared | None = None) -> bool:
    """Whether the code of these classes may, which the caller may have read already. What it prints does not
    count, as that can be discarded."""
    code = code or Shared(kinds, JUDGES)
    for function in code.functions():
        _, names, _, imports = mentions(function.__code__)
        modules = [name for name, _ in imports if not (name in sys.modules and code.is_own(name))]
        if _BUILTINS.intersection(names) or not all(_is_harmless(name, code.words) for name in modules):
            return True
    reached = (value for value in code.constants.values() if value is not builtins)
    return not all(_stays_inside(value, code) for value in reached)
