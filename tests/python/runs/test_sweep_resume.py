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


@pytest.mark.slow
def test_a_measure_that_changed_only_for_the_last_point_is_noticed(sweep):
    fields = {"over": {"nodes": range(1, 11)}, "seeds": 3}
    sweep("raft", measure=[lambda c: len(c.status().nodes)], **fields)
    with pytest.warns(UserWarning, match="1 of 8 repeated runs"):
        sweep("raft", measure=[lambda c: min(len(c.status().nodes), 9)], **fields)


@pytest.mark.slow(but=["1", "2", "8", "9"])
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


@pytest.mark.parametrize(
    ("name", "value", "why"),
    [
        ("times", 5, "Greeter.times was 1 and is 5"),
        ("on_start", lambda self: None, "the protocol has changed"),
    ],
)
def test_rows_of_two_versions_say_so_first(sweep, monkeypatch, tmp_path, name, value, why):
    sweep(seeds=range(1, 3))
    monkeypatch.setattr(Greeter, name, value)
    for again in (lambda: sweep(seeds=range(3, 5)), lambda: q.SweepResult.load(tmp_path / "rows")):
        with pytest.warns(UserWarning, match=why):
            assert why in str(again()).splitlines()[0]


def test_a_local_class_has_settings_too(sweep):
    class Local(Greeter):
        times = 2

    sweep(Local, seeds=1)
    Local.times = 3
    with pytest.warns(UserWarning, match="another version"):
        sweep(Local, seeds=range(2, 3))


def test_the_file_remembers_that_repeated_runs_differed(sweep, tmp_path):
    data, measure = tmp_path / "data", [lambda c: len(data.read_text())]
    data.write_text("a")
    sweep(seeds=1, measure=measure, jobs=1)
    data.write_text("bb")
    with pytest.warns(UserWarning, match="stale rows"):
        sweep(seeds=2, measure=measure, jobs=1)
    with pytest.warns(UserWarning, match="repeated runs gave other results"):
        q.SweepResult.load(tmp_path / "rows")


def test_code_that_saved_no_row_does_not_count(sweep, tmp_path):
    with pytest.raises(ZeroDivisionError):
        sweep(seeds=1, measure=[lambda c: 1 / 0])
    assert not sweep(seeds=1, measure=[lambda c: 1]).report["notes"]
    assert not q.SweepResult.load(tmp_path / "rows").report["notes"]


def test_lua_minds_the_functions_of_its_script_and_not_the_rest(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    said = []
    for seed, message in enumerate(["a", "a", "b"], 1):
        script = f"""local q = require "quorate"
            local protocol = {{ on_start = function(self) self.state = "{message}" end }}
            q.sweep {{ protocol = protocol, first = {seed}, seeds = 1, time = 0.1, save = "rows" }}
            print(q.load_sweep "rows")"""
        Path("script.lua").write_text("-- a comment\n" * seed + script)
        said.append("the protocol has changed" in run_lua("dofile 'script.lua'").stdout.splitlines()[0])
    assert said == [False, False, True]
