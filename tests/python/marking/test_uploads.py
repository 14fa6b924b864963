"""Whose files are whose, and which one is marked: folders, zips, Canvas, Moodle, notebooks, Gradescope."""

from __future__ import annotations

import io
import json
import os
import stat
import subprocess
import sys
import sysconfig
import zipfile
from pathlib import Path

import pytest
import quorate as q
from hand_ins import ANSWERS, NODE, PROPOSE, SMALL, write
from quorate._marking import cells, uploads
from quorate._marking.exam import apart
from quorate._marking.hand_ins import is_program
from quorate._marking.uploads import Uploads
from quorate._user.hosting.locate import load_file
from quorate.cli import main

USES = "import helper\n" + ANSWERS
SLOW = "import os\nwhile os.environ.get('PYTHONHASHSEED') == '0' and os.times().user < 1.7: sum(range(9999))"


def zipped(files, compression=zipfile.ZIP_DEFLATED) -> bytes:
    with zipfile.ZipFile(data := io.BytesIO(), "w", compression) as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return data.getvalue()


def notebook(*cells: str) -> str:
    code = [{"cell_type": "code", "source": cell.splitlines(keepends=True)} for cell in cells]
    return json.dumps({"cells": [{"cell_type": "markdown", "source": "class notes"}, *code]})


@pytest.fixture
def find(tmp_path):
    """Gives the hand-ins in a zip of these files, by name."""

    def found(files):
        (tmp_path / "all.zip").write_bytes(zipped(files))
        return {
            one.name: one for one in Uploads(tmp_path / "out", "raft.py").find([str(tmp_path / "all.zip")])
        }

    return found


def marked(hand_in) -> str | None:
    return hand_in.main and hand_in.main.relative_to(hand_in.folder).as_posix()


def test_the_entries_of_a_class(tmp_path):
    write(tmp_path / "all", {"a.py": USES, "a.lua": "", "b/x/p.py": USES, "helper.py": "", "c.pdf": ""})
    finder = Uploads(tmp_path / "out")
    found = {one.name: marked(one) for one in finder.find([str(tmp_path / "all")])}
    assert found == {"a.lua": "a.lua", "a.py": "a.py", "b": "x/p.py"}
    assert (finder.skipped, finder.notes) == (["c.pdf", "helper.py"], [])


@pytest.mark.parametrize(
    ("files", "likely", "count", "doubt"),
    [
        ({"p.py": USES, "helper.py": ""}, "class", 1, False),
        ({"raft.py": ANSWERS, "try.py": ""}, "class", 1, False),
        ({"raft.py": ANSWERS, "anna.py": ANSWERS}, None, 1, True),
        ({"raft.py": ANSWERS, "anna/raft.py": ANSWERS}, "class", 2, True),
        ({"mine.py": ANSWERS, "try.py": ""}, None, 2, True),
        ({"src/raft.py": ANSWERS, "tests/try.py": ""}, "student", 1, True),
        ({"task_1_2_anna.py": ANSWERS, "task_1_2_ben.py": ANSWERS}, "student", 2, False),
        ({f"g/{i}_assignsubmission_file/raft.py": ANSWERS for i in "ab"}, "class", 1, True),
        ({"lab_1_71_raft.py": ANSWERS, "lab_1_72_raft.py": ANSWERS}, None, 2, False),
        (dict.fromkeys(["g_1_71_p.py", "g_1_72_p.py", "g_2_73_p.py"], ANSWERS), None, 3, False),
        (dict.fromkeys(["ds_26_71_a.py", "ds_26_72_b.py", "DS_26_73_c.py"], ANSWERS), None, 3, False),
        (dict.fromkeys(["g_1_71_a.py", "g_1_72_b.py", "g_2_73_c.py"], ANSWERS), None, 2, True),
        ({"raft.py": ANSWERS, "run_3_1_log.txt": "", "test_5_1_x.py": ""}, "class", 1, False),
    ],
)
def test_one_student_or_a_class(tmp_path, files, likely, count, doubt):
    write(tmp_path / "in", files)
    finder, given = Uploads(tmp_path / "out", "raft.py"), [str(tmp_path / "in")]
    assert len(finder.find(given, "student")) == 1 and not finder.notes
    assert (len(finder.find(given, None, likely)), bool(finder.notes)) == (count, doubt)


