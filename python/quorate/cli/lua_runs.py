"""Runs of Lua code of the user's own, which an interpreter of Lua repeats."""

from __future__ import annotations

import argparse
import json
from pathlib import Path
from typing import Any

from quorate._bridge.ffi import file_text
from quorate._runs.captures import is_capture
from quorate.errors import ArgumentError, FailedError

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
    "shrink": "return assert(q.shrink(run, nil, { keep = more }))",
}


def is_lua(path: str | Path) -> bool:
    """Whether that file's run calls code in Lua; a capture's never does."""
    if is_capture(path):
        return False
    try:
        code = json.loads(file_text(path)).get("code") or {}
    except (ValueError, AttributeError):
        return False
    return bool(code.get("language") == "lua")


def repeated(arguments: argparse.Namespace, what: str, more: str | None = None) -> tuple[str, dict[str, Any]]:
    """What comes of it there: its text, and what its last check found. Raises what Lua says is wrong."""
    import tempfile

    from quorate.cli.run import run_lua

    with tempfile.TemporaryDirectory() as folder:
        program, answer = Path(folder, "again.lua"), Path(folder, "answer")
        program.write_text(_PROGRAM % _WORK[what], encoding="utf-8")
        given = [str(word) for word in (answer, arguments.file, more) if word is not None]
        code, report = run_lua(program, given, arguments.json)
        text = answer.read_text(encoding="utf-8") if answer.exists() else ""
    if code:
        raise (ArgumentError if code == 2 else FailedError)(text or f"Lua has ended with code {code}")
    return text, report
