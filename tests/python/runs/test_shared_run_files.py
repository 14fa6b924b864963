"""A run file can be shared: it holds no secret, and looking at it starts no program and repeats no script."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from lua_support import lua_environment
from quorate.cli import main

pytestmark = pytest.mark.slow
linux = pytest.mark.skipif(sys.platform != "linux", reason="programs need Linux")


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def script(file: str, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    """Runs a file of Python or Lua, or "-m", in a new process."""
    lua = file.endswith(".lua")
    environment = os.environ | (lua_environment() if lua else {}) | variables
    command = ["lua5.4" if lua else sys.executable, file, *words]
    return subprocess.run(command, env=environment, capture_output=True, text=True)


def quorate(*words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    return script("-m", "quorate", *words, **variables)


# --- programs ---

NODE = """#!/bin/sh
echo "$DB_PASS" >> "$PWD/started"
exit 1
"""


def program_run(password: str = "sesame") -> q.Run:
    Path("node").write_text(NODE)
    Path("node").chmod(0o755)
    program = q.Program("./node", "it's", env={"DB_PASS": password, "MODE": "fast"})
    found = q.campaign(program, 1, nodes=1, workload="echo", files="shared", time_limit=1, jobs=1)
    found.violations[0].save("a.run.json")
    Path("started").unlink()
    return found.violations[0].run


def passwords() -> set[str]:
    seen = set(Path("started").read_text().split())
    Path("started").unlink()
    return seen


@linux
@pytest.mark.parametrize("command", ["view", "plot", "play"])
@pytest.mark.parametrize("more", ["", '"code": {"language": "lua"},', '"seed": "2", "code": {"a": "b"},'])
def test_looking_starts_no_program(command: str, more: str, capsys: pytest.CaptureFixture[str]) -> None:
    Path("a.run.json").write_text("{" + more + json.dumps(program_run())[1:])
    assert main([command, "a.run.json"]) == 2
    assert "quorate replay a.run.json --save DIR" in capsys.readouterr().err
    assert not Path("started").exists()


@linux
@pytest.mark.parametrize("command", [["replay"], ["replay", "--save=out"], ["shrink"]], ids=" ".join)
def test_a_replay_names_its_command_and_needs_the_password_again(command: list[str]) -> None:
    assert program_run()["program"]["environment"]["MODE"] == "fast"
    refused = quorate(*command, "a.run.json", DB_PASS="of the shell")
    assert refused.returncode == 2 and "--env DB_PASS=VALUE" in refused.stderr
    done = quorate(*command, "a.run.json", "--env", "DB_PASS=again")
    assert done.stderr.startswith(f"this run starts:\n  command: {Path.cwd()}/node 'it'\\''s'\n")
    assert passwords() == {"again"}
    saved = "".join(file.read_text() for file in Path().glob("*.json"))
    assert "sesame" not in saved and "again" not in saved


@linux
def test_the_process_that_made_a_run_knows_its_password() -> None:
    runs = {password: program_run(password) for password in ("one", "two")}
    for password, run in runs.items():
        q.replay(run).close()
        assert passwords() == {password}
    q.replay(runs["one"], env={"DB_PASS": "three"}).close()
    assert passwords() == {"three"}


@linux
def test_lua_takes_the_password_too() -> None:
    program_run()
    Path("again.lua").write_text("""
        local q = require "quorate"
        assert(tostring(select(2, pcall(q.replay, "a.run.json"))):find "hides the value of DB_PASS")
        assert(q.replay("a.run.json", { env = { DB_PASS = "again" } })):close()
    """)
    assert script("again.lua").stderr == "" and passwords() == {"again"}


# --- settings ---

SETTINGS = {
    "own.py": """
import os, sys, quorate as q
PIN, MODE, DB_PASS, USERS = os.environ["PIN"], "slow", "hunter2", {os.environ["PIN"]: 1}
class Own(q.Node):
    def on_propose(self, value, ticket):
        self.decide(0, [value, MODE, len(PIN + DB_PASS), len(USERS)])
        self.reply(ticket)
if __name__ == "__main__":
    MODE = "fast"
    if sys.argv[1:]:
        print(q.sweep(Own, seeds=1, time=0.1, save="rows"))
    q.campaign(Own, 1, events=100, save=".")
""",
    "own.lua": """
