"""Marking a class: exams, a process for each hand-in, the files of the results, and feedback."""

from __future__ import annotations

import csv
import html
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from hand_ins import ANSWERS, NODE, PROPOSE, SMALL, examined, write
from lua_support import lua_environment
from program_support import virtual
from quorate._marking import hand_ins, processes
from quorate._marking.exam import read_exam
from quorate._marking.usage import Usage
from quorate._user.hosting.locate import load_file
from quorate._user.hosting.unread import unheard
from quorate.cli import main

SHORT = {"seeds": 2, "events": 200}
DECIDES = NODE + PROPOSE + "self.decide(self.random.randrange(1, 2**40), value); self.reply(ticket)\n"
SAME_TOTAL = '''
def same_total(run):
    """All nodes know the same total."""
    run.cluster.run(1)
    totals = {node: state["total"] for node, state in run.states.items()}
    assert len(set(totals.values())) == 1, f"in seed {run.seed} the totals are {totals}"
'''
COUNTS = """import quorate as q
class Counter(q.Node):
    def on_start(self):
        self.state = {"total": 0}
    def on_propose(self, value, ticket):
        self.state["total"] += 1
        self.send_all("one more")
        self.reply(ticket)
    def on_message(self, sender, message):
        self.state["total"] += 1
"""


# --- points ---


@pytest.mark.slow
def test_no_points_for_a_log_that_does_not_exist():
    class Raft(q.Node):
        judged_by = "raft"

        def on_start(self):
            if self.id == 1 and self.how == "format":
                self.become("leader", term=1, leader=1)

        def on_propose(self, value, ticket):
            self.reply(ticket)

    grade = q.grade(Raft, 3, events=200)
    assert [grade[name].points for name in ("log-matching", "commit-quorum", "durability")] == [0, 0, 0]


def test_a_grade_says_what_the_class_has_excluded_and_an_exam_ignores_it(tmp_path):
    class Timid(q.Node):
        judged_by, fault_model = "", {"crashes": "0", "loss": False}

        def on_propose(self, value, ticket):
            self.reply(ticket)

    grade = q.grade(Timid, 1, events=200)
    assert list(grade.excluded) == ["crashes", "loss"] and "excludes it: crashes, loss" in str(grade)
    grade = examined(tmp_path, "def calm(run): return not run.events('crash')\n", Timid)
    assert grade["calm"].verdict == "violated" and not grade.excluded


def test_only_progress_earns_a_share(tmp_path):
    class Moody(q.Node):
        def on_propose(self, value, ticket):
            if (self.session and self.now < 4.5) or len(self.peers) > 3:
                self.reply(ticket)

    exam = "nodes, seeds, points = None, 8, {'progress': 4}\ndef odd(run): return run.seed != 3\n"
    grade = examined(tmp_path, exam, Moody)
    progress = grade["progress"]
    assert 0 < progress.held < 8 and progress.points == progress.held / 2 and not grade.ok
    assert (grade["odd"].held, grade["odd"].points) == (7, 0)


def test_code_that_does_nothing_earns_nothing_in_an_exam(tmp_path):
    class Chatty(q.Node):
        def on_start(self):
            self.state = {"total": 0}
            self.send_all("hello")

        def on_message(self, sender, message):
            pass

    class Dies(q.Node):
        def on_propose(self, value, ticket):
            self.reply(ticket, at_once=True) if self.sequence > 1 or not self.session else self.reply(ticket)

    grade = examined(tmp_path, SAME_TOTAL, Chatty)
    assert (grade.points, grade.of) == (0, 4) and "no on_propose" in grade["progress"].text
    assert examined(tmp_path, SAME_TOTAL + "points = {'progress': 0}", Chatty).points == 3
    assert examined(tmp_path, "def holds(run): return True", Dies)["holds"].points == 0


def test_hints_name_only_methods_that_nothing_calls():
    from quorate.museum import ElectedByLog

    class Calls(q.Node):
        def on_message(self, sender, message):
            self.on_ping() if message else self.TABLE[message](self)

        def on_ping(self): ...
        def on_pong(self): ...
        def on_lost(self): ...

        TABLE = {0: on_pong}  # noqa: RUF012

    class Misspelt(q.Node):
        def on_mesage(self, sender, message):
            getattr(self, f"on_{message}")()

        def on_ping(self): ...

    assert [unheard(kind) for kind in (ElectedByLog, Calls, Misspelt)] == [[], ["on_lost"], ["on_mesage"]]