def test_which_file_is_marked(find):
    names = "a/raft.py a/old/raft.py b/Raft.py b/skeleton.py c/v1/raft.py c/v2/raft.py d/p.py"
    derived = {"d/last.py": "from p import P\nclass Last(P): LIMIT = 3", "d/test.py": "import last"}
    found = find(dict.fromkeys(names.split(), ANSWERS) | derived | {"c/v2/raft.py": USES, "e/raft.pdf": ""})
    assert list(map(marked, found.values())) == ["raft.py", "Raft.py", None, "last.py", None]
    assert found["a"].notes == ("raft.py is marked, not old/raft.py",)
    assert "v1/raft.py, v2/raft.py" in found["c"].notes[0] and "it has raft.pdf" in found["e"].notes[0]


def test_canvas_and_moodle(find):
    found = find(
        {
            "doejane_4711_999_raft.py": "old",
            "doejane_LATE_4711_1000_raft-1.py": USES,
            "doejane_4711_1001_helper-2.py": "",
            "doejane_4712_1002_work.zip": zipped({"w\\raft.py": ANSWERS, "__MACOSX/raft.py": ""}),
            "Jörg Müller_17_assignsubmission_file_/raft.ipynb": notebook(ANSWERS),
            "Jörg Müller_17_assignsubmission_onlinetext_/onlinetext.html": "",
            "Li Wei_18_assignsubmission_file_raft.py": USES,
            "Li Wei_18_assignsubmission_file_helper.py": "",
            "Participant_19_assignsubmission_file/a.zip": zipped({"b.zip": zipped({"raft.py": ANSWERS})}),
        }
    )
    assert {name: marked(one) for name, one in found.items()} == {
        "doejane_4711": "raft.py",
        "doejane_4712": "work/w/raft.py",
        "Jörg Müller_17": "raft.py",
        "Li Wei_18": "raft.py",
        "Participant_19": "a/b/raft.py",
    }
    for name in ("doejane_4711", "Li Wei_18"):
        assert found[name].main.read_text() == USES and (found[name].folder / "helper.py").exists()


def test_the_rarer_names_of_downloads(find):
    found = find(
        {
            "LATE_anon_k7Tq2_11_raft.py": USES,
            "LATE_anon_k7Tq2_12_helper-5d41402a-bc4b-4a76-b971-9d911017c592.py": "",
            "roe_2_13_part-1.py": ANSWERS,
            "roe_2_14_part-2.py": "print()",
            ". Dewi_3_assignsubmission_file/a.zip": zipped({"/": "", "raft.py": ANSWERS}),
        }
    )
    assert list(found) == [". Dewi_3", "anon_k7Tq2", "roe_2"]
    assert [one.main.read_text() for one in found.values()] == [ANSWERS, USES, ANSWERS]
    assert (found["anon_k7Tq2"].folder / "helper.py").exists() and "part-2.py" in found["roe_2"].notes[0]


def test_what_lies_beside_a_hand_in(find):
    found = find(
        {"a/main.py": ANSWERS, "a/lesson.ipynb": notebook(USES), "a/start.zip": zipped({"raft.py": USES})}
        | {"b/skeleton.py": USES, "b/raft.ipynb": notebook(ANSWERS)}
        | {"c.ipynb": notebook(USES), "helper.py": "import more.parts", "more/parts.py": ""}
    )
    assert found["a"].notes == ("main.py is marked, not lesson.ipynb, start.zip",)
    assert marked(found["b"]) == "raft.py" and (found["c"].folder / "more/parts.py").exists()


