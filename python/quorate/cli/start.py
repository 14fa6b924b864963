"""The commands to get started with: demo, tutorial, play, run."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import runpy
import sys
import traceback
from collections.abc import Iterator
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import quorate as q
from quorate._bridge.ffi import checked_path
from quorate._bridge.files import save_file
from quorate._results import run_report
from quorate._results.outcome import joined
from quorate.cli.command import Parser
from quorate.cli.flags import (
    add_picture,
    add_strict,
    add_verbose,
    names_code,
)
from quorate.cli.lua_runs import lua_prompt, run_lua
from quorate.cli.output import EXIT, NOT_DONE, check_data, exit_code, saving, show, tell, typed, worded
from quorate.errors import (
    ArgumentError,
)

_TUTORIAL = ("first-hour.*", "tutorial/tutorial.*", "gallery.*")
_TRY_A_PROTOCOL = "this command runs a script; to run a protocol, use `quorate campaign {} --seeds 10`"


def demo_arguments(sub: Parser) -> None:
    sub.add_argument("--nodes", type=int, default=5, help="members of the cluster (default: 5)")
    sub.add_argument("--clients", type=int, default=6, help="concurrent clients (default: 6)")
    sub.add_argument("--seed", type=int, default=7, help="the random seed (default: 7)")
    sub.add_argument(
        "--transport",
        choices=("inproc", "ipc", "tcp"),
        help="run in real time over this transport, with threads or processes as nodes (default: simulated)",
    )
    sub.add_argument("--text", metavar="FILE", help="the text to load (default: the project's own licence)")
    add_picture(sub, "an election")
    add_verbose(sub)


def demo(arguments: argparse.Namespace) -> int:
    """Runs the demo. Exits with 1 if the text did not come back whole, or if a property is violated."""
    from quorate.demo import load_text, play as play_demo

    text = load_text(arguments.text)
    with _stdout_to_stderr(arguments.json):
        story = play_demo(
            text, arguments.nodes, arguments.clients, arguments.seed, print, arguments.transport
        )
    if arguments.picture:
        with saving():
            save_file(arguments.picture, story.picture)
            tell(f"the picture is in {arguments.picture}")
    data = {**check_data(story.result), "whole": story.whole, "sha256": story.sha256}
    text = f"{worded(arguments, story.result)}\n\n{story.conclusion}"
    show(arguments, data, text, story.result._outcome())
    return exit_code(arguments, story.result._outcome()) if story.whole else EXIT["violated"]


def tutorial(arguments: argparse.Namespace) -> int:
    """Copies the tour, the tutorial, the gallery and the lessons. It keeps a file that exists."""
    package = Path(q.__file__).resolve().parent
    source = package / "_examples"
    if not source.is_dir():  # the package is imported from a checkout
        source = package.parents[1] / "examples"
    files = {file.name: file for pattern in _TUTORIAL for file in sorted(source.glob(pattern))}
    lessons = {f"course/{file.name}": file for file in sorted(source.glob("course/*.ipynb"))}
    kept = [name for name in files | lessons if os.path.lexists(name)]
    written = [name for name in files | lessons if name not in kept]
    lines = [
        f"kept {name}, which exists; for a new copy, move it away" if name in kept else f"wrote {name}"
        for name in files
    ]
    if os.path.lexists("course") and not os.path.isdir("course"):
        written = [name for name in written if name in files]
        lines += ["wrote no lessons, because course exists and is no directory; move it away"]
    else:
        os.makedirs("course", exist_ok=True)
        new = sum(name in lessons for name in written)
        lines += [
            f"wrote {new} of the {len(lessons)} lessons into course/"
            + "; the others exist" * (new < len(lessons))
        ]
    for name in written:
        save_file(name, (files | lessons)[name].read_bytes())
    lines += ["begin with the tour: `jupyter lab first-hour.ipynb`, or `quorate run first-hour.lua`"]
    if not (find_spec("jupyterlab") and find_spec("matplotlib")):
        lines += ['the notebooks need JupyterLab and matplotlib: pip install "quorate[notebook]"']
    show(arguments, {"written": written, "kept": kept}, "\n".join(lines))
    return EXIT["ok"]


def play_arguments(sub: Parser) -> None:
    protocol = "see `quorate protocols`; your FILE.py, FILE.lua or FILE:NAME; or a saved run (default: raft)"
    sub.add_argument("protocol", metavar="P", nargs="?", default="raft", help=protocol)
    sub.add_argument("--nodes", metavar="N", type=int, help="number of nodes, 1 to 25 (default: 5)")
    sub.add_argument("--seed", metavar="S", type=int, help="the random seed (default: 7)")
    sub.add_argument("--bug", metavar="B", help="switch on a published bug; see `quorate bugs`")
    challenge = "open an exercise on a prepared cluster, such as two-leaders (see docs/start/play.md)"
    sub.add_argument("--challenge", metavar="C", help=challenge)
    option = "option of the cluster, see `quorate options P`; repeatable"
    sub.add_argument("--option", metavar="NAME=VALUE", action="append", default=[], help=option)
    touches = "replay the clicks of an earlier session: pass the text after `touch=` in that page's URL"
    sub.add_argument("--touches", metavar="LIST", default="", help=touches)
    sub.add_argument("--html", metavar="FILE", help="write the page to this file, and do not open it")


def play(arguments: argparse.Namespace) -> int:
    """Opens the page, or writes it to the file that --html names. Serves it for a custom protocol."""
    options = {}
    for pair in arguments.option:
        name, given, options[name] = pair.partition("=")
        if not given:
            raise ArgumentError(f"--option takes NAME=VALUE of an option of the cluster, not {pair!r}")
    for name in ("bug", "challenge"):
        if getattr(arguments, name):
            options[name] = getattr(arguments, name)
    numbers = {name: value for name in ("nodes", "seed") if (value := getattr(arguments, name)) is not None}
    is_run = arguments.protocol.endswith(".json")
    if is_run and (unused := options | numbers):
        raise ArgumentError(f"a saved run has its own options: leave out {', '.join(unused)}")
    numbers = {"nodes": 5, "seed": 7} | numbers
    if is_run or names_code(arguments.protocol):
        from quorate.cli.steer import steer

        return steer(arguments, options | numbers)
    given = {**numbers, "touches": arguments.touches}
    page = q.play(arguments.protocol, **{**options, **given})
    if arguments.html:
        page.save(path := Path(arguments.html))
    else:
        path = page.open()
    show(arguments, {"file": str(path)}, f"the page to play with: {typed(path)}")
    return EXIT["ok"]


def run_arguments(sub: Parser) -> None:
    sub.advice = _TRY_A_PROTOCOL.format("raft")
    add_strict(sub)
    sub.add_argument(
        "script", metavar="SCRIPT", nargs="?", help="a file that ends in .py or .lua (default: a Lua prompt)"
    )
    sub.add_argument(
        "arguments", metavar="ARGUMENT", nargs=argparse.REMAINDER, help="arguments for the script"
    )


def run(arguments: argparse.Namespace) -> int:
    """Runs a script. The exit code is the script's own, or else that of its last check() and its last
    result. With --strict, all its results count.
    """
    if arguments.script is None:
        return lua_prompt()
    script = Path(arguments.script)
    # Directly after the script's name, this flag is for `quorate run`.
    if arguments.arguments[:1] == ["--json"]:
        arguments.json, arguments.arguments = True, arguments.arguments[1:]
    if any(arguments.script == protocol["name"] for protocol in q.protocols()):
        raise ArgumentError(_TRY_A_PROTOCOL.format(script))
    checked_path(script)
    runners = {".py": _run_python, ".lua": run_lua}
    if script.suffix not in runners:
        raise ArgumentError(f"{script} is neither a Python (.py) nor a Lua (.lua) script")
    with script.open("rb") as file:
        if 0 in file.read(4):
            raise ArgumentError(f"{script} cannot be run: it looks like UTF-16; save it as UTF-8")
    code, report = runners[script.suffix](script, arguments.arguments, arguments.json)
    results = list(report.get("results", {}).values())
    last = [one for one in (report, *results[-1:]) if "outcome" in one]
    outcome = joined(results) if arguments.strict else joined(last) if last else None
    if outcome and not (code or outcome["ok"]):
        tell(f"quorate: a result of the script fails: {outcome['failure']}")
    data = {"hash": report.get("hash"), "verdicts": report.get("verdicts", {}), "outcome": outcome}
    if arguments.json:
        print(json.dumps(data))
    return code or (exit_code(arguments, outcome) if outcome else EXIT["ok"])


@contextlib.contextmanager
def _stdout_to_stderr(to_stderr: bool) -> Iterator[None]:
    """Redirects the script's output to standard error if asked, so that --json prints only JSON."""
    with contextlib.redirect_stdout(sys.stderr) if to_stderr else contextlib.nullcontext():
        yield