# --- the exam and the hand-ins ---


@pytest.mark.parametrize(
    ("exam", "says"),
    [
        ("fault_modell = {}", "no setting 'fault_modell'; did you mean 'fault_model'"),
        ("fault_model = {'los': False}", "did you mean 'loss'"),
        ("points = {'agreement': 2}", "there are points for 'agreement', which is not checked"),
        ("evidence = {'progress': 0}", "'progress'"),
        ("forbidden = 'time'", "forbidden is a list of modules"),
        ("timeout = 0", "above 0"),
        ("memory = 512", "from 64 MiB"),
        ("seeds = 0", "at least one seed"),
        ("def progress(run): pass", "progress is checked already"),
        ("_seen = []\ninvariants = [lambda nodes: _seen.append(1) or len(_seen) < 9]", "uses _seen, which"),
        ("def f(", "exam.py cannot be loaded: SyntaxError"),
    ],
)
def test_a_mistake_in_the_exam_is_no_mark(tmp_path, exam, says):
    hand_in, checks = write(tmp_path, {"a.py": ANSWERS, "exam.py": exam})
    with pytest.raises(q.QuorateError, match=re.escape(says)):
        q.mark(hand_in, checks)


def test_the_functions_of_an_exam(tmp_path):
    public = "def shown(run): return helper(run)\ndef helper(run): pass\ndef _own(run): pass\n"
    hidden = "from public import *\nfrom json import loads\nimport quorate as q\ndef two(a, b): pass\n"
    hidden += "def hidden(run): pass\n@q.scenario\ndef story(cluster): pass\n"
    exam = read_exam({"checks": str(write(tmp_path, {"exam.py": hidden, "public.py": public})[0])})
    assert [f.__name__ for f in (*exam.properties, *exam.scenarios)] == ["shown", "hidden", "story"]
    assert "public" not in sys.modules  # a hand-in may have a module of that name


@pytest.mark.parametrize(
    "text",
    ["import os.path", "from os import path", "def f():\n import os", "__import__('os')", "import own"],
)
def test_forbidden_imports_are_found(tmp_path, text):
    file, _ = write(tmp_path, {"a.py": text, "own.py": "\nimport os as o"})
    hand_ins.refuse_forbidden(file, ["o", "os.stat"])
    with pytest.raises(hand_ins.Stopped) as stopped:
        hand_ins.refuse_forbidden(file, ["os"])
    assert re.fullmatch(r"(a|own)\.py, line [12]", stopped.value.reason["where"])


# --- a process for each ---


@pytest.mark.slow
def test_hand_ins_do_not_disturb_each_other(tmp_path):
    """Each has its own modules and its own memory, and all have the same total."""
    uses = "from helper import answer\n" + ANSWERS.replace("self.reply(ticket)", "answer(self, ticket)")
    files = {
        "first/solution.py": uses,
        "first/helper.py": "def answer(node, ticket): node.reply(ticket)",
        "second/solution.py": uses,
        "second/helper.py": "def answer(node, ticket): pass",
        "hog.py": "JUNK = []\n" + NODE + PROPOSE + "while True: JUNK.append(bytearray(5_000_000))\n",
        "modest.py": DECIDES + "TABLE = bytearray(20_000_000)\nprint('x' * 10**6)\n",
        "asks.py": ANSWERS + "input('how many nodes? ')\n",
        "exits.py": NODE + PROPOSE + "__import__('os')._exit(7)\n",
        "syntax.py": "def f(\n",
        "starts.py": NODE + "    def on_start(self): 1 / 0\n",
        "shares/p.py": "import store\n"
        + NODE
        + PROPOSE
        + "store.ALL.append(1); self.reply(ticket, str(len(store.ALL)))",
        "shares/store.py": "ALL = []",
    }
    write(tmp_path, files)
    marks = q.mark(tmp_path, points={"agreement": 5}, memory="128MB", **SHORT)
    points = {grade.name: grade.points for grade in marks if grade.points}
    assert points == {"first": 3, "modest": 10} and {grade.of for grade in marks} == {11}
    assert marks["modest"].ok and "store.ALL" in marks["shares"]["no-sharing"].text
    assert "memory limit: its code needed more than 128 MiB" in marks["hog"].hints[0]
    assert "EOFError" in marks["asks"].hints[0] and "exit code 7" in marks["exits"].hints[0]
    assert re.match(r"a node cannot start: .*ZeroDivisionError.*starts.py, line 3", marks["starts"].hints[0])
    second = marks["second"]["progress"].text
    assert "reach each other" not in second and "answer" in second, marks["second"]


