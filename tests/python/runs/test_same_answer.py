"""Other processes give the answer of this one, or an error. Loading a script for a run destroys nothing."""

import os
import shutil
import subprocess
import sys
from concurrent.futures import Executor, Future
from pathlib import Path

import pytest
import quorate as q
from lua_support import lua_environment, run_lua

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
            print({call})
        except q.ScriptError as error:
            print(error)
"""


def printed(folder, *command, **more):
    done = subprocess.run(
        command, cwd=folder, capture_output=True, text=True, timeout=120, check=False, **more
    )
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
    call = "q.campaign(rules.K, 2, events=50, executor=pool).verdict"
    (tmp_path / "rules.py").write_text(RULES)
    (tmp_path / "main.py").write_text(POOL.format(change=change, call=call))
    assert printed(tmp_path, sys.executable, "main.py").startswith(said)


def test_nor_does_it_give_a_sweep_of_its_second_protocol(tmp_path):
    call = "q.sweep(over={'protocol': ['raft', rules.K]}, seeds=2, time=1, executor=pool)"
    (tmp_path / "rules.py").write_text(RULES)
    (tmp_path / "main.py").write_text(POOL.format(change="os.environ['LONG'] = 'x' * 7", call=call))
    assert "runs differently in a worker" in printed(tmp_path, sys.executable, "main.py")


def test_an_error_of_a_script_arrives_from_a_pool(tmp_path):
    change = "class NoData(Exception): pass\n        def lacks(c): raise NoData('no rows')"
    call = "q.sweep(seeds=1, time=0.1, measure=[lacks], executor=pool)"
    (tmp_path / "rules.py").write_text(RULES)
    (tmp_path / "main.py").write_text(POOL.format(change=change, call=call))
    said = printed(tmp_path, sys.executable, "main.py")
    assert "NoData: no rows" in said and "PicklingError" not in said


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


LUA_SWEEP = """
local q = require "quorate"
local function pinger(count)
   local C = { delay = 0.1 }
   function C:on_start() self:set_timer("t", math.here or self.delay) end
   function C:on_timer() for _ = 1, count do self:send(self.id % 3 + 1, "ping") end end
   function C:on_message() end
   return C
end
local function sweep(jobs)
   local done, found, why = pcall(q.sweep, {
      over = { protocol = { one = pinger(1), two = pinger(2) }, ["protocol.delay"] = { 0.1, 2 } },
      nodes = 3, seeds = 3, time = 1, jobs = jobs, measure = { "messages", never = function() end } })
   return done and found and found.hash .. found:to_csv() or why or found
end
print(sweep(1) == sweep(2), sweep(2))
math.here = 0.2
print(sweep(2))
"""


def test_a_sweep_of_lua_has_jobs_and_an_axis_of_protocols():
    said = run_lua(LUA_SWEEP).stdout
    rows = [line.split(",") for line in said.splitlines()[1:13]]
    assert said.startswith("true") and "runs differently in a worker" in said
    assert {(row[0], row[1], float(row[4]), row[5]) for row in rows} == {
        ("one", "0.1", 3, ""),
        ("one", "2", 0, ""),
        ("two", "0.1", 6, ""),
        ("two", "2", 0, ""),
    }


@pytest.mark.parametrize("axis", ["nodes = { 3, nil, 5 }", "protocol = { {}, other = {} }"])
def test_an_axis_of_lua_loses_no_value(axis):
    said = run_lua(f"print(pcall(require 'quorate'.sweep, {{ over = {{ {axis} }} }}))").stdout
    assert "have a gap or a name" in said


SPEC = """
local q = require "quorate"
describe("a protocol", function()
   local C = { name = "Split" }
   slot = 1
   function C:on_propose(value, ticket)
      assert(slot)
      assert.is_string(value)
      self:decide(1, value)
      self:reply(ticket)
   end
   it("asserts in workers, and saves a small run", function()
      local found = assert(q.campaign { C, seeds = 2, events = 200, jobs = 2 })
      assert.same(q.campaign { C, seeds = 2, events = 200 }.hash, found.hash)
      assert.same({ "agreement" }, { found.violations[1].properties[1] })
      assert.is_true(#found.violations[1]:to_json() < 20000)
   end)
   it("asserts live", function()
      local c <close> = assert(q.cluster { C, nodes = 1, runtime = "live", transport = "ipc" })
      assert(c:propose "x")
   end)
end)
"""


@pytest.mark.skipif(not shutil.which("busted"), reason="busted is not installed")
def test_busted_runs_several_files_whose_handlers_assert(tmp_path):
    for name in "ab":
        (tmp_path / f"{name}_spec.lua").write_text(SPEC)
    said = printed(tmp_path, "lua5.4", shutil.which("busted"), ".", env=os.environ | lua_environment())
    assert "4 successes / 0 failures / 0 errors" in said and "one core" not in said


def test_run_without_a_file_is_a_prompt(tmp_path):
    said = printed(tmp_path, Path(sys.executable).with_name("quorate"), "run", input="q.cluster 'raft'")
    assert "raft" in said and "nil" not in said


def test_an_interrupted_sweep_keeps_its_rows():
    def stops(c):
        if int(c.status().options["seed"]) == 3:
            raise KeyboardInterrupt
        return 7

    with pytest.raises(KeyboardInterrupt, match=r"of 5 runs are missing") as stop:
        q.sweep("raft", seeds=5, time=0.1, measure=[stops], jobs=1)
    assert list(stop.value.result["stops"]) == [7, 7]


def test_a_campaign_without_a_seed_gives_no_advice():
    found = q.Campaign({"protocol": "raft"}).stop()
    assert not found.ok and "judged_by" not in str(found)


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
