"""An exported test fails on its bug, and passes on the fix.

A seed generates a protocol with one bug: its family, the shape of its messages, and what else the fix
changes. The failure is found in one of three ways, and each program runs in a process of its own.
"""

import json
import os
import random
import shutil
import subprocess
import sys

import pytest
from lua_support import lua_environment
from sizes import sized

pytestmark = pytest.mark.slow

# How a kind and a value become a message, and back: in Python, and in Lua.
SHAPES = {
    "bare": (
        "value or kind",
        '(m, "") if m in KINDS else ("vote", m)',
        'value ~= "" and value or kind',
        'KINDS[m] and m or "vote", m',
    ),
    "list": ("[kind, value]", "m", "{ kind, value }", "m[1], m[2]"),
    "joined": ('f"{kind}:{value}"', 'm.split(":", 1)', 'kind .. ":" .. value', 'm:match "^(.-):(.*)$"'),
    "map": ('{"type": kind, "v": value}', 'm["type"], m["v"]', "{ type = kind, v = value }", "m.type, m.v"),
    "value first": ("[value, kind]", "m[1], m[0]", "{ value, kind }", "m[2], m[1]"),
}

PYTHON = {
    "head": """import quorate as q
KINDS = ("hello", "saved", "prepare", "yes", "ask", "commit", "abort")
def pack(kind, value=""):
    return PACK
def unpack(m):
    return UNPACK
class Own(q.Node):
    saves = False
    def keep(self, what):
        if self.saves:
            self.persist(what)
            if ANNOUNCES:
                self.send_all(pack("saved"))
    def on_message(self, sender, message):
        self.hear(sender, *unpack(message))
""",
    "vote": """
    def on_start(self):
        self.votes, self.decided = {self.id: self.stored} if self.stored else {}, False
        if GREETS:
            self.send_all(pack("hello"))
    def on_propose(self, value, ticket):
        self.hear(self.id, "vote", self.votes.get(self.id, value))
        self.reply(ticket)
    def hear(self, sender, kind, value):
        if kind != "vote":
            return
        if self.id not in self.votes:
            self.votes[self.id] = value
            self.keep(value)
            self.send_all(pack("vote", value))
        self.votes[sender] = value
        if 2 * [*self.votes.values()].count(value) > len(self.peers) + 1 and not self.decided:
            self.decided = True
            self.decide(1, value)
""",
    "commit": """
    judged_by = "atomic-commit"
    def on_start(self):
        self.begun, self.committed = self.stored or (False, False)
        self.open = self.done = False
    def on_propose(self, value, ticket):
        if self.id == 1 and not self.begun:
            self.begun = self.open = True
            self.persist([True, False])
            self.send(2, pack("prepare"))
        self.reply(ticket)
    def on_timer(self, name):
        if not self.done:
            self.send(1, pack("ask"))
    def hear(self, sender, kind, value):
        if kind == "prepare":
            self.send(1, pack("yes"))
            self.set_timer("doubt", 0.1)
        elif kind == "yes" and self.open and not self.committed:
            self.committed = True
            self.keep([True, True])
            self.hear(1, "commit", "")
            self.send(2, pack("commit"))
        elif kind == "ask" and (self.committed or not self.open):
            self.send(sender, pack("commit" if self.committed else "abort"))
        elif kind in ("commit", "abort") and not self.done:
            self.done = True
            self.decide(1, "t", outcome=kind)
""",
    "tail": "",
    "find": """import json, pathlib, sys, quorate as q
sys.path.insert(0, "src")
from own import Own
BEFORE
pathlib.Path("bug.run.json").write_text(json.dumps(SEARCH))
""",
    "export": """import quorate as q
open("test_bug.py", "w").write(q.PlaySession(q.replay("bug.run.json")).script(regression=True))
""",
}

