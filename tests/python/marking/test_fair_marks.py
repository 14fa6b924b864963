"""Marks that nobody has earned, and marks that a student loses through no fault of their own."""

from __future__ import annotations

import csv
import os
import shutil
import sys
from pathlib import Path

import pytest
import quorate as q
from hand_ins import ANSWERS, NODE, PROPOSE, SMALL, examined, write
from lua_support import lua_environment
from quorate._marking.exam import read_exam
from quorate._marking.marks import Marking
from quorate._user.hosting.locate import load_file

ONE = SMALL + "seeds = 1\n"
SPREAD = "seeds, workload = 2, {'clients': 4, 'think': '300ms'}\n"
SHARES = """import functools, itertools, quorate as q
%s
class P(q.Node):
    judged_by = ""
    def on_propose(self, value, ticket):
        self.%s = {"total": %s}
        self.reply(ticket)
"""
ADDS = "\n    s.append(1)\n    return len(s)"
COUNTERS = {
    "global": ("n = 0\ndef add():\n    global n\n    n += 1\n    return n", "the variable n"),
    "default": ("def add(s=[]):" + ADDS, "a default of add(), which"),
    "keyword": ("def add(*, s=[]):" + ADDS, "a default of add(), which"),
    "cache": (
        "@functools.cache\ndef get(): return []\ndef add():\n    s = get()" + ADDS,
        "the cache of get()",
    ),
    "attribute": ("def add():\n    s = add.s" + ADDS + "\nadd.s = []", "the variable add.s"),
    "method": ("add = itertools.count().__next__", "the variable add"),
    "object": (
        "class A:\n  s = []\n  def __call__(self):\n    s = self.s" + ADDS + "\nadd = A()",
        "the variable A.s",
    ),
    "import": ("def add():\n    from common_list import s" + ADDS, "the variable common_list.s"),
}


@pytest.fixture
def loaded(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)
    yield (
        lambda text: (
            load_file(str(write(tmp_path, {"shares.py": text, "common_list.py": "s = []"})[0]), "shares").P
        )
    )
    for name in ("shares", "common_list"):
        sys.modules.pop(name, None)


@pytest.mark.slow(but=["global", "import"])
@pytest.mark.parametrize("way", COUNTERS)
def test_sharing_that_only_the_states_show(tmp_path, loaded, way):
    code, words = COUNTERS[way]
    grade = examined(tmp_path, SPREAD, loaded(SHARES % (code, "state", "add()")))
    assert grade.points == 0 and grade["no-sharing"].text.startswith(f"nodes share {words}")


@pytest.mark.slow
def test_sharing_that_only_a_verdict_shows(tmp_path, loaded):
    kind = loaded(SHARES % (COUNTERS["global"][0], "own", "add()"))
    exam = (
        SPREAD
        + """
def counted(run):
    totals = [getattr(run.cluster.node(n), "own", {"total": 0})["total"] for n in run.states]
    return max(totals) == len(run.events("propose"))
"""
    )
    assert examined(tmp_path, exam, kind)["no-sharing"].verdict == "violated"
    assert examined(tmp_path, SPREAD, kind).ok


UNDOES = """import quorate as q
class S: owner = None
G = {"owner": None}
class P(q.Node):
    judged_by, owner = "", None
    def on_start(self): alias = G; PLACE = None
    def on_propose(self, value, ticket):
        alias = G
        seen, PLACE = SEEN, self.id
        self.set_timer("free", 0.5)
        self.reply(ticket, str(seen))
    def on_timer(self, name): alias = G; PLACE = None
"""


@pytest.mark.slow
@pytest.mark.parametrize("reads", [True, False])
@pytest.mark.parametrize("place", ["P.owner", "type(self).owner", "S.owner", "alias['owner']"])
def test_sharing_that_is_undone_when_the_run_ends(loaded, place, reads):
    kind = loaded(UNDOES.replace("SEEN", "PLACE" if reads else "0").replace("PLACE", place))
    kind.fault_model = {"crashes": "0"}
    grade = q.grade(kind, seeds=1, nodes=3, events=100)
    assert ("nodes share the variable" in str(grade)) == reads and "invariants" not in vars(kind)


def test_the_cache_of_a_pure_function_costs_nothing(tmp_path, loaded):
    code = "@functools.cache\ndef square(n): return n * n"
    assert examined(tmp_path, SPREAD, loaded(SHARES % (code, "state", "square(self.id)"))).ok


