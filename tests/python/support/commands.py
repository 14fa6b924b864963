"""Runs the command line in a process of its own."""

import os
import subprocess
import sys

from live_support import ByHand


def check(*arguments: object, given: bytes = b"") -> tuple[int, str, str]:
    """Exit code, standard output and standard error of `quorate check`."""
    command = [sys.executable, "-m", "quorate", "check", *map(str, arguments)]
    done = subprocess.run(command, input=given, capture_output=True, check=False)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def quorate(*arguments: object) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "quorate", *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, timeout=600)


def said(hand: ByHand, *words: str, given: bytes = b"", **environment: str) -> tuple[int, bytes, str]:
    """Exit code, standard output and standard error of a command in the folder of the cluster file."""
    named = {"QUORATE_KEY": "keys/alice.key", "LC_ALL": "en_US.UTF-8", "PYTHONUTF8": "0", **environment}
    named["PYTHONPATH"] = os.environ.get("PYTHONPATH", "")
    command = [sys.executable, "-m", "quorate", *words]
    done = subprocess.run(command, cwd=hand.folder, env=named, input=given, capture_output=True, timeout=600)
    return done.returncode, done.stdout, done.stderr.decode()
