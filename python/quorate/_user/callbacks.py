"""What state machines and protocols of the user's own have in common: C calls them back."""

from __future__ import annotations

import contextlib
import io
import os
import signal
import threading
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from quorate._bridge.ffi import encode, lib

_TRACEBACKS_MAX = 100
_PACKAGE = os.path.dirname(os.path.dirname(__file__))


class Callbacks:
    """Those of one cluster and its forks. Until C has returned, `interrupted` holds what a callback raised
    that is no error of its own, such as SystemExit; `tracebacks` has the errors.
    """

    def __init__(self) -> None:
        self.interrupted: BaseException | None = None
        self.tracebacks: list[str] = []
        self.last_error: BaseException | None = None
        self.apart = False  # this process is a live node
        self.quiet = False  # nobody wants to hear what its code prints

    def keep(self, error: BaseException) -> None:
        """What a callback raised, in full; of a node, for its owner."""
        self.last_error = error
        whole = "".join(traceback.format_exception(error))
        if len(self.tracebacks) < _TRACEBACKS_MAX:
            self.tracebacks.append(whole)
        if self.apart:
            lib.qrt_node_traceback(encode(whole))

    @contextmanager
    def retold(self) -> Iterator[None]:
        """While C runs a simulation again, to show it: nothing of that is heard or stays."""
        before = {name: value.copy() for name, value in vars(self).items() if type(value) in (dict, list)}
        with contextlib.redirect_stdout(io.StringIO()), self.called():
            yield
        vars(self).update(before)

    @contextmanager
    def called(self) -> Iterator[None]:
        """While C works. Ctrl-C waits until it has come back: a handler that it cut short would be a crash of
        its node. A second one does not wait, for a handler may never come back.
        """
        came: list[Any] = []
        main = threading.current_thread() is threading.main_thread()
        before = signal.getsignal(signal.SIGINT) if main else None
        if callable(before):
            stop = before

            def note(*given: Any) -> None:
                came.append(given)
                if len(came) > 1:
                    stop(*given)

            signal.signal(signal.SIGINT, note)
        try:
            with contextlib.redirect_stdout(io.StringIO()) if self.quiet else contextlib.nullcontext():
                yield
        finally:
            if callable(before):
                signal.signal(signal.SIGINT, before)
            self.raise_interrupt()
            if came and callable(before):
                before(*came[0])

    def raise_interrupt(self) -> None:
        """Raises what interrupted a callback, once."""
        error, self.interrupted = self.interrupted, None
        if error is not None:
            raise error


def _is_library(file: str) -> bool:
    """Whether a file is part of the library. The protocols of the museum count as user code."""
    return os.path.dirname(file) == _PACKAGE or file.startswith(os.path.join(_PACKAGE, "_"))


def explain(method: str, error: BaseException) -> str:
    """The error first, then where in the user's code: the core cuts long text at its end."""
    frames = traceback.extract_tb(error.__traceback__)
    last = [frame for frame in frames if not _is_library(frame.filename)][-1:]
    where = f" ({last[0].filename.rsplit('/', 1)[-1]}, line {last[0].lineno}: {last[0].line})" if last else ""
    return f"{method}() raised {type(error).__name__}: {error}{where}"
