"""Runs the statements of a notebook, in the file that notebooks.py has made of it.

A statement that fails, or that starts a run or a process, is skipped: it is one of the student's trials.

A skipped statement's changes inside a list or a dict are not undone. An import of a forbidden module only
fails its statement.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from itertools import groupby
from pathlib import Path
from typing import Any

from quorate._bridge.ffi import RUNS
from quorate._marking.guards import Stopped

Skip = tuple[int, int, str]  # the cell, the line (0: all), and why
SKIPPED: dict[str, list[Skip]] = {}  # by the name of each notebook that this process has loaded

_PROCESSES = ("subprocess.Popen", "os.system", "os.fork", "os.posix_spawn")


class _Trial(BaseException):
    """Ends a statement, also through its ``except Exception``."""


class Notebook:
    """`names` are the globals of the file. `unread` is what the file lacks."""

    def __init__(self, names: dict[str, Any], unread: list[Skip]) -> None:
        self._names, self._running = names, False
        self._skipped = SKIPPED[Path(names["__file__"]).stem + ".ipynb"] = unread
        names.update(display=lambda *_, **__: None, get_ipython=lambda: None)
        os.environ["MPLBACKEND"] = "agg"  # a plot must not wait in a window
        sys.addaudithook(lambda event, given: self._audit(event, given) if self._running else None)

    def _audit(self, event: str, given: tuple[Any, ...]) -> None:
        if event == "quorate.make" and given[0] in RUNS:
            raise _Trial(f"it starts a {given[0]}")
        if event in _PROCESSES:
            raise _Trial("it starts a process")

    @contextmanager
    def statement(self, cell: int, line: int) -> Iterator[None]:
        """If the statement is skipped, the notebook's variables and its classes get their values back."""
        names = dict(self._names)
        own = [one for one in names.values() if isinstance(one, type) and one.__module__ == names["__name__"]]
        classes = [(one, dict(vars(one))) for one in own]
        self._running = True
        try:
            yield
        except (Exception, SystemExit, Stopped, _Trial) as error:
            self._skipped.append((cell, line, reason(error)))
            self._names.clear()
            self._names.update(names)
            for kind, attributes in classes:
                _restore(kind, attributes)
        finally:
            self._running = False


def _restore(kind: type, attributes: dict[str, Any]) -> None:
    for name in vars(kind).keys() - attributes.keys():
        delattr(kind, name)
    for name, value in attributes.items():
        if name not in vars(kind) or vars(kind)[name] is not value:
            setattr(kind, name, value)


def reason(error: BaseException) -> str:
    """Why a statement or a cell is skipped."""
    if isinstance(error, Stopped):
        return f"the exam does not allow the import of {error.reason['what']}"
    return str(error) if isinstance(error, _Trial) else f"{type(error).__name__}: {error!s:.100}"


def described(notebook: str, skipped: Iterable[Skip]) -> list[str]:
    """The note that names all that was skipped, if there is any."""
    parts = []
    for (cell, why), same in groupby(sorted(skipped), lambda one: (one[0], one[2])):
        lines = ", ".join(str(line) for _, line, _ in same if line)
        parts.append(f"cell {cell}{lines and ' line '}{lines} ({why})")
    return [f"skipped in {notebook}: {', '.join(parts)}"] if parts else []


def notes() -> list[str]:
    """What this process has skipped."""
    return [note for name, skipped in SKIPPED.items() for note in described(name, skipped)]
