"""Notices pdb and other debuggers in the user's code."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any

# ipdb, pudb and pytest use bdb. The debuggers of VS Code, JupyterLab and PyCharm use pydevd.
_MODULES = {"bdb", "pdb", "pydevd", "_pydevd_bundle"}
_QUITS = {("bdb", "BdbQuit"), ("pdb", "Restart"), ("_pytest.outcomes", "Exit")}


def _stack(frame: FrameType | None) -> Iterator[FrameType]:
    while frame is not None:
        yield frame
        frame = frame.f_back


def _is_debuggers(frame: FrameType) -> bool:
    return str(frame.f_globals.get("__name__")).partition(".")[0] in _MODULES


def _is_traced(frame: FrameType) -> bool:
    """`continue` without a breakpoint and `quit` end the tracing, but leave bdb's function in some frames."""
    if getattr(frame.f_trace, "__module__", "") != "bdb":
        return False
    state = getattr(getattr(frame.f_trace, "__self__", None), "__dict__", {})
    return not state.get("quitting") and bool(state.get("breaks") or state.get("stoplineno") != -1)


def is_debugged(frame: FrameType | None) -> bool:
    """Whether a debugger has started, has stopped, or traces the thread of that frame."""
    return any(_is_debuggers(one) or _is_traced(one) for one in _stack(frame))


def is_at_prompt() -> bool:
    """Whether pdb has stopped this thread."""
    frames = _stack(sys._getframe()) if "bdb" in sys.modules else ()
    return any(_is_debuggers(one) and one.f_code.co_name == "interaction" for one in frames)


def interrupt_of(error: BaseException) -> BaseException | None:
    """What to raise in the caller if the user has left a debugger with this error."""
    if (type(error).__module__, type(error).__name__) not in _QUITS:
        return None
    awaits_it = any(map(_is_debuggers, _stack(sys._getframe())))  # as ``python -m pdb`` does
    return error if awaits_it else KeyboardInterrupt()


def _skip(*args: Any, **named: Any) -> None:
    pass


def has_own_hook() -> bool:
    """Whether `breakpoint()` calls a function of the user's, and not a known debugger."""
    name = str(getattr(sys.breakpointhook, "__module__", ""))
    if name == "sys":
        name = os.environ.get("PYTHONBREAKPOINT") or name
    return name.partition(".")[0] not in {"sys", "quorate", "ipdb", "pudb", "IPython", "debugpy", *_MODULES}


@contextmanager
def breakpoints_skipped(instead: Any = _skip) -> Iterator[None]:
    """For runs whose prompt the user would not see, or does not expect."""
    before = sys.breakpointhook
    if os.environ.get("PYTHONBREAKPOINT") != "0":
        sys.breakpointhook = instead
    try:
        yield
    finally:
        if before is not instead:  # else another thread restores it
            sys.breakpointhook = before
