"""Runs Lua for the command line: a script, or a campaign, search or saved run whose code is in Lua."""

from __future__ import annotations

import argparse
import json
import signal
import sys
import tempfile
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate._bridge.ffi import checked_path, file_text
from quorate._bridge.lua import interpreter
from quorate._runs.captures import is_capture
from quorate._system import split_place
from quorate._user.source.unguarded import neighbours_preserved
from quorate.cli.child import run_child
from quorate.cli.flags import names_code
from quorate.cli.output import NOT_DONE
from quorate.errors import ArgumentError, FailedError

if TYPE_CHECKING:
    from quorate._runs.campaigns import CampaignResult
    from quorate._runs.exploration import Exploration

_DIFFERS = 3  # the exit code of a first replay whose hash, its answer, is not that of the file
_INTERRUPTED = 130  # the exit code after Ctrl-C; the answer is the smallest run so far

# Runs a script as the interpreter does, and adds a hint to its error. Its arguments: the script and its own.
# A script may tell by the depth of the stack that it is the main program. So there is no xpcall: the script
# takes this chunk's frame, and `explain` the place of the interpreter's message handler in the frame below.
_MAIN = """
local given = arg
arg = table.move(given, 1, #given, 0, { [-1] = given[-1] })
local function explain(raised)
   local metatable, slips = debug.getmetatable(raised), package.loaded["quorate.slips"]
   if type(raised) ~= "string" and type(raised) ~= "number" then
      if metatable and rawget(metatable, "__tostring") then
         return tostring(raised)
      end
      raised = ("(error object is a %s value)"):format(type(raised))
   end
   local first, rest = tostring(raised):match "([^\\n]*)(.*)"
   local text = debug.traceback(first .. (slips and slips.hint(first) or "") .. rest, 2)
   return (text:gsub("\\n\\t%(...tail calls...%)(\\n[^\\n]*)$", "%1"))
end
local script, why = loadfile(arg[0])
if not script then
   error(setmetatable({}, { __tostring = function() return why end }))
end
for slot = 1, 255 do
   if type((select(2, debug.getlocal(2, slot)))) == "function" then
      debug.setlocal(2, slot, explain)
      break
   end
end
return script(table.unpack(arg))"""

_PROGRAM = """
local q = require "quorate"
local replay = require "quorate.replays".for_command
local answer <close> = assert(io.open(arg[1], "wb"))
local done, text = pcall(function(run, first, more)
   %s
end, arg[2], arg[3], arg[4])
answer:write(done and text or tostring(text):match "^.-again%%.lua:%%d+: (.*)" or tostring(text))
if not done then
   answer:close()
   os.exit(2)
end"""

_WORK = {
    "replay": """local c = assert(replay(run, function(made)
      if first == "" then
         answer:write(made.hash):close()
         os.exit(3)
      end
      return made:_replay_accept(tonumber(first, 16))
   end))
   local result = assert(c:check())
   return result:to_json() .. (more and "\\0" .. assert(c.trace:svg()) or "")""",
    "view": """local c = assert(replay(run))
   assert(c:check())
   return c.trace:html()""",
    "campaign": 'return require "quorate.campaign".for_command(run)',
    "explore": 'return require "quorate.explore".for_command(run)',
    "plot": "return assert(assert(replay(run)):_plot(0, 0))",
    "shrink": """local ended, small, why = pcall(q.shrink, run, nil, { keep = more })
   if not ended and type(small) == "table" and small.result then
      answer:write(small.result):close()
      os.exit(130)
   end
   return ended and small or error(why or small, 0)""",
}


def is_lua(path: str | Path) -> bool:
    """Whether the run in that file calls Lua code. A capture never does."""
    if is_capture(path):
        return False
    try:
        code = json.loads(file_text(path)).get("code") or {}
    except (ValueError, AttributeError, RecursionError):
        return False
    return bool(code.get("language") == "lua")


def repeated(
    arguments: argparse.Namespace, what: str, more: str | None = None, first: str = ""
) -> tuple[str, dict[str, Any]]:
    """Repeats a run in Lua; `what` is "replay", "view", "plot" or "shrink". Returns the resulting text, and
    the report of its last check. Raises Lua's error message. `first`: the hash of an earlier replay.
    """
    with tempfile.TemporaryDirectory() as folder, neighbours_preserved(Path(arguments.file).resolve()):
        program, answer = Path(folder, "again.lua"), Path(folder, "answer")
        program.write_text(_PROGRAM % _WORK[what], encoding="utf-8", newline="\n")
        given = [str(word) for word in (answer, arguments.file, first, more) if word is not None]
        try:
            code, report = run_lua(program, given, arguments.json)
            if code == _INTERRUPTED:
                raise KeyboardInterrupt
        except KeyboardInterrupt as stop:
            with suppress(OSError, ValueError):  # Lua may have had no run, or no time to write it
                vars(stop)["result"] = json.loads(answer.read_bytes())
            raise
        text = answer.read_text(encoding="utf-8") if answer.exists() else ""
    if code == _DIFFERS and text and not first:
        return repeated(arguments, what, more, text)
    if code:
        raise _failure(code, text)
    return text, report


