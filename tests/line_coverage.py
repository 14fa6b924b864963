"""How many of the lines that `make test-all` reaches does `make test` reach? Fails below 95 %.

It builds a copy of the checkout with gcov and coverage.py, and runs both there. Child processes count,
unless they are killed. A test that fails only because it is measured still counts as far as it came.

    python tests/line_coverage.py FOLDER
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
WANTED = 0.95
SETTINGS = """[run]
include = {copy}/python/quorate/*
data_file = {copy}/build/lines/python
parallel = true
patch = _exit
disable_warnings = no-data-collected, trace-changed, already-imported
"""
Lines = set[tuple[str, int]]


def build(copy: Path) -> None:
    shutil.rmtree(copy, ignore_errors=True)
    listed = subprocess.check_output([sys.executable, ROOT / "tests/style/project.py"], text=True)
    for name in listed.splitlines():
        (copy / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, copy / name)
    flags = {"CFLAGS": "--coverage -fprofile-update=single"}
    subprocess.run(["make", "build"], cwd=copy, env=os.environ | flags, check=True)
    subprocess.run([copy / ".venv/bin/pip", "install", "-q", "coverage>=7.13"], check=True)
    (copy / "build/coveragerc").write_text(SETTINGS.format(copy=copy))


def c_lines(copy: Path) -> Lines:
    counts = (copy / "build/dev/CMakeFiles/quorate_objects.dir").rglob("*.gcda")
    reports = subprocess.check_output(["gcov", "--json-format", "--stdout", *counts]).splitlines()
    return {
        (os.path.relpath(file["file"], copy), line["line_number"])
        for report in reports
        for file in json.loads(report)["files"]
        for line in file["lines"]
        if line["count"] > 0 and "/core/src/" in file["file"]
    }


def python_lines(copy: Path) -> Lines:
    for words in (["combine", "--append"], ["json", "-o", "build/lines.json"]):
        command = [".venv/bin/coverage", *words, "-q", "--rcfile=build/coveragerc"]
        subprocess.run(command, cwd=copy, check=True)
    files = json.loads((copy / "build/lines.json").read_text())["files"]
    return {(name, line) for name, file in files.items() for line in file["executed_lines"]}


def reached_after(target: str, copy: Path, selection: str = "") -> dict[str, Lines]:
    """The lines that all runs so far have reached. `selection`: arguments for pytest."""
    measured = {"COVERAGE_PROCESS_START": str(copy / "build/coveragerc"), "GCOV_ERROR_FILE": os.devnull}
    command = ["make", target, f"SELECT={selection}"]
    subprocess.run(command, cwd=copy, env=os.environ | measured, check=False)
    return {"C": c_lines(copy), "Python": python_lines(copy)}


def compare(language: str, some: Lines, whole: Lines) -> float:
    share = len(some & whole) / len(whole)
    print(f"{language}: make test reaches {share:.1%} of {len(whole):,} lines. It misses most in:")
    for name, count in Counter(name for name, _ in whole - some).most_common(10):
        print(f"{count:6}  {name}")
    return share


def main(copy: Path) -> int:
    build(copy)
    some, whole = reached_after("test", copy), reached_after("test-all", copy, "-m slow")
    shares = [compare(language, some[language], whole[language]) for language in whole]
    return 0 if min(shares) >= WANTED else 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve() / "checkout"))