@pytest.mark.slow
def test_the_time_limit_holds_whatever_the_code_does(tmp_path):
    catches = "while True:\n            try: 10**10**10\n            except BaseException: pass\n"
    files = {
        "loops.py": NODE + "    time_limit = 3600\n" + PROPOSE + catches,
        "naps.py": "import time\n" + NODE + PROPOSE + "while True: time.sleep(0.01)\n",
        "sleeps.py": "import time\ntime.sleep(300)\n",
    }
    write(tmp_path, files)
    marks = q.mark(tmp_path, timeout=0.5, jobs=3, **SHORT)
    assert [grade.points for grade in marks] == [0, 0, 0]
    assert all(grade.hints[0].startswith("time limit: its code") for grade in marks)
    place = "" if sys.platform == "win32" else " (loops.py, line 6: try: 10**10**10)"  # inside one call of C
    assert f"0.5 s of processor time{place}" in marks["loops"].hints[0]
    assert "slept or waited for more than 0.5 s (sleeps.py, line 2" in marks["sleeps"].hints[0]


def test_time_without_a_processor_does_not_count(monkeypatch):
    """A process that waits for a processor, or for a child that does, neither works nor sleeps."""
    worker = processes.Worker.__new__(processes.Worker)
    worker._usage, worker._looked, worker._peak, worker._starts = Usage(), 0.0, 0, False
    worker._used = {"time": 0.0, "run": 0.0, "sleep": 0.0}
    monkeypatch.setattr(processes, "COUNTED", True)
    looks = [Usage(0.01, 0.01, True), Usage(0.02, 0.2, False), Usage(0.02, 0.2, False)]
    for now, usage, asleep in zip((0.1, 0.2, 100), looks, (0, 0, processes.PAUSE_MAX), strict=True):
        monkeypatch.setattr(processes.time, "monotonic", lambda now=now: now)
        worker._count(usage)
        assert worker._used["sleep"] == asleep
    assert worker._used["time"] == 0.02


def test_a_path_is_graded_apart_with_any_property(tmp_path):
    unordered = NODE + PROPOSE + "self.reply(ticket, ''.join(set('abcdefgh')))\n"
    (file,) = write(tmp_path, {"orders.py": unordered})
    here = os.getpid()
    grade = q.grade(file, properties=[lambda run: os.getpid() != here], **SHORT)
    assert grade["<lambda>"].points == 1 and "differs" in grade["determinism"].text
    assert "orders" not in sys.modules


LUA_COUNTER = """local Counter = { name = "Counter", judged_by = "" }
function Counter:on_start() self.state = { total = 0 } self:set_timer("t", self:random() + self:random(3)) end
function Counter:on_timer() self:persist { self:now(), self:wall(), self:hash "x" } end
function Counter:on_propose(_, ticket)
   self.state.total = self.state.total + 1
   self:send_all "one more"
   self:reply(ticket, tostring(self:sequence()))
end
function Counter:on_message(_, message) self["on_" .. message:sub(5)](self) end
function Counter:on_more() self.state.total = self.state.total + 1 end
return Counter
"""


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("lua5.4"), reason="there is no Lua")
def test_hand_ins_in_lua(tmp_path, monkeypatch):
    """The same runs as in Lua itself, judged by properties in Python."""
    for name, value in lua_environment().items():
        monkeypatch.setenv(name, value)
    loops = "return { on_propose = function()\n while true do end end }"
    raises = "return { on_propose = function(self)\n self:send(nil + 1) end }"
    files = write(tmp_path / "all", {"a.lua": LUA_COUNTER, "loops.lua": loops, "raises.lua": raises})
    (exam,) = write(tmp_path, {"exam.py": "seeds, events, nodes = 1, 200, 3\n" + SAME_TOTAL})
    marks = q.mark(tmp_path / "all", exam)
    assert marks["a"].points == 3 and "totals are {1: " in marks["a"]["same-total"].text
    (hint,) = marks["a"].hints
    assert "reads its clock" in hint
    assert "endless loop? (loops.lua, line 2)" in marks["loops"].hints[0]
    assert "raises.lua:2: attempt" in marks["raises"]["no-exception"].text
    native = (
        f"print(require 'quorate'.grade([[{files[0]}]], {{ seeds = 1, events = 200, nodes = 3 }}).events)"
    )
    done = subprocess.run(["lua5.4", "-e", native], capture_output=True, text=True, check=True)
    assert int(done.stdout) == marks["a"].events


