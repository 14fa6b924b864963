"""Shrinking shows its progress on a terminal, and Ctrl-C keeps the smallest run so far."""

import json
import signal
import sys
from functools import partial
from pathlib import Path

import pytest
import quorate as q
import tqdm
from lua_support import run_lua
from quorate._bridge import progress
from quorate._user.properties.specification import Specification
from quorate.cli import main
from quorate.textbook import AlternatingBitWithoutAckBit, SwimWithoutIncarnations

pytestmark = pytest.mark.slow
RUNS = {
    "built-in": lambda: failure("raft", bug="vote-before-sync"),
    "steps": lambda: failure(AlternatingBitWithoutAckBit),
    "eventually": lambda: failure(SwimWithoutIncarnations),
}


def failure(protocol, **more):
    return q.campaign(protocol, seeds=20, jobs=1, fail_fast=True, **more).violations[0].run


@pytest.fixture(autouse=True)
def ctrl_c_raises(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)


def interrupt_after(monkeypatch, runs):
    """Between two slices."""
    monkeypatch.setattr(progress.Progress, "update", lambda _, done: done >= runs and signal.raise_signal(2))


def assert_fails_alike(small, run):
    kept = small["shrunk"]["kept"]
    with q.replay(small) as c:
        assert kept in run["violated"] and c.check()[kept].verdict == "violated"


@pytest.mark.parametrize(("case", "runs"), [("built-in", 12), ("steps", 1), ("steps", 25), ("eventually", 8)])
def test_the_interrupt_has_a_run_with_the_same_violation(case, runs, monkeypatch):
    run = RUNS[case]()
    interrupt_after(monkeypatch, runs)
    with pytest.raises(KeyboardInterrupt, match="`result` is the smallest run") as stop:
        q.shrink(run)
    counts = stop.value.result["shrunk"]
    assert_fails_alike(stop.value.result, run)
    assert (counts["events"][1] < counts["events"][0] or counts["to"] < counts["from"]) == (runs > 1)
    assert ("steps" in counts) == (runs == 25)
    assert case == "built-in" or counts["tries"] <= runs + 3


@pytest.mark.parametrize("calls", [30, 300, 1000])
def test_ctrl_c_in_the_users_code_is_no_failure_of_a_trial(calls, monkeypatch):
    run, judge, skimmed = RUNS["steps"](), Specification.judge, []

    def judged(*given):
        skimmed.extend([None] * (not given[-1]))  # only trials skip comparisons
        if len(skimmed) == calls:
            skimmed.append(None)
            signal.raise_signal(signal.SIGINT)
        return judge(*given)

    monkeypatch.setattr(Specification, "judge", judged)
    with pytest.raises(KeyboardInterrupt) as stop:
        q.shrink(run)
    assert_fails_alike(stop.value.result, run)


def test_the_command_saves_it(monkeypatch, capsys):
    run = RUNS["steps"]()
    Path("bit.run.json").write_text(json.dumps(run))
    interrupt_after(monkeypatch, 25)
    assert main(["shrink", "bit.run.json"]) == 130
    assert "to go on: quorate shrink bit.small.run.json" in capsys.readouterr().out
    assert_fails_alike(json.loads(Path("bit.small.run.json").read_text()), run)


@pytest.mark.parametrize("terminal", [True, False])
def test_only_a_terminal_sees_the_progress(terminal, monkeypatch, capsys):
    run = RUNS["steps"]()
    monkeypatch.setattr(sys.stderr, "isatty", lambda: terminal)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr(progress, "PATIENCE", 0)
    monkeypatch.setattr(progress, "_bar", lambda: partial(tqdm.tqdm, mininterval=0, ncols=200))
    steps = q.shrink(run)["shrunk"]["steps"]
    shown = capsys.readouterr().err
    if terminal:
        *_, last, erased, _ = shown.split("\r")
        assert f", {steps} steps left, after " in last and erased.isspace()
        assert len(erased) >= len(last.rstrip())
    else:
        assert not shown


# The file "armed" grows by a byte in each call. In the third, which is in a trial, it sends Ctrl-C.
CALM = """
return { calm = function()
   local armed <close> = io.open("armed", "r+")
   if armed and armed:seek "end" and armed:write "x":seek "end" == 3 then
      io.popen("kill -INT $PPID"):close()
   end
   return true
end }
"""


@pytest.mark.skipif(sys.platform == "win32", reason="needs signals")
@pytest.mark.parametrize(
    "spec", ['{ bug = "vote-before-sync", first = 3 }', "{ protocol = textbook.AlternatingBitWithoutAckBit }"]
)
def test_the_interrupt_of_lua_has_a_run_with_the_same_violation(spec):
    run_lua(f"""
        local q, core, textbook = require "quorate", require "quorate.core", require "quorate.textbook"
        local spec = {spec}
        spec.seeds, spec.fail_fast, spec.jobs = 20, true, 1
        local run = q.campaign(spec).violations[1].run
        local ended, stop = pcall(q.shrink, run, function(tries, directives)
           assert(directives > 0)
           if tries >= 25 then io.popen("kill -INT $PPID"):close() end
        end)
        assert(not ended and stop:find "interrupted!" and ("" .. stop):find "interrupted!$", tostring(stop))
        local counts = core.json_decode(stop.result).shrunk
        assert(counts.events[2] < counts.events[1] or counts.to < counts.from)
        assert(not spec.protocol or counts.steps and counts.tries <= 27)
        local violated = {{}}
        for _, one in ipairs(q.replay(stop.result):check().violations) do violated[one.name] = true end
        assert(violated[counts.kept])
    """)


@pytest.mark.skipif(sys.platform == "win32", reason="needs signals")
def test_the_command_saves_the_run_of_lua(capfd):
    Path("calm.lua").write_text(CALM)
    run_lua("""
        local q, core, properties = require "quorate", require "quorate.core", dofile "calm.lua"
        local protocol = require "quorate.textbook".AlternatingBitWithoutAckBit
        local found = q.campaign { protocol = protocol, properties = properties, seeds = 3 }
        io.open("bit.run.json", "w"):write(core.json_encode(found.violations[1].run)):close()
    """)
    Path("armed").touch()
    assert main(["shrink", "bit.run.json"]) == 130
    Path("armed").unlink()
    kept = json.loads(Path("bit.small.run.json").read_text())["shrunk"]["kept"]
    assert "settings have changed" not in capfd.readouterr().err
    assert main(["replay", "bit.small.run.json", "--json"]) == 1
    assert kept == "once-and-in-order" and kept in capfd.readouterr().out


@pytest.mark.parametrize("terminal", ["true", "false"])
def test_only_a_terminal_sees_the_progress_of_lua(terminal, monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    shown = run_lua(f"""
        local q, core, second = require "quorate", require "quorate.core", 0
        local protocol = require "quorate.textbook".AlternatingBitWithoutAckBit
        local run = q.campaign {{ protocol = protocol, seeds = 20, fail_fast = true }}
        assert(not core.errors_to_device())
        function core.errors_to_device() return {terminal} end
        function os.time() second = second + 1 return second end
        assert(q.shrink(run.violations[1].run))
    """).stderr
    assert ("shrinking: run 25, " in shown and " steps left" in shown) if terminal == "true" else not shown
