"""The pages of the manual, the code in them, and how to run it."""

import argparse
import contextlib
import io
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from checkout import ROOT

README = ROOT / "README.md"
FIRST_CLUSTER = ROOT / "docs/start/first-cluster.md"
MANUAL = sorted((ROOT / "docs").glob("*/*.md"))
API = sorted((ROOT / "docs/reference/python").glob("*.md"))
DOCS = [README, *MANUAL]
SHELL = r"^```(?:sh)?\n(.*?)^```$"


def name_of(page: Path) -> str:
    """The id of a page in the names of tests: guides/plans.md."""
    return page.relative_to(ROOT).as_posix().removeprefix("docs/")


def blocks(path: Path, language: str) -> list[str]:
    """The fenced blocks of a page in one language."""
    return re.findall(rf"^```{language}\n(.*?)^```$", path.read_text(encoding="utf-8"), re.M | re.S)


def cells(page: Path) -> list[str]:
    """A `python` block stands alone. A `py` block needs earlier blocks, or files."""
    return blocks(page, "(?:python|py)")


def examples(path: Path, language: str = "python") -> list[tuple[str, str | None]]:
    """The blocks of a page in one language, each with the `text` block that follows it directly, if any."""
    lines = r"((?:(?!```).*\n)*)"
    pattern = rf"^```{language}\n{lines}```$(?:\n\n```text\n{lines}```$)?"
    return [(found[1], found[2]) for found in re.finditer(pattern, path.read_text(encoding="utf-8"), re.M)]


def run_python(program: str) -> subprocess.CompletedProcess[str]:
    """Runs a block that must succeed, in an interpreter of its own."""
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done


def command_lines(page: Path) -> Iterator[str]:
    """Every `quorate ...` of the page, in blocks and within sentences, without comments after a #."""
    text = page.read_text(encoding="utf-8")
    fenced = re.findall(SHELL, text, re.M | re.S)
    shown = [line for block in fenced for line in block.replace("\\\n", " ").splitlines()]
    shown += re.findall(r"`(quorate [^`]+)`", text.replace("\n", " "))
    for line in (line.removeprefix(".venv/bin/") for line in shown):
        if re.match(r"quorate [a-z]", line) and not re.search(r"\.\.\.|\w\|\w", line):
            yield line


def assert_parses(line: str, parser: argparse.ArgumentParser) -> None:
    words = shlex.split(line, comments=True)[1:]
    try:
        with contextlib.redirect_stderr(io.StringIO()) as said:
            parser.parse_args(words)
    except SystemExit:
        # A command that is only mentioned lacks its arguments: `quorate grade`.
        assert len(words) == 1 and "required" in said.getvalue(), f"{line}: {said.getvalue()}"
