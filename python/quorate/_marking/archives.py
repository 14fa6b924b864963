"""Unpacks zip files within limits. No entry leaves its folder, and no link is created."""

from __future__ import annotations

import shutil
import stat
import zipfile
import zlib
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path, PureWindowsPath

from quorate._marking.hand_ins import is_clutter
from quorate.errors import ParseError

FOLDERS_MAX = 32  # in the path of an entry
_ENCRYPTED, _UTF8 = 0x1, 0x800  # flags of an entry


@dataclass
class Room:
    """What the archives of one owner may unpack to, all together."""

    mebibytes: int
    files: int
    _used_bytes: int = 0
    _used_files: int = 0

    def take(self, sizes: list[int]) -> None:
        """Counts these files. Raises ValueError if they do not fit."""
        size, count = self._used_bytes + sum(sizes), self._used_files + len(sizes)
        if size > self.mebibytes << 20 or count > self.files:
            raise ValueError(f"it exceeds the limit of {self.mebibytes:,} MiB or {self.files:,} files")
        self._used_bytes, self._used_files = size, count


def unpack(archive: Path, folder: Path, room: Room) -> None:
    """Unpacks into a new folder. Raises ParseError, and leaves nothing, if any entry is refused."""
    folder.mkdir(parents=True)
    try:
        with zipfile.ZipFile(archive) as opened:
            entries = [(entry, parts) for entry in opened.infolist() if (parts := _place(entry))]
            room.take([entry.file_size for entry, _ in entries])  # zipfile reads no more than that
            for entry, parts in entries:
                _extract(opened, entry, folder.joinpath(*parts))
    except (zipfile.BadZipFile, zlib.error, EOFError, NotImplementedError, ValueError, OSError) as error:
        shutil.rmtree(folder)
        why = getattr(error, "strerror", None) or error
        raise ParseError(f"{archive.name} cannot be unpacked: {why}; make a new zip of the code") from None


def _place(entry: zipfile.ZipInfo) -> tuple[str, ...]:
    """The parts of a file's path. Empty for folders, links and clutter."""
    name = entry.filename
    if not entry.flag_bits & _UTF8:  # macOS writes UTF-8 without saying so
        with suppress(UnicodeError):
            name = name.encode("cp437").decode("utf-8")
    if name.endswith(("/", "\\")):
        return ()
    parts = PureWindowsPath(name).parts  # it knows both separators, and drives
    if any(part == ".." or PureWindowsPath(part).anchor for part in parts):
        raise ValueError(f"its entry {name!r:.80} would leave its directory")
    if stat.S_ISLNK(entry.external_attr >> 16) or any(map(is_clutter, parts)):
        return ()
    if len(parts) - 1 > FOLDERS_MAX:
        raise ValueError(f"its directories are nested more than {FOLDERS_MAX} deep")
    return parts


def _extract(opened: zipfile.ZipFile, entry: zipfile.ZipInfo, file: Path) -> None:
    if entry.flag_bits & _ENCRYPTED:
        raise ValueError("it needs a password")
    if entry.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):  # others may take any memory
        raise ValueError("it is not compressed with Deflate")
    if file.exists():
        raise ValueError(f"it has {entry.filename!r:.80} twice")
    file.parent.mkdir(parents=True, exist_ok=True)
    with opened.open(entry) as packed, file.open("wb") as plain:
        shutil.copyfileobj(packed, plain)
    if entry.external_attr >> 16 & stat.S_IXUSR:
        file.chmod(0o755)