@pytest.mark.parametrize(
    ("files", "main"),
    [
        ({"raft.ipynb": notebook(ANSWERS), "old/raft.py": USES}, "raft.py"),
        ({"raft (2).ipynb": notebook(ANSWERS), "skeleton.py": USES}, "raft (2).py"),
        ({"raft.ipynb": notebook("%%writefile p.py\n" + ANSWERS, "class Plot: pass")}, "p.py"),
        ({"raft.ipynb": notebook("class Plot: pass"), "p.py": ANSWERS}, "p.py"),
        ({"raft.ipynb": notebook("print()"), "w.zip": zipped({"w/p.py": ANSWERS})}, "w/p.py"),
        ({"last.ipynb": notebook("import p\nclass Last(p.P): pass"), "p.py": ANSWERS}, "last.py"),
        ({"p.ipynb": notebook(ANSWERS), "plot.py": "input()"}, "p.py"),
    ],
)
def test_a_notebook_is_chosen_like_any_file(tmp_path, files, main):
    zipfile.ZipFile(io.BytesIO(zipped(files))).extractall(tmp_path / "in")
    (found,) = Uploads(tmp_path / "out", "raft.py", programs=False).find([str(tmp_path / "in")], "student")
    assert marked(found) == main


@pytest.mark.slow
def test_a_notebook_runs_another_and_defines_its_class_again(tmp_path):
    own = notebook("%run parts.ipynb  # STEP", NODE + "    pass", "tried = P", ANSWERS + "    step = STEP")
    files = {"in/p.ipynb": own, "in/parts.ipynb": notebook("STEP = 1"), "exam.py": SMALL}
    alone, _, exam = write(tmp_path, files)
    assert [grade.ok for grade in q.mark([alone, alone.parent], exam, seeds=1)] == [True, True]


LOOP = "import sys\ndef serve(): sys.stdin.read()\n"
SERVES = "from lib import loop\nif __name__ == '__main__': loop.serve()  # quorate grade e.py\n"
RUNS_PROGRAMS = pytest.mark.skipif(sys.platform != "linux", reason="programs need Linux")


@pytest.mark.parametrize(
    ("files", "main", "named"),
    [
        ({"p.ipynb": notebook(USES), "helper.py": ""}, "p.py", ""),
        ({"p.py": ANSWERS, "p.ipynb": notebook(USES)}, "p.py", "p.ipynb"),
        ({"w/src/p.py": ANSWERS, "start.zip": zipped({"p.py": USES})}, "w/src/p.py", "start.zip"),
        ({"p.py": USES, "helper.zip": zipped({"__init__.py": ""})}, "p.py", ""),
        ({"p.py": ANSWERS, "test_p.py": "import p\nclass Fake(p.P): pass"}, "p.py", "test_p.py"),
        ({"a/p.py": ANSWERS, "b/p.py": ANSWERS}, "a/p.py", "b/p.py"),
        ({"p.py": ANSWERS, "try.py": "import os, quorate\ninput()"}, "p.py", ""),
        ({"e.py": SERVES, "lib/loop.py": LOOP, "test_e.py": "import e"}, "e.py", "test_e.py"),
        ({"e/main.py": "import lib", "e/lib.py": LOOP + "if __name__ == '__main__': 0"}, "e/main.py", ""),
        ({"e.py": "while True: input()", "notes.py": ""}, "e.py", ""),
        pytest.param({"p.py": ANSWERS, "try.sh": "#!/bin/sh"}, "p.py", "", marks=RUNS_PROGRAMS),
        pytest.param({"e": "#!/bin/sh", "notes.py": ""}, "e", "", marks=RUNS_PROGRAMS),
    ],
    ids=lambda value: " ".join(value) if isinstance(value, dict) else "",
)
def test_a_folder_and_its_zip_give_one_file_and_name_the_rest(tmp_path, files, main, named):
    (tmp_path / "in.zip").write_bytes(zipped(files))
    with zipfile.ZipFile(tmp_path / "in.zip") as archive:
        archive.extractall(tmp_path / "in")
    for found in Uploads(tmp_path / "out").find([str(tmp_path / "in"), str(tmp_path / "in.zip")]):
        assert marked(found).removeprefix("in/") == main and is_program(found.main) == (main[0] == "e")
        assert named in " ".join(found.notes) if named else not found.notes


