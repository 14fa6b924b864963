"""Runs an interpreter for a command, and ends it when the command is told to end."""

from __future__ import annotations

import os
import signal
import subprocess
import threading
from collections.abc import Mapping
from contextlib import ExitStack, suppress
from typing import TextIO

from quorate._marking.usage import family_of
from quorate._system import system

_GRACE = 2  # seconds in which the child may end by itself after Ctrl-C, which a terminal sends to it too
_ENDINGS = [getattr(signal, name) for name in ("SIGTERM", "SIGHUP") if hasattr(signal, name)]


def _signal_family(root: int, number: int) -> None:
    """Signals a process and its descendants, such as the workers of a campaign."""
    for member in family_of(root):
        with suppress(OSError):
            os.kill(member, number)


def run_child(command: list[str], environment: Mapping[str, str], stdout: TextIO | None) -> int:
    """Returns the child's exit code, or the negative number of the signal that has ended it."""
    with system.start_tied(command, env=environment, stdout=stdout) as child, ExitStack() as undo:
        for ending in _ENDINGS if threading.current_thread() is threading.main_thread() else ():
            if signal.getsignal(ending) == signal.SIG_DFL:  # nohup ignores SIGHUP
                signal.signal(ending, lambda number, _: _signal_family(child.pid, number))
                undo.callback(signal.signal, ending, signal.SIG_DFL)
        try:
            return child.wait()
        except KeyboardInterrupt:
            with suppress(subprocess.TimeoutExpired):
                child.wait(_GRACE)
            raise
        finally:
            child.kill()