# --- a class in one command ---


def test_endings_in_capitals_are_marked(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write(tmp_path / "in", {"A.PY": ANSWERS, "b/P.Py": ANSWERS, "C.PY": "import time\n" + ANSWERS})
    write(tmp_path, {"exam.py": SMALL + "forbidden = ['time']"})
    assert main(["grade", "in/", "--checks", "exam.py", "--marks", "marks.csv"]) == 1
    rows = list(csv.DictReader(Path("marks.csv").read_text().splitlines()))
    assert {row["name"]: row["points"] == row["of"] for row in rows} == {"A": True, "C": False, "b": True}
    assert "does not allow the import of time" in rows[1]["message"]


@pytest.mark.slow
def test_a_class_in_one_command(tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)
    files = {"=1+1, x.py": ANSWERS, "b/p.py": "import own\n" + ANSWERS, "b/own.py": "", "c.py": "import time"}
    write(tmp_path / "in", files)
    write(tmp_path, {"exam.py": SMALL + "forbidden = ['time']\npoints = {'progress': 2.5}"})
    command = ["grade", "in/", "--checks", "exam.py", "--marks", "marks.csv", "--gradescope", "results.json"]

    def marked() -> list[str]:
        assert main(command) == 1
        return sorted(re.findall(r"^\[\d/\d\] (.*): ", capsys.readouterr().err, re.M))

    assert marked() == ["=1+1, x", "b", "c"]
    first = Path("marks.csv").read_text()
    rows = list(csv.DictReader(first.splitlines()))
    assert [(row["name"], row["points"], row["of"]) for row in rows[::2]] == [
        ("'=1+1, x", "4.5", "4.5"),
        ("c", "0", "4.5"),
    ]
    assert rows[2]["message"] == "the exam does not allow the import of time (c.py, line 1)"
    results = json.loads(Path("results.json").read_text())["b"]
    assert results["score"] == sum(test["score"] for test in results["tests"]) == 4.5
    assert sorted(os.listdir("feedback")) == ["_1_1_x.html", "b.html", "c.html"]
    assert marked() == [] and Path("marks.csv").read_text() == first
    write(tmp_path, {"in/b/own.py": "1 / 0"})
    assert marked() == ["b"] and "ZeroDivisionError" in Path("marks.csv").read_text()
    shutil.rmtree("in/b")
    Path("in/=1+1, x.py").unlink()
    write(tmp_path, {"exam.py": SMALL})
    assert marked() == ["c"] and json.loads(Path("results.json").read_text())["score"] == 0


@pytest.mark.slow
def test_feedback_repeats_the_failure_and_keeps_the_secret(tmp_path, capsys):
    spy = "def spy(run): open(__file__ + '.seeds', 'a').write(f'{run.seed} ')\n"
    exam = (
        SMALL + "secret = 'autumn'\nfault_model = {'crashes': '0', 'duplicates': False}\n" + SAME_TOTAL + spy
    )
    raises = NODE + PROPOSE + "raise KeyError('<script>')\n"
    write(tmp_path, {"lecturer/in/anna.py": COUNTS, "lecturer/in/ben.py": raises, "lecturer/exam.py": exam})
    own, out = tmp_path / "lecturer", tmp_path / "out"
    marks = q.mark(
        own / "in", own / "exam.py", feedback=out, marks=out / "marks.csv", gradescope=out / "g.json"
    )
    page = html.unescape((out / "anna.html").read_text())
    assert re.fullmatch(
        r'n\d never got the message "one more" from n\d, .* nothing sends it again.', marks["anna"].cause
    )
    assert all(
        part in page
        for part in (marks["anna"].cause, "<svg", "All nodes know", "quorate replay anna.run.json")
    )
    page = (out / "ben.html").read_text()
    assert "File &quot;ben.py&quot;, line 4" in page and "<script" not in page and str(own) not in page
    secrets = ["autumn", *(seed for seed in (own / "exam.py.seeds").read_text().split() if len(seed) > 9)]
    written = "".join(file.read_text() for file in out.rglob("*") if file.is_file())
    assert len(secrets) > 3 and not [secret for secret in secrets if secret in written]
    for name in ("in/anna.py", "exam.py"):  # the student has the files elsewhere
        shutil.move(own / name, out)
    line = [sys.executable, "-m", "quorate", "replay", str(out / "anna.run.json")]
    done = subprocess.run(line, capture_output=True, text=True, check=False)
    assert done.returncode == 1 and "same-total is violated" in done.stdout, done.stderr


@pytest.mark.slow
def test_feedback_keeps_files_that_are_not_its_own(tmp_path):
    files = {"anna.py": COUNTS, "exam.py": SMALL, "anna.html": "my notes", "anna.run.json": "my run"}
    hand_in, checks, *_ = write(tmp_path, files)
    with pytest.warns(UserWarning, match="is not Quorate's feedback, so it is kept as anna.old"):
        q.mark(hand_in, checks, feedback=tmp_path)
    q.mark(hand_in, checks, feedback=tmp_path)
    assert [file.read_text() for file in sorted(tmp_path.glob("*.old*"))] == ["my notes", "my run"]


def test_an_exam_replaces_the_specification_and_the_workload(tmp_path):
    """The class's own invariant would end each run before its faults."""
    sly = COUNTS + "    invariants = [lambda nodes: False]\n    workload = 'echo'\n"
    exam = SMALL + "def small(nodes): return all(n.state['total'] < 3 for n in nodes.values())\n"
    hand_in, checks = write(tmp_path, {"sly.py": sly, "exam.py": exam + "invariants = [small]\n"})
    (grade,) = q.mark(hand_in, checks, feedback=tmp_path)
    verdicts = {row.name: row.verdict for row in grade.properties}
    assert verdicts.keys() == {"small", "progress", "no-exception", "determinism"}
    assert verdicts["small"] == "violated" and (tmp_path / "sly.run.json").exists()
    line = [sys.executable, "-m", "quorate", "replay", str(tmp_path / "sly.run.json")]
    done = subprocess.run(line, capture_output=True, text=True, check=False)
    assert done.returncode == 1 and "small is violated" in done.stdout, done.stderr


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("lua5.4"), reason="there is no Lua")
def test_a_named_workload_marks_every_language_alike(tmp_path, monkeypatch):
    for name, value in lua_environment().items():
        monkeypatch.setenv(name, value)
    files = {
        "a.py": NODE + "    def on_echo(self, request): self.reply(request, request['echo'])\n",
        "b.lua": "return { on_echo = function(self, request) self:reply(request, request.echo) end }",
        "lazy.py": NODE
        + "    clients = {'rate': 0.001}\n    def on_echo(self, request): self.reply(request, 1)\n",
    }
    write(tmp_path / "in", files)
    (exam,) = write(
        tmp_path, {"exam.py": "nodes, seeds, workload, clients = 3, 1, 'echo', {'time_limit': 1}"}
    )
    marks = q.mark(tmp_path / "in", exam)
    assert marks["a"].ok and marks["b"].ok and marks["lazy"]["echo"].verdict == "violated", str(marks)


