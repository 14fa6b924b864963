"""Loads a script for its classes and functions, although it may have no ``__main__`` guard.

The script stops at its first experiment after these exist. It gets no arguments, and prints to standard
error. A failed assertion or an exit ends only the script, as does any exception after an experiment. If the
lines before the stop delete or overwrite the run file, or a *.run.json beside it, that file is put back.
"""

from __future__ import annotations

import dis
import sys
import traceback
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, nullcontext, suppress
from contextvars import ContextVar
from pathlib import Path
from types import CodeType, FrameType, ModuleType

from quorate._bridge.ffi import RUNS, before_run, made
from quorate._bridge.files import save_file
from quorate._user.objects.shared_code import Shared, mentions
from quorate._user.source.spared_files import spared_files

# Such scripts, and those that are loading. Another process must get their code by value, as that of
# ``__main__``: an import would run them again, and might start further processes.
unguarded: set[ModuleType] = set()
_replayed: ContextVar[Path | None] = ContextVar("replayed", default=None)  # the run file that needs a script
_needed: ContextVar[frozenset[str]] = ContextVar("needed", default=frozenset())
_spares_files: ContextVar[bool] = ContextVar("spares_files", default=False)  # see spared_files.py
_UNDEFINED = "__quorate_undefined__"  # in a script that was stopped: what its remaining lines define


class Loaded(BaseException):
    """Stops a script, because all that is needed of it exists."""


def error_in(path: str, error: BaseException) -> str:
    """An error, with its last line in that file."""
    own = [f for f in traceback.extract_tb(error.__traceback__) if f.filename == path]
    where = f" (line {own[-1].lineno}: {own[-1].line})" if own else ""
    if own and "argv" in (own[-1].line or ""):
        where += "; a script gets no arguments when it is loaded, as for a replay"
    return f"{type(error).__name__}: {error}{where}"


def _runs() -> int:
    return sum(made[noun] for noun in RUNS)


@contextmanager
def needing(names: Iterable[str], spares_files: bool = False) -> Iterator[None]:
    """A script that is loaded in this block runs until it has defined these. "" means all its classes."""
    token = _needed.set(_needed.get() | {name.partition(".")[0] for name in names})
    spared = _spares_files.set(spares_files or _spares_files.get())
    try:
        yield
    finally:
        _spares_files.reset(spared)
        _needed.reset(token)


def stopped_too_early(module: ModuleType) -> bool:
    """Whether a script that was loaded for other names lacks one that is needed now."""
    return not _needed.get().isdisjoint(vars(module).get(_UNDEFINED, ()))


def _undefined(top: FrameType) -> set[str]:
    """The names that the rest of a script defines, for the first time or again; and "" if it has a class."""
    rest = [step for step in dis.get_instructions(top.f_code) if step.offset > top.f_lasti]
    defined = {step.argval.co_name for step in rest if isinstance(step.argval, CodeType)}
    assigned = {step.argval for step in rest if step.opname in ("STORE_NAME", "STORE_GLOBAL")}
    classes = {"" for step in rest if step.opname == "LOAD_BUILD_CLASS"}
    return defined | classes | (assigned - top.f_globals.keys())


def _stop_if_loaded(module: ModuleType) -> None:
    """Raises Loaded if the script has what is needed, and the globals that this code uses."""
    top: FrameType | None = sys._getframe()
    while top and not (top.f_globals is vars(module) and top.f_code.co_name == "<module>"):
        top = top.f_back
    if top is None:
        return
    names, undefined = _needed.get() or {""}, _undefined(top)
    code = [
        one
        for name, one in vars(module).items()
        if name in names or ("" in names and isinstance(one, type) and one.__module__ == module.__name__)
    ]
    own = (one for one in Shared(code).functions() if one.__globals__ is vars(module))
    if undefined.isdisjoint([*names, *(name for one in own for name in mentions(one.__code__).globals)]):
        vars(module)[_UNDEFINED] = undefined
        raise Loaded


@contextmanager
def aside(module: ModuleType) -> Iterator[None]:
    """The context in which a script runs."""
    before, is_script = _runs(), False
    arguments, sys.argv = sys.argv, [str(module.__file__)]
    unguarded.add(module)
    token = before_run.set(lambda: _stop_if_loaded(module))
    try:
        with neighbours_preserved(_replayed.get()), spared_files() if _spares_files.get() else nullcontext():
            yield
    except Loaded:
        is_script = True
    except (Exception, SystemExit) as error:
        defines = any(getattr(one, "__module__", "") == module.__name__ for one in vars(module).values())
        is_script = defines and (_runs() > before or isinstance(error, AssertionError | SystemExit))
        if not is_script or _lacks_needed(module, error):
            raise
    finally:
        before_run.reset(token)
        sys.argv = arguments
        unguarded.remove(module)
    if is_script or _runs() > before:
        unguarded.add(module)


def _lacks_needed(module: ModuleType, error: BaseException) -> bool:
    """Whether the error has ended the script before the definition of a needed name."""
    frames = (frame for frame, _ in traceback.walk_tb(error.__traceback__))
    top = next((frame for frame in frames if frame.f_globals is vars(module)), None)
    return top is not None and not _undefined(top).isdisjoint(_needed.get() - {"", *vars(module)})


@contextmanager
def preserved(file: Path) -> Iterator[None]:
    """Writes a file back if a script removes or replaces it."""
    content = file.read_bytes()
    token = _replayed.set(file)
    try:
        yield
    finally:
        _replayed.reset(token)
        _write_back(file, content)


@contextmanager
def neighbours_preserved(file: Path | None) -> Iterator[None]:
    """The same for the run files beside it. Without its arguments, a script may not find them again."""
    contents, before = {}, _runs()
    for other in file.parent.glob("*.run.json") if file else ():
        with suppress(OSError):
            contents[other] = other.read_bytes()
    try:
        yield
    finally:
        for other, content in contents.items():
            if _runs() > before or not other.exists():  # else only another process can have replaced it
                _write_back(other, content)


def _write_back(file: Path, content: bytes) -> None:
    if not file.is_file() or file.read_bytes() != content:
        file.parent.mkdir(parents=True, exist_ok=True)
        save_file(file, content)
