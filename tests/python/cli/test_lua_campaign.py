"""`quorate campaign` takes a Lua file, and Lua ends with the command that has started it."""

import json
import os
import shlex
import signal
import subprocess
import sys

import pytest
from quorate.cli import main

SELFISH = """
local P = {}
function P:on_propose(value, ticket) self:decide(1, value); self:reply(ticket) end
local Calm = setmetatable({ name = "other", judged_by = "" }, { __index = P })
local function never() return false end
return %s
"""
BRIEF = ["--seeds", "2", "--events", "100", "--nodes", "3"]


@pytest.fixture(autouse=True)
def _files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "one.lua").write_text(SELFISH % "P")
    (tmp_path / "many.lua").write_text(SELFISH % "{ P = P, Calm = Calm, never = never }")
    (tmp_path / "none.lua").write_text(SELFISH % "")
    (tmp_path / "broken.lua").write_text("local = 1")


@pytest.mark.parametrize(
    "words",
    [
        "one.lua",
        pytest.param("many.lua:P --jobs 2", marks=pytest.mark.slow),
        pytest.param("many.lua:Calm --property never", marks=pytest.mark.slow),
        pytest.param("raft --property many.lua:never", marks=pytest.mark.slow),
    ],
)
def test_a_failing_seed_replays_and_shrinks_as_printed(words, capfd):
    def printed(command, said):
        return [command, *shlex.split(said.split(f"quorate {command} ")[1].splitlines()[0])]

    assert main(["campaign", *words.split(), *BRIEF]) == 1
    said = "".join(capfd.readouterr())
    assert main(printed("replay", said)) == 1 and "changed" not in capfd.readouterr().err
    assert main(printed("shrink", said)) == 0
    assert main(printed("replay", capfd.readouterr().out)) == 1


def test_json_has_the_fields_of_other_campaigns(capfd):
    def types(protocol):
        assert main(["campaign", protocol, *BRIEF, "--json", "--option", "delay=1ms"]) == 0
        return {(name, type(value)) for name, value in json.loads(capfd.readouterr().out).items()}

    assert types("many.lua:Calm") >= types("raft")


@pytest.mark.parametrize(
    ("words", "says"),
    [
        ("many.lua", "write many.lua:NAME"),
        ("many.lua:Q", "no table named Q"),
        ("none.lua", "returns no table"),
        ("broken.lua", "broken.lua:1:"),
        ("many.lua:P --property never --property many.lua:never", "two properties are called never"),
        ("gone.lua", "gone.lua"),
        ("one.lua --property x.py:f", "in one language"),
        ("one.lua --option dealy=1", "delay"),
    ],
)
def test_what_is_refused(words, says, capfd):
    assert main(["campaign", *words.split(), *BRIEF]) == 2
    assert says in capfd.readouterr().err


def started(tmp_path, *words):
    """Returns when a node has started."""
    (tmp_path / "loud.lua").write_text("return { on_start = function() print 'up'; io.stdout:flush() end }")
    command = [sys.executable, "-m", "quorate", *words]
    child = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, start_new_session=True)
    assert child.stdout.readline() == "up\n"
    return child


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="needs signals")
@pytest.mark.parametrize("jobs", [1, 2])
def test_sigterm_ends_lua(tmp_path, jobs):
    script = f'require "quorate".campaign {{ protocol = require "loud", seeds = 99999, jobs = {jobs} }}'
    (tmp_path / "long.lua").write_text(script)
    child = started(tmp_path, "run", "long.lua")
    child.terminate()
    child.communicate(timeout=60)  # the pipe stays open as long as any Lua runs
    assert child.returncode == 128 + signal.SIGTERM


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="needs signals")
def test_ctrl_c_shows_the_results_so_far(tmp_path):
    child = started(tmp_path, "campaign", "loud.lua", "--seeds", "99999")
    os.killpg(child.pid, signal.SIGINT)
    assert "seed" in child.communicate(timeout=60)[0] and child.returncode == 128 + signal.SIGINT


def test_a_script_can_tell_that_it_is_the_main_program(tmp_path, capfd):
    (tmp_path / "main.lua").write_text(
        'if not pcall(debug.getlocal, 4, 1) and not debug.getinfo(3) then print("main", ...) end\n'
        'require "quorate".cluster({ "raft" }):now()'
    )
    assert main(["run", "main.lua", "a"]) == 4
    out, err = capfd.readouterr()
    assert out == "main\ta\n"
    assert "'now' is a field, not a method" in err and err.endswith("in main chunk\n\t[C]: in ?\n")
