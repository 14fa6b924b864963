"""Other processes give the answer of this one, or an error. Loading a script for a run destroys nothing."""

import subprocess
import sys
from concurrent.futures import Executor, Future
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua

RULES = """
import os
import quorate as q
def default(k=2): return k
def _pair():
    k = 2
    def get(): return k
    def put(value):
        nonlocal k
        k = value
    return get, put
get, put = _pair()
TABLE = {"quorum": lambda: 2}
class K(q.Node):
    def on_start(self):
        self.set_timer("t", max(default(), get(), TABLE["quorum"](), len(os.environ.get("LONG", ""))) / 100)
    def on_timer(self, name): pass
    def on_propose(self, value, ticket):
        self.decide(ticket * 8 + self.id, value)
        self.reply(ticket)
"""
POOL = """
import os, quorate as q, rules
from concurrent.futures import ProcessPoolExecutor
if __name__ == "__main__":
    with ProcessPoolExecutor(1) as pool:
        pool.submit(int).result()
        {change}
        try:
            print(q.campaign(rules.K, 2, events=50, executor=pool).verdict)
        except q.ScriptError as error:
            print(error)
"""


def printed(folder, *command):
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=120, check=False)
    return done.stdout + done.stderr


@pytest.mark.slow(but=["unseen"])
@pytest.mark.parametrize(
    ("change", "said"),
    [
        pytest.param("pass", "ok", id="same"),
        pytest.param("os.environ['LONG'] = 'x' * 7", "seed 1 runs differently in a worker", id="unseen"),
        pytest.param("rules.default.__defaults__ = (7,)", "rules.default was replaced", id="default"),
        pytest.param("rules.put(7)", "rules.get was replaced", id="closure"),
        pytest.param("rules.TABLE['quorum'] = lambda: 7", "rules.TABLE was replaced", id="table"),
    ],
)
def test_a_worker_with_other_code_gives_no_verdict(tmp_path, change, said):
    (tmp_path / "rules.py").write_text(RULES)
    (tmp_path / "main.py").write_text(POOL.format(change=change))
    assert printed(tmp_path, sys.executable, "main.py").startswith(said)


LUA = """
local q = require "quorate"
function table.delay() return {delay} end
local C = setmetatable({{}}, {{ __call = function() end }})
function C:on_start() self:set_timer("t", table.delay()) end
function C:on_timer() end
function C:on_propose(v, t) self:decide(t * 8 + self.id, v); self:reply(t) end
local done, result, why = pcall(q.campaign, {{ C, seeds = 2, events = 50, jobs = 2 }})
print(done and result and result.verdict or why or result)
"""


@pytest.mark.parametrize(
    ("delay", "said"), [("0.01", "ok"), ("math.here or 0.01", "runs differently in a worker")]
)
def test_nor_does_a_worker_of_lua(delay, said):
    assert said in run_lua("math.here = 0.02" + LUA.format(delay=delay)).stdout


def test_a_large_campaign_submits_few_tasks_at_a_time():
    class Fails(Executor):
        count = 0

        def submit(self, task):
            self.count += 1
            future = Future()
            future.set_exception(LookupError())
            return future

    with pytest.raises(LookupError):
        q.campaign("raft", 1_000_000, executor=(executor := Fails()))
    assert executor.count == 64


SCRIPTS = {
    "study.py": """
import os, pathlib, quorate as q
class Split(q.Node):
    def on_propose(self, value, ticket): self.decide(1, value); self.reply(ticket)
if os.path.exists("old.txt"): os.remove("old.txt")
pathlib.Path("new.txt").write_text("begun"); os.replace("new.txt", "notes.txt")
assert open("notes.txt").read() == "begun"
with open("results.csv", "w") as table:
    table.write(q.campaign(Split, 1, events=200, save="runs").verdict)
""",
    "study.lua": """
local q = require "quorate"
local Split = { name = "Split" }
function Split:on_propose(value, ticket) self:decide(1, value); self:reply(ticket) end
os.remove "old.txt"
io.open("new.txt", "w"):write("begun"):close(); os.rename("new.txt", "notes.txt")
assert(io.open("notes.txt"):read "a" == "begun")
local out = io.open("results.csv", "w")
out:write(q.campaign { Split, seeds = 1, events = 200, save = "runs" }.verdict):close()
""",
}


@pytest.mark.parametrize("script", SCRIPTS)
def test_a_replay_leaves_the_files_of_its_script_alone(tmp_path, script):
    quorate = Path(sys.executable).with_name("quorate")
    (tmp_path / script).write_text(SCRIPTS[script])
    printed(tmp_path, quorate, "run", script)
    files = {"results.csv": "violated", "old.txt": "old", "notes.txt": "mine"}
    for name in ("old.txt", "notes.txt"):
        (tmp_path / name).write_text(files[name])
    assert "is violated" in printed(tmp_path, quorate, "replay", *(tmp_path / "runs").glob("*.run.json"))
    assert {name: (tmp_path / name).read_text() for name in files} == files
