"""What users' state machines and protocols have in common: C calls them back."""

from __future__ import annotations

import _signal as signal  # type: ignore[import-not-found]  # the enums of `signal` cost more than a fork
import contextlib
import os
import random
import threading
import traceback
import warnings
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any

from quorate._bridge.ffi import encode, ffi, hint, lib
from quorate._user.calls.debuggers import breakpoints_skipped, interrupt_of
from quorate._user.calls.interpreter import silenced

_TRACEBACKS_MAX = 100
_PACKAGE = os.path.dirname(os.path.dirname(os.path.dirname(__file__)))
_STANDARD = ("<frozen", os.path.dirname(traceback.__file__) + os.sep)


def reading_frames() -> AbstractContextManager[None]:
    """For `traceback`, which warns of a module from `runpy`. As an error, that would hide the user's."""
    return warnings.catch_warnings(action="ignore", category=DeprecationWarning)


class Callbacks:
    """The state of the callbacks of one cluster and its forks.

    `tracebacks` has the errors that callbacks raised. An exception that is not an error, such as SystemExit,
    is kept in `interrupted` until C has returned.
    """

    def __init__(self) -> None:
        self.interrupted: BaseException | None = None
        self.tracebacks: list[str] = []
        self.last_error: BaseException | None = None
        self.apart = False  # this process is a live node
        self.quiet = False  # discard what the user's code prints
        self.watch: Any = None  # the SharedWatch of the user's code
        self.settings: Callable[[], AbstractContextManager[None]] = contextlib.nullcontext  # of a replay
        self.forgetting: Callable[[], AbstractContextManager[None]] = contextlib.nullcontext  # of forks

    def keep(self, error: BaseException) -> None:
        """Keeps the traceback of a callback's error. A live node also sends it to the cluster's process."""
        self.last_error = error
        self.interrupted = interrupt_of(error) or self.interrupted
        with reading_frames():
            whole = "".join(traceback.format_exception(error))
        if len(self.tracebacks) < _TRACEBACKS_MAX:
            self.tracebacks.append(whole)
        if self.apart:
            lib.qrt_node_traceback(encode(whole))

    def refuse_slips(self) -> None:
        """Raises an error for a name in the user's code that nothing calls or reads."""

    def note_fork(self) -> None:
        """From now on, several clusters use these callbacks."""

    def may_run_again(self) -> bool:
        """Whether a check may repeat the simulation."""
        return False

    def only_write(self, cluster: Any) -> bool:
        """Whether that simulation is the same if each node has a private copy of the shared variables."""
        return False

    def shared_variable(self, cluster: Any, may_skip: bool = False) -> str:
        """One through which the nodes have acted on each other, or "". It warns of it once. `cluster`: the
        handle of the only run in which they can have done so; None if there were others.
        """
        if not self.watch:
            return ""
        with self.settings():  # a replay's watch began with these
            variable: str = self.watch.look(may_skip)
            if not variable or (cluster and self.only_write(cluster)):
                return ""
        self.watch.blame()
        return variable

    @contextmanager
    def silent_rerun(self) -> Iterator[None]:
        """The context in which C repeats a simulation to draw or check it. Output is discarded. The lists
        and dicts of this object, the user's variables and the global random generator are restored.
        """
        generator = random.getstate()
        before = {name: value.copy() for name, value in vars(self).items() if type(value) in (dict, list)}
        restored = self.watch.restored() if self.watch else contextlib.nullcontext()
        with silenced(), breakpoints_skipped(), self.called(), restored:
            yield
        vars(self).update(before)
        random.setstate(generator)

    @contextmanager
    def called(self) -> Iterator[None]:
        """The context of a call of C that may call back.

        Ctrl-C is deferred until C has returned, because an interrupted handler would crash its node. A second
        Ctrl-C is not deferred, because a handler may never return.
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
            output = silenced() if self.quiet else contextlib.nullcontext()
            with output, self.settings(), self.watch.running() if self.watch else contextlib.nullcontext():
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


def is_library(file: str) -> bool:
    """Whether a file is part of the library. The protocols of the museum count as user code."""
    return os.path.dirname(file) == _PACKAGE or file.startswith(os.path.join(_PACKAGE, "_"))


UNQUOTED: set[str] = set()  # files whose code no message shows: those of an exam, while it marks a student


def place_in_code(error: BaseException) -> str:
    """The file and the line of the user's code that raised an error, or ""."""
    with reading_frames():
        frames = traceback.extract_tb(error.__traceback__)
    outside = [frame for frame in frames if not is_library(frame.filename)]
    own = [one for one in outside if not one.filename.startswith(_STANDARD) or "-packages" in one.filename]
    last = (own or outside)[-1:]
    if not last:
        return ""
    place = f"{os.path.basename(last[0].filename)}, line {last[0].lineno}"
    return place if last[0].filename in UNQUOTED else f"{place}: {last[0].line}"


def note_origin(error: BaseException, *, asserted: bool = False) -> None:
    """Tells the core where the failure that follows has happened: in which lines of the stack."""
    stopped = not isinstance(error, Exception)  # an endless loop is stopped in any of its lines
    frames = traceback.walk_tb(None if stopped else error.__traceback__)
    lines = {(f.f_code.co_filename, line or 0) for f, line in frames if not is_library(f.f_code.co_filename)}
    lib.qrt_failed_at(ffi.NULL if asserted else encode(type(error).__name__), encode(ascii(sorted(lines))))


def explain(method: str, error: BaseException) -> str:
    """Describes an error, then its place in the user's code. The error comes first, because the core
    truncates long text. It also gives the core the origin and the parts of its notice.
    """
    note_origin(error)
    kind, message, place = type(error).__name__, f"{error}{_meant(error)}", place_in_code(error)
    lib.qrt_failed_with(*(text.encode("utf-8", "replace") for text in (method, kind, message, place)))
    where = f" ({place})" if place else ""
    return f"{method}() raised {kind}: {message}{where}"


def _meant(error: BaseException) -> str:
    """A hint for a name that a node lacks, such as `broadcast`."""
    if not isinstance(error, AttributeError) or not error.name or not hasattr(error.obj, "_scripts"):
        return ""
    return hint(error.name, (name for name in dir(error.obj) if name[0] != "_"))
