"""Runs Lua for the command line: a script, or a saved run whose protocol or properties are written in Lua."""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from quorate._bridge.ffi import file_text
from quorate._runs.captures import is_capture
from quorate.cli.output import NOT_DONE
from quorate.errors import ArgumentError, FailedError, NotFoundError

LUA = ("5.4", "5.5")  # the versions of Lua that the module supports
_PROGRAM = """
local q = require "quorate"
local answer <close> = assert(io.open(arg[1], "w"))
local done, text = pcall(function(run, more)
   %s
end, arg[2], arg[3])
answer:write(done and text or tostring(text):match "^.-/again%%.lua:%%d+: (.*)" or tostring(text))
if not done then
   answer:close()
   os.exit(2)
end"""

_WORK = {
    "replay": """local c = assert(q.replay(run))
   local result = assert(c:check())
   if more then
      local picture <close> = assert(io.open(more, "w"))
      picture:write(assert(c.trace:svg()))
   end
   return tostring(result)""",
    "view": """local c = assert(q.replay(run))
   assert(c:check())
   return c.trace:html()""",
    "plot": "return assert(assert(q.replay(run)):_plot(0, 0))",
    "shrink": "return assert(q.shrink(run, nil, { keep = more }))",
}


def is_lua(path: str | Path) -> bool:
    """Whether the run in that file calls Lua code. A capture never does."""
    if is_capture(path):
        return False
    try:
        code = json.loads(file_text(path)).get("code") or {}
    except (ValueError, AttributeError):
        return False
    return bool(code.get("language") == "lua")


def repeated(arguments: argparse.Namespace, what: str, more: str | None = None) -> tuple[str, dict[str, Any]]:
    """Repeats a run in Lua; `what` is "replay", "view", "plot" or "shrink". Returns the resulting text, and
    the report of its last check. Raises Lua's error message.
    """
    with tempfile.TemporaryDirectory() as folder:
        program, answer = Path(folder, "again.lua"), Path(folder, "answer")
        program.write_text(_PROGRAM % _WORK[what], encoding="utf-8")
        given = [str(word) for word in (answer, arguments.file, more) if word is not None]
        code, report = run_lua(program, given, arguments.json)
        text = answer.read_text(encoding="utf-8") if answer.exists() else ""
    if code:
        raise (ArgumentError if code == 2 else FailedError)(text or f"Lua has ended with code {code}")
    return text, report


def run_lua(script: Path, arguments: list[str], to_stderr: bool) -> tuple[int, dict[str, Any]]:
    """Runs a Lua script. Returns its exit code, and the report of its last check."""
    paths = _lua_paths()
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "report.json"
        done = subprocess.run(
            [_find_lua(paths), str(script), *arguments],
            env={**paths, "QUORATE_REPORT": str(path)},
            stdout=sys.stderr if to_stderr else None,
            check=False,
        )
        report = json.loads(path.read_text(encoding="utf-8")) if path.exists() else {}
    code = done.returncode
    if code < 0:
        return 128 - code, report
    return (NOT_DONE if code == 1 else code), report


def _find_lua(paths: dict[str, str]) -> str:
    """Finds an interpreter that can load the module. Only the version that it was built for can."""
    names = [name for version in LUA for name in (f"lua{version}", f"lua{version.replace('.', '')}")]
    found = [path for name in [*names, "lua"] if (path := shutil.which(name))]
    for path in found:
        loads = [path, "-e", "require 'quorate.core'"]
        if not subprocess.run(loads, env=paths, capture_output=True, check=False).returncode:
            return path
    if found:
        why = "it is not built, or for another version of Lua; `make build` builds it"
        raise NotFoundError(f"{' and '.join(found)} cannot load the Lua module: {why}")
    raise NotFoundError(f"there is no interpreter of Lua {' or '.join(LUA)}; on Debian: apt install lua5.4")


def _lua_paths() -> dict[str, str]:
    """The environment, with the places where `make build` and `cmake --install` put Lua files and modules."""
    paths = dict(os.environ)
    for version in LUA:
        share, lib = (Path(sys.prefix, place, "lua", version) for place in ("share", "lib"))
        for name, own in (("LUA_PATH", f"{share}/?.lua;{share}/?/init.lua"), ("LUA_CPATH", f"{lib}/?.so")):
            only = f"{name}_{version.replace('.', '_')}"  # Lua reads the variable with its version first
            paths[only] = f"{own};{os.environ.get(only, os.environ.get(name, ';'))};"
    return paths