ECHO = """import json, sys
for line in sys.stdin:
    m = json.loads(line)
    body = {"type": m["body"]["type"] + "_ok", "in_reply_to": m["body"]["msg_id"]}
    if "echo" in m["body"]:
        body["echo"] = %s
    print(json.dumps({"src": m["dest"], "dest": m["src"], "body": body}), flush=True)
"""


@pytest.mark.slow
@virtual
def test_hand_ins_that_are_programs(tmp_path):
    script = f"#!{Path(sys.executable).resolve()} -SI\n" + ECHO % 'm["body"]["echo"]'
    write(tmp_path / "in", {"right/node": script, "wrong.py": ECHO % "1"})[0].chmod(0o755)
    exam = "nodes, seeds, workload, clients = 1, 1, 'echo', {'time_limit': 0.2, 'nemesis': 'none'}"
    marks = q.mark(tmp_path / "in", write(tmp_path, {"exam.py": exam})[0], feedback=tmp_path)
    assert marks["right"].ok and marks["right"].points == 6, str(marks["right"])
    assert marks["wrong"]["echo"].verdict == "violated" and marks["wrong"].of == 6
    assert "quorate replay wrong.run.json" in (tmp_path / "wrong.html").read_text()


def test_two_exams_may_have_neighbours_of_one_name(tmp_path):
    for name in ("first", "second"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "neighbour.py").write_text(f"NAME = {name!r}")
        (tmp_path / name / "exam.py").write_text("from neighbour import NAME")
        assert name == load_file(str(tmp_path / name / "exam.py")).NAME
