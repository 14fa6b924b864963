"""The lessons of the course: each shows the failure that it begins with, and ends with a question."""

from __future__ import annotations

import ast
import json
import re
import time
from pathlib import Path
from typing import Any

import pytest
import quorate as q

matplotlib = pytest.importorskip("matplotlib")
matplotlib.use("Agg")
from matplotlib import pyplot as plt  # noqa: E402

ROOT = Path(__file__).resolve().parents[2]
COURSE = ROOT / "examples" / "course"

# The failure that a lesson shows first, and what a later cell makes of it: printed, shown, or a picture's
# title.
SHOWN = {
    "01-clocks-and-order": ["n2 keeps .*the author's.*800", "n1 keeps .*the editor's.*2"],
    "02-heartbeats-and-timers": [r"declared dead \d\d times", "<td.*>phi</td>"],
    "03-which-node-or-link": ["is dead:", "n4 hears no node"],
    "04-checkpoints": ["minutes of work done", "minutes until done"],
    "05-linearizability": ["A linearizability: violated", "B .* ok", "C .* violated", "D .* ok"],
    "06-primary-and-backup": ["async: .* has 100", "1 answered entries were lost", "semi-sync: .* has 250"],
    "07-consistent-hashing": ["user mod servers: 80% move", "on a ring: 2.% move", "49.28%"],
    "08-two-phase-commit": ["blocked", "1 aborted", "none"],
    "09-serializability": ["'Ben': .'at lunch'", "A .*violated", "B .*violated", "C .*ok", "G2-item"],
    "10-quorums": ["state-machine-safety is violated", "no node did both", "2 . 3 is not more than 5"],
    "11-elections": ["n2 leads epoch 9 while n4 still leads", "no majority", "n3 still leads", "s: n5 leads"],
    "12-voting": ["agreement is violated", "rounds: 1, agreement: violated", "rounds: 2, agreement: ok"],
    "13-paxos": ["n1 was told: nothing", "n3 was told: blue", r"\d+ ballots"],
    "14-raft": ["agreement is violated: n2 and n3", "nothing is violated", "leaderless"],
    "15-thresholds": ["alarms: 8", "alarms: 1"],
    "16-mixtures": ["about to fail", "failed", "probability that it fails: 1e-"],
    "17-shards-and-transactions": ["together 150", "shard 1: 1", "stays locked", "coordinator: .* 200"],
    "18-versions": ["has: eggs,tea\n", "1 discarded by merge=last", "siblings: 2", "eggs,milk,tea"],
    "19-caches": ["for 10\nlinearizability: violated", "sells for 12\nlinearizability: ok", "lease +4s"],
    "20-every-order": ["1000 of 1000 seeds pass", "<td.*>n1 times out", "timeouts=0: ok", "None.*: ok",
                       "6, states: 64", "while n1 stays down", "each time 1 round higher"],
}  # fmt: skip


def texts_of(figure: Any) -> str:
    """Titles and labels of a picture."""
    axes = [text for a in figure.axes for text in (a.get_title(), a.get_xlabel(), a.get_ylabel())]
    return "\n".join(axes)


def run(cells: list[dict[str, Any]]) -> str:
    """Runs code cells as a kernel does, but in this process, which is quicker. Gives what they show last, as
    HTML where it has any, and the words of their pictures. It also works in a build without the page of
    `quorate play`.
    """
    names: dict[str, Any] = {"__name__": "__main__"}
    shown = []
    for cell in cells:
        tree = ast.parse("".join(cell["source"]))
        last = tree.body.pop() if isinstance(tree.body[-1], ast.Expr) else None
        exec(compile(tree, cell["id"], "exec"), names)
        if isinstance(last, ast.Expr):
            try:
                value = eval(compile(ast.Expression(last.value), cell["id"], "eval"), names)
            except q.UnsupportedError as error:
                assert "raises-exception" in cell["metadata"]["tags"]
                value = error
            html = getattr(value, "_repr_html_", lambda: None)()
            shown.append(html or getattr(value, "_repr_svg_", lambda: None)() or repr(value))
        shown += [texts_of(plt.figure(number)) for number in plt.get_fignums()]
        plt.close("all")
    return "\n".join(shown)


def test_the_page_lists_every_lesson() -> None:
    """The page lists the lessons in order."""
    lessons = re.findall(r"\]\((.*?)\.ipynb\)", (COURSE / "README.md").read_text(encoding="utf-8"))
    assert lessons == sorted(path.stem for path in COURSE.glob("*.ipynb")) == list(SHOWN)


@pytest.mark.slow
@pytest.mark.parametrize("lesson", SHOWN)
def test_lesson(lesson: str, capsys: pytest.CaptureFixture[str]) -> None:
    """A lesson shows what it describes, within some seconds of work, and is stored without outputs."""
    cells = json.loads((COURSE / f"{lesson}.ipynb").read_text(encoding="utf-8"))["cells"]
    code = [cell for cell in cells if cell["cell_type"] == "code"]
    assert all(not cell["outputs"] and cell["execution_count"] is None for cell in code)
    first, last = "".join(cells[0]["source"]), "".join(cells[-1]["source"])
    assert first.startswith(f"# {int(lesson[:2])}. ") and "## Question" in last and last.endswith("?")
    began = time.process_time()
    everything = run(code)
    assert time.process_time() - began < 10
    everything += capsys.readouterr().out
    for text in SHOWN[lesson]:
        assert re.search(text, everything), text


def test_challenges() -> None:
    """The lessons open each challenge of the page, and docs/start/play.md names the lesson."""
    challenges = re.findall(
        r"^    name: '(.*)',", (ROOT / "bindings/play/page/challenges.js").read_text(), re.M
    )
    lessons = "".join(path.read_text(encoding="utf-8") for path in COURSE.glob("*.ipynb"))
    assert sorted(re.findall(r'challenge=\\"(.*?)\\"', lessons)) == sorted(challenges)
    listed = re.findall(r"--challenge ([\w-]+)", (ROOT / "docs/start/play.md").read_text(encoding="utf-8"))
    assert sorted(listed) == sorted(challenges)


def test_in_a_kernel() -> None:
    """One lesson in a real kernel."""
    nbformat, nbclient = pytest.importorskip("nbformat"), pytest.importorskip("nbclient")
    pytest.importorskip("ipykernel")
    notebook = nbformat.read(COURSE / "08-two-phase-commit.ipynb", as_version=4)
    nbclient.NotebookClient(notebook, timeout=120, kernel_name="python3").execute()
    shown = [o["data"] for c in notebook.cells for o in c.get("outputs", []) if "data" in o]
    assert "blocked" in shown[0]["text/html"] and "<iframe" in shown[1]["text/html"]
