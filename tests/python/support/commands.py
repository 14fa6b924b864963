"""Runs the command line in a process of its own, or in this one."""

import io
import os
import subprocess
import sys
from pathlib import Path

import pytest
from live_support import ByHand
from quorate.cli import main
from sizes import LONG_FORM


def check(*arguments: object, given: bytes = b"") -> tuple[int, str, str]:
    """Exit code, standard output and standard error of `quorate check`. Only "-" needs a process."""
    if "-" not in arguments:
        result = here("check", *arguments)
        return result.returncode, result.stdout, result.stderr
    command = [sys.executable, "-m", "quorate", "check", *map(str, arguments)]
    done = subprocess.run(command, input=given, capture_output=True, check=False)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def quorate(*arguments: object) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "quorate", *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, timeout=600)


def here(*arguments: object, cwd: Path | None = None, **environment: str) -> subprocess.CompletedProcess[str]:
    """Runs a command in this process, which saves the start of an interpreter. The long form starts one."""
    words = list(map(str, arguments))
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(cwd or ".")
        for name, value in environment.items():
            patch.setenv(name, value)
        if LONG_FORM:
            return quorate(*words)
        streams = [io.TextIOWrapper(io.BytesIO(), "utf-8", newline="\n", write_through=True) for _ in "oe"]
        patch.setattr(sys, "stdout", streams[0])
        patch.setattr(sys, "stderr", streams[1])
        patch.setattr(os, "execv", lambda *_: pytest.fail("this command replaces its process: use quorate()"))
        try:
            code = main(words)
        except SystemExit as end:  # of the parser
            code = end.code
    return subprocess.CompletedProcess(
        words, code, *(stream.buffer.getvalue().decode() for stream in streams)
    )


def said_here(hand: ByHand, *words: str) -> tuple[int, bytes, str]:
    """As `said`, in this process."""
    done = here(*words, cwd=hand.folder, QUORATE_KEY="keys/alice.key")
    return done.returncode, done.stdout.encode(), done.stderr


def said(hand: ByHand, *words: str, given: bytes = b"", **environment: str) -> tuple[int, bytes, str]:
    """Exit code, standard output and standard error of a command in the folder of the cluster file."""
    named = {"QUORATE_KEY": "keys/alice.key", "LC_ALL": "en_US.UTF-8", "PYTHONUTF8": "0", **environment}
    named["PYTHONPATH"] = os.environ.get("PYTHONPATH", "")
    command = [sys.executable, "-m", "quorate", *words]
    done = subprocess.run(command, cwd=hand.folder, env=named, input=given, capture_output=True, timeout=600)
    return done.returncode, done.stdout, done.stderr.decode()
