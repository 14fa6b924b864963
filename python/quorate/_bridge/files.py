"""Writes files through the core."""

from __future__ import annotations

import os
import re
import sys
from itertools import count
from typing import TYPE_CHECKING

from quorate._bridge.ffi import c_text, encode, ffi, lib

if TYPE_CHECKING:
    from pathlib import Path


def save_file(path: str | os.PathLike[str], content: str | bytes) -> None:
    """If this fails, as on a full disk, the file stays as it was."""
    name, data = os.fspath(path), encode(content)
    sys.audit("open", name, "w", os.O_WRONLY | os.O_CREAT)  # see _marking/guards.py
    if lib.qrt_file_save(c_text(os.fsencode(name)), data, len(data)) < 0:
        number = ffi.errno
        raise OSError(number, os.strerror(number), name)


def keep_file(file: Path) -> str:
    """Renames a file to NAME.old, NAME.old2 and so on, with its ending. Returns the new name."""
    ending = ".run.json" if file.name.endswith(".run.json") else file.suffix
    names = (f"{file.name.removesuffix(ending)}.old{n if n > 1 else ''}{ending}" for n in count(1))
    kept = next(path for path in map(file.with_name, names) if not os.path.lexists(path))
    file.rename(kept)
    return kept.name


def begins_like(file: Path, text: str, lines: int) -> bool:
    """Whether the file has the first lines of that text, apart from numbers. Then Quorate has written it."""
    if not file.is_file():
        return False
    with file.open(encoding="utf-8", errors="replace") as opened:
        found = opened.read(4096)
    ours, theirs = (re.sub(r"\d+", "", one[:4096]).splitlines()[:lines] for one in (text, found))
    return ours == theirs
