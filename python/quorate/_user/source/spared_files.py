"""While a script is loaded for a saved run, what it writes goes to copies of the user's files. Otherwise a
script that is stopped half way would leave them empty.
"""

from __future__ import annotations

import builtins
import io
import itertools
import os
import shutil
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Any


class _Copies:
    """Those of the thread that makes this object, until `thread` is cleared."""

    def __init__(self, folder: str) -> None:
        self.thread: int | None = threading.get_ident()
        self._open, self._since = builtins.open, time.time()
        self._paths = (os.path.join(folder, str(number)) for number in itertools.count())
        self._of: dict[str, str] = {}

    def _path(self, file: Any) -> str:
        """That of a regular or missing file, if this call is the script's; else ""."""
        if threading.get_ident() != self.thread or not isinstance(file, str | bytes | os.PathLike):
            return ""
        path = os.path.realpath(os.fsdecode(file))
        return path if os.path.isfile(path) or not os.path.exists(path) else ""

    def _copy(self, path: str, is_read: bool = True) -> str:
        if path not in self._of:
            self._of[path] = next(self._paths)
            if os.path.isfile(path):
                with self._open(path, "rb") as old, self._open(self._of[path], "wb") as new:
                    shutil.copyfileobj(old if is_read else io.BytesIO(), new)
        return self._of[path]

    def open(self, real: Callable[..., Any], file: Any, mode: str = "r", *args: Any, **named: Any) -> Any:
        path = "" if named.get("opener") else self._path(file)
        is_spared = path in self._of or (path and not {*mode}.isdisjoint("wax+"))
        return real(self._copy(path, "w" not in mode) if is_spared else file, mode, *args, **named)

    def remove(self, real: Callable[..., Any], path: Any, **named: Any) -> None:
        """A temporary file of the script's is really removed."""
        found = "" if named else self._path(path)
        is_old = found in self._of or (
            found and os.path.exists(found) and os.stat(found).st_ctime < self._since
        )
        real(self._copy(found, False) if is_old else path, **named)

    def rename(self, real: Callable[..., Any], src: Any, dst: Any, **named: Any) -> None:
        old, new = self._path(src), self._path(dst)
        real(
            *((self._copy(old), self._copy(new, False)) if old and new and not named else (src, dst)), **named
        )


@contextmanager
def spared_files() -> Iterator[None]:
    """The context in which this thread's `open`, `os.remove` and `os.rename` act on copies."""
    with (
        tempfile.TemporaryDirectory(prefix="quorate-", ignore_cleanup_errors=True) as folder,
        ExitStack() as undo,
    ):
        copies = _Copies(folder)
        undo.callback(setattr, copies, "thread", None)  # the script may keep one of these functions
        for module, name, method in (
            (builtins, "open", copies.open),
            (io, "open", copies.open),
            (os, "remove", copies.remove),
            (os, "unlink", copies.remove),
            (os, "rename", copies.rename),
            (os, "replace", copies.rename),
        ):
            undo.callback(setattr, module, name, real := getattr(module, name))
            setattr(module, name, staticmethod(partial(method, real)))
        yield