def test_a_bad_zip_costs_only_its_student(find, tmp_path, monkeypatch):
    monkeypatch.setattr(uploads, "STUDENT_ROOM", (1, 5))
    good = deep = zipped({"raft.py": ANSWERS})
    for _ in range(3):
        deep = zipped({"more.zip": deep})
    link = zipfile.ZipInfo("raft.py")
    link.external_attr = stat.S_IFLNK << 16
    half = zipped({"data": bytes(600_000)})
    outside = ("../../left.py", "a\\..\\..\\left.py", str(tmp_path / "left.py"))
    bad = [
        *((zipped({name: ANSWERS}), "would leave its directory") for name in outside),
        (zipped({"a.zip": half, "b.zip": half}), "limit of 1 MiB"),
        (zipped({f"{i}.py": "" for i in range(6)}), "5 files"),
        (zipped({"a/" * 33 + "raft.py": ""}), "more than 32 deep"),
        (deep, "more than 3 deep"),
        (zipped({link: "../other.py"}), "no files"),
        (zipped({"raft.py": ANSWERS}, zipfile.ZIP_BZIP2), "Deflate"),
        (good[:50], "cannot be unpacked"),
        (good[:45] + bytes(9) + good[54:], "cannot be unpacked"),
    ]
    found = find({f"{i}.zip": data for i, (data, _) in enumerate(bad)} | {"good.zip": good})
    for i, (_, why) in enumerate(bad):
        assert found[str(i)].main is None and why in found[str(i)].notes[0]
    assert found["good"].main and not list(tmp_path.rglob("left.py"))


@pytest.fixture
def run_notebook(find, monkeypatch):
    """Gives the variables of a notebook with these cells."""
    monkeypatch.setattr(cells, "SKIPPED", {})
    monkeypatch.setattr(os, "environ", dict(os.environ))

    def run(*code):
        file = find({"a.ipynb": notebook(*code), "b.py": ANSWERS})["a"].main
        with apart(str(file.parent)):
            sys.path.insert(0, str(file.parent))
            return vars(load_file(str(file), "a"))

    return run


@pytest.mark.parametrize(
    "cell",
    [
        "T = {0: 1}\nq.Node?",
        "??q.Node\nfiles = !ls\npip install quorate\nT = {0: 1}",
        "%matplotlib inline\nn = 2\nT = {0: (3\n    %n)}",
        "T = {}\ndef fill(): T[0] = 1\ndef setup(): fill()\nsetup()",
        "def setup():\n    global T\n    T = {0: 1}\nsetup()",
        "T = {0: 1}\ndef trial():\n    T = {}\n    T[0] = 1 / 0\ntrial()",
        "\n  if True:\n    T = {0: 1}",
        "é = 1; T = {0: len(f\"{'\u00a0'}\")}  # a comment",
        "@staticmethod\ndef text():\n\treturn '''\n'''\nT = {0: len(text())}",
        ">>> T = {0:\n...   1}",
        "!pip install a \\\n   b\n%time T = {0: 1}",
        "pip install a \\\n   b\nimport no_such_plots, math\nT = {0: math.ceil(0.5)}\nawait T",
        "%%capture\n%%time\nT = {0: 1}|%%script false\nT = {}|%%writefile old.txt\nT = {}",
        "%%writefile parts/t.py\nT = {}|%%writefile 'parts/t.py' --append\nT[0] = 1|%run parts/t.py",
        "%%writefile ../../t.py\nT = {0: 1}|from t import *\nfrom no_such_checks import *",
        "if 'colab' not in str(get_ipython()):\n    display(globals().update(T={0: 1}))",
        "T = {0: 1}\nfor T in ({0: 2}, {0: 3}):\n    q.Cluster()",
    ],
)
def test_a_notebook_is_read_as_by_ipython(run_notebook, cell):
    kind = "if True:\n    class P(q.Node):\n        def value(self): return T[0]"
    assert run_notebook("import quorate as q", *cell.split("|"), kind)["P"].value(None) == 1


def test_trials_are_skipped_and_named(run_notebook):
    kind = run_notebook(
        ANSWERS + "    STEP = 2",
        "%%time\nfor P.STEP in (5, 6):\n    c = q.Cluster(P)\nc.run(1)\nc.check()",
        "q.campaign(P, 1)\nq.explore(P)\nimport os\nos.system('exit')\n!ls",
        "def add(kind, name): setattr(kind, name, 7)\nadd(P, 'more')",
    )["P"]
    assert (kind.STEP, kind.more) == (2, 7)
    assert cells.notes() == [
        "skipped in a.ipynb: cell 3 line 2 (it starts a cluster), "
        "cell 3 line 4, 5 (NameError: name 'c' is not defined), cell 4 line 1 (it starts a campaign), "
        "cell 4 line 2 (it starts a search), cell 4 line 4 (it starts a process), "
        "cell 4 line 5 (a command of IPython)"
    ]


