"""The lessons of the course: each shows the failure that it begins with, and ends with a question."""

from __future__ import annotations

import json
import re
import runpy
from pathlib import Path
from typing import Any

import pytest
from checkout import ROOT

COURSE = ROOT / "examples" / "course"

# The failure that a lesson shows first, and what a later cell makes of it: printed, shown, or a picture's
# title.
SHOWN = {
    "01-clocks-and-order": ["n2 keeps .*the author's.*800", "n1 keeps .*the editor's.*2"],
    "02-heartbeats-and-timers": [r"declared dead \d\d times", "<td.*>phi</td>"],
    "03-which-node-or-link": ["is dead:", "n4 hears no node"],
    "04-checkpoints": ["minutes of work done", "minutes until done"],
    "05-linearizability": ["A linearizability: violated", "B .* ok", "C .* violated", "D .* ok"],
    "06-primary-and-backup": ["async: .* has 100", "1 answered entry was lost", "semi-sync: .* has 250"],
    "07-consistent-hashing": ["user mod servers: 80% move", "on a ring: 2.% move", "30.51%"],
    "08-two-phase-commit": ["blocked", "1 aborted", "none"],
    "09-serializability": ["'Ben': .'at lunch'", "A .*violated", "B .*violated", "C .*ok", "G2-item"],
    "10-quorums": ["state-machine-safety is violated", "no node did both", "2 . 3 is not more than 5"],
    "11-elections": ["n2 leads epoch 9 while n4 still leads", "no majority", "n3 still leads",
                     "n4 and n5 each act as the leader"],
    "12-voting": ["agreement is violated", "rounds: 1, agreement: violated", "rounds: 2, agreement: ok"],
    "13-paxos": ["n1 was told: nothing", "n3 was told: blue", r"\d+ ballots"],
    "14-raft": ["leader-completeness is violated: n3 leads term 2", "n2 has .'buy a boat'",
                "n2 has .'pay the rent', 'buy", "nothing is violated", "leaderless"],
    "15-thresholds": ["alarms: 8", "alarms: 1"],
    "16-mixtures": ["about to fail", "failed", "probability that it fails: 1e-"],
    "17-shards-and-transactions": ["together 150", "shard 1: 1", "stays locked", "coordinator: .* 200"],
    "18-versions": ["has: eggs,tea\nno-lost-write: ok", "1 discarded by merge=last", "siblings: 2",
                    "eggs,milk,tea"],
    "19-caches": ["for 10\nlinearizability: violated", "sells for 12\nlinearizability: ok", "lease +4s"],
    "20-every-order": ["1000 of 1000 seeds pass", "<td.*>n1 times out", "timeouts=0: ok", "None.*: ok",
                       "6, states: 64", "while n1 stays down", "each time 1 round higher"],
    "21-causal-order": [r"Cem reads: +Yes! .1, 1, 0.*\ncausal-order: violated", "Cem reads: +Lunch.*\n.*: ok",
                        "Ben reads: +Yes! .0, 1, 0", "Dependencies: violated\nCausalBroadcast: ok"],
    "22-retries": ["charges .('5 euros', ){2}'5 euros'.\n", r"hears nothing.*\[\]", "nothing.*'5 euros'",
                   r"(hears done, and the bank charges .'5 euros'.\n.*){2}", "once-and-in-order is violated"],
    "23-byzantine-agreement": ["n1 lies, n2 retreats, n3 attacks, n4 retreats", "n1 lies(, n. retreats){3}",
                               "(n. attacks, ){3}n4 lies", "n1 attacks, n2 retreats, n3 lies",
                               "1 of 4, agreement: ok", "2 of 4, agreement: violated"],
    "24-how-many-nines": [r"4.0 nines.* 48\.\d minutes", "<picture: raft", r"two zones: 6\d",
                          "three zones: 2",
                          "by nodes"],
}  # fmt: skip


@pytest.fixture(scope="module")
def open_lesson() -> Any:
    """The class of lessons. Loading it takes a second, so collecting the tests does not."""
    pytest.importorskip("matplotlib").use("Agg")
    return runpy.run_path(str(COURSE / "store_outputs.py"))["Lesson"]


