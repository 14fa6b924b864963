"""The law of loaded code: edit, move or delete the files, and no verdict in that process changes, wherever
the code runs. A replay in a new process runs the edited code."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from hand_ins import write
from live_support import HAS_PROCESSES
from lua_support import run_lua

PYTHON = {
    "mine/rules.py": "def eager():\n    return True\n",
    "mine/node.py": """import quorate as q
from mine import rules
class Chooser(q.Node):
    def on_propose(self, value, ticket):
        if rules.eager():
            self.decide(1, value)
        self.reply(ticket, str(rules.eager()))
def done(nodes):
    if nodes[1].state:
        return True
""",
}
IN_PYTHON = """
import multiprocessing, os, quorate as q
from concurrent.futures import ProcessPoolExecutor
from mine.node import Chooser, done
from quorate._runs import workers
os.rename("mine", "moved")
if os.path.exists("next"):
    os.rename("next", "mine")

def show(**more):
    run = q.campaign(Chooser, 2, nodes=3, events=100, eventually=[done], **more).violations[0].run
    print(run["hash"], run["violated"], run["code"]["protocol"]["sources"])
    return run

with q.Cluster(Chooser, eventually=[done]) as c:
    c.run(10.0)
    print("done", c.check().verdicts["done"], sep="\\t")
print(q.replay(show(save="runs")).check().verdicts, q.twice(Chooser, spec={"events": 100}).hashes)
with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
    show(executor=pool)
workers.FORKS = False
show(jobs=2)
if LIVE:
    with q.Cluster(Chooser, nodes=1, runtime="live", transport="ipc", timeout=60) as c:
        print(c.propose("x").answer)
"""
LUA = {
    "mine/rules.lua": "return { eager = function() return true end }",
    "mine/node.lua": """local rules = require "mine.rules"
return { name = "Chooser", on_propose = function(self, value, ticket)
   if rules.eager() then self:decide(1, value) end
   self:reply(ticket, tostring((rules.eager())))
end, eventually = { done = function(nodes)
   if nodes[1].state then return true end
end } }
""",
}
IN_LUA = """
package.path = "./?.lua;" .. package.path
local q, Chooser = require "quorate", require "mine.node"
q.cluster { protocol = Chooser }:close()
assert(os.rename("mine", "moved"))
os.rename("next", "mine")
local idle = q.cluster { Chooser }
idle:run(10.0)
print("done", idle:check().verdicts.done)
for jobs = 1, 2 do
   local found = q.campaign { Chooser, seeds = 2, nodes = 3, events = 100, jobs = jobs, save = "runs" }
   print(found.hash, table.unpack(found.violations[1].properties))
end
if "LIVE" == "True" then
   local c <close> = q.cluster { Chooser, nodes = 1, runtime = "live", transport = "ipc", timeout = 60 }
   print(c:propose("x").answer)
end
"""
CHANGES = {
    "edit": lambda text: text.replace("return True", "assert 1").replace("return true", "assert(1)"),
    "shift": lambda text: "\n\n" + text,
    "syntax error": lambda text: "def (",
    "move": None,
}


def python(*words):
    return subprocess.run([sys.executable, "-B", "-W", "error", *words], capture_output=True, text=True)


def results(files, change):
    for directory in ("mine", "moved", "runs"):
        shutil.rmtree(directory, ignore_errors=True)
    write(Path(), files)
    write(Path("next"), {Path(name).name: change(text) for name, text in files.items() if change})
    script = (IN_LUA if files is LUA else IN_PYTHON).replace("LIVE", str(HAS_PROCESSES))
    done = run_lua(script) if files is LUA else python("-c", script)
    assert not done.stderr
    return done.stdout


@pytest.mark.parametrize("files", [PYTHON, LUA], ids=["python", "lua"])
@pytest.mark.parametrize(
    "change", [pytest.param(one, marks=[pytest.mark.slow] * (one != "edit")) for one in CHANGES]
)
def test_loaded_code_keeps_its_verdicts(tmp_path, monkeypatch, files, change):
    monkeypatch.chdir(tmp_path)
    expected = results(files, str)
    assert "agreement" in expected and "done\tviolated" in expected
    assert results(files, CHANGES[change]) == expected
    if change == "edit":
        replayed = python("-W", "default", "-m", "quorate", "replay", "runs/Chooser-1.run.json")
        assert "the protocol has changed" in replayed.stderr and "violated" not in replayed.stdout
