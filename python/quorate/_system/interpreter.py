"""How to start another Python interpreter that can import what this one can."""

from __future__ import annotations

import os
import sys

OPTIMIZED = ("-O",) * sys.flags.optimize  # the flags that skip `assert` if this interpreter does


def interpreter(module: str, *flags: str, first: str = "pass") -> list[str]:
    """The command that runs the statements `first`, and then the function `main` of a module."""
    path = [os.path.abspath(place) for place in sys.path]
    code = f"{first}; import sys; sys.path[:] = {path!a}; from {module} import main; main()"
    return [sys.executable, *flags, "-c", code]
