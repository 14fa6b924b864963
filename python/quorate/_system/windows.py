"""64-bit Windows. posix.py says what each name means."""

from __future__ import annotations

import _thread
import errno
import os
import sys
from collections.abc import Iterable
from contextlib import suppress
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from subprocess import Popen

assert sys.platform == "win32"

KILL = 15
WAKE = "SIGTERM"  # which Windows never sends
TERMINAL = "console"
OWN_GROUP: dict[str, Any] = {"creationflags": 0x200}  # CREATE_NEW_PROCESS_GROUP
PIPED_TEXT: dict[str, Any] = {"encoding": "utf-8", "newline": "\n"}  # the bytes that Linux writes


# --- the shell ---


def quoted(word: str) -> str:
    """Both cmd and PowerShell take double quotes, and no file has one in its name."""
    return word if word and all(c.isalnum() or c in "_-+=:./\\" for c in word) else f'"{word}"'


def expanded(names: list[str]) -> list[str]:
    """Neither shell replaces wildcards. A pattern that matches nothing stays."""
    from glob import glob

    patterns = [name.replace("[", "[[]") if "*" in name or "?" in name else "" for name in names]
    return [one for name, wild in zip(names, patterns, strict=True) for one in sorted(glob(wild)) or [name]]


def is_broken_pipe(error: OSError) -> bool:
    return isinstance(error, BrokenPipeError) or (error.errno == errno.EINVAL and not error.filename)


# --- threads and processes ---


def loop_pipe() -> tuple[int, int]:
    """Always fails, so that the caller polls."""
    raise OSError(errno.ENOSYS, "the event loops of Windows cannot watch a pipe")


def wake(main_thread: int) -> None:
    """`time.sleep` waits for the event of Ctrl-C, and then runs the handlers of all pending signals."""
    import ctypes
    import signal

    _thread.interrupt_main(signal.Signals[WAKE])
    with suppress(AttributeError):
        event = ctypes.PYFUNCTYPE(ctypes.c_void_p)(("_PyOS_SigintEvent", ctypes.pythonapi))()
        ctypes.WinDLL("kernel32").SetEvent(ctypes.c_void_p(event))


def _put_into_job(process: int, flags: int, memory: int = 0) -> None:
    """Takes a process's handle. The new job stays open, and its processes end when this one does."""
    import ctypes
    import struct

    flags |= 0x2000  # KILL_ON_JOB_CLOSE
    limits = struct.pack("16xI92xQ24x", flags, memory)  # JOBOBJECT_EXTENDED_LIMIT_INFORMATION, class 9
    kernel = ctypes.WinDLL("kernel32")
    kernel.CreateJobObjectW.restype = ctypes.c_void_p
    job = ctypes.c_void_p(kernel.CreateJobObjectW(None, None))
    if job and kernel.SetInformationJobObject(job, 9, limits, len(limits)):
        kernel.AssignProcessToJobObject(job, ctypes.c_void_p(process))


def start_tied(command: list[str], **options: Any) -> Popen[bytes]:
    """The child does not run until it is in the job."""
    import ctypes
    import subprocess

    child = subprocess.Popen(command, creationflags=0x4, **options)  # CREATE_SUSPENDED
    handle = vars(child)["_handle"]
    _put_into_job(handle, 0x1000)  # SILENT_BREAKAWAY_OK: its own children are free
    ctypes.WinDLL("ntdll").NtResumeProcess(ctypes.c_void_p(handle))
    return child


def confine(memory: int, file_bytes: int) -> None:
    """Windows cannot limit the size of files."""
    _put_into_job(-1, 0x100 | 0x400, memory)  # this process; PROCESS_MEMORY, DIE_ON_UNHANDLED_EXCEPTION


def show_stack_when_stopped() -> None:
    """There is no signal for that: the process reads the request from its input."""


def stop(process: Popen[bytes]) -> None:
    if process.stdin:
        with suppress(OSError):
            os.write(process.stdin.fileno(), b"?")


def kill_family(root: int, members: Iterable[int]) -> None:
    """The job of `confine` does that when the root is killed."""
