"""Hand-ins of several files, as students and their platforms name them."""

from __future__ import annotations

import subprocess
import sys

import pytest
import quorate as q
from checkout import ROOT
from hand_ins import write
from quorate._marking.uploads import Uploads

ECHO = """
import quorate as q
class Echo(q.Node):
    def on_propose(self, value, ticket):
        self.persist(data())
        self.reply(ticket)
"""
MAIN, UTIL = "from util import data" + ECHO, "def data(): return 1"


def found(tmp_path, files):
    write(tmp_path / "class", files)
    hand_ins = Uploads(tmp_path / "copies", "echo.py").find([str(tmp_path / "class")])
    return {one.name: (one.main.parent / "util.py").read_text() for one in hand_ins}


def marked(tmp_path, files, **more):
    write(
        tmp_path, {"exam/exam.py": "file, nodes, seeds, events, forbidden = 'echo.py', 3, 1, 1, ['socket']"}
    )
    write(tmp_path / "Jane Doe", files)
    return q.mark(tmp_path / "Jane Doe", tmp_path / "exam/exam.py", layout="student", **more).grades[0]


def test_blackboard_has_the_last_attempt_of_each_student(tmp_path):
    files = {
        f"Lab_1_2_{student}_attempt_2026-10-0{day}-12-00-00{name}": text
        for student, day in (("a_lee", 1), ("a_lee", 2), ("b_lee", 1))
        for name, text in ((".txt", "Name: Lee"), ("_echo.py", MAIN), ("_util.py", f"DAY = {day}"))
    }
    assert found(tmp_path, files) == {"a_lee": "DAY = 2", "b_lee": "DAY = 1"}


def test_only_a_missing_module_is_taken_from_a_numbered_copy(tmp_path):
    files = {"a/echo.py": MAIN, "a/util (9).py": "9", "a/util (10).py": "10"}
    files |= {"b/echo.py": MAIN, "b/util.py": "0", "b/util (1).py": "1"}
    files |= {
        "c_1_2_echo (1).py": MAIN,
        "c_1_3_util (1)-2.py": "2",
        "d_2_4_echo.py": MAIN,
        "d_2_5_util-1.py": "1",
    }
    assert found(tmp_path, files) == {"a": "10", "b": "0", "c_1": "2", "d_2": "1"}


@pytest.mark.slow
@pytest.mark.parametrize(("folder", "module"), [("src/", "src.util"), ("", ".util")])
def test_a_package_is_marked_and_guarded(tmp_path, folder, module):
    files = {folder + "echo.py": f"from {module} import data" + ECHO, folder + "util.py": UTIL}
    assert (grade := marked(tmp_path, files)).ok and grade.points, str(grade)
    assert "socket" in marked(tmp_path, files | {folder + "util.py": "import socket"}).hints[0]


@pytest.mark.slow
def test_a_student_replays_a_fix_in_a_helper(tmp_path):
    files = {"src/echo.py": "from src.util import data" + ECHO, "src/util.py": UTIL + " / 0"}
    marked(tmp_path, files, feedback=tmp_path / "home")
    (tmp_path / "Jane Doe/src").rename(tmp_path / "home/src")
    command = [sys.executable, "-Bm", "quorate", "replay", *(tmp_path / "home").glob("*.run.json")]
    for fixed in (False, True):
        done = subprocess.run(command, capture_output=True, text=True)
        code = 3 if fixed else 1  # the class has no property, so its pass is unknown
        assert (done.returncode, "has changed" in done.stderr) == (code, fixed), done.stderr
        write(tmp_path / "home", {"src/util.py": UTIL})


@pytest.mark.slow
def test_a_replay_says_that_it_ignores_the_fix_beside_it(tmp_path):
    marked(tmp_path, {"echo.py": MAIN, "util.py": UTIL + " / 0"}, feedback=tmp_path / "home")
    command = [sys.executable, "-Bm", "quorate", "replay", *(tmp_path / "home").glob("*.run.json")]
    for fixed in (False, True):
        write(tmp_path / "home", {"echo.py": MAIN, "util.py": UTIL + ("" if fixed else " / 0")})
        done = subprocess.run(command, capture_output=True, text=True)
        assert (f"and not {tmp_path / 'home/echo.py'}, which has other code" in done.stderr) == fixed


@pytest.mark.slow
@pytest.mark.parametrize(
    ("data", "cause"), [("[*{*'abcdefgh'}]", "sorted()"), ("random.random()", "self.random")]
)
def test_determinism_names_the_step_and_the_cause(tmp_path, data, cause):
    grade = marked(tmp_path, {"echo.py": f"import random\ndef data(): return {data}" + ECHO})
    assert "in on_propose() of n" in grade["determinism"].text and cause in grade["determinism"].text


@pytest.mark.slow
def test_the_exam_of_raft_finds_acknowledgements_of_earlier_terms(tmp_path):
    raft = ROOT / "examples/assignments/raft"
    model = (raft / "solutions/model.py").read_text()
    wrong = model.replace('term != s["term"] or s["role"] != "leader"', 's["role"] != "leader"')
    write(tmp_path, {"right.py": model, "wrong.py": wrong})
    marks = q.mark(tmp_path, raft / "exam.py", seeds=1)
    assert [marks[name]["old-acknowledgements"].points for name in ("right", "wrong")] == [1, 0]
