"""Runs and sweeps that another release has saved open everywhere, and never pass for a fix by themselves."""

import json
import runpy
import sys
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua
from quorate.cli import main

DIFFERS = "Quorate 0.8.0 saved this run, and it runs differently in " + q.version()
OLD = {"quorate": "0.8.0", "format": 1, "hash": "0123456789abcdef", "grace": 9, "aims": 1, "snapshots": 1}
ECHO = """import os, zlib
import quorate as q

class Echo(q.Node):
    def on_propose(self, value, ticket):
        self.decide(1 if os.path.exists("cause") else 1 + zlib.crc32(value.encode()), value)
        self.reply(ticket)
"""


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    yield
    sys.modules.pop("echo", None)


@pytest.fixture(scope="module")
def failure():
    return dict(q.campaign("raft", 5, bug="step-down-clears-vote", jobs=1).violations[0].run)


def aged(run, without="", **fields):
    options = {name: value for name, value in run["options"].items() if name != without}
    Path("run.json").write_text(json.dumps({**run, **OLD, "options": options | {"revision": "5"}, **fields}))
    return "run.json"


def kinds(result):
    return [caveat.kind for caveat in result.caveats]


def test_one_warning_says_that_it_differs(failure):
    with pytest.warns(UserWarning) as said, q.replay(aged(failure)) as c:
        assert c.check().verdict == "violated" and c.hash == failure["hash"]
    assert [str(one.message) for one in said] == [DIFFERS]


def test_nothing_is_said_if_it_repeats(failure):
    with q.replay(aged(failure, hash=failure["hash"])) as c:
        assert c.check().verdict == "violated" and not kinds(c.check())


def test_an_exported_test_does_not_pass_while_it_injects_its_bug(failure):
    """Such a test has no hash."""
    harmless = {"hash": "0", "plan": {"directives": []}, "events_min": 10}
    with q.replay(aged(failure, **harmless)) as c:
        assert c.check().verdict == "unknown"
    with pytest.raises(q.ArgumentError, match="That shows no fix"):
        q.shrink(aged(failure, **harmless))
    with q.replay(aged(failure, without="bug", **harmless)) as c:
        assert c.check().verdict == "ok"


def test_a_lost_violation_is_unknown(failure):
    with pytest.warns(UserWarning, match=DIFFERS), q.replay(aged(failure, without="bug")) as c:
        result = c.check()
    assert (result.verdict, kinds(result)) == ("unknown", ["not-reproduced"])
    assert "replay it with 0.8.0" in str(result)


def test_a_run_that_passed_still_passes(failure):
    with pytest.warns(UserWarning, match=DIFFERS), q.replay(aged(failure, "bug", violated=[])) as c:
        c.check().assert_ok()


def test_a_shrunk_run_belongs_to_this_release(failure):
    with pytest.warns(UserWarning, match=DIFFERS) as said:
        small = q.shrink(aged(failure))
    assert len(said) == 1 and (small["quorate"], small["format"]) == (q.version(), 2)
    assert not {"grace", "aims", "snapshots", "revision"} & {*small, *small["options"]}
    with q.replay(small) as c:
        assert c.check().verdict == "violated"


@pytest.mark.slow(but=["replay--1"])
@pytest.mark.filterwarnings("default:Quorate 0.8.0 saved")
@pytest.mark.parametrize(
    ("command", "without", "code"),
    [("replay", "", 1), ("replay", "bug", 4), ("view", "", 0), ("shrink", "", 0)],
)
def test_the_commands(failure, capsys, command, without, code):
    out = {"replay": [], "view": ["--html", "out"], "shrink": ["--out", "out"]}[command]
    assert main([command, aged(failure, without), *out]) == code
    assert capsys.readouterr().err.count(DIFFERS) == 1 and Path("out").exists() == bool(out)


@pytest.mark.parametrize(("without", "verdict"), [("", "violated"), ("bug", "unknown")])
def test_lua(failure, without, verdict):
    done = run_lua(f'print(require "quorate".replay("{aged(failure, without)}"):check().verdict)')
    assert done.stdout.split() == [verdict] and done.stderr.count(DIFFERS) == 1


@pytest.fixture
def echo():
    """A failure of the user's protocol."""
    Path("echo.py").write_text(ECHO)
    Path("cause").touch()
    found = q.campaign(__import__("echo").Echo, 1, events=100, jobs=1)
    return dict(found.violations[0].run)


@pytest.mark.parametrize("digits", ["0123456789abcdef", "0"], ids=["saved", "exported"])
@pytest.mark.filterwarnings("ignore:Quorate 0.8.0 saved")
def test_unchanged_code_that_no_longer_fails_is_unknown(echo, digits):
    Path("cause").unlink()
    for given in ({}, {"protocol": sys.modules["echo"].Echo}):
        with q.replay({**echo, **OLD, "hash": digits}, **given) as c:
            assert "not-reproduced" in kinds(c.check())


@pytest.mark.filterwarnings("default:Quorate 0.8.0 saved", "default:the protocol has changed")
def test_a_regression_test_passes_after_a_fix(echo):
    with q.replay(echo) as c:
        script = q.PlaySession(c).script(regression=True)
    assert f'"quorate": "{q.version()}"' in script
    Path("regression.py").write_text(script.replace(f'"quorate": "{q.version()}"', '"quorate": "0.8.0"'))
    with pytest.raises(AssertionError):
        runpy.run_path("regression.py", run_name="__main__")
    Path("echo.py").write_text(ECHO.replace('os.path.exists("cause")', "False"))
    del sys.modules["echo"]
    runpy.run_path("regression.py", run_name="__main__")


def swept(seeds=2, **more):
    return q.sweep("raft", over={"nodes": [3, 5]}, seeds=seeds, time=1, save="rows", jobs=1, **more)


@pytest.fixture
def old_rows():
    swept(measure=["leaderless"])
    head, *rows = Path("rows").read_text().splitlines()
    head = json.loads(head) | {"quorate": "0.8.0", "runs": {"revision": 5, "fixes": 0}, "revision": 4}
    head["sweep"]["options"]["revision"] = "5"
    head["format"] = 1
    rows = [row.rsplit(" ", 2)[0] + " 7" for row in rows]
    Path("rows").write_text(text := "\n".join([json.dumps(head), *rows, "1 3 cut sho"]))
    yield
    assert Path("rows").read_text() == text


@pytest.mark.usefixtures("old_rows")
def test_a_whole_sweep_is_returned_with_a_note():
    for result in (swept(measure=["leaderless"]), q.SweepResult.load("rows")):
        assert list(result["leaderless"]) == [7] * 4 and result.version == "0.8.0"
    assert "Quorate 0.8.0 made these runs" in str(swept(1, measure=["leaderless"]))


@pytest.mark.usefixtures("old_rows")
def test_a_sweep_gets_no_more_rows():
    with pytest.raises(q.ForeignError, match=r"cannot get more rows, because Quorate 0\.8\.0 saved it"):
        swept(3, measure=["leaderless"])
    with pytest.raises(q.ForeignError, match="does not belong to this sweep"):
        swept(measure=["messages"])
