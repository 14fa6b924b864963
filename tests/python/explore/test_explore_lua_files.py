"""`quorate explore` takes a Lua file, and Lua exports the counterexample as a regression test."""

import json
import subprocess
import sys

import pytest
from checkout import ROOT
from manual import blocks

pytestmark = pytest.mark.slow

CHIEF = blocks(ROOT / "docs/guides/debug.md", "lua")[0]
FIXED = CHIEF.replace("self:decide", "self:persist(value) self:decide")
CLAIMS = """return {
   undecided = function(nodes) return not nodes[1] or nodes[1].chosen ~= "b" end,
   shallow = function(nodes) return not nodes[1] or nodes[1].chosen == nil end,
}"""
EXPORT = """local q = require "quorate"
local test = assert(assert(q.replay(arg[1])):script { regression = true })
assert(io.open("test_bug.lua", "w")):write(test):close()"""


@pytest.fixture
def quorate(tmp_path):
    def run(line):
        command = [sys.executable, "-m", "quorate", *line.split()]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
        return done.returncode, done.stdout + done.stderr

    for name, source in {"chief.lua": CHIEF, "claims.lua": CLAIMS, "export.lua": EXPORT}.items():
        (tmp_path / name).write_text(source)
    return run


@pytest.mark.parametrize("find", ["explore chief.lua a b --crashes 1", "campaign chief.lua --seeds 5"])
def test_from_a_failure_to_its_regression_test(quorate, tmp_path, find):
    code, said = quorate(f"{find} --save runs")
    assert code == 1 and "agreement" in said and "replay it: quorate replay runs" in said, said
    file = min((tmp_path / "runs").iterdir()).relative_to(tmp_path)
    assert quorate(f"replay {file}")[0] == 1
    assert quorate(f"run export.lua {file}") == (0, "")
    code, said = quorate("run test_bug.lua")
    assert code and "agreement" in said, said
    (tmp_path / "chief.lua").write_text(FIXED)
    assert quorate("run test_bug.lua")[0] == 0
    assert quorate(find)[0] == 0


@pytest.mark.parametrize("crashes", [0, 1])
def test_the_data_are_those_of_the_same_protocol_in_python(quorate, tmp_path, crashes):
    (tmp_path / "chief.py").write_text(blocks(ROOT / "docs/guides/debug.md", "python")[0])
    said = (quorate(f"explore chief.{end} a b --crashes {crashes} --json")[1] for end in ("py", "lua"))
    python, lua = (json.JSONDecoder().raw_decode(text)[0] for text in said)
    assert {name: type(one) for name, one in python.items()} == {name: type(one) for name, one in lua.items()}
    for name in "verdict", "complete", "depth", "properties", "outcome", "never":
        assert python[name] == lua[name], name


def test_invariants_and_a_constraint(quorate):
    code, said = quorate("explore chief.lua a b --invariant claims.lua:undecided")
    assert code == 1 and "undecided is violated" in said, said
    data = json.loads(quorate("explore chief.lua a b --constraint claims.lua:shallow --json")[1])
    assert data["within"] < data["distinct"]


@pytest.mark.parametrize(
    ("more", "says"),
    [("--invariant gone", "has no function named gone"), ("--invariant claims.py:f", "in one language")],
)
def test_refusals(quorate, more, says):
    code, said = quorate(f"explore chief.lua a {more}")
    assert code == 2 and says in said and "traceback" not in said.lower(), said
