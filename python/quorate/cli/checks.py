"""The commands that check histories and protocols of your own: check, grade, twice."""

from __future__ import annotations

import argparse
import json
import os
import re
import stat
import sys
from pathlib import Path
from typing import Any

import quorate as q
from quorate._bridge.files import save_file
from quorate._results.outcome import joined
from quorate._system import split_place, system
from quorate.cli import flags
from quorate.cli.command import Parser
from quorate.cli.flags import (
    add_picture,
)
from quorate.cli.output import EXIT, coloured, exit_code, save_error, saving, show, tell
from quorate.errors import (
    ArgumentError,
    DataError,
    ParseError,
    TooLargeError,
)

REFUSED = 2
# The history files in a Jepsen test's folder, in order of preference.
JEPSEN = ("history.edn", "history.txt", "jepsen.log")


def check_arguments(sub: Parser) -> None:
    sub.add_argument(
        "histories", metavar="HISTORY", nargs="+", help="history files: EDN, JSON, CSV or a Jepsen log"
    )
    models = "cas-register, append-kv, kv, ...; or a workload: broadcast, g-counter, kafka, set-full, ..."
    models += " (default: the workload that the file names, or else cas-register)"
    sub.add_argument("--model", metavar="M", default="cas-register", help=models)
    level = (
        "isolation level for --model list-append or rw-register: read-committed, snapshot-isolation,"
        " serializable, strong-session-serializable, ... (default: strict-serializable)"
    )
    sub.add_argument("--isolation", metavar="LEVEL", help=level)
    add_picture(sub, "the transactions that violate the isolation level")
    first = (
        "the initial value of each key, or the word any if it is unknown (default: nil; the model "
        "rw-register infers it from the history)"
    )
    sub.add_argument("--initial", metavar="V", help=first)
    sub.add_argument(
        "--seconds",
        type=flags.seconds,
        default=60.0,
        help="CPU time for each history, in seconds (default: 60)",
    )
    sub.add_argument("--memory", type=int, default=0, help="memory budget in bytes (default: 256 MiB)")
    flags.add_strict(sub)


def check(arguments: argparse.Namespace) -> int:
    """Checks each history. For the exit code, a violation ranks before an unreadable file, and that before an
    unknown verdict.
    """
    model, initial = _model(arguments.model, arguments.initial)
    entries = [_check_file(arguments, path, model, initial) for path in system.expanded(arguments.histories)]
    read = [entry for entry in entries if entry["verdict"]]
    outcome = joined(read)
    if arguments.json and read:
        single = {name: entries[0][name] for name in entries[0] if name != "file"}
        several = {
            "verdict": outcome["verdict"],
            "outcome": outcome,
            "seconds": sum(e["seconds"] for e in read),
        }
        print(json.dumps({**(single if len(entries) == 1 else several), "files": entries}))
    refused = len(read) < len(entries) and outcome["verdict"] != "violated"
    return REFUSED if refused or not read else exit_code(arguments, outcome)


def _model(model: str, initial: str | None) -> tuple[str, str | None]:
    """Parses the model and its initial value. ``cas-register(0)`` gives both; nil means no value."""
    match = re.fullmatch(r"([\w-]+)\((.*)\)", model)
    if match:
        model, initial = match[1], match[2]
    if initial is None or (initial == "nil" and model in ("list-append", "rw-register")):
        return model, initial  # without `initial`, transactions infer it: nil is not the default
    if len(initial) >= 2 and initial[0] == initial[-1] and initial[0] in "'\"":
        return model, initial if initial[1:-1] == "any" else initial[1:-1]
    return model, None if initial == "nil" else initial


def _is_pipe(path: str) -> bool:
    """Whether the path is a pipe. /dev/stdin also counts when it is a terminal."""
    try:
        mode = os.stat(path).st_mode
    except OSError:
        return False  # opening the file will report the reason
    return stat.S_ISFIFO(mode) or (stat.S_ISCHR(mode) and path in ("/dev/stdin", "/dev/fd/0"))


def load_history(path: str) -> q.History:
    """Reads a history from a file, a Jepsen test's folder, a pipe such as ``<(gunzip -c x.gz)``, or standard
    input.
    """
    if path == "-":
        history = q.History.parse(sys.stdin.buffer.read())
    elif _is_pipe(path):
        with open(path, "rb") as pipe:
            history = q.History.parse(pipe.read())
    else:
        inside = next(filter(os.path.exists, (os.path.join(path, name) for name in JEPSEN)), None)
        if os.path.isdir(path) and not inside:
            raise ParseError(f"this directory has no {', '.join(JEPSEN[:-1])} or {JEPSEN[-1]}")
        history = q.History.load(inside or path)
    if len(history):
        return history
    raise ParseError("there is no operation in it")


