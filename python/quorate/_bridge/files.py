"""Writes files through the core."""

import os
import sys

from quorate._bridge.ffi import c_text, encode, ffi, lib


def save_file(path: str | os.PathLike[str], content: str | bytes) -> None:
    """If this fails, as on a full disk, the file stays as it was."""
    name, data = os.fspath(path), encode(content)
    sys.audit("open", name, "w", os.O_WRONLY | os.O_CREAT)  # see _marking/guards.py
    if lib.qrt_file_save(c_text(os.fsencode(name)), data, len(data)) < 0:
        number = ffi.errno
        raise OSError(number, os.strerror(number), name)
