"""The programs in tests/programs, built for the languages that this machine has."""

from __future__ import annotations

import atexit
import functools
import os
import shutil
import subprocess
import sys
import tempfile
import warnings
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from checkout import ROOT

PROGRAMS = ROOT / "tests/programs"
LONG = bool(os.environ.get("QUORATE_LONG"))
PYTHON = [sys.executable, "-S", "-I"]
# A Python that is built for an old glibc lacks the newer system calls.
FULL_PYTHON = PYTHON if hasattr(os, "copy_file_range") else ["/usr/bin/python3", *PYTHON[1:]]
BUILDERS = {".c": ["cc", "-pthread"], ".go": ["go", "build"], ".rs": ["rustc", "--edition=2024"]}


def lacks_virtual_time() -> bool:
    if sys.platform != "linux":
        return True
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        q.Program("/bin/sh")
    return bool(caught)


virtual = pytest.mark.skipif(lacks_virtual_time(), reason="this host has no virtual time, which needs Linux")


@functools.cache
def command(name: str) -> list[str]:
    """The command of a program. Skips the test if its language is missing; CI has Python and C."""
    if sys.platform != "linux":
        pytest.skip("needs Linux: programs as nodes")
    source = PROGRAMS / name
    if source.suffix == ".py":
        return [*PYTHON, str(source)]
    tool, *flags = BUILDERS.get(source.suffix, ["node"])
    if source.suffix != ".c" and not shutil.which(tool):
        pytest.skip(f"this machine has no {tool}")
    if tool == "node":
        return [tool, str(source)]
    folder = tempfile.mkdtemp(prefix="quorate-programs-")
    atexit.register(shutil.rmtree, folder)
    plain = {name: value for name, value in os.environ.items() if name != "LD_PRELOAD"}
    subprocess.run([tool, *flags, "-o", f"{folder}/{source.stem}", str(source)], check=True, env=plain)
    return [f"{folder}/{source.stem}"]


def program(name: str, *arguments: str) -> q.Program:
    return q.Program(command(name), *arguments)


def answers(c: q.Cluster) -> list[Any]:
    """The ids, which the history has as EDN."""
    texts = [op.get("result", "") for op in c.history().operations if op["outcome"] == "ok"]
    return [
        [int(word) if word.isdigit() else word.strip('"') for word in t.strip("[]").split()] for t in texts
    ]


def run(protocol: q.Program, **options: Any) -> tuple[q.CheckResult, list[Any]]:
    """The verdict on a short run, by default of unique-ids, and the answers that its clients got."""
    usual = {"workload": "unique-ids", "nodes": 1, "time_limit": 1, "rate": 5, "recovery": 0}
    with q.Cluster(protocol, **usual | options) as c:
        c.load()
        return c.check(), answers(c)


# Each rule is a call's number, and its first argument if that matters.
DOCKER = [(135, 0x40000), (438, None)]  # personality(ADDR_NO_RANDOMIZE), pidfd_getfd
NO_TRACING = [(101, None)]  # ptrace
FILTER = """
import ctypes, json, struct, sys
LOAD, EQUALS, RETURN = 0x20, 0x15, 6
steps = []
for call, first in {rules}:
    test = [] if first is None else [(LOAD, 0, 0, 16), (EQUALS, 0, 1, first)]
    steps += [(LOAD, 0, 0, 0), (EQUALS, 0, len(test) + 1, call), *test, (RETURN, 0, 0, 0x50001)]
steps.append((RETURN, 0, 0, 0x7FFF0000))
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
prctl, zero = ctypes.CDLL(None).prctl, ctypes.c_long(0)
assert prctl(38, 1, zero, zero, zero) == 0
assert prctl(22, 2, struct.pack("HP", len(steps), ctypes.addressof(code))) == 0
import quorate as q
"""


def contained(rules: list[tuple[int, int | None]], source: str, folder: Path) -> str:
    """What Python code prints under a seccomp filter that refuses these calls."""
    line = [sys.executable, "-c", FILTER.format(rules=rules) + source]
    done = subprocess.run(line, capture_output=True, text=True, cwd=folder, timeout=300)
    assert done.returncode == 0, done.stderr
    return done.stdout
