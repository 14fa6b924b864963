"""What differs between Linux, macOS, Windows and a browser. No other module asks which system this is."""

from __future__ import annotations

import os
import sys

if sys.platform == "win32":
    from quorate._system import windows as system
else:
    from quorate._system import posix as system

__all__ = [
    "BROWSER",
    "FORKS",
    "PROC_FILES",
    "PSUTIL",
    "THREAD_CLOCKS",
    "relative_path",
    "split_place",
    "system",
]

BROWSER = sys.platform == "emscripten"  # one thread, and no processes
FORKS = sys.platform == "linux"  # on macOS, libraries of the system may crash in a forked process
PROC_FILES = sys.platform == "linux" and os.path.exists("/proc/self/stat")
PSUTIL = sys.platform in ("win32", "darwin")  # it lists the processes there
THREAD_CLOCKS = sys.platform == "linux"  # a thread can read the processor time of another

if BROWSER:
    from quorate._system.browser import notice_new_files

    notice_new_files()


def split_place(where: str) -> tuple[str, str]:
    """Splits FILE:NAME. The colon of a drive belongs to the file."""
    drive, rest = os.path.splitdrive(where)
    file, _, name = rest.partition(":")
    return drive + file, name


def relative_path(path: str | os.PathLike[str], start: str | os.PathLike[str]) -> str:
    """The path from a folder, with "/" on every system. It is absolute if it is on another drive."""
    try:
        return os.path.relpath(path, start).replace(os.sep, "/")
    except ValueError:
        return os.path.abspath(path).replace(os.sep, "/")
