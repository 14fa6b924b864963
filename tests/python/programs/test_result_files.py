"""--save replaces earlier results, and never the user's own files."""

import json
from pathlib import Path

import pytest
import quorate as q
from quorate._runs.campaigns import campaign_spec, run_file
from quorate.cli import main
from quorate.cli.result_files import writing_results

pytestmark = pytest.mark.linux("it runs programs")
ECHO = Path(__file__).parents[3] / "examples/programs/python/echo.py"
TEST = ["test", "--bin", str(ECHO), "-w", "echo", "--node-count", "1", "--time-limit", "1", "--save"]


def echo_run():
    return run_file(campaign_spec(q.Program(str(ECHO)), 1, {"nodes": 1, "options": {"workload": "echo"}}), 1)


@pytest.mark.parametrize("name", ["plot.svg", "view.html", "run.json"])
def test_own_files_are_kept(name, tmp_path, capsys):
    (tmp_path / name).write_text("mine")
    kept = name.replace(".", ".old.")
    assert main([*TEST, str(tmp_path)]) == 0 and f"kept as {kept}" in capsys.readouterr().err
    assert (tmp_path / kept).read_text() == "mine"


@pytest.mark.slow(but=["app.log", "app.root/notes"])
@pytest.mark.parametrize("name", ["app.log", "app.files/notes", "app.root/notes"])
def test_own_files_with_the_name_of_a_node_are_kept(name, tmp_path, capsys):
    (tmp_path / name).parent.mkdir(exist_ok=True)
    (tmp_path / name).write_text("mine")
    kept = name.replace("app", "app.old")
    assert main([*TEST, str(tmp_path), "--option", "node_names=app"]) == 0
    assert f"kept as {kept.split('/')[0]}" in capsys.readouterr().err
    assert (tmp_path / kept).read_text() == "mine"


def test_a_plot_that_the_user_has_saved_is_no_earlier_result(tmp_path):
    with q.Cluster("raft") as c:
        c.load(duration=0.5)
        (tmp_path / "plot.svg").write_text(c.plot_svg(), encoding="utf-8")
    (tmp_path / "history.edn").write_text("mine")
    assert main([*TEST, str(tmp_path)]) == 0 and (tmp_path / "history.old.edn").read_text() == "mine"


@pytest.mark.slow
def test_earlier_results_are_replaced(tmp_path):
    replay = ["replay", str(tmp_path / "run.json"), "--save", str(tmp_path)]
    assert main([*TEST, str(tmp_path)]) == main([*TEST, str(tmp_path)]) == main(replay) == 0
    assert not list(tmp_path.glob("*.old*"))
    edited = {name: (tmp_path / name).read_text() + " " for name in ("run.json", "plot.svg")}
    for name, text in edited.items():
        (tmp_path / name).write_text(text)
    assert main(replay) == 0 and (tmp_path / "plot.old.svg").read_text() == edited["plot.svg"]
    assert main([*TEST, str(tmp_path)]) == 0 and (tmp_path / "run.old.json").read_text() == edited["run.json"]


@pytest.mark.slow
def test_an_edited_run_file_of_a_seed_is_kept(tmp_path):
    fails = ["test", "--bin", "/bin/false", "-w", "echo", "--seeds", "2", "--save", str(tmp_path)]
    assert main(fails) == main(fails) == 1 and not list(tmp_path.glob("*.old*"))
    (first := min(tmp_path.glob("*-1.run.json"))).write_text("mine")
    assert main(fails) == 1 and first.read_text() != "mine"
    assert [file.read_text() for file in tmp_path.glob("*-1.old.run.json")] == ["mine"]


@pytest.mark.parametrize("name", ["n0.log", "n0.files/notes", "n0.root/notes"])
def test_own_files_with_the_name_of_a_numbered_node_are_kept(name, tmp_path, capsys):
    (tmp_path / name).parent.mkdir(exist_ok=True)
    (tmp_path / name).write_text("mine")
    (tmp_path / "n0.old.log").write_text("mine too")
    kept = name.replace("n0", "n0.old2" if name == "n0.log" else "n0.old")
    assert main([*TEST, str(tmp_path)]) == 0 and f"kept as {kept.split('/')[0]}" in capsys.readouterr().err
    assert (tmp_path / kept).read_text() == "mine" and (tmp_path / "n0.old.log").read_text() == "mine too"


@pytest.mark.slow
def test_own_files_beside_earlier_results_stay(tmp_path, capsys):
    first, second = tmp_path / "first", tmp_path / "second"
    replay = ["replay", str(first / "run.json"), "--save", str(second)]
    assert main([*TEST, str(first)]) == main(replay) == 0
    (first / "view.html").unlink()
    assert main([*TEST, str(first)]) == main(replay) == 0 and "your own" not in capsys.readouterr().err
    for file in (first / "app.log", first / "n1.log", second / "history.edn"):
        file.write_text("mine")
    assert main(replay) == 0 and (second / "history.old.edn").read_text() == "mine"
    echo = ["test", "--bin", str(ECHO), "-w", "echo", "--time-limit", "1", "--save", str(first)]
    assert main([*TEST, str(first), "--option", "node_names=app"]) == 0
    assert (first / "app.old.log").read_text() == "mine"
    assert main([*echo, "--node-count", "2"]) == 0 and (first / "n1.old.log").read_text() == "mine"


@pytest.mark.slow
@pytest.mark.parametrize("deleted", [[], ["view.html"], ["view.html", "plot.svg", "run.json"]])
def test_results_without_a_list_are_kept_once(tmp_path, deleted):
    """As Quorate 0.6 left them, also after the user has deleted some."""
    assert main([*TEST, str(tmp_path)]) == 0
    for name in (".quorate-results-too.list", *deleted):
        (tmp_path / name).unlink()
    assert main([*TEST, str(tmp_path)]) == main([*TEST, str(tmp_path)]) == 0
    left = {"history.edn", "n0.log", "view.html", "plot.svg", "run.json"} - set(deleted)
    assert {file.name.replace(".old", "") for file in tmp_path.glob("*.old*")} == left


@pytest.mark.slow
def test_own_files_in_the_place_of_results_are_kept(tmp_path):
    assert main([*TEST, str(tmp_path)]) == 0
    (tmp_path / "n0.files").mkdir()
    for name in ("n0.log", "n0.files/notes"):
        (tmp_path / name).write_text("mine")
    assert main([*TEST, str(tmp_path)]) == 0
    assert (tmp_path / "n0.old.log").read_text() == (tmp_path / "n0.old.files/notes").read_text() == "mine"


def test_a_run_that_writes_nothing_claims_no_file(tmp_path):
    with writing_results(tmp_path, echo_run()):
        assert not list(tmp_path.iterdir())  # as a killed run leaves it
    (tmp_path / "n0.log").write_text("mine")
    assert main([*TEST, str(tmp_path)]) == 0 and (tmp_path / "n0.old.log").read_text() == "mine"


def test_an_invalid_run_file_moves_no_file(tmp_path):
    run = echo_run()
    (tmp_path / "run.json").write_text(json.dumps({**run, "options": {**run["options"], "rate": "many"}}))
    (tmp_path / "n0.log").write_text("mine")
    assert main(["replay", str(tmp_path / "run.json"), "--save", str(tmp_path)]) == 2
    assert (tmp_path / "n0.log").read_text() == "mine"