@pytest.mark.parametrize("chatty", [False, True])
def test_decisions_of_one_node_are_no_evidence_in_an_exam(tmp_path, chatty):
    class Dictator(q.Node):
        def on_propose(self, value, ticket):
            self.decide(self.random.randrange(1, 2**40), value)
            if chatty:
                self.send_all("hello")
            self.reply(ticket)

        def on_message(self, sender, message): ...

    grade = examined(tmp_path, "judged_by = 'consensus'\ndef holds(run): return True", Dictator)
    assert [grade[name].points for name in ("agreement", "progress", "holds", "validity")] == [
        0,
        0,
        0,
        chatty,
    ]
    assert "no two of them decide the same instance" in grade["agreement"].text


@pytest.mark.slow
def test_files_and_imports(tmp_path):
    reply = "; self.reply(ticket)\n"
    files = {
        "writes.py": NODE + PROPOSE + "open('disk', 'a').write('1')" + reply,
        "early.py": "DISK = open('disk', 'w+')\n" + ANSWERS,
        "logs.py": "LOG = open('log', 'w')\n" + NODE + PROPOSE + "LOG.write(open(__file__).read(1))" + reply,
        "unrun.py": ANSWERS + "def demo():\n    import time\nif __name__ == '__main__':\n    import time\n",
        "late.py": NODE + PROPOSE + "__import__('ti' + 'me')" + reply,
    }
    write(tmp_path / "in", files)
    marks = q.mark(tmp_path / "in", write(tmp_path, {"exam.py": ONE + "forbidden = ['time']"})[0])
    assert {grade.name for grade in marks if grade.points} == {"logs", "unrun"}, str(marks)
    assert "self.persist()" in marks["writes"]["no-exception"].text and "persist" in marks["early"].hints[0]
    assert marks["late"].hints == ("the exam does not allow the import of time (late.py, line 4)",)


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("lua5.4"), reason="there is no Lua")
def test_files_and_imports_in_lua(tmp_path, monkeypatch):
    for name, value in lua_environment().items():
        monkeypatch.setenv(name, value)
    node = "return { on_propose = function(self, _, ticket) %s self:reply(ticket) end }"
    ways = {
        "writes": "io.open('disk', 'w')",
        "unrun": "if false then require 'os' end",
        "runs": "require 'os'",
    }
    write(tmp_path / "in", {f"{name}.lua": node % way for name, way in ways.items()})
    marks = q.mark(tmp_path / "in", write(tmp_path, {"exam.py": ONE + "forbidden = ['os']"})[0])
    assert marks["unrun"].ok and "self:persist()" in marks["writes"]["no-exception"].text
    assert "import of os (runs.lua, line 1)" in marks["runs"].hints[0]


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="other systems refuse such names")
def test_every_file_has_a_row_and_a_page_that_is_current(tmp_path):
    raises = NODE + PROPOSE + "1 / 0\nclass Debug(P): pass\n"
    odd, _ = write(tmp_path / "in", {os.fsdecode(b"M\xfcller.py"): raises, "x.rar": ""})
    (tmp_path / "in/wide.py").write_text(ANSWERS, encoding="utf-16")
    (exam,) = write(tmp_path, {"exam.py": ONE + "fault_model = {'crashes': '0'}"})

    def rows() -> list[dict[str, str]]:
        q.mark(tmp_path / "in", exam, marks=tmp_path / "marks.csv", feedback=tmp_path / "pages")
        return list(csv.DictReader((tmp_path / "marks.csv").read_text().splitlines()))

    first, wide, skipped = rows()
    assert (first["name"], skipped["name"], skipped["page"]) == ("M\\xfcller", "x.rar", "")
    assert "UTF-16" in wide["message"] and skipped["message"].startswith("not marked")
    page = (tmp_path / first["page"]).read_text()
    assert (
        "the class Debug is marked, not P" in page and "ZeroDivisionError" in page and " crashes<" not in page
    )
    odd.unlink()
    write(tmp_path, {"pages/notes.html": ""})
    assert len(rows()) == 2 and sorted(os.listdir(tmp_path / "pages")) == ["notes.html", "wide.html"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "code",
    [
        "def right(run): assert run.statez",
        "def right(run): run.events('decid')",
        "import quorate as q\n@q.scenario\ndef story(cluster): clutser.run(1)",
        "import quorate as q\n@q.scenario\ndef story(cluster): cluster.crash(1, dsk='kept')",
        "invariants = [lambda nodes: zero]",
    ],
)
def test_no_student_pays_for_an_error_of_the_exam(tmp_path, code):
    hand_in, exam = write(tmp_path, {"a.py": ANSWERS, "exam.py": ONE + code})
    with pytest.raises(q.ArgumentError, match=r"the exam has a mistake.*exam\.py, line"):
        q.mark(hand_in, exam)


