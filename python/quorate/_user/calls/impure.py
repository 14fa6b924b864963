"""Notices a handler's calls of the real clock and of global random generators (core/src/user/impure.h).

A profile function sees each call of a C function, under whatever name it was imported. Nothing is patched.
"""

from __future__ import annotations

import linecache
import os
import random
import sys
from collections.abc import Callable
from types import BuiltinMethodType, FrameType, MethodType
from typing import Any

from quorate._bridge.ffi import lib

_EVENTS_MAX = 2000  # calls and returns of one step; the rest of a long handler runs at full speed
_CLOCKS = [
    name + unit for name in ("time", "monotonic", "perf_counter", "clock_gettime") for unit in ("", "_ns")
]
_KINDS: dict[str, int] = {
    **dict.fromkeys([f"time.{name}" for name in _CLOCKS], lib.QRT_IMPURE_CLOCK),
    **dict.fromkeys(
        ["datetime.now", "datetime.utcnow", "datetime.today", "date.today"], lib.QRT_IMPURE_CLOCK
    ),
    **dict.fromkeys(["random.random", "random.getrandbits", "os.urandom"], lib.QRT_IMPURE_RANDOM),
    "time.sleep": lib.QRT_IMPURE_SLEEP,
}
_NAMES = frozenset(name.partition(".")[2] for name in _KINDS)
_GENERATOR = vars(random)["_inst"]
_WRAPPERS = ("random", "secrets", "uuid")  # their functions are reported in place of the one that they call
_LOGGERS = ("logging", "loguru", "structlog")  # they may call the user's formatter
_STANDARD = os.path.dirname(random.__file__)


def is_global_random(value: Any) -> bool:
    """Whether it is a function of the module `random`."""
    return isinstance(value, MethodType | BuiltinMethodType) and value.__self__ is _GENERATOR


def _name_of(function: Any) -> str:
    owner = function.__self__
    name = "random" if owner is _GENERATOR else owner.__name__ if isinstance(owner, type | type(os)) else ""
    return "os.urandom" if function is os.urandom else f"{name}.{function.__name__}"


def _package(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


def _is_users(frame: FrameType, kind: type) -> bool:
    """Libraries read clocks for their logs and progress bars, unless the protocol is a part of them."""
    file, package = frame.f_code.co_filename, _package(frame)
    installed = file.startswith((_STANDARD, "<frozen")) or "site-packages" in file or "dist-packages" in file
    return package != "quorate" and (not installed or package == kind.__module__.partition(".")[0])


def _is_logging(frame: FrameType | None) -> bool:
    while frame and frame.f_code is not watch.__code__:
        if _package(frame) in _LOGGERS:
            return True
        frame = frame.f_back
    return False


def _is_generated(frame: FrameType) -> bool:
    """Whether it is the constructor of a dataclass, which calls a `default_factory`."""
    return frame.f_code.co_filename == "<string>" and frame.f_code.co_name == "__init__"


def _may_choose(pop: Any) -> bool:
    return isinstance(pop.__self__, set) and set.__len__(pop.__self__) > 1


def _place(frame: FrameType) -> str:
    return f"{os.path.basename(frame.f_code.co_filename)}, line {frame.f_lineno}"


def _report(kind: type, x: Any, call: str, frame: FrameType) -> None:
    what = _KINDS[call]
    while frame.f_back and (_package(frame) in _WRAPPERS or _is_generated(frame)):
        call = call if _is_generated(frame) else f"{_package(frame)}.{frame.f_code.co_name}"
        frame = frame.f_back
    if _is_users(frame, kind) and not _is_logging(frame):
        texts = call, _place(frame), linecache.getline(frame.f_code.co_filename, frame.f_lineno).strip()
        lib.qrt_ctx_impure(x, what, *(text.encode("utf-8", "replace") for text in texts), False)


def watch(kind: type, x: Any, pops: list[Any] | None, step: Callable[..., None], *args: Any) -> None:
    """Runs a step of a node of that class. If a profiler runs, it stays, and nothing is noticed.

    `pops` gets each set of several elements from which the step pops, with the place of the call.
    """
    left = _EVENTS_MAX if pops is None else sys.maxsize

    def observe(frame: FrameType, event: str, function: Any) -> None:
        nonlocal left
        if (left := left - 1) < 0:
            sys.setprofile(None)
        elif event == "c_call" and function.__name__ in _NAMES and (call := _name_of(function)) in _KINDS:
            _report(kind, x, call, frame)
        elif event == "c_call" and pops is not None and function.__name__ == "pop" and _may_choose(function):
            pops.append((function.__self__, _place(frame)))

    try:
        if sys.getprofile() is None:
            sys.setprofile(observe)
        step(*args)
    finally:
        left = 0  # the handler may have saved the function, and set it again later
        if sys.getprofile() is observe:
            sys.setprofile(None)
