"""The assignments in examples/assignments: the exams tell the model solutions from the wrong ones."""

from __future__ import annotations

import runpy
import shutil
from string import ascii_lowercase

import pytest
import quorate as q
from checkout import ROOT
from hand_ins import write
from lua_support import lua_environment
from quorate._marking.exam import read_exam
from sizes import sized

ASSIGNMENTS = ROOT / "examples/assignments"
SEEDS = sized(2, 3)

# The property that each wrong solution loses, and what its feedback says.
WRONG = {
    "counter": {
        "sends_once": ("same-total", "nothing sends it again"),
        "persists_nothing": ("nothing-lost", "had persisted nothing"),
        "counts_copies": ("nothing-invented", '"one more"'),
    },
    "two-phase-commit": {
        "aborts_after_timeout": ("atomicity", "because a timer fired"),
        "forgets_decision": ("atomicity", "restarted without its decision"),
        "never_asks": ("all-decide", "nothing sends it again"),
    },
    "raft": {
        "figure_8": ("agreement", "figure 8"),
        "forgets_vote": ("election-safety", "can vote twice"),
        "votes_blindly": ("agreement", "although its log lacked"),
    },
}


@pytest.mark.long
@pytest.mark.parametrize("name", WRONG)
def test_each_wrong_solution_loses_points_and_is_told_why(name, tmp_path):
    marks = q.mark(ASSIGNMENTS / name / "solutions", ASSIGNMENTS / name / "exam.py", feedback=tmp_path)
    model = marks["model"]
    assert model.ok and model.points == model.of and len(marks) == 4, str(model)
    assert f"({model.of:g} points)" in (ASSIGNMENTS / name / "handout.md").read_text()
    for wrong, (lost, cause) in WRONG[name].items():
        assert marks[wrong][lost].verdict == "violated" and marks[wrong].points < model.points
        assert cause in marks[wrong].cause and (tmp_path / f"{wrong}.run.json").exists()


@pytest.mark.slow
def test_feedback_names_a_message_that_a_crash_has_erased(tmp_path):
    hand_in, exam = ASSIGNMENTS / "counter/solutions/sends_once.py", ASSIGNMENTS / "counter/exam.py"
    marks = (q.mark([hand_in], exam, secret=secret, feedback=tmp_path / secret) for secret in ascii_lowercase)
    assert any("forgot it in its crash" in grade.cause for (grade,) in marks)


@pytest.mark.slow
@pytest.mark.parametrize("name", WRONG)
def test_the_public_checks_pass_the_model_and_not_the_skeleton(name):
    folder = ASSIGNMENTS / name
    model, skeleton = q.mark(
        [folder / "solutions/model.py", folder / "skeleton.py"], folder / "checks.py", seeds=SEEDS
    )
    assert model.points == model.of > 0 and (skeleton.points, skeleton.seeds) == (0, SEEDS), (
        f"{model}\n{skeleton}"
    )


@pytest.mark.parametrize("name", WRONG)
def test_the_handout_has_the_limits_of_the_exam(name):
    exam = read_exam({"checks": str(ASSIGNMENTS / name / "exam.py")})
    handout = (ASSIGNMENTS / name / "handout.md").read_text()
    limits = [f" {exam.run_timeout} s of processor time in one run or {exam.timeout} s in all"]
    limits += [f"`{module}`" for module in exam.forbidden] + [f" {n:,} " for n in exam.evidence.values()]
    assert not [limit for limit in limits if limit not in handout]


@pytest.mark.slow
def test_a_coordinator_that_counts_a_vote_twice_loses_points(tmp_path):
    folder = ASSIGNMENTS / "two-phase-commit"
    model = (folder / "solutions/model.py").read_text()
    wrong = model.replace('sorted({*coordinated["yes"], sender})', '[*coordinated["yes"], sender]')
    (tmp_path / "commit.py").write_text(wrong)
    (grade,) = q.mark(tmp_path / "commit.py", folder / "exam.py")
    assert wrong != model and 0 < grade.points < grade.of


@pytest.mark.slow
def test_a_scenario_finds_figure_8(tmp_path):
    raft = ASSIGNMENTS / "raft"
    (grade,) = q.mark(raft / "solutions/figure_8.py", raft / "exam.py", seeds=1, feedback=tmp_path)
    assert grade["figure-8"].points == 0 and grade["agreement"].text.startswith("in the scenario figure-8")
    assert "figure 8" in grade.cause and grade["stale-candidate"].points == 2