@pytest.mark.slow
def test_a_missing_leader_is_no_mistake_of_the_exam(tmp_path):
    calls = {"a": "crash(run.cluster.leader)", "b": "isolate(-1)", "c": "partition([None], [1])"}
    code = "".join(f"def {name}(run): run.cluster.{call}\n" for name, call in calls.items())
    (grade,) = q.mark(*write(tmp_path, {"p.py": ANSWERS, "exam.py": ONE + code}))
    assert {grade[name].verdict for name in calls} == {"violated"}


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="programs need Linux")
def test_the_feedback_on_programs_that_fail(tmp_path):
    exam = "nodes, seeds, events, workload, clients = 1, 1, 1, 'echo', {'time_limit': 1}"
    *programs, checks = write(
        tmp_path, {"foreign": "\x7fELF\0", "ends": "#!/bin/sh\nexit 1", "exam.py": exam}
    )
    foreign, ends = q.mark(programs, checks, feedback=tmp_path / "pages")
    assert "Exec format error" in str(foreign) and ends.cause.startswith("n0 failed at")


@pytest.mark.parametrize("first", ["def right(run): assert False\n", "from public import *\n"])
def test_two_properties_of_one_name(tmp_path: Path, first):
    exam, _ = write(
        tmp_path, {"exam.py": first + "def right(run): pass", "public.py": "def right(run): pass"}
    )
    with pytest.raises(q.ArgumentError, match="two functions are called right"):
        read_exam({"checks": str(exam)})


@pytest.mark.parametrize("order", ["fifo-order", "causal-order", "total-order"])
def test_own_deliveries_are_no_evidence_of_an_order(order):
    class Alone(q.Node):
        judged_by = order

        def on_propose(self, value, ticket):
            self.note_broadcast(value)
            self.note_delivery(value)
            self.reply(ticket)

    with q.Cluster(Alone, nodes=2) as c:
        for value in "abc":
            c.propose(value, node=1)
        assert c.check()[order].judged == 0


def test_a_node_that_contradicts_itself_is_named_once():
    class Fickle(q.Node):
        def on_propose(self, value, ticket):
            self.decide(1, value)
            self.reply(ticket)

    with q.Cluster(Fickle, nodes=2) as c:
        for value in "ab":
            c.propose(value, node=2)
        assert c.check()["agreement"].text == "n2 changes its decision in instance 1"


def test_a_picture_labels_a_message_that_was_sent_before_it_begins():
    class Greets(q.Node):
        def on_propose(self, value, ticket):
            self.send(2, "hello")
            self.reply(ticket)

        def on_message(self, sender, message):
            pass

    with q.Cluster(Greets, nodes=2, delay="50ms") as c:
        c.propose("x", node=1)
        c.run(1)
        assert ">hello<" in c.trace.svg(between=("20ms", "1s"))


@pytest.mark.slow(but=["def p(run): return run.states[1]['key'] == 'classified'"])
@pytest.mark.parametrize(
    "check",
    [
        "def p(run): return run.states[1]['key'] == 'classified'",
        "def p(nodes): return nodes[1].state['key'] == 'classified'\ninvariants = [p]",
        "@q.scenario\ndef p(c): c.propose('x', node=1); c.crash(1); c.restart(1); assert not 'classified'",
    ],
)
def test_feedback_quotes_no_exam_and_blames_no_needless_crash(tmp_path, check):
    hand_in, exam = write(tmp_path, {"a.py": ANSWERS, "exam.py": "import quorate as q\n" + ONE + check})
    (grade,) = q.mark(hand_in, exam, feedback=tmp_path)
    assert grade["p"].verdict == "violated" and "crashed" not in grade.cause and "`crash`" not in grade.cause
    assert "classified" not in (tmp_path / "a.html").read_text() + grade.to_json()