def _run_python(script: Path, arguments: list[str], to_stderr: bool) -> tuple[int, dict[str, Any]]:
    run_report.watch()
    before = sys.argv, sys.path[:]
    sys.argv = [str(script), *arguments]
    sys.path.insert(0, str(script.resolve().parent))
    code = 0
    try:
        with _stdout_to_stderr(to_stderr):
            runpy.run_path(str(script), run_name="__main__")
    except SystemExit as ended:
        code = _exit_code(ended)
    except KeyboardInterrupt:
        raise
    except BaseException as error:
        _print_error(error)
        code = NOT_DONE
    finally:
        sys.argv, sys.path[:] = before
        run_report.stop_watching()
    return code, run_report.last


def _exit_code(ended: SystemExit) -> int:
    if ended.code is None or isinstance(ended.code, int):
        return ended.code or 0
    tell(str(ended.code))
    return 1


def _print_error(error: BaseException) -> None:
    """Prints the script's part of a traceback, without the frames of this module and of runpy."""
    frames = traceback.extract_tb(error.__traceback__)
    own = [f for f in frames if "runpy" not in f.filename and f.filename != __file__]
    tell("Traceback (most recent call last):")
    tell("".join(traceback.format_list(own)).rstrip())
    tell("".join(traceback.format_exception_only(error)).rstrip())
