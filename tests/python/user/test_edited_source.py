"""What happens to a file after it was loaded changes no verdict in that process."""

import importlib
import sys

import pytest
import quorate as q
from lua_support import run_lua

SOURCE = """import quorate as q
class Idle(q.Node):
    judged_by, done = "", False
def done(nodes):
    if nodes[1].done:
        return nodes[1].done
"""
ASSERTING = SOURCE.replace("return", "assert not")
CHANGES = {
    "comment": lambda file: file.write_text("# A comment.\n" + SOURCE),
    "edit": lambda file: file.write_text(ASSERTING),
    "syntax error": lambda file: file.write_text("def"),
    "move": lambda file: file.rename(file.with_name("moved.py")),
    "delete": lambda file: file.unlink(),
}


@pytest.fixture
def goal(tmp_path, monkeypatch):
    (tmp_path / "edited_goal.py").write_text(SOURCE)
    monkeypatch.syspath_prepend(tmp_path)
    yield importlib.import_module("edited_goal")
    del sys.modules["edited_goal"]


def verdict(protocol, function):
    with q.Cluster(protocol, eventually=[function]) as c:
        c.run(10.0)
        return c.check().verdict


@pytest.mark.parametrize("change", CHANGES)
def test_a_goal_keeps_its_meaning(goal, tmp_path, change):
    CHANGES[change](tmp_path / "edited_goal.py")
    assert verdict(goal.Idle, goal.done) == "violated"


def test_after_a_reload_each_version_has_its_own_meaning(goal, tmp_path):
    assert verdict(goal.Idle, old := goal.done) == "violated"
    CHANGES["edit"](tmp_path / "edited_goal.py")
    importlib.reload(goal)
    assert [verdict(goal.Idle, one) for one in (old, goal.done)] == ["violated", "ok"]


def test_lua(tmp_path):
    (file := tmp_path / "goal.lua").write_text("return function(n) if n[1].state then return true end end")
    run_lua(f"""
        local done = dofile [[{file}]]
        for _ = 1, 2 do
           local protocol = {{ on_start = function() end, eventually = {{ done = done }} }}
           local c = require("quorate").cluster {{ protocol = protocol }}
           os.remove [[{file}]]
           c:run(10.0)
           assert(c:check().verdict == "violated")
        end
    """)
