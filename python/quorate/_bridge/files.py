"""Writes files through the core."""

import os
from pathlib import Path

from quorate._bridge.ffi import c_text, ffi, lib


def replace_file(file: Path, text: str) -> None:
    """If this fails, as on a full disk, the file stays as it was."""
    data = text.encode(errors="surrogateescape")
    if not lib.file_replace(c_text(os.fsencode(file)), data, len(data)):
        raise OSError(ffi.errno, os.strerror(ffi.errno), str(file))