@pytest.mark.skipif(not shutil.which("lua5.4"), reason="there is no Lua")
def test_nodes_in_lua_are_copied_and_keep_their_declarations(tmp_path, monkeypatch):
    for name, value in lua_environment().items():
        monkeypatch.setenv(name, value)
    code = """local P = { workload = "echo", clients = { time_limit = 1 }, signed_requests = true,
       fault_model = { crashes = "0" }, invariants = { mine = function() return true end } }
    function P:on_start() self.sequence, self.note = 0, "n" end
    function P:on_echo(r)
       local signature = r.signature
       r.signature, self.sequence = nil, self.sequence + 1
       assert(self:verify("client", r, signature))
       self:reply(r, r.echo)
    end
    return P"""
    steps = {
        "rises": lambda before, after: all(after[i].sequence >= before[i].sequence for i in before),
        "stays": lambda before, after: all(after[i].sequence == before[i].sequence for i in before),
        "noted": lambda before, after: all(node.note == "n" for node in before.values()),
    }
    grade = q.grade(write(tmp_path, {"p.lua": code})[0], 1, nodes=2, events=1, steps=steps)
    assert [row.name for row in grade.properties if row.points < row.of] == ["stays"], str(grade)
    assert grade.hints == ("only Lua's q.grade uses these parts of the file: mine",)


def test_a_named_workload_is_no_register():
    class Reads(q.Node):
        def on_read(self, asked):
            self.reply(asked, [])

    grade = q.grade(Reads, 1, nodes=1, events=1, workload="broadcast")
    assert "linearizability" not in [row.name for row in grade.properties]


@pytest.mark.slow
def test_the_data_of_an_exam(tmp_path):
    reads = (
        ONE + "import pathlib\ndef _data(): return pathlib.Path(__file__).with_name('n.txt').read_text()\n"
    )
    files = {"top.py": reads + "N = _data()\ndef one(run): return N == '1'", "p.py": ANSWERS}
    top, code, late = write(tmp_path, files | {"late.py": reads + "def one(run): return _data() == '1'"})
    with pytest.raises(q.UsageError, match="read files at the top of the exam"):
        q.mark(code, late)
    for text in "12":
        (data,) = write(tmp_path, {"n.txt": text})
        assert q.mark(code, top, marks=tmp_path / "m.csv").grades[0].ok == (text == "1")
    assert str(data.resolve()) in Marking({"checks": str(top), "properties": []}, {}).needed


def test_a_secret_hides_claims_of_every_form(tmp_path):
    text = "secret = 's'\ndef a(nodes): pass\ndef b(nodes): pass\nleads_to = [(a, b)]\n"
    text += "invariants = {'by_key': a}\neventually = [lambda nodes: True]"
    exam = read_exam({"checks": str(write(tmp_path, {"exam.py": text})[0])})
    assert set(exam.visibilities(["b", "by-key", "eventually"]).values()) == {"after_published"}


@pytest.mark.parametrize(
    ("use", "is_property"),
    [
        ("def other(run): return run.total()", True),
        ("def other(run):\n    total = len\n    return [total(s) for s in run.states]", True),
        ("ALL = [total]", True),
        ("if __name__ == '__main__': total(1)", True),
        ("N, points = total(3), {'total': 2}", True),
        ("N = total(3)", False),
        ("@total\ndef other(run): pass", False),
        ("invariants = [lambda nodes: total(nodes)]", False),
        ("class A:\n    def all(self): return map(total, [])", False),
        ("import public\ndef other(run): public.total(1)", False),
    ],
)
def test_which_functions_are_properties(tmp_path, use, is_property):
    public = "def total(x): return x or total(1)\ndef left_out(run): total(run)"
    exam, _ = write(tmp_path, {"exam.py": "from public import total\n" + use, "public.py": public})
    assert ("total" in [f.__name__ for f in read_exam({"checks": str(exam)}).properties]) == is_property


@pytest.mark.slow
def test_one_hand_in_cannot_end_the_marking(tmp_path):
    code = """
def calls(run): run.states[1].total()
def loops(run):
    for last in run.events("decide"): pass
    return last
def rare(run): return not hasattr(run.states[1], "odd") or misspelt
"""
    text = ANSWERS + "    def on_start(self): self.state = Sum()\nclass Sum:\n    def total(): pass\n"
    exam, a, b = write(tmp_path, {"exam.py": ONE + code, "a.py": text, "b.py": text + "    odd = 1"})
    with pytest.warns(UserWarning, match=r"misspelt.*b\.py"):
        marks = q.mark([a, b], exam)
    assert [[one[name].points for name in ("calls", "loops", "rare")] for one in marks] == [
        [0, 0, 1],
        [0, 0, 0],
    ]
    with pytest.warns(UserWarning, match="misspelt"), pytest.raises(q.ArgumentError, match="no marks"):
        q.mark([b, shutil.copy(b, a)], exam)