def test_a_notebook_in_windows_1252(find):
    saved = notebook("# Müller\n" + ANSWERS).replace("\\u00fc", "ü").encode("cp1252")
    found = find({"b.ipynb": saved, "c.ipynb": notebook(ANSWERS)})
    assert marked(found["b"]) == "b.py" and found["b"].notes == found["c"].notes


def test_a_notebook_without_a_class(find):
    written = notebook("%%writefile raft.py\n" + ANSWERS, "from raft import P")
    found = find({"b.ipynb": written, "c.ipynb": notebook("class P("), "d.ipynb": "[]"})
    assert marked(found["b"]) == "raft.py"
    assert "cell 2" in found["c"].notes[0] and "not a notebook" in found["d"].notes[0]


@pytest.mark.slow
def test_a_zip_is_marked_once_and_a_notebook_replays(tmp_path):
    wrong = notebook(NODE + PROPOSE + "1 / 0", "import time", SLOW)
    (tmp_path / "all.zip").write_bytes(
        zipped({"a_1_7_p.py": USES, "a_1_8_helper.py": "", "b_2_9_p.ipynb": wrong})
    )
    exam, _ = write(
        tmp_path,
        {"exam.py": SMALL + "seeds, run_timeout, forbidden = 1, 1, ['time']", "pages/p.ipynb": wrong},
    )
    for unchanged in (0, 2):
        marks = q.mark(tmp_path / "all.zip", exam, marks=tmp_path / "own/m.csv", feedback=tmp_path / "pages")
        assert marks["a_1"].ok and not marks["b_2"].ok and marks.unchanged == unchanged
        assert "cell 3 line 1 (the exam does not allow the import of time)" in marks["b_2"].hints[0]
    (tmp_path / "own").rename(tmp_path / "elsewhere")
    replay = [sys.executable, "-m", "quorate", "replay", tmp_path / "pages/b_2.run.json"]
    done = subprocess.run(replay, capture_output=True, text=True, check=False)
    assert "ZeroDivisionError" in done.stdout and "has changed" not in done.stderr, done.stderr


@pytest.mark.skipif(
    sysconfig.get_platform() != "linux-x86_64", reason="Gradescope runs no other installation"
)
@pytest.mark.filterwarnings("ignore:this copy of Quorate has no Lua")
def test_the_autograder_always_writes_results(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    exam = "import quorate as q\nfrom checks import *\n@q.scenario\ndef trap(c): c.propose('boom', node=1)\n"
    exam += "open('data.txt').close()"
    write(tmp_path, {"own/exam.py": exam, "own/checks.py": SMALL + "def public(run): pass"})
    write(tmp_path, {"own/data.txt": ""})
    monkeypatch.chdir("own")
    assert main(["grade", "--autograder=../a.zip", "--checks=exam.py", "--secret=it's", "--seeds=1"]) == 0
    monkeypatch.chdir(tmp_path)
    with zipfile.ZipFile("a.zip") as archive:
        archive.extractall("source")
    Path("own").rename("elsewhere")
    assert f'"python={sysconfig.get_python_version()}"' in Path("source/setup.sh").read_text()

    def results():
        subprocess.run(["bash", "source/run_autograder"], check=True)
        return json.loads(Path("results/results.json").read_text())

    assert "did not finish" in results()["output"]
    Path("venv").symlink_to(sys.prefix)  # in place of setup.sh
    empty = results()
    assert empty["score"] == 0 and "no files" in empty["output"]
    code = NODE + PROPOSE + "assert value != 'boom', value; self.reply(ticket)"
    write(tmp_path / "submission", {"mine.py": code, "try.py": ""})
    found = results()
    shown = [test for test in found["tests"] if test["visibility"] == "visible"]
    assert found["score"] == 3 and [test["name"] for test in found["tests"] if test not in shown] == ["trap"]
    assert "hidden scenario" in found["output"] and "boom" not in json.dumps([found["output"], shown])
