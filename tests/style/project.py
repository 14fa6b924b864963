"""The files of the project, for the tests of style and the linters."""

from __future__ import annotations

import subprocess
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def project_files() -> list[str]:
    """Every file of the project, new ones too, without what is built."""
    with tempfile.TemporaryDirectory() as empty:
        git = ["git", "-c", f"safe.directory={ROOT}", "-C", str(ROOT)]
        if not (ROOT / ".git").exists():  # a zip or an sdist: an empty repository still reads .gitignore
            subprocess.run(["git", "init", "-q", "--bare", empty], check=True)
            git += ["--git-dir", empty, "--work-tree", "."]
        listed = subprocess.check_output([*git, "ls-files", "-z", "-co", "--exclude-standard"], text=True)
    return sorted({name for name in listed.split("\0") if (ROOT / name).is_file()})


FILES = project_files()


def read(path: str) -> str:
    return (ROOT / path).read_text(encoding="utf-8", errors="replace")


def report(faults: list[str]) -> None:
    assert not faults, "\n" + "\n".join(faults)


if __name__ == "__main__":
    print(*FILES, sep="\n")
