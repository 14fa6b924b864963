"""`quorate play FILE`: serves the page for a custom protocol, and then prints the session as a script."""

from __future__ import annotations

import argparse
import ast
import json
import runpy
import secrets
import subprocess
import sys
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

import quorate as q
from quorate._bridge.ffi import checked_path
from quorate._bridge.lua import interpreter
from quorate._play.server import ON_END, serve
from quorate._play.session import Answer, ask, page_of
from quorate._system import split_place
from quorate._user.hosting.locate import class_of
from quorate.cli.output import EXIT, NOT_DONE, show, tell
from quorate.cli.run_commands import refuse_program
from quorate.errors import ArgumentError, FailedError, UnsupportedError


def steer(arguments: argparse.Namespace, options: dict[str, Any]) -> int:
    """`options` are those of the cluster."""
    for flag in ("html", "touches", "challenge"):
        if getattr(arguments, flag):
            why = "your code runs in this command, and not in the page"
            raise ArgumentError(f"--{flag} needs a built-in protocol, because {why}: leave it out")
    file, name = split_place(arguments.protocol)
    ON_END.append(partial(_show_script, arguments))
    try:
        if file.endswith(".lua"):
            checked_path(file)
            return _steer_lua(arguments, {"file": file, "name": name or None, "options": options})
        if file.endswith(".json"):
            refuse_program(file)
            with q.replay(Path(file)) as cluster:
                cluster.play()
        elif not name and _calls_play(Path(file)):
            sys.argv = [file]
            sys.path.insert(0, str(Path(file).resolve().parent))
            runpy.run_path(file, run_name="__main__")
        else:
            with q.Cluster(class_of(arguments.protocol), **options) as cluster:
                cluster.play()
    finally:
        ON_END.pop()
    return EXIT["ok"]


def _calls_play(file: Path) -> bool:
    """Beside a class, a call in a function or below a ``__main__`` guard does not make the file a script."""
    try:
        statements = ast.parse(file.read_bytes()).body
    except (OSError, SyntaxError, ValueError):
        return False  # `class_of` says what is wrong
    if any(isinstance(one, ast.ClassDef) for one in statements):
        statements = [
            one for one in statements if not isinstance(one, ast.If | ast.ClassDef | ast.FunctionDef)
        ]
    calls = (part.func for one in statements for part in ast.walk(one) if isinstance(part, ast.Call))
    return any(isinstance(call, ast.Attribute) and call.attr == "play" for call in calls)


def _show_script(arguments: argparse.Namespace, answer: Answer) -> None:
    tell("")  # after the terminal's ^C
    try:
        script = ask(answer, "script")["script"]
    except UnsupportedError as error:
        tell(f"quorate: {error}")
    else:
        show(arguments, {"script": script}, script.rstrip())


class _Lua:
    """The other end of lua/quorate/steer.lua. A line of its output is for us if it has the mark."""

    def __init__(self, child: subprocess.Popen[bytes]) -> None:
        assert child.stdin and child.stdout
        self.requests, self.output = child.stdin, child.stdout
        self.mark = secrets.token_hex(8)
        self.owed = 0  # answers; Ctrl-C may interrupt the wait for one

    def send(self, line: str) -> None:
        with suppress(OSError):  # `receive` notices its end
            self.requests.write(line.replace("\n", " ").encode() + b"\n")
            self.requests.flush()

    def receive(self, quietly: bool = False) -> str | None:
        """Passes on what the script prints meanwhile. None: it has ended."""
        for line in self.output:
            printed, marked, ours = line.decode(errors="replace").partition(self.mark)
            if not quietly:
                print(printed, end="", file=sys.stderr, flush=True)
            if marked:
                return ours
        return None

    def answer(self, request: str) -> str:
        self.send(f" {request}")  # an empty line would end the session
        self.owed += 1
        while (answer := self.receive(quietly=True)) is not None:
            self.owed -= 1
            if not self.owed:
                return answer
        raise FailedError("Lua has ended while it served the page; see its error above")


def _steer_lua(arguments: argparse.Namespace, given: dict[str, Any]) -> int:
    program, environment = interpreter()
    with subprocess.Popen(
        [program, "-e", "require 'quorate.steer'.for_command()"],
        env=environment,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        start_new_session=True,  # Ctrl-C ends the page, and the script goes on
        creationflags=getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0),
    ) as child:
        try:
            lua = _Lua(child)
            lua.send(json.dumps({**given, "mark": lua.mark}))
            while lua.receive() is not None:  # each c:play()
                serve(page_of(lua.answer), lua.answer)
                lua.send("")
            return NOT_DONE if child.wait() else EXIT["ok"]
        finally:
            child.kill()