LUA = {
    "head": """local KINDS = { hello = 1, saved = 1, prepare = 1, yes = 1, ask = 1, commit = 1, abort = 1 }
local function pack(kind, value) value = value or "" return PACK end
local function unpack(m) return UNPACK end
local Own = { name = "Own", saves = false }
function Own:keep(what)
   if self.saves then
      self:persist(what)
      if ANNOUNCES then self:send_all(pack "saved") end
   end
end
function Own:on_message(sender, message) self:hear(sender, unpack(message)) end
""",
    "vote": """
function Own:on_start()
   self.votes = { [self.id] = self.stored }
   if GREETS then self:send_all(pack "hello") end
end
function Own:on_propose(value, ticket)
   self:hear(self.id, "vote", self.votes[self.id] or value)
   self:reply(ticket)
end
function Own:hear(sender, kind, value)
   if kind ~= "vote" then return end
   if not self.votes[self.id] then
      self.votes[self.id] = value
      self:keep(value)
      self:send_all(pack("vote", value))
   end
   self.votes[sender] = value
   local count = 0
   for _, vote in pairs(self.votes) do count = count + (vote == value and 1 or 0) end
   if 2 * count > #self.peers + 1 and not self.decided then
      self.decided = true
      self:decide(1, value)
   end
end
""",
    "commit": """
Own.judged_by = "atomic-commit"
function Own:on_start() self.begun, self.committed = table.unpack(self.stored or {}) end
function Own:on_propose(_, ticket)
   if self.id == 1 and not self.begun then
      self.begun, self.open = true, true
      self:persist { true, false }
      self:send(2, pack "prepare")
   end
   self:reply(ticket)
end
function Own:on_timer() if not self.done then self:send(1, pack "ask") end end
function Own:hear(sender, kind)
   if kind == "prepare" then
      self:send(1, pack "yes")
      self:set_timer("doubt", 0.1)
   elseif kind == "yes" and self.open and not self.committed then
      self.committed = true
      self:keep { true, true }
      self:hear(1, "commit")
      self:send(2, pack "commit")
   elseif kind == "ask" and (self.committed or not self.open) then
      self:send(sender, pack(self.committed and "commit" or "abort"))
   elseif (kind == "commit" or kind == "abort") and not self.done then
      self.done = true
      self:decide(1, "t", { outcome = kind })
   end
end
""",
    "tail": "return Own\n",
    "find": """local q, Own = require "quorate", dofile "src/own.lua"
BEFORE
local run = SEARCH
run = type(run) == "string" and run or require "quorate.core".json_encode(run)
io.open("bug.run.json", "w"):write(run):close()
""",
    "export": """local c = assert(require "quorate".replay "bug.run.json")
local test = assert(c:script { regression = true })
assert(io.open("test_bug.lua", "w")):write(test):close()
""",
}


class Project:
    """A directory with the protocol in src/, its failure in bug.run.json, and the exported test."""

    def __init__(self, folder, end):
        self.folder, self.end, self.texts = folder, end, LUA if end == "lua" else PYTHON
        self.file = f"src/own.{end}"
        if end == "lua":
            lua_environment()

    def write(self, family="vote", shape="list", greets=False, announces=False):
        text = "".join(self.texts[part] for part in ("head", family, "tail"))
        pack, unpack = SHAPES[shape][2:] if self.end == "lua" else SHAPES[shape][:2]
        words = {
            "UNPACK": unpack,
            "PACK": pack,
            "GREETS": f"1 == {+greets}",
            "ANNOUNCES": f"1 == {+announces}",
        }
        for word, code in words.items():
            text = text.replace(word, code)
        (self.folder / "src").mkdir(parents=True)
        (self.folder / self.file).write_text(text)

    def run(self, *words):
        command = [sys.executable, "-B", *words]
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True)
        return done.returncode, done.stdout + done.stderr

    def quorate(self, line):
        return self.run("-m", "quorate", *line.split())

    def script(self, name):
        return self.quorate(f"run {name}.lua") if self.end == "lua" else self.run(f"{name}.py")

    def export(self, search, before="", is_quiet=True):
        """One process finds the failure, and another exports it. `search`: an expression in each language."""
        find = self.texts["find"].replace("BEFORE", before).replace("SEARCH", search[self.end == "lua"])
        for name, text in {"find": find, "export": self.texts["export"]}.items():
            (self.folder / f"{name}.{self.end}").write_text(text)
            code, said = self.script(name)
            said, found, _ = said.partition("quorate: a result of the script fails: the verdict is violated")
            assert code == bool(found), said
        assert not (is_quiet and said), said

    def edit(self, old, new, file=None):
        path = self.folder / (file or self.file)
        assert old in path.read_text()
        path.write_text(path.read_text().replace(old, new))

    def fix(self):
        self.edit(
            *(
                ("saves = false", "saves = true")
                if self.end == "lua"
                else ("saves = False", "saves = True")
            )
        )

    def fails(self, why="violated"):
        code, said = self.script("test_bug")
        assert code and why in said, said

    def passes(self):
        code, said = self.script("test_bug")
        assert code == 0, said
        return said


