"""The notebook runs from top to bottom, and shows what it promises."""

import runpy

import pytest
from checkout import ROOT
from sizes import sized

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
    """No cell fails; tables, diagrams and the plots are there."""
    notebook = nbformat.read(NOTEBOOK, as_version=4)
    nbclient.NotebookClient(notebook, timeout=120, kernel_name="python3").execute()
    shown = [o["data"] for c in notebook.cells for o in c.get("outputs", []) if "data" in o]
    assert sum("<table" in d.get("text/html", "") for d in shown) >= 5
    assert sum("image/svg+xml" in d for d in shown) >= 2
    assert sum("image/png" in d for d in shown) == 3
    printed = "".join(
        o["text"] for c in notebook.cells for o in c.get("outputs", []) if o["output_type"] == "stream"
    )
    assert "2 of 5 nodes are up, 3 are needed" in printed and "the same hash: True" in printed
    assert "unsynced lost" in printed  # the story of the mistake: the vote, and the crash that forgot it


def test_first_hour_stores_the_outputs_of_five_short_experiments():
    pytest.importorskip("matplotlib").use("Agg")
    notebook = runpy.run_path(str(ROOT / "examples/course/store_outputs.py"))["Lesson"](NOTEBOOK)
    experiments = [cell for cell in notebook.cells if cell["id"].startswith("experiment-")]
    assert [len(cell["source"]) <= 10 and bool(cell["outputs"]) for cell in experiments] == [True] * 5
    if sized(False, True):  # the test above has run every cell already
        assert notebook.run(draw=False) == [], "store the outputs with `make lessons`"
