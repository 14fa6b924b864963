"""The tour runs from top to bottom, and shows what it promises."""

import re
import runpy
import subprocess
from xml.etree import ElementTree

import pytest
import quorate as q
from checkout import ROOT
from lua_support import lua_environment

NOTEBOOK = ROOT / "examples" / "first-hour.ipynb"


@pytest.fixture
def nbformat():
    return pytest.importorskip("nbformat")


@pytest.fixture
def nbclient():
    pytest.importorskip("ipykernel")
    return pytest.importorskip("nbclient")


@pytest.mark.slow
def test_progress_is_one_quiet_line(nbformat, nbclient):
    """Of an exported notebook: no widget that is missing there, no bar a second."""
    source = "import quorate as q, quorate.progress as p\np.PATIENCE = 0\nr = q.campaign('raft', 20)"
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(source)])
    nbclient.NotebookClient(notebook, timeout=120, kernel_name="python3").execute()
    [output] = notebook.cells[0].outputs
    assert output["data"]["text/plain"].startswith("campaign: 20 seeds, ")


@pytest.mark.slow
def test_first_hour(nbformat, nbclient):
    """In a kernel, no cell fails or warns, and each experiment shows one picture."""
    notebook = nbformat.read(NOTEBOOK, as_version=4)
    nbclient.NotebookClient(notebook, timeout=120, kernel_name="python3").execute()
    for cell in (cell for cell in notebook.cells if cell.id.startswith("experiment-")):
        assert [o for o in cell.outputs if o.get("name") == "stderr"] == []
        assert "PlotAxes" not in str(cell.outputs)
        assert sum(bool({"image/png", "image/svg+xml"} & o.get("data", {}).keys()) for o in cell.outputs) == 1


@pytest.fixture
def tour():
    pytest.importorskip("matplotlib").use("Agg")
    return runpy.run_path(str(ROOT / "examples/course/store_outputs.py"))["Lesson"](NOTEBOOK)


def experiments(tour):
    cells = [cell for cell in tour.cells if cell["id"].startswith("experiment-")]
    return {cell["id"].removeprefix("experiment-"): "".join(cell["source"]) for cell in cells}


@pytest.mark.slow
def test_the_tour_stores_the_outputs_of_nine_short_experiments(tour):
    assert [len(source.splitlines()) <= 6 for source in experiments(tour).values()] == [True] * 9
    assert tour.run(draw=False) == [], "store the outputs with `make lessons`"


def seen(tour, name, old="", new=""):
    """The names that an experiment defines after a change, and the words of its picture."""
    setup = "".join("".join(cell["source"]) + "\n" for cell in tour.cells if cell["id"] == f"{name}-class")
    source, names = setup + experiments(tour)[name], {"q": q}
    assert old in source
    exec(source.replace(old, new).replace("c.plot();", ""), names)
    return names, names["c"].plot_svg() if "c" in names else ""


@pytest.mark.slow
def test_each_change_shows_what_its_question_asks(tour, capsys):
    assert "falsely" in seen(tour, "heartbeat")[1]
    picture = seen(tour, "heartbeat", "timeout=3", "timeout=8")[1]
    assert "falsely" not in picture and "suspects n3" in picture
    c = seen(tour, "election", "c.crash(5)", "c.isolate(5)\nc.elect(5)")[0]["c"]
    assert [node.node for node in c.status().nodes if node.role == "leader"] == [4, 5]
    assert seen(tour, "paxos")[0]["c"].propose("green").answer == b"red"
    assert seen(tour, "paxos", "propose_later", "propose")[0]["c"].propose("green").answer == b"blue"
    c = seen(tour, "raft", 'isolate("leader"', "partition([[1, 2], [3, 4], [5]]")[0]["c"]
    assert not [row for row in c.leaders() if 0.5 < row["start"] < 1.3]
    picture = seen(tour, "commit", "c.plot();", "c.restart(1)\nc.run(1)")[1]
    assert "aborted" in picture and picture.count(">abort<") == 1
    c = seen(tour, "failover", "nodes=3", "nodes=3, election_timeout=1")[0]["c"]
    assert c.now - c.faults()[0]["start"] > 1
    assert "installs a checkpoint from n1" in seen(tour, "checkpoint", "for_=1", 'for_=1, disk="wiped"')[1]
    assert "own in_doubt" in seen(tour, "rule")[1] and not seen(tour, "rule")[0]["c"].check().ok
    capsys.readouterr()
    assert seen(tour, "rule", '"aborted"', '"committed"')[0]["c"].check().ok
    assert capsys.readouterr().out.startswith("atomicity: ok")
    moves = seen(tour, "ring", "vnodes=1", "vnodes=100")[0]["moves"]
    assert sum(move.share for move in moves) == pytest.approx(0.25, abs=0.05)


@pytest.mark.slow
def test_the_tour_in_lua_draws_the_same_pictures(tour, tmp_path):
    script = NOTEBOOK.with_suffix(".lua")
    done = subprocess.run(["lua5.4", script], cwd=tmp_path, env=lua_environment(), capture_output=True)
    assert (done.returncode, done.stderr) == (0, b"")
    for number, name in enumerate(experiments(tour), 1):
        drawn = (tmp_path / f"{number}-{name}.svg").read_text("utf-8")
        assert ElementTree.fromstring(drawn).tag.endswith("svg")
        assert name == "ring" or drawn == seen(tour, name)[1]
    for text in (script.read_text("utf-8"), NOTEBOOK.read_text("utf-8")):
        lessons = set(re.findall(r"course/[\w-]+\.ipynb", text))
        assert len(lessons) >= 8 and all((NOTEBOOK.parent / lesson).exists() for lesson in lessons)
