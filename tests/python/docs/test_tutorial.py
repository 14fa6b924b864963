"""Each chapter of the tutorial ends as its text says, in the notebook and in Lua."""

import json
import os
import re
import runpy
import subprocess
import sys

import pytest
import quorate as q
from checkout import ROOT
from lua_support import lua_environment
from quorate.cli import main

NOTEBOOK = ROOT / "examples/tutorial/tutorial.ipynb"
VIOLATED = "linearizability is violated"
# What each chapter prints, in this order. The text explains these very runs.
CHAPTERS = [
    ["the read returns old", VIOLATED, 'write("new") by client 1 succeeded'],
    ["the write got no answer\nthe read returns old\nok\n", VIOLATED, 'client 2 returned "old"'],
    ["returns a\nok\n", "violated: 1 of", VIOLATED, 'write("c6-4', "crash n3", "crash n1", "crash n2"],
    [VIOLATED, "n2 crashes", 'n1 answers c2\'s read with "a"', "n3 answers c2's read with nothing"],
    [
        "ok: no violation in 30 seeds",
        VIOLATED,
        "n1 restarts with its disk",
        'n1 receives ["answer", "n1.1"',
        "\ncomplete: no order of events violates a property",  # Lua adds that it tried one order of `pairs`
        "\nRegister with 3 nodes",
        "WriteBack violated",
        "Register ok",
    ],
    ["the read returns kept\nok: 1 property held (Register, 3 nodes, live"],
]
needs_linux = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux: nodes as processes")


def assert_chapters(printed, count):
    for rest, phrases in zip(printed[:count], CHAPTERS[:count], strict=True):
        for phrase in phrases:
            assert phrase in rest
            rest = rest.partition(phrase)[2]


def by_chapter(cells):
    printed = []
    for cell in cells:
        if re.search(r"^## (\d|Your)", "".join(cell["source"]), re.M):
            printed.append("")
        for output in cell.get("outputs", []):
            assert output.get("name") != "stderr", output
            printed[-1] += "".join(output.get("text", ""))
    return printed


@pytest.mark.slow(but=["replay"])
@pytest.mark.parametrize("last", ["replay", "your-own"])
def test_the_stored_outputs_are_current(last):
    pytest.importorskip("matplotlib").use("Agg")
    lesson = runpy.run_path(str(ROOT / "examples/course/store_outputs.py"))["Lesson"](NOTEBOOK)
    del lesson.cells[[cell["id"] for cell in lesson.cells].index(last) + 1 :]
    assert lesson.run(draw=False) == [], "store the outputs with `make lessons`, and compare the text"
    assert_chapters(by_chapter(lesson.notebook["cells"]), 5)


@needs_linux
@pytest.mark.slow
def test_the_notebook_in_a_kernel(tmp_path):
    """It needs no file beside it. pages/test_play_steer.py does the clicks."""
    pytest.importorskip("ipykernel")
    notebook = pytest.importorskip("nbformat").read(NOTEBOOK, as_version=4)
    notebook.cells = [cell for cell in notebook.cells if cell.id != "play"]
    pytest.importorskip("nbclient").execute(notebook, cwd=tmp_path, timeout=None, kernel_name="python3")
    assert_chapters(printed := by_chapter(notebook.cells), 6)
    assert "\nviolated\none-choice is violated" in printed[6]


@pytest.mark.slow
@pytest.mark.parametrize("count", [3, pytest.param(6, marks=needs_linux)])
def test_lua(count, tmp_path):
    command = ["lua5.4", NOTEBOOK.with_suffix(".lua"), str(count)]
    printed = subprocess.check_output(command, cwd=tmp_path, env=os.environ | lua_environment(), text=True)
    assert_chapters(printed.split("\n== ")[1:], count)
    for title in re.findall(r"^== (.*)", printed, re.M):
        assert f"## {title}" in NOTEBOOK.read_text("utf-8")


def test_the_command_writes_it_and_keeps_what_exists(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "tutorial.lua").write_text("mine")
    assert main(["tutorial"]) == 0 and "kept tutorial.lua" in capsys.readouterr().out
    assert (tmp_path / "tutorial.ipynb").read_bytes() == NOTEBOOK.read_bytes()
    assert (tmp_path / "tutorial.lua").read_text() == "mine"


def test_the_command_names_the_tour_first_and_keeps_a_changed_lesson(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "course").write_text("mine")
    assert main(["tutorial"]) == 0 and (tmp_path / "course").read_text() == "mine"
    said = capsys.readouterr().out
    assert said.startswith("wrote first-hour.ipynb\nwrote first-hour.lua\n") and "wrote no lessons" in said
    (tmp_path / "course").unlink()
    (tmp_path / "course").mkdir()
    (lesson := tmp_path / "course/13-paxos.ipynb").write_text("mine")
    assert main(["tutorial"]) == 0 and "wrote 23 of the 24 lessons" in capsys.readouterr().out
    assert lesson.read_text() == "mine" and len(list(lesson.parent.iterdir())) == 24


@pytest.mark.slow
@pytest.mark.parametrize(
    ("number", "wrong"),
    [
        (1, ["return False", "return True", "return self.newest == newest"]),
        (2, ["pass", "for name in self.rounds: self.send_all(['store', name, [0, '', None]])"]),
    ],
)
def test_an_exercise_passes_only_with_its_solution(number, wrong, capsys):
    cells = {cell["id"]: "".join(cell["source"]) for cell in json.loads(NOTEBOOK.read_bytes())["cells"]}
    solution = re.findall(r"(?s)```python\n(.*?)\n```", cells["solutions"])[number - 1]
    given = cells["register"].rpartition("print(")[0] + cells["mark"]
    for answer in [*wrong, solution]:
        lines = answer.replace("\n", "\n" + " " * 8)
        solved = re.sub(r"(return False  )?# your \w+", lines, cells[f"exercise-{number}"])
        exec(f"{given}\n{solved}", {"q": q, "__name__": "exercise"})
        assert capsys.readouterr().out.startswith("passed" if answer == solution else "not yet"), answer
