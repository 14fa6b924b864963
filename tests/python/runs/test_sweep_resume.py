"""A sweep of the user's code that resumes from a file says whether that code still gives the saved rows."""

import sys
from concurrent.futures import ThreadPoolExecutor
from math import inf
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua
from program_support import virtual

pytestmark = pytest.mark.filterwarnings("error::UserWarning")


class Greeter(q.Node):
    times = 1

    def on_start(self):
        for _ in range(self.times):
            self.send_all("hello")

    def on_message(self, sender, message):
        pass


@pytest.fixture(name="sweep")
def _sweep(tmp_path):
    usual = {"time": 0.1, "measure": ["messages"], "save": tmp_path / "rows"}
    return lambda protocol=Greeter, **fields: q.sweep(protocol, **usual | fields)


@pytest.mark.parametrize("seeds", [2, 4])
@pytest.mark.parametrize("parts", [False, True])
def test_a_changed_class_is_noticed(sweep, monkeypatch, seeds, parts):
    sweep(seeds=2)
    monkeypatch.setattr(Greeter, "times", 3)
    for _ in range(2):
        with ThreadPoolExecutor(1) as pool, pytest.warns(UserWarning, match="stale rows from .*rows: 2 of"):
            assert "stale rows" in str(sweep(seeds=seeds, executor=pool if parts else None))


def test_a_measure_that_changed_only_for_the_last_point_is_noticed(sweep):
    fields = {"over": {"nodes": range(1, 11)}, "seeds": 3}
    sweep("raft", measure=[lambda c: len(c.status().nodes)], **fields)
    with pytest.warns(UserWarning, match="1 of 8 repeated runs"):
        sweep("raft", measure=[lambda c: min(len(c.status().nodes), 9)], **fields)


@pytest.mark.parametrize("saved", [1, 2, 8, 9, 100])
def test_the_same_code_repeats_few_runs_and_saves_each_row_once(sweep, tmp_path, saved):
    calls = []
    measure = ["messages", lambda c: calls.append(1), lambda c: 1 / 3, lambda c: -inf, lambda c: 1e-300 / 7]
    sweep(seeds=saved, measure=measure)
    resumed = sweep(seeds=saved + 1, measure=measure)
    assert len(calls) == saved + min(saved, 8) + 1
    assert (f"{saved} runs come from" in str(resumed)) == (saved > 8)
    fresh = sweep(seeds=saved + 1, measure=measure, save=None)
    assert (resumed.hash, resumed.to_csv()) == (fresh.hash, fresh.to_csv())
    assert len((tmp_path / "rows").read_text().splitlines()) == 1 + saved + 1


@virtual
def test_a_changed_program_is_noticed(sweep, tmp_path):
    source = (Path(__file__).parents[3] / "examples/programs/python/echo.py").read_text()
    (file := tmp_path / "echo.py").write_text(source)
    program = q.Program([sys.executable, str(file)])
    fields = {"nodes": 1, "seeds": 2, "workload": "echo", "measure": ["ok"]}
    assert sweep(program, **fields).hash == sweep(program, **fields).hash
    file.write_text(source.replace("_ok", "_no"))
    with pytest.warns(UserWarning, match="stale rows"):
        sweep(program, **fields)


def test_lua_notices_a_changed_measure(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run_lua("""
        local function notes(score)
           local measure = { score = function() return score end }
           return require("quorate").sweep { seeds = 2, time = 0.1, measure = measure, save = "rows" }.notes
        end
        assert(#notes(1) == 0 and #notes(1) == 0)
        assert(notes(2)[1]:find "stale rows from rows: 2 of 2")
    """)