def _check_file(arguments: argparse.Namespace, path: str, model: str, initial: str | None) -> dict[str, Any]:
    """Checks one file, and returns its entry for --json. If the file is unreadable, prints why; the verdict
    is then None.
    """
    try:
        with load_history(path) as history:
            verdict = history.check(
                model, initial, arguments.seconds, arguments.memory, isolation=arguments.isolation
            )
    except (DataError, TooLargeError, OSError) as error:
        reason = str(error) if path in str(error) else f"{path}: {error}"
        tell(f"quorate: {reason}")
        return {"file": path, "verdict": None, "error": reason}
    if arguments.picture and verdict.picture:
        with saving():
            save_file(arguments.picture, verdict.picture)
    if not arguments.json:
        more = str(verdict.explain()).splitlines()[1:] if verdict.explained and not verdict.anomalies else []
        print(coloured(f"{path}: {verdict}", verdict._outcome()), *more, sep="\n")
    return {"file": path, **_verdict_data(verdict)}


def _verdict_data(verdict: q.HistoryVerdict) -> dict[str, Any]:
    names = ["verdict", "outcome", "seconds", "operations", "prefix", "bad", "event", "line", "key"]
    names += ["explanation", "explained", "unread", "isolation", "violates", "anomalies"]
    names += ["evidence", "judged", "exact", *(["model", "measures"] if verdict.model else [])]
    return {name: getattr(verdict, name) for name in names}


_SETTINGS = ("timeout", "memory", "seeds", "secret", "nodes", "events")  # flags that replace those of an exam


def grade_arguments(sub: Parser) -> None:
    several: Any = {"action": "append", "default": []}
    what = (
        "the submissions, each a source file, FILE:CLASS, notebook, zip or directory; or one "
        "directory or zip that holds all submissions"
    )
    sub.add_argument("file", metavar="FILE", nargs="*", help=what)
    sub.add_argument(
        "--layout",
        choices=("student", "class"),
        help="whether each FILE holds the work of one student or of a whole class (default: guessed from "
        "its content)",
    )
    sub.add_argument(
        "--checks",
        metavar="EXAM.py",
        help="the exam, a Python file that sets the faults, checkers, properties and points",
    )
    sub.add_argument(
        "--property",
        metavar="FILE.py:FUNCTION",
        help="a function that checks each run; repeatable",
        **several,
    )
    sub.add_argument(
        "--points", metavar="PROPERTY=K", help="the points for a property (default: 1); repeatable", **several
    )
    sub.add_argument("--seeds", metavar="K", type=int, help="how many seeds (default: 400)")
    sub.add_argument(
        "--secret", metavar="TEXT", help="derive the seeds from this string, and hide them from the students"
    )
    flags.add_fields(sub, "campaign", "nodes", "events")
    sub.add_argument(
        "--marks",
        metavar="FILE.csv",
        help="write the marks to this file; a second run marks only changed submissions",
    )
    sub.add_argument("--gradescope", metavar="FILE.json", help="write the marks in Gradescope's format")
    pages = "write a page for each student into this directory (default: feedback, beside the marks)"
    sub.add_argument("--feedback", metavar="DIR", help=pages)
    sub.add_argument("--no-feedback", action="store_true", help="write no feedback pages")
    sub.add_argument("--timeout", metavar="S", type=flags.seconds, help="CPU seconds for each submission")
    sub.add_argument("--memory", metavar="SIZE", help="memory for each submission (default: 1GB)")
    sub.add_argument(
        "--jobs", metavar="J", type=int, help="submissions to mark in parallel (default: one for each core)"
    )
    instead = sub.add_mutually_exclusive_group()
    instead.add_argument(
        "--mutants",
        metavar="MODEL.py",
        help="mutation testing: list small changes to this model solution that keep full marks",
    )
    instead.add_argument("--autograder", metavar="FILE.zip", help="write an autograder for Gradescope")
    sub.add_argument(
        "--wheel",
        metavar="FILE.whl",
        help="the Quorate wheel for the autograder (default: this installation)",
    )


