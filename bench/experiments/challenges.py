"""Runs examples/programs/README.md with many seeds: right programs pass, wrong ones fail.

    python bench/experiments/challenges.py [--seeds 100] [--share 1] [WORD]

--share: of each right program's requests, by a lower rate. WORD: only the commands that contain it.
"""

from __future__ import annotations

import argparse
import json
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
TOOLS = {"bin": "go", "js": "node", "python": "python3"}  # what the programs of each folder need


def commands() -> list[tuple[list[str], bool]]:
    """The flags of each command on that page, and whether it must fail."""
    text = (ROOT / "examples/programs/README.md").read_text(encoding="utf-8").replace("\\\n", "")
    lines = re.findall(r"^quorate test (.*)$", text, re.MULTILINE)
    return [(shlex.split(line, comments=True), line.endswith("# fails")) for line in lines]


def value_of(flags: list[str], name: str, default: str = "") -> str:
    return flags[flags.index(name) + 1] if name in flags else default


def tool_for(flags: list[str]) -> str:
    return TOOLS[value_of(flags, "--bin").split("/")[0]]


def run(flags: list[str], folder: Path, *more: str) -> tuple[int, dict[str, Any]]:
    """Runs a command in a copy of the examples. Returns its exit code and its report."""
    if not (folder / "go").exists():
        shutil.copytree(ROOT / "examples/programs", folder, dirs_exist_ok=True)
    if tool_for(flags) == "go" and not (folder / "bin").exists():
        subprocess.run(["go", "build", "-o", "../bin/", "./..."], cwd=folder / "go", check=True)
    command = [sys.executable, "-m", "quorate", "test", *flags, *more, "--json"]
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, text=True, check=False)
    return done.returncode, json.loads(done.stdout)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seeds", default="100")
    parser.add_argument("--share", type=float, default=1)
    parser.add_argument("word", nargs="?", default="")
    given = parser.parse_args()
    surprises = 0
    with tempfile.TemporaryDirectory() as folder:
        for flags, fails in commands():
            if given.word not in " ".join(flags):
                continue
            rate = f"{max(5, float(value_of(flags, '--rate', '5')) * given.share):g}"
            more = [] if fails else ["--seeds", given.seeds, "--rate", rate]
            began = time.monotonic()
            code, report = run(flags, Path(folder), *more)
            surprises += code != fails
            outcome = f"{report['verdict']}, seed {report['seed']}" if code else f"{given.seeds} seeds ok"
            print(f"{value_of(flags, '--bin'):26} {outcome:22} {time.monotonic() - began:6.0f} s", flush=True)
    return 1 if surprises else 0


if __name__ == "__main__":
    sys.exit(main())