def _failure(code: int, text: str) -> Exception:
    return (ArgumentError if code == 2 else FailedError)(text or f"Lua has ended with code {code}")


def _place(file: str, name: str) -> dict[str, str | None]:
    if not file.endswith(".lua"):
        raise ArgumentError(
            f"{file} is not a Lua file, but other code of this command is in Lua: write the protocol and "
            "its properties in one language"
        )
    checked_path(file)
    return {"file": file, "name": name or None}


def _places(protocol: str, functions: list[str]) -> tuple[Any, list[Any]]:
    """Where Lua finds a protocol, unless that is built in, and each of these [FILE:]FUNCTION."""
    file, name = split_place(protocol)
    parts = (one.rpartition(":") for one in functions)
    places = [_place(path or file, function) for path, _, function in parts]
    return _place(file, name) if names_code(protocol) else protocol, places


def _report(what: str, spec: dict[str, Any], to_stderr: bool) -> tuple[dict[str, Any], bool]:
    """Runs a "campaign" or an "explore" in Lua. Returns its report, and whether Ctrl-C has ended it."""
    with tempfile.TemporaryDirectory() as folder:
        program, answer, given = (Path(folder, one) for one in ("again.lua", "answer", "given.json"))
        program.write_text(_PROGRAM % _WORK[what], encoding="utf-8", newline="\n")
        given.write_text(json.dumps(spec), encoding="utf-8", newline="\n")
        answer.touch()
        try:
            code, interrupted = run_lua(program, [str(answer), str(given)], to_stderr)[0], False
        except KeyboardInterrupt:
            if not answer.read_bytes().rstrip().endswith(b"}"):
                raise
            code, interrupted = 0, True
        text = answer.read_text(encoding="utf-8", errors="replace")
    if code or not text:
        raise _failure(code, text)
    return json.loads(text), interrupted


def lua_campaign(arguments: argparse.Namespace, fields: dict[str, Any]) -> tuple[CampaignResult, bool]:
    """Runs the campaign in Lua. Returns the result, and whether Ctrl-C has ended the campaign."""
    from quorate._runs.campaigns import CampaignResult, campaign_spec  # `quorate run` starts without it

    spec = campaign_spec(arguments.protocol, arguments.seeds, fields)
    spec["protocol"], spec["properties"] = _places(arguments.protocol, arguments.property)
    report, interrupted = _report("campaign", spec, arguments.json)
    return CampaignResult.from_report({**report, "report": report, "_rows": memoryview(b"")}), interrupted


def lua_exploration(arguments: argparse.Namespace, options: dict[str, Any]) -> Exploration:
    """Runs the model checker in Lua."""
    from quorate._runs.exploration import Exploration

    spec = dict(options)
    spec["protocol"], spec["invariants"] = _places(arguments.protocol, arguments.invariant)
    if arguments.constraint:
        [spec["constraint"]] = _places(arguments.protocol, [arguments.constraint])[1]
    report = _report("explore", spec, arguments.json)[0]
    return Exploration.from_report({"repeats_after": None, **report})  # a table of Lua has no null


def lua_prompt() -> int:
    """Runs Lua's own prompt, with the module as `q`. Returns its exit code."""
    lua, environment = interpreter()
    before = signal.signal(signal.SIGINT, lambda *_: None)  # Ctrl-C is for the line that runs
    try:
        return run_child([lua, "-e", "q = require 'quorate'", "-i"], environment, None)
    finally:
        signal.signal(signal.SIGINT, before)


def run_lua(script: Path, arguments: list[str], to_stderr: bool) -> tuple[int, dict[str, Any]]:
    """Runs a Lua script. Returns its exit code, and its report, as `run_report.last` has that of Python."""
    lua, environment = interpreter()
    with tempfile.TemporaryDirectory() as folder:
        path, checks = Path(folder, "report.json"), Path(folder, "checks.jsonl")
        main = Path(folder, "main.lua")
        main.write_text(_MAIN, encoding="utf-8", newline="\n")
        code = run_child(
            [lua, str(main), str(script), *arguments],
            {**environment, "QUORATE_REPORT": str(path), "QUORATE_CHECKS": str(checks)},
            sys.stderr if to_stderr else None,
        )
        if code < 0:
            return 128 - code, {}  # its files may be half written
        report = json.loads(path.read_text(encoding="utf-8")) if path.exists() else {}
        results = report["results"] = {}
        for one in map(json.loads, checks.read_bytes().splitlines() if checks.exists() else ()):
            results.pop(one["id"], None)  # so that the last result is last
            results[one["id"]] = one
    return (NOT_DONE if code == 1 else code), report