def grade(arguments: argparse.Namespace) -> int:
    """Grades each hand-in. Exits with 1 if a property does not hold."""
    from quorate.cli.user_code import load_function

    if arguments.wheel and not arguments.autograder:
        raise ArgumentError("--wheel is for an autograder: add --autograder FILE.zip")
    if arguments.mutants or arguments.autograder:
        return _mutants(arguments) if arguments.mutants else _autograder(arguments)
    arguments.file = system.expanded(arguments.file)
    only = arguments.file[0] if len(arguments.file) == 1 else ""
    whole = bool(arguments.marks or os.path.isdir(only) or only.lower().endswith(".zip"))
    whole = whole or arguments.layout == "class"  # one line for each hand-in
    beside = arguments.marks and Path(arguments.marks).parent / "feedback"
    home = arguments.checks or split_place(only)[0]
    given = ("marks", "gradescope", "layout", "jobs", *_SETTINGS)
    try:
        marks = q.mark(
            arguments.file,
            arguments.checks,
            feedback=None if arguments.no_feedback else arguments.feedback or beside,
            properties=[load_function(one, home) for one in arguments.property],
            points=dict(map(_points, arguments.points)),
            progress=_tell_progress if whole else None,
            **{name: getattr(arguments, name) for name in given},
        )
    except OSError as error:
        if "_marks" not in vars(error):
            raise
        marks = vars(error)["_marks"]
        save_error.set(error)
    single = bool(only) and marks.grades[0].name == only
    unloaded = [found for found in marks if not found.seeds and not whole]
    if marks.skipped:
        tell(f"quorate: not marked, because they are not hand-ins: {', '.join(marks.skipped)}")
    for found in unloaded:
        tell(f"quorate: {found.hints[0]}")
    data = marks.grades[0].data() if single else {"grades": [found.data() for found in marks]}
    show(arguments, data, marks if whole and len(marks) > 1 else "\n".join(map(str, marks)))
    if marks.pages:
        tell(f"the pages for the students are in {Path(next(iter(marks.pages.values()))).parent}")
    if unloaded and not arguments.checks:
        return REFUSED
    return EXIT["ok" if all(found.ok for found in marks) else "violated"]


def _exam_alone(arguments: argparse.Namespace, flag: str) -> dict[str, Any]:
    """The exam's settings, for a flag that marks no student."""
    if not arguments.checks:
        raise ArgumentError(f"{flag} needs an exam: add --checks EXAM.py")
    for name in ("file", "layout", "marks", "gradescope", "feedback", "property"):
        if getattr(arguments, name):
            extra = arguments.file[0] if name == "file" else f"--{name}"
            raise ArgumentError(f"{flag} takes only an exam and its settings: leave out {extra}")
    given = {name: getattr(arguments, name) for name in ("checks", *_SETTINGS)}
    return {**given, "points": dict(map(_points, arguments.points)), "properties": []}


def _mutants(arguments: argparse.Namespace) -> int:
    from quorate._marking.strength import mark_mutants

    found = mark_mutants(arguments.mutants, _exam_alone(arguments, "--mutants"), arguments.jobs)
    show(arguments, json.loads(found.to_json()), found)
    return EXIT["ok"]


def _autograder(arguments: argparse.Namespace) -> int:
    from quorate._marking.autograder import write_autograder

    given, path = _exam_alone(arguments, "--autograder"), arguments.autograder
    words = [f"--{name}={given[name]}" for name in _SETTINGS if given[name] is not None]
    words += [f"--points={one}" for one in arguments.points]
    image = write_autograder(Path(path), given, words, arguments.wheel)
    show(arguments, {"autograder": path}, f"upload {path} to Gradescope, with {image}")
    return EXIT["ok"]


def _tell_progress(done: int, total: int, found: q.Grade) -> None:
    tell(f"[{done}/{total}] {found.name}: {found.points:g} points")


def _points(given: str) -> tuple[str, float]:
    name, _, number = given.rpartition("=")
    try:
        return name, float(number)
    except ValueError:
        raise ArgumentError(f"--points takes PROPERTY=NUMBER, not {given!r}") from None


def twice_arguments(sub: Parser) -> None:
    sub.add_argument("file", metavar="FILE", help="the Python file; FILE:CLASS if it has several classes")
    sub.add_argument("--seed", metavar="S", type=int, help="run only this seed (default: 1 to 5)")


def twice(arguments: argparse.Namespace) -> int:
    """Compares two runs of a seed."""
    from quorate._user.hosting.locate import class_of

    result = q.twice(class_of(arguments.file), arguments.seed)
    data = {"same": result.same, "hashes": result.hashes, "event": result.event, "lines": result.lines}
    text = f"the same: {result.hashes[0]}" if result else f"not the same: {result.text} (seed {result.seed})"
    show(arguments, {**data, "seed": result.seed}, text)
    return EXIT["ok" if result else "violated"]
