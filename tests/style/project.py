"""The files of the project, for the tests of style."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def project_files() -> list[str]:
    """Every file of the project, new ones too, without what is built."""
    command = ["git", "-C", str(ROOT), "ls-files", "--cached", "--others", "--exclude-standard"]
    try:
        listed = subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()
    except (OSError, subprocess.CalledProcessError):
        skip = {"build", "dist", "__pycache__"}
        listed = []
        for folder, folders, names in os.walk(ROOT):
            folders[:] = [name for name in folders if name not in skip and not name.startswith(".")]
            listed += [str((Path(folder) / name).relative_to(ROOT)) for name in names]
    return sorted({name for name in listed if (ROOT / name).is_file()})


FILES = project_files()


def read(path: str) -> str:
    return (ROOT / path).read_text(encoding="utf-8", errors="replace")


def report(faults: list[str]) -> None:
    assert not faults, "\n" + "\n".join(faults)