@pytest.mark.long
def test_the_benchmark():
    assert runpy.run_path(str(ROOT / "bench/speed/marking.py"))["main"]("counter", "2") == 0


LAZY = "import quorate as q\nclass Lazy(q.Node):\n    def on_start(self): self.state = {'total': %d}\n"
LAZY += "    def on_propose(self, value, ticket): self.reply(ticket)\n"
CHANGED = "import sys\nsys.path.append(%r)\nfrom model import Commit\nclass Changed(Commit):\n    %s\n"


@pytest.mark.slow
def test_a_total_that_counts_nothing_earns_no_points_for_counting(tmp_path):
    for total in (1, 100, 10**6):
        (tmp_path / f"total_{total}.py").write_text(LAZY % total)
    marks = q.mark(tmp_path, ASSIGNMENTS / "counter/checks.py", seeds=1)
    assert [grade.points for grade in marks] == [2, 2, 2], str(marks)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "lost"),
    [
        ("def reply(self, ticket, outcome): super().reply(ticket, 'commit')", "answers-are-true"),
        ("def willing(self, transaction): return True", "votes-are-willing"),
    ],
)
def test_two_phase_commit_is_marked_on_its_answers_and_votes(tmp_path, change, lost):
    folder = ASSIGNMENTS / "two-phase-commit"
    (tmp_path / "a.py").write_text(CHANGED % (str(folder / "solutions"), change))
    (grade,) = q.mark(tmp_path / "a.py", folder / "checks.py", seeds=2)
    assert [row.name for row in grade.properties if row.verdict == "violated"] == [lost]


IN_LUA = {
    "counter.lua": """
package.path = "./lib/?.lua;" .. package.path
local Vector, period = require "vector", require "settings".period
local Counter = { name = "Counter", stored = 0 }
function Counter:on_start()
   self.state = { seen = Vector.new(), deadline = math.huge, log = print }
   self.state.root = self.state
   self:on_message(self.id, { [self.id] = self.stored })
   self:on_timer()
end
function Counter:on_propose(_, ticket)
   local own = self.state.seen.counts[self.id] + 1
   self:persist(own)
   self:on_message(self.id, { [self.id] = own })
   self:reply(ticket, tostring(self.state.total))
end
function Counter:on_message(_, counts) self.state.total = self.state.seen:merge(counts) end
function Counter:on_timer()
   self:send_all(self.state.seen.counts)
   self:set_timer("gossip", period)
end
if ... == nil then error "only a demonstration" end
return Counter
""",
    "lib/vector.lua": """
local Vector = {}
function Vector.new() return setmetatable({ counts = { 0, 0, 0 } }, { __index = Vector }) end
function Vector:merge(counts)
   for id, count in pairs(counts) do self.counts[id] = math.max(self.counts[id], count) end
   return self.counts[1] + self.counts[2] + self.counts[3]
end
return Vector
""",
    "settings/init.lua": 'return { period = dofile "period.lua" }',
    "period.lua": "return 0.25",
}


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("lua5.4"), reason="there is no Lua")
def test_a_whole_solution_in_lua(tmp_path, monkeypatch):
    """The copy that persists nothing shows that these seeds restart nodes."""
    for name, value in lua_environment().items():
        monkeypatch.setenv(name, value)
    forgets = IN_LUA["counter.lua"].replace("self:persist(own)", "")
    write(tmp_path / "right", IN_LUA)
    write(tmp_path / "forgets", IN_LUA | {"counter.lua": forgets})
    marks = q.mark(tmp_path, ASSIGNMENTS / "counter/checks.py", seeds=2)
    assert marks["right"].points == 10, str(marks["right"])
    assert marks["forgets"]["nothing-lost"].verdict == "violated"


def test_a_submission_must_persist_by_itself(tmp_path):
    source = "import quorate as q\nclass Raft(q.Node):\n    durable = ['term']\n    term = 0\n"
    (tmp_path / "raft.py").write_text(source + "    def on_start(self):\n        self.term += 1\n")
    [grade] = q.mark([tmp_path / "raft.py"], ASSIGNMENTS / "raft/checks.py", seeds=1)
    assert grade.points == 0 and "does not allow `durable`" in str(grade)
