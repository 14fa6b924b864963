"""The command `check`: is a history of one's own linearizable, or isolated?"""

from __future__ import annotations

import argparse
import json
import os
import re
import stat
import sys
from pathlib import Path
from typing import Any

from quorate._results.history import History, HistoryVerdict
from quorate.cli.output import EXIT, tell, worst
from quorate.errors import DataError, ParseError, TooLargeError

REFUSED = 2
JEPSEN = ("history.edn", "history.txt", "jepsen.log")  # in the folder of a test, the best first


def check(arguments: argparse.Namespace) -> int:
    """Judges each history; a violation is the exit code before a file that cannot be read, and that before a
    verdict that is unknown.
    """
    model, initial = _model(arguments.model, arguments.initial)
    entries = [_check_file(arguments, path, model, initial) for path in arguments.histories]
    verdicts = [str(entry["verdict"]) for entry in entries if entry["verdict"]]
    verdict = worst(verdicts) if verdicts else None
    if arguments.json and verdict:
        single = {name: entries[0][name] for name in entries[0] if name != "file"}
        several = {"verdict": verdict, "seconds": sum(e["seconds"] for e in entries if e["verdict"])}
        print(json.dumps({**(single if len(entries) == 1 else several), "files": entries}))
    refused = len(verdicts) < len(entries) and verdict != "violated"
    return REFUSED if refused or verdict is None else EXIT[verdict]


def _model(model: str, initial: str) -> tuple[str, str | None]:
    """``cas-register(0)`` says both; nil is no value."""
    match = re.fullmatch(r"([\w-]+)\((.*)\)", model)
    if match:
        model, initial = match[1], match[2]
    if len(initial) >= 2 and initial[0] == initial[-1] and initial[0] in "'\"":
        return model, initial if initial[1:-1] == "any" else initial[1:-1]
    return model, None if initial == "nil" else initial


def _is_pipe(path: str) -> bool:
    """Standard input by its name is one, too, where it is a terminal."""
    try:
        mode = os.stat(path).st_mode
    except OSError:
        return False  # who opens it says why
    return stat.S_ISFIFO(mode) or (stat.S_ISCHR(mode) and path in ("/dev/stdin", "/dev/fd/0"))


def _load(path: str) -> History:
    """From a file, the folder of a Jepsen test, a pipe such as ``<(gunzip -c x.gz)``, or standard input."""
    if path == "-":
        history = History.parse(sys.stdin.buffer.read())
    elif _is_pipe(path):
        with open(path, "rb") as pipe:
            history = History.parse(pipe.read())
    else:
        inside = next(filter(os.path.exists, (os.path.join(path, name) for name in JEPSEN)), None)
        if os.path.isdir(path) and not inside:
            raise ParseError(f"this folder has no {', '.join(JEPSEN[:-1])} or {JEPSEN[-1]}")
        history = History.load(inside or path)
    if len(history):
        return history
    raise ParseError("there is no operation in it")


def _check_file(arguments: argparse.Namespace, path: str, model: str, initial: str | None) -> dict[str, Any]:
    """The verdict; or none, and why, which people are told."""
    try:
        with _load(path) as history:
            verdict = history.check(
                model, initial, arguments.seconds, arguments.memory, isolation=arguments.isolation
            )
    except (DataError, TooLargeError, OSError) as error:
        reason = str(error) if path in str(error) else f"{path}: {error}"
        tell(f"quorate: {reason}")
        return {"file": path, "verdict": None, "error": reason}
    if arguments.picture and verdict.picture:
        Path(arguments.picture).write_text(verdict.picture, encoding="utf-8")
    if not arguments.json:
        more = str(verdict.explain()).splitlines()[1:] if verdict.explained and not verdict.anomalies else []
        print(f"{path}: {verdict}", *more, sep="\n")
    return {"file": path, **_verdict_data(verdict)}


def _verdict_data(verdict: HistoryVerdict) -> dict[str, Any]:
    names = ["verdict", "seconds", "operations", "prefix", "bad", "event", "line", "key"]
    names += ["explanation", "explained", "unread", "isolation", "violates", "anomalies"]
    return {name: getattr(verdict, name) for name in names}
