"""Whether a string occurs in the user's source. Only then may a run file have it (saved_settings.py)."""

from __future__ import annotations

import ast
import functools
import linecache
import os
import re
import sys
import warnings
from collections.abc import Iterator
from pathlib import Path
from types import FrameType, ModuleType

from quorate._user.objects.shared_code import codes
from quorate._user.source.code_hash import kept_source, read_source
from quorate._user.source.project import is_users

_MAY_BE_ESCAPED = re.compile(rb"""[^ -~]|["'\\]""")


class UsersText:
    """The user's modules, script and notebook cells, as they are now. They are read when first needed."""

    @functools.cached_property
    def _texts(self) -> list[bytes]:
        cells = ["".join(one[2]) for one in [*linecache.cache.values()] if one[1:2] == (None,)]  # type: ignore[misc]
        return [*_modules(), *map(_encoded, [*cells, *_typed_in()])]

    def __contains__(self, value: str | bytes) -> bool:
        data = _encoded(value)
        if not data or any(data in text for text in self._texts):
            return True
        return bool(_MAY_BE_ESCAPED.search(data)) and any(data in _literals(text) for text in self._texts)


def _encoded(text: str | bytes) -> bytes:
    return text.encode("utf-8", "replace") if isinstance(text, str) else text


@functools.lru_cache(maxsize=256)
def _literals(source: bytes) -> frozenset[bytes]:
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # its import has given them
            values = [node.value for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Constant)]
    except (SyntaxError, ValueError, RecursionError):
        return frozenset()
    return frozenset(_encoded(one) for one in values if isinstance(one, str | bytes))


def _modules() -> Iterator[bytes]:
    for name, module in [*sys.modules.items()]:
        kept = kept_source(module) if type(module) is ModuleType else None  # an installed protocol has it too
        if kept:
            yield kept
        elif is_users(name) and isinstance(file := getattr(module, "__file__", None), str):
            yield read_source(Path(file))


def _typed_in() -> Iterator[str]:
    """The constants of a main program that is in no file, as with ``python -c``."""
    frame: FrameType | None = sys._getframe()
    while frame:
        if frame.f_globals.get("__name__") == "__main__" and not os.path.isfile(frame.f_code.co_filename):
            yield from (repr(code.co_consts) for code in codes(frame.f_code))
        frame = frame.f_back
