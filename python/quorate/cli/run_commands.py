"""A run file may come from anyone, and name any command. Only `replay` and `shrink` start it, and say so."""

from __future__ import annotations

from pathlib import Path

from quorate._bridge.ffi import c_text, ffi, file_text, lib, text_at
from quorate._runs.captures import is_capture
from quorate.cli.output import tell, typed
from quorate.errors import ArgumentError


def commands_of(file: str | Path) -> str:
    """The commands of a program's or a server's run, or "". The core reads the file, as in a replay."""
    text = ffi.NULL if is_capture(file) else lib.qrt_run_commands(c_text(file_text(file)))
    return text_at(text) if text else ""  # a replay says what is wrong with the file


def announce(file: str | Path) -> None:
    """Prints the commands, before they start."""
    if commands := commands_of(file):
        tell(*commands.splitlines())


def refuse_program(file: str | Path) -> None:
    """For the commands that only look at a run."""
    if commands_of(file):
        raise ArgumentError(
            f"{typed(file)} is the run of a program or a server, and looking at a file starts no program. "
            f"If you trust the file, `quorate replay {typed(file)} --save DIR` runs it, and writes view.html "
            "and plot.svg"
        )
