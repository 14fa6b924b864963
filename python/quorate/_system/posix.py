"""Linux and macOS. windows.py has the same names. Every command loads this module, so it imports late."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from contextlib import suppress
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from subprocess import Popen

KILL = 9
WAKE = "SIGURG"  # which programs ignore by default
TERMINAL = "dumb"  # if TERM is not set
OWN_GROUP: dict[str, Any] = {"start_new_session": True}  # for Popen: Ctrl-C does not reach the process
PIPED_TEXT: dict[str, Any] = {}  # for a standard stream that is not a terminal: the locale decides


# --- the shell ---


def quoted(word: str) -> str:
    """A word as one types it."""
    import shlex

    return shlex.quote(word)


def expanded(names: list[str]) -> list[str]:
    """The files that the names of a command line mean. The shell has replaced wildcards already."""
    return names


def is_broken_pipe(error: OSError) -> bool:
    """Whether a write has failed because the reader has closed its pipe."""
    return isinstance(error, BrokenPipeError)


# --- threads and processes ---


def loop_pipe() -> tuple[int, int]:
    """Both ends of a non-blocking pipe that an event loop can watch."""
    if hasattr(os, "pipe2"):
        return os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
    ends = os.pipe()  # macOS
    for end in ends:
        os.set_blocking(end, False)
    return ends


def wake(main_thread: int) -> None:
    """Ends a sleep of the main thread, which then runs its handler of WAKE."""
    import signal

    signal.pthread_kill(main_thread, signal.Signals[WAKE])


def start_tied(command: list[str], **options: Any) -> Popen[bytes]:
    """As Popen, but the process is killed when its caller ends. macOS cannot do that."""
    import subprocess

    if sys.platform == "linux":
        with suppress(ImportError):
            import ctypes

            prctl, set_death_signal = ctypes.CDLL(None).prctl, 1
            options["preexec_fn"] = lambda: prctl(set_death_signal, ctypes.c_ulong(KILL))
    return subprocess.Popen(command, **options)


def confine(memory: int, file_bytes: int) -> None:
    """Limits this process and those that it starts. macOS does not enforce the limit of memory."""
    import resource

    wanted = {resource.RLIMIT_DATA: memory, resource.RLIMIT_FSIZE: file_bytes, resource.RLIMIT_CORE: 0}
    for which, most in wanted.items():
        with suppress(OSError, ValueError):  # a lower limit is set already
            resource.setrlimit(which, (most, most))


def show_stack_when_stopped() -> None:
    """Makes this process answer `stop`."""
    import faulthandler
    import signal

    faulthandler.register(signal.SIGTERM, 2, chain=True)


def stop(process: Popen[bytes]) -> None:
    """Asks a process to print its stack, and to end."""
    process.terminate()


def kill_family(root: int, members: Iterable[int]) -> None:
    """Kills a process that has its own group, and its descendants."""
    for pid in (-root, *set(members) - {root}):
        with suppress(OSError):
            os.kill(pid, KILL)