COMMIT = (
    'q.explore(Own, nodes=2, proposals=["a"], crashes=1, timeouts=1).violations[0].run',
    'q.explore { protocol = Own, nodes = 2, proposals = { "a" }, crashes = 1, timeouts = 1 }'
    ".violations[1].run",
)
EXPLORED = (
    'q.explore(Own, nodes=3, proposals=["a", "b"], crashes=1).violations[0].run',
    'q.explore { protocol = Own, nodes = 3, proposals = { "a", "b" }, crashes = 1 }.violations[1].run',
)
SAVED = (
    'q.campaign(Own, 60, nodes=3, fail_fast=True, jobs=1, workload={"value_size": SIZE}).violations[0].run',
    "q.campaign { protocol = Own, seeds = 60, nodes = 3, fail_fast = true, jobs = 1, "
    "workload = { value_size = SIZE } }.violations[1].run",
)
SHRUNK = tuple(f"q.shrink({one})" for one in SAVED)


@pytest.mark.parametrize("seed", range(sized(14, 100)))
def test_it_fails_on_the_bug_and_passes_on_the_fix(tmp_path, seed):
    chance, project = random.Random(seed), Project(tmp_path, ["py", "lua"][seed % 2])
    shape = [*SHAPES][seed % len(SHAPES)]
    search = [SHRUNK, COMMIT, SHRUNK, EXPLORED, SAVED, SHRUNK, COMMIT][seed % 7]
    if search is COMMIT:
        project.write("commit", shape)
    else:
        project.write("vote", shape, greets=chance.random() < 0.5, announces=chance.random() < 0.5)
    size = str(chance.choice([8, 36, 100]))
    project.export([one.replace("SIZE", size) for one in search])
    assert search is not SHRUNK or "steps" in json.loads((tmp_path / "bug.run.json").read_text())["shrunk"]
    project.fails()
    project.fix()
    project.passes()


@pytest.fixture(params=["py", "lua"])
def commit(request, tmp_path):
    project = Project(tmp_path / "first", request.param)
    project.write("commit")
    project.export(COMMIT)
    return project


def test_it_tells_a_removed_kind_from_a_renamed_one(commit):
    commit.edit('"prepare"', '"get-ready"')
    commit.fails("no node has sent or set 'prepare'")
    assert commit.end == "lua" or "no node has sent" in commit.run("-O", "test_bug.py")[1]
    commit.edit('"get-ready"', '"prepare"')
    commit.fix()
    assert "settings differ from those of the failure: " in commit.passes()


def test_it_fails_if_nothing_has_changed_but_the_outcome(commit):
    commit.edit("crash(1", "crash(2", f"test_bug.{commit.end}")
    commit.fails("If your fix is in a library")
    assert commit.end == "lua" or "If your fix is in a library" in commit.run("-O", "test_bug.py")[1]


def test_it_runs_from_a_directory_of_tests(tmp_path):
    project = Project(tmp_path, "py")
    project.write("commit")
    project.file = shutil.move(tmp_path / project.file, tmp_path)
    project.export(COMMIT)
    (tmp_path / "tests").mkdir()
    shutil.move(tmp_path / "test_bug.py", tmp_path / "tests")
    assert "the verdict is violated" in project.run("tests/test_bug.py")[1]
    project.fix()
    assert project.run("tests/test_bug.py")[0] == 0


def test_a_copy_tests_itself_and_its_replay_names_the_original(commit, tmp_path):
    copy = Project(shutil.copytree(commit.folder, tmp_path / "second"), commit.end)
    assert str(tmp_path) not in (copy.folder / f"test_bug.{copy.end}").read_text()
    assert "has loaded" not in copy.quorate("replay bug.run.json")[1]
    commit.fix()
    commit.passes()
    copy.fails()
    line = f"quorate: the replay has loaded {commit.folder / commit.file}, and not {copy.folder / copy.file},"
    said = copy.quorate("replay bug.run.json")[1]
    assert said.replace("/", os.sep).count(line) == 1  # Lua writes slashes on Windows too
    assert "has loaded" not in commit.quorate("replay bug.run.json")[1]


@pytest.mark.parametrize("end", ["py", "lua"])
def test_it_names_a_setting_that_the_failure_needed(tmp_path, end):
    project = Project(tmp_path, end)
    project.write("commit")
    project.fix()
    project.export(COMMIT, before="Own.saves = " + ("false" if end == "lua" else "False"), is_quiet=False)
    assert "saves was false and is true" in project.passes().lower()
