"""Grades: what earns points, hand-ins that fail in every way, and the same cases as in Lua."""

from __future__ import annotations

import json
import re

import pytest
import quorate as q
from checkout import ROOT
from quorate.cli import main

CASES = json.loads((ROOT / "tests/scenarios/grades.json").read_text(encoding="utf-8"))["cases"]


def protocol(what: str, checkers: str):
    class Small(q.Node):
        judged_by = checkers

        def on_propose(self, value, ticket):
            if what == "raises":
                raise ValueError("no idea")
            if what == "decides":
                self.decide(16 * ticket + self.id, value)
            if what != "waits":
                self.reply(ticket, value)

    return Small


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES, ids=lambda c: f"{c['way']} {c.get('options', '')}")
def test_the_cases_of_every_language(case):
    kind, options = protocol(case["way"], case.get("judged_by", "")), case.get("options", {})
    if "refused" in case:
        with pytest.raises(q.UsageError) as raised:
            q.grade(kind, 2, events=300, **options)
        assert case["refused"] in str(raised.value)
        return
    grade = q.grade(kind, 2, events=300, **options)
    assert (grade.points, grade.of) == (case["points"], case["of"]), grade
    row = case.get("row", {"name": "progress"})
    assert row.items() <= vars(grade[row["name"]]).items(), grade


HEAD = "import quorate as q\nclass Counter(q.Node):\n    judged_by = ''\n"
HAND_INS = {  # its last lines, and its points
    "sound": ("    def on_propose(self, value, ticket): self.reply(ticket, value)\n", 3),
    "loops": (
        "    def on_propose(self, value, ticket):\n        while True: pass\n    time_limit = 0.02\n",
        0,
    ),
    "wrong": ("    def on_start(self)\n", 0),
    "empty": ("    def on_propse(self): pass\n", 0),
    "noisy": ("    def on_propose(self, value, ticket): print('got'); self.reply(ticket, value)\n", 3),
}


@pytest.fixture
def hand_ins(tmp_path):
    for name, (text, _) in HAND_INS.items():
        (tmp_path / f"{name}.py").write_text(HEAD + text, encoding="utf-8")
    (tmp_path / "checks.py").write_text("def calm(run): return run.report['events'] < 0 and 'loud'\n")
    return tmp_path


@pytest.mark.slow
def test_one_hand_in_keeps_no_other_from_its_marks(hand_ins, capsys):
    """An endless loop, a syntax error, nothing at all: each has a grade, and a reason."""
    files = [str(hand_ins / f"{name}.py") for name in HAND_INS]
    options = ["--seeds", "2", "--events", "300", "--json"]
    judged = ["--property", f"{hand_ins}/checks.py:calm", "--points", "calm=0"]
    assert main(["grade", *files, *options, *judged]) == 2
    out, err = capsys.readouterr()
    grades = json.loads(out)["grades"]
    assert [g["points"] for g in grades] == [points for _, points in HAND_INS.values()]
    assert "wrong.py cannot be loaded: SyntaxError" in err and err.count("\n") == 1
    assert "nothing calls on_propse; did you mean 'on_propose'?" in grades[3]["hints"]
    assert re.search("EndlessLoop: .*loops.py, line 5: while True: pass", json.dumps(grades[1]))


def test_a_property_that_fails_on_strange_state_is_violated():
    """A hand-in may keep anything in its state, and that must not stop the grading of the others."""

    def total(run):
        return all(state["total"] >= 0 for state in run.states.values())

    grade = q.grade(protocol("answers", ""), 1, events=300, properties=[total])
    assert grade["total"].text.startswith("total() raised TypeError: 'NoneType' object")


def test_a_file_that_is_not_there_is_no_hand_in(tmp_path):
    with pytest.raises(q.StorageError):
        q.grade(tmp_path / "none.py", 1)
