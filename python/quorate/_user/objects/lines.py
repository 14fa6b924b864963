"""Where the parts of a user's class are in their files, for errors that the core words."""

from __future__ import annotations

import inspect
import os
import re
from collections.abc import Mapping
from typing import Any


def lines_of(kind: type, functions: Mapping[str, Any]) -> dict[str, str]:
    """Texts such as "vote.py, line 3", by name: for the class's handlers, its attribute `symmetric`, and
    these functions. What is in no file is left out."""
    handlers = {name: getattr(kind, name) for name in dir(kind) if name.startswith("on_")}
    codes = {name: getattr(one, "__code__", None) for name, one in {**handlers, **functions}.items()}
    lines = {name: _line(code.co_filename, code.co_firstlineno) for name, code in codes.items() if code}
    return lines | line_of_attribute(kind, "symmetric")


def line_of_attribute(kind: type, name: str) -> dict[str, str]:
    """The same for one attribute of the class."""
    owner = next(base for base in kind.__mro__ if name in vars(base))
    try:
        file, (source, first) = inspect.getfile(owner), inspect.getsourcelines(owner)
    except (OSError, TypeError):
        return {}
    offset = next((i for i, line in enumerate(source) if re.match(rf"\s*{name}\s*[:=]", line)), 0)
    return {name: _line(file, first + offset)}


def _line(file: str, number: int) -> str:
    return f"{os.path.basename(file)}, line {number}"
