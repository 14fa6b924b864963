"""A sweep of the user's code resumes from a file only if that code still gives the saved rows."""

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
        with ThreadPoolExecutor(1) as pool, pytest.raises(q.ForeignError, match="rows of another version"):
            sweep(seeds=seeds, executor=pool if parts else None)


@pytest.mark.slow
def test_data_that_changed_only_for_the_last_point_is_noticed(sweep, tmp_path):
    most = tmp_path / "most"
    measure = [lambda c: min(len(c.status().nodes), int(most.read_text()))]
    most.write_text("10")
    sweep("raft", measure=measure, over={"nodes": range(1, 11)}, seeds=3)
    most.write_text("9")
    with pytest.raises(q.ForeignError, match=r"nodes=10: .* other results for seed 3"):
        sweep("raft", measure=measure, over={"nodes": range(1, 11)}, seeds=3)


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
    with pytest.raises(q.ForeignError, match="other results"):
        sweep(program, **fields)


def test_lua_notices_a_changed_measure(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run_lua("""
        local function sweep(score)
           local measure = { score = function() return score end }
           return require("quorate").sweep { seeds = 2, time = 0.1, measure = measure, save = "rows" }
        end
        assert(#sweep(1).notes == 0 and #sweep(1).notes == 0)
        local result, why = sweep(2)
        assert(not result and why:find "Save to a new file")
    """)


@pytest.mark.parametrize(
    ("name", "value", "why"),
    [
        ("times", 5, "Greeter.times was 1 and is 5"),
        ("on_start", lambda self: None, "the protocol has changed"),
    ],
)
def test_a_refusal_says_what_has_changed(sweep, monkeypatch, tmp_path, name, value, why):
    sweep(seeds=range(1, 3))
    monkeypatch.setattr(Greeter, name, value)
    with pytest.raises(q.ForeignError, match=why):
        sweep(seeds=range(3, 5))
    assert len(q.SweepResult.load(tmp_path / "rows")) == 2


def test_a_local_class_has_settings_too(sweep):
    class Local(Greeter):
        times = 2

    sweep(Local, seeds=1)
    Local.times = 3
    with pytest.raises(q.ForeignError, match="another version"):
        sweep(Local, seeds=range(2, 3))


@pytest.mark.parametrize("jobs", [1, 3])
def test_no_row_is_saved_if_a_repeated_run_differs(sweep, tmp_path, jobs):
    data, measure = tmp_path / "data", [lambda c: len(data.read_text())]
    data.write_text("a")
    sweep(seeds=range(4, 5), measure=measure)
    saved = (tmp_path / "rows").read_text()
    data.write_text("bb")
    with pytest.raises(q.ForeignError, match="other results for seed 4"):
        sweep(seeds=6, measure=measure, jobs=jobs)
    assert (tmp_path / "rows").read_text() == saved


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
            print(q.sweep {{ protocol = protocol, first = {seed}, seeds = 1, time = 0.1, save = "rows" }})"""
        Path("script.lua").write_text("-- a comment\n" * seed + script)
        said.append("the protocol has changed" in run_lua("dofile 'script.lua'").stdout.splitlines()[0])
    assert said == [False, False, True]
