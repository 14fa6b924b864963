"""Notices the files that a machine's commands write. No snapshot has their data."""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Callable, Collection
from functools import cache
from typing import Any

_WRITES = os.O_WRONLY | os.O_RDWR
_NO_DATA = ("logging", "importlib", "_frozen_importlib")  # the modules whose files hold none
_command = threading.local()  # `opened`: the dict of the machine whose command runs


def _heard_of(event: str, given: tuple[Any, ...]) -> tuple[str, str] | None:
    """The path of a file that is being opened for writing, and a word for it."""
    if not isinstance(given[0], str | bytes | os.PathLike):
        return None
    path = os.fsdecode(given[0])
    if event == "sqlite3.connect":
        is_kept = path and not any(mark in path for mark in (":memory:", "mode=memory", "mode=ro"))
        return (path.partition("?")[0], "database") if is_kept else None
    opener = sys._getframe(2).f_globals.get("__name__", "")
    return (os.path.abspath(path), "file") if given[2] & _WRITES and not opener.startswith(_NO_DATA) else None


@cache
def _listen() -> None:
    """An audit hook slows down the whole process, and cannot be removed."""

    def hear(event: str, given: tuple[Any, ...]) -> None:
        if event in ("open", "sqlite3.connect") and (opened := getattr(_command, "opened", None)) is not None:
            opened.update(filter(None, [_heard_of(event, given)]))

    sys.addaudithook(hear)


class Files:
    """Those of one machine's commands. `transient`: the names that do not count."""

    def __init__(self, transient: Collection[str]) -> None:
        self._transient, self._opened = transient, dict[str, str]()
        _listen()

    def watch(self, command: Callable[..., Any], *args: Any) -> Any:
        """Executes a command."""
        _command.opened = self._opened
        try:
            return command(*args)
        finally:
            _command.opened = None

    def losses(self) -> list[str]:
        """In words. A device does not count, nor does a temporary file that is gone."""
        for path, kind in list(self._opened.items()):
            if os.path.basename(path) in self._transient or (kind == "file" and not os.path.isfile(path)):
                del self._opened[path]
        return sorted(
            {f"a command opens the {k} {os.path.basename(path)}" for path, k in self._opened.items()}
        )
