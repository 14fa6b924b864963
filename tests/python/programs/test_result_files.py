"""--save replaces earlier results, and never the user's own files."""

from pathlib import Path

import pytest
from quorate.cli import main

pytestmark = pytest.mark.linux("it runs programs")
ECHO = Path(__file__).parents[3] / "examples/programs/python/echo.py"
TEST = ["test", "--bin", str(ECHO), "-w", "echo", "--node-count", "1", "--time-limit", "1", "--save"]


@pytest.mark.parametrize("name", ["history.edn", "plot.svg", "view.html", "run.json"])
def test_own_files_stay(name, tmp_path, capsys):
    (tmp_path / name).write_text("mine")
    assert main([*TEST, str(tmp_path)]) == 2
    assert f"your own {name}" in capsys.readouterr().err
    assert {file.name: file.read_text() for file in tmp_path.iterdir()} == {name: "mine"}


@pytest.mark.slow
def test_earlier_results_are_replaced(tmp_path):
    replay = ["replay", str(tmp_path / "run.json"), "--save", str(tmp_path)]
    assert main([*TEST, str(tmp_path)]) == main([*TEST, str(tmp_path)]) == main(replay) == 0
    run = (tmp_path / "run.json").read_text()
    (tmp_path / "run.json").write_text('{"mine": 1}')
    assert main([*TEST, str(tmp_path)]) == 2 and (tmp_path / "run.json").read_text() == '{"mine": 1}'
    (tmp_path / "run.json").write_text(run)
    (tmp_path / "plot.svg").write_text("mine")
    assert main(replay) == 2 and (tmp_path / "plot.svg").read_text() == "mine"