def shown_by(lesson: Any) -> str:
    """The text, the tables and the words of the pictures in a lesson's outputs."""
    outputs = [output for cell in lesson.cells for output in cell["outputs"]]
    forms = [output.get("data", {"text/plain": output.get("text")}) for output in outputs]
    return "\n".join("".join(form.get("text/html") or form["text/plain"]) for form in forms)


def test_the_page_lists_every_lesson() -> None:
    """The page lists the lessons in order."""
    lessons = re.findall(r"\]\((.*?)\.ipynb\)", (COURSE / "README.md").read_text(encoding="utf-8"))
    assert lessons == sorted(path.stem for path in COURSE.glob("*.ipynb")) == list(SHOWN)


@pytest.mark.slow(but=["02-heartbeats-and-timers"])
@pytest.mark.parametrize("name", SHOWN)
def test_lesson(name: str, open_lesson: Any) -> None:
    """A lesson shows what it describes, and its stored outputs are current."""
    lesson = open_lesson(COURSE / f"{name}.ipynb")
    first, last = ("".join(lesson.notebook["cells"][i]["source"]) for i in (0, -1))
    assert first.startswith(f"# {int(name[:2])}. ") and "## Question" in last and last.endswith("?")
    stored = shown_by(lesson)
    stale = lesson.run(draw=False)
    assert shown_by(lesson) == stored and not stale, f"the outputs of {stale} are stale: run `make lessons`"
    for text in SHOWN[name]:
        assert re.search(text, stored), text
    assert not re.search(r"<(script|iframe|svg)", stored), "a forge does not show this"
    assert not re.search(r"\b(?=\d*[a-f])[0-9a-f]{8,}\b|0x[0-9a-f]+", stored), "show values, not hashes"
    for cell in lesson.cells:
        assert "q.play(" not in "".join(cell["source"]) or "raises-exception" in cell["metadata"]["tags"]


def test_stale_outputs_are_found(tmp_path: Path, open_lesson: Any) -> None:
    """In text and in each kind of picture, also if the code is the same and only its result has changed."""
    sources = [
        "print(n)",
        "import matplotlib.pyplot as plt\n_ = plt.plot([1, n])",
        "_ = plt.imshow([[1, n]])",
        "_ = plt.bar([1], [n])",
        "import quorate as q\nq.HashRing(['a', 'b'], vnodes=n)",
        "print('the same')",
    ]
    empty = {"cell_type": "code", "outputs": [], "execution_count": None}
    cells = [{**empty, "id": str(i), "source": [source]} for i, source in enumerate(sources)]
    (path := tmp_path / "lesson.ipynb").write_text(json.dumps({"cells": cells}))

    def stale(n: int, *, store: bool = False) -> str:
        lesson = open_lesson(path)
        lesson.names["n"] = n
        found = lesson.run(draw=False)
        if store:
            for output in (output for cell in lesson.cells for output in cell["outputs"]):
                if "image/png" in output.get("data", ()):
                    output["data"]["image/png"] = "pixels of another machine"
            lesson.save()
        return "".join(found)

    assert [stale(2, store=True), stale(2), stale(3)] == ["012345", "", "01234"]


def test_challenges() -> None:
    """The lessons open each challenge of the page, and docs/start/play.md names the lesson."""
    challenges = re.findall(
        r"^    name: '(.*)',", (ROOT / "bindings/play/page/challenges.js").read_text(), re.M
    )
    lessons = "".join(path.read_text(encoding="utf-8") for path in COURSE.glob("*.ipynb"))
    assert sorted(re.findall(r'challenge=\\"(.*?)\\"', lessons)) == sorted(challenges)
    listed = re.findall(r"--challenge ([\w-]+)", (ROOT / "docs/start/play.md").read_text(encoding="utf-8"))
    assert sorted(listed) == sorted(challenges)


@pytest.mark.slow
def test_in_a_kernel() -> None:
    """One lesson in a real kernel."""
    nbformat, nbclient = pytest.importorskip("nbformat"), pytest.importorskip("nbclient")
    pytest.importorskip("ipykernel")
    notebook = nbformat.read(COURSE / "08-two-phase-commit.ipynb", as_version=4)
    nbclient.NotebookClient(notebook, timeout=120, kernel_name="python3").execute()
    shown = [o["data"] for c in notebook.cells for o in c.get("outputs", []) if "data" in o]
    assert "blocked" in shown[0]["text/html"] and "<iframe" in shown[1]["text/html"]
