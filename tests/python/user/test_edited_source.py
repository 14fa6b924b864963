"""What happens to a file after it was loaded changes no verdict in that process."""

import importlib
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
import quorate as q
from lua_support import run_lua
from quorate._user.source.parcel import parcel_of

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


def test_a_file_that_was_edited_before_its_first_use_is_not_believed(goal, tmp_path):
    (file := tmp_path / "late_goal.py").write_text(SOURCE[SOURCE.index("def done") :])
    late = importlib.import_module("late_goal")
    file.write_text(ASSERTING[ASSERTING.index("def done") :])
    assert verdict(goal.Idle, late.done) == "violated"
    assert not parcel_of(late.done).sources  # it is copied
    del sys.modules["late_goal"]


NOTEBOOK = """import quorate as q, warnings
cell = "class Cell(q.Node):\\n def on_propose(self, value, ticket): self.decide(1, %s); self.reply(ticket)"
for decided in ("hash('x')", "value"):
    exec(cell % decided)
    print(q.twice(Cell, spec={"events": 100}).same)
run = q.campaign(Cell, 1, nodes=3, events=100).violations[0].run
exec(cell % "'same'")
print(q.replay(run).check()["agreement"].verdict)
"""


@pytest.mark.slow
def test_a_class_in_no_file_runs_twice_and_is_replayed_after_a_fix():
    done = subprocess.run([sys.executable, "-c", NOTEBOOK], capture_output=True, text=True)
    assert done.stdout.split() == ["False", "True", "ok"] and "the protocol has changed" in done.stderr


def test_a_file_that_was_edited_after_its_import_is_not_graded_as_the_old_code(goal, tmp_path):
    CHANGES["edit"](file := tmp_path / "edited_goal.py")
    with ThreadPoolExecutor(1) as pool:
        assert "edited after you imported it" in str(q.grade(file, 1, executor=pool).hints)
