"""Markers and shared variables are found, however a handler reaches them."""

import dataclasses
import functools
import importlib
import sys
import warnings

import pytest
import quorate as q
from verdict_support import finds_nothing

USER = """
import quorate as q
class Machine(q.StateMachine):
    def apply(self, index, command): self.state = marker(1)
    def query(self, command): return str(self.state is marker(1))
class Node(q.Node):
    def on_propose(self, value, ticket): self.held = marker(1); self.reply(ticket)
"""
WAYS = {
    "submodule": "def marker(_):\n from reached import far\n return far.NIL",
    "relative": "def marker(_): from . import far; return far.NIL",
    "renamed": "def marker(_):\n import os as o, reached.far as f\n return f.NIL",
    "dispatch": "import functools\nfrom . import far\nmarker = functools.singledispatch(lambda _: 0)\n"
    "marker.register(int, lambda _: far.NIL)",
    "subclass": "from . import far\nclass A: pass\nclass B(A):\n def get(): return far.NIL\n"
    "def marker(_): return A.__subclasses__()[0].get()",
    "lazy name": "lazy from .far import NIL\ndef marker(_): return NIL",
    "lazy module": "lazy import reached.far\ndef marker(_): return reached.far.NIL",
}


@pytest.fixture(params=WAYS)
def user(request, tmp_path, monkeypatch):
    if "lazy" in request.param and sys.version_info < (3, 15):
        pytest.skip("needs Python 3.15")
    (tmp_path / "reached").mkdir()
    for name, text in {"__init__": "", "far": "NIL = object()", "user": WAYS[request.param] + USER}.items():
        (tmp_path / "reached" / f"{name}.py").write_text(text)
    monkeypatch.syspath_prepend(tmp_path)
    yield importlib.import_module("reached.user")
    for name in ("reached", "reached.far", "reached.user"):
        sys.modules.pop(name, None)


def test_a_marker_survives_a_restart(user):
    with q.Cluster("raft", nodes=1, machine=user.Machine) as c:
        c.client().call("a")
        c.checkpoint()
        c.crash(1)
        c.restart(1)
        assert c.client().call("", read=True) == b"True"


def test_an_import_is_no_change_of_a_shared_variable(user):
    assert finds_nothing(q.explore(user.Node, nodes=1, proposals=["a"], jobs=1))


@pytest.mark.slow(but=["False"])
@pytest.mark.parametrize("shares", [False, True])
def test_a_grade_looks_into_registered_handlers(shares):
    total = [0]

    class Counts(q.Node):
        judged_by = ""
        handle = functools.singledispatchmethod(lambda self, message: None)

        @handle.register
        def _(self, message: int):
            total[0] += 1
            self.state = total[0] if shares else 0

        @handle.register
        def _(self, message: str):
            pass

        def on_start(self):
            self.handle(1)

    assert ("the variable total" in str(q.grade(Counts, seeds=1, events=100))) == shares


key = ""


def test_assigning_to_a_field_is_not_assigning_to_a_global():
    global key
    entry = dataclasses.make_dataclass("Entry", ["key"])

    class Logs(q.Node):
        def on_propose(self, value, ticket):
            self.last = entry(key)
            self.reply(ticket)

    with warnings.catch_warnings(), q.Cluster(Logs, nodes=1) as c:
        warnings.simplefilter("error")
        key += "a"
        c.propose(key)
        assert finds_nothing(c.check())
