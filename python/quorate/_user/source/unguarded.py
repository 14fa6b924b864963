"""Loads a script for its classes, although it may have no ``__main__`` guard. It then runs whole.

The script gets no arguments, and prints to standard error. A failed assertion or an exit ends only the
script, as does any exception after its first simulation; later definitions are then missing. If it deletes or
overwrites the run file, or deletes a *.run.json beside it, that file is put back.
"""

from __future__ import annotations

import sys
import traceback
import warnings
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from pathlib import Path
from types import ModuleType

from quorate._bridge.ffi import RUNS, made
from quorate._bridge.files import save_file

# Such scripts, and those that are loading. Another process must get their code by value, as that of
# ``__main__``: an import would run them again, and might start further processes.
unguarded: set[ModuleType] = set()
_replayed: ContextVar[Path | None] = ContextVar("replayed", default=None)  # the run file that needs a script


class Loaded(BaseException):
    """Stops a script that grades its class at its top level. A process of `twice` needs only the class."""


def error_in(path: str, error: BaseException, brief: bool = False) -> str:
    """An error, with its last line in that file. `brief` keeps only the first line of its message."""
    own = [f for f in traceback.extract_tb(error.__traceback__) if f.filename == path]
    where = f" (line {own[-1].lineno}: {own[-1].line})" if own else ""
    message = str(error).partition("\n")[0] if brief else str(error)
    if own and "argv" in (own[-1].line or ""):
        where += "; a script gets no arguments when it is loaded, as for a replay"
    return f"{type(error).__name__}: {message}{where}"


def _runs() -> int:
    return sum(made[noun] for noun in RUNS)


@contextmanager
def aside(module: ModuleType) -> Iterator[None]:
    """The context in which a script runs. It gets no arguments. After its first definition, it may end with a
    failed assertion or an exit; after its first run, with any error."""
    path, before, ended = str(module.__file__), _runs(), ""
    arguments, sys.argv = sys.argv, [path]
    unguarded.add(module)
    try:
        with neighbours_preserved(_replayed.get()):
            yield
    except (Exception, SystemExit) as error:
        defines = any(getattr(one, "__module__", "") == module.__name__ for one in vars(module).values())
        if not defines or (_runs() == before and not isinstance(error, AssertionError | SystemExit)):
            raise
        ended = f", and ended with {error_in(path, error, brief=True)}"
    finally:
        sys.argv = arguments
        unguarded.remove(module)
    if ended or _runs() > before:
        unguarded.add(module)
        warnings.warn(
            f"{path} ran as a whole when it was loaded{ended}: put its experiment below "
            'if __name__ == "__main__":',
            stacklevel=1,
        )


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