local q = require "quorate"
local rules = { pin = os.getenv "PIN", mode = "slow", db_pass = "hunter2", users = { [os.getenv "PIN"] = 1 } }
local Own = { name = "Own" }
function Own:on_propose(value, ticket)
   self:decide(0, value .. rules.mode .. #(rules.pin .. rules.db_pass))
   self:reply(ticket)
end
if ... ~= "own" and arg[0] == "own.lua" then
   rules.mode = "fast"
   if ... then
      print(q.sweep { protocol = Own, seeds = 1, time = 0.1, save = "rows" })
   end
   q.campaign { protocol = Own, seeds = 1, events = 100, save = "." }
end
return Own
""",
}


@pytest.mark.parametrize("file", SETTINGS)
def test_only_the_strings_of_the_source_are_saved(file: str) -> None:
    Path(file).write_text(SETTINGS[file])
    assert script(file, PIN="sesame").stderr == ""
    saved = Path("Own-1.run.json").read_text()
    assert "fast" in saved and "sesame" not in saved and "hunter2" not in saved
    done = quorate("replay", "Own-1.run.json", PIN="sesame")
    assert done.returncode == 1 and "uses the saved values" in done.stderr
    assert "present values" not in done.stderr and "trace hash" not in done.stderr


@pytest.mark.parametrize("file", SETTINGS)
def test_an_older_file_with_such_a_string_still_gives_it_back(file: str) -> None:
    Path(file).write_text(SETTINGS[file])
    script(file, PIN="sesame")
    run = json.loads(Path("Own-1.run.json").read_text())
    (pin,) = (path for path in run["code"]["settings"] if path.lower().endswith("pin"))
    run["code"]["settings"][pin] = '"sesame"' if file.endswith(".lua") else "'sesame'"
    Path("Own-1.run.json").write_text(json.dumps(run))
    same, other = (quorate("replay", "Own-1.run.json", PIN=value).stderr for value in ("sesame", "rye"))
    assert "sesame" not in same
    assert "sesame" in other and "rye" not in other and "trace hash" not in other


@pytest.mark.parametrize("file", SETTINGS)
def test_a_saved_sweep_hides_such_a_string_but_notices_another(file: str) -> None:
    Path(file).write_text(SETTINGS[file])
    for _ in range(2):
        assert "hidden" not in script(file, "sweep", PIN="sesame").stdout
    assert b"sesame" not in Path("rows").read_bytes()
    other = script(file, "sweep", PIN="barley")
    assert "was hidden(" in other.stdout + other.stderr  # the sweep is refused


# --- scripts ---

PYTHON = """
import os, sys, quorate as q
def log(word):
    os.system(f"echo {word}>>log")  # a replay spares the files that the script opens
q.Cluster("raft").close()
log("early")
class Own(q.Node):
    def on_propose(self, value, ticket):
        self.reply(ticket)
q.Cluster(Own).close()
log("first")
class Own(q.Node):
    def on_propose(self, value, ticket):
        self.decide(0, same(value))
        self.reply(ticket)
q.Cluster("raft").close()
log("class")
def same(value):
    return value
q.Cluster("raft").close()
log("helper")
def short(run):
    return True
try:
    %s
except Exception:
    pass
q.campaign(Own, 1, events=100, save=".", properties=[short])
log("results")
def unrelated():
    pass
"""
LUA = """
local q = require "quorate"
local function log(word)
   os.execute("echo " .. word .. ">>log") -- a replay spares the files that the script opens
end
local Other = { name = "Own", on_propose = function(self, _, ticket) self:reply(ticket) end }
q.cluster { protocol = Other }:close()
log "early"
local Own = { name = "Own" }
function Own:on_propose(value, ticket)
   self:decide(0, value)
   self:reply(ticket)
end
q.cluster { protocol = "raft" }:close()
log "class"
q.campaign { protocol = Own, seeds = 1, events = 100, save = ".",
   properties = { short = function() return true end } }
log "results"
"""


@pytest.mark.parametrize(
    ("file", "text", "logged"),
    [
        ("own.py", PYTHON % "pass", "early first class helper"),
        ("own.py", PYTHON % "q.Cluster('raft').close(); log('results')", "early first class helper"),
        ("own.py", PYTHON % "q.sweep('raft', seeds=1, time=0.1); log('results')", "early first class helper"),
        ("own.py", PYTHON % "q.twice(Own, 1); log('results')", "early first class helper"),
        ("own.lua", LUA, "early early class"),  # the protocol and the property are loaded one by one
    ],
    ids=["campaign", "cluster", "sweep", "twice", "lua"],
)
def test_a_script_stops_when_the_code_of_the_run_exists(file: str, text: str, logged: str) -> None:
    Path(file).write_text(text)
    assert script(file).stderr == ""
    Path("log").unlink()
    done = quorate("view", "Own-1.run.json", "--html", "page.html")
    assert (done.returncode, done.stderr) == (0, "") and Path("log").read_text().split() == logged.split()


def test_a_script_runs_further_for_another_name(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "path", list(sys.path))
    Path("further.py").write_text(PYTHON % "pass")
    words = ["campaign", "further.py", "--seeds=1", "--events=100"]
    assert main(words) == 1 and Path("log").read_text().split() == ["early", "first", "class"]
    assert main([*words, "--property=short"]) == 1 and Path("log").read_text().split()[-1] == "helper"
