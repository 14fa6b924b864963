"""Changes the interpreter's settings around a user's code, safely while other threads do the same."""

from __future__ import annotations

import io
import os
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from quorate._user.calls.debuggers import is_at_prompt

_lock = threading.RLock()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_lock.acquire, after_in_parent=_lock.release, after_in_child=_lock.release)


class _Filter:
    """Stands for `stream`, except in the silent threads."""

    latest: _Filter | None = None  # is kept alive, because print() holds no reference to sys.stdout

    def __init__(self, stream: Any) -> None:
        self._stream = stream
        self._silent: list[int] = []

    def __getattr__(self, name: str) -> Any:
        discards = self._stream is None or (threading.get_ident() in self._silent and not is_at_prompt())
        return getattr(io.StringIO() if discards else self._stream, name)


@contextmanager
def silenced() -> Iterator[None]:
    """Discards what this thread prints. Two threads in `redirect_stdout` can lose sys.stdout for good."""
    with _lock:
        out = sys.stdout if isinstance(sys.stdout, _Filter) else _Filter.latest
        if out is None or sys.stdout not in (out, out._stream):
            out = _Filter.latest = _Filter(sys.stdout)
        out._silent.append(thread := threading.get_ident())
        sys.stdout = out
    try:
        yield
    finally:
        with _lock:
            out._silent.remove(thread)
            if not out._silent and sys.stdout is out:
                sys.stdout = out._stream