@pytest.mark.slow
def test_the_solution_is_found_among_other_code(tmp_path):
    empty = NODE + "    pass\n"
    exam, _ = write(tmp_path, {"exam.py": ONE + "file = 'p.py'", "skeleton.py": empty})
    files = {"a/skeleton.py": empty, "a/mine.py": ANSWERS, "b/p.py": ANSWERS + "class Ping(q.Node): pass"}
    write(tmp_path / "in", files | {"c/p.py": "from impl import P", "c/impl.py": ANSWERS})
    assert [grade.ok for grade in q.mark(tmp_path / "in", exam)] == [True] * 3


@pytest.mark.slow
def test_handlers_keep_their_own_constants(tmp_path):
    text = ANSWERS + "        assert self.time_limit == self.settle == 'own'\n    time_limit = settle = 'own'"
    (grade,) = q.mark(*write(tmp_path, {"p.py": text, "exam.py": ONE}))
    assert grade.ok, str(grade)


@pytest.mark.slow
def test_a_forbidden_module_as_an_attribute(tmp_path):
    text = ONE + "import quorate.textbook\nforbidden = ['quorate.textbook', 'quorate.museum']"
    files = {"a.py": ANSWERS + "q.textbook.ORSet", "b.py": "from quorate import *\n" + ANSWERS}
    uses, honest = q.mark(write(tmp_path, files), *write(tmp_path, {"exam.py": text}))
    assert honest.ok and uses.points == 0 and "quorate.textbook (a.py, line 6)" in uses.hints[0]


def test_an_error_in_the_standard_library_names_the_caller(tmp_path, loaded):
    kind = loaded("import json\n" + NODE + PROPOSE + "json.loads('')")
    assert "shares.py, line 5" in examined(tmp_path, "seeds = 1", kind)["no-exception"].text


@pytest.mark.slow
def test_the_picture_after_a_fault_has_messages(tmp_path):
    code = """
import quorate as q
@q.scenario
def slow(c):
    c.delay("2ms")
    for _ in range(30): c.propose("x", node=1); c.run(0.1)
    return False
"""
    text = ANSWERS + "        self.send(2, 'hello')\n    def on_message(self, sender, message): pass"
    (grade,) = q.mark(*write(tmp_path, {"p.py": text, "exam.py": ONE + code}), feedback=tmp_path)
    assert "follows the fault" in grade.cause and ">hello<" in (tmp_path / "p.html").read_text("utf-8")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("down", "first", "place"),
    [(0, "state = 0", "state"), (0.01, "state = {'a': 1}", "state['b']"), (0, "known = 0", "known")],
)
def test_feedback_shows_what_a_restart_loses(tmp_path, down, first, place):
    code = f"""
import quorate as q
@q.scenario
def remembers(c):
    c.crash(on="stored", for_={down})
    c.propose("x", node=1); c.run(1)
    return False
"""
    text = f"""
import quorate as q
class P(q.Node):
    def on_start(self): self.{first}
    def on_propose(self, value, ticket): self.{place} = "learnt"; self.persist(1); self.reply(ticket)
"""
    q.mark(*write(tmp_path, {"p.py": text, "exam.py": ONE + code}), feedback=tmp_path)
    page = (tmp_path / "p.html").read_text("utf-8")
    before, after, *_ = page.partition("and after its restart")[2].split("</pre>")
    assert "learnt" in before and "learnt" not in after


@pytest.mark.slow
def test_a_lock_without_events_is_told_what_to_call():
    class Lock(q.Node):
        judged_by = "mutual-exclusion"

        def on_propose(self, value, ticket):
            self.send_all("hello")
            self.reply(ticket)

        def on_message(self, sender, message): ...

    assert "no node called note_enter" in q.grade(Lock, seeds=1, events=20)["mutual-exclusion"].text


@pytest.mark.slow
def test_the_start_of_a_second_interpreter_is_not_the_submissions_time(tmp_path):
    """The test of determinism starts one, which loads the exam again."""
    exam = "import time\nwhile time.process_time() < 3: pass\ndef holds(run): return True\n"
    limits = "timeout, run_timeout, points = 2, 2, {'holds': 1, 'determinism': 1}\n"
    checks, hand_in = write(tmp_path, {"exam.py": exam + ONE + limits, "p.py": ANSWERS})
    [grade] = q.mark([hand_in], checks)
    assert grade.points == grade.of and grade["determinism"].verdict == "ok", str(grade)
