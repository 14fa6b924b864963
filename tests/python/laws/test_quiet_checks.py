"""The law of quiet checks: check() calls no handler that has touched a file, a socket or a logger, however
rarely it does that. Other handlers still get their step explained."""

import logging
import sys
import types

import pytest
import quorate as q
from lua_support import run_lua

PROTOCOL = """
import random, quorate as q
{setup}
class Ticks(q.Node):
    invariants = {{"small": lambda nodes: nodes[1].count < 400}}
    def on_start(self):
        self.count, self.began = 0, random.random()
        self.set_timer("tick", 0.001)
    def on_timer(self, name):
        self.count += 1
        self.set_timer("tick", 0.001)
        if self.count == 333:
            {act}
"""
OUTSIDE = [
    ("", "open('log', 'a').close()"),
    ("held = open('log', 'w')", "print(1, file=held)"),
    ("held = open('log', 'w'); write = held.write", "write('x')"),
    ("held = open('log', 'w'); files = {1: [held]}", "files[1][0].write('x')"),
    ("import csv; held = open('log', 'w'); rows = csv.writer(held)", "rows.writerow([1])"),
    ("from pathlib import Path", "Path('log').touch()"),
    ("import pathlib; LOG = pathlib.Path('log')", "LOG.touch()"),
    ("import os", "os.mkdir('log')"),
    ("from os import mkdir as make", "make('log')"),
    ("import sys", "sys.stderr.write('')"),
    ("import functools; note = functools.partial(open, 'log', 'w')", "note().close()"),
    ("class Disk:\n    def write(self): open('log', 'w').close()", "Disk().write()"),
    ("held = open('log', 'w')\ndef note(file=held): file.write('x')", "note()"),
    ("held = open('log', 'w'); note = (lambda file: lambda: file.write('x'))(held)", "note()"),
    ("import functools; held = open('log', 'w'); say = functools.partial(print, file=held)", "say(1)"),
    ("held = open('log', 'w'); later = lambda kind: setattr(kind, 'file', held)", "self.file.write('x')"),
    ("held = q.Cluster('raft'); client = held.client()", "client.put('a', 'b')"),
    ("import logging", "logging.getLogger('n').debug('x')"),
    ("import logging; log = logging.getLogger('n')", "log.debug('x')"),
    ("import logging; say = logging.getLogger('n').debug", "say('x')"),
    ("", "import logging; logging.getLogger('n').debug('x')"),
    ("import socket; held, other = socket.socketpair()", "held.send(b'x')"),
    ("import sqlite3; held = sqlite3.connect('db')", "held.execute('create table t (x)')"),
]
INSIDE = [
    ("", "print(self.count)"),
    ("import json, hashlib, os", "hashlib.sha256(json.dumps(1).encode() + os.urandom(1))"),
    ("from collections import Counter, namedtuple; P = namedtuple('P', 'x')", "Counter(P(1))"),
    ("import dataclasses\n@dataclasses.dataclass\nclass Entry:\n    term: int", "Entry(1)"),
    ("import enum\nclass Role(enum.Enum):\n    LEADER = 1", "Role.LEADER"),
    ("import re; from random import randint; WORD = re.compile('a')", "WORD.match(str(randint(1, 2)))"),
    ("import logging; log = logging.getLogger('only the test uses it')", "pass"),
]


@pytest.mark.filterwarnings("ignore:.*all nodes share")
@pytest.mark.parametrize(("setup", "act"), OUTSIDE + INSIDE)
def test_python(setup, act, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setitem(sys.modules, "ticks", module := types.ModuleType("ticks"))
    exec(PROTOCOL.format(setup=setup, act=act), vars(module))
    called, before = set(), sys.getprofile()
    with q.Cluster(module.Ticks, nodes=1) as c:
        vars(module).get("later", id)(module.Ticks)
        c.run(0.5)
        sys.setprofile(lambda frame, *_: called.add(frame.f_code.co_name))
        try:
            result = c.check()
        finally:
            sys.setprofile(before)
    for name in vars(module).keys() & {"held", "other"}:
        getattr(module, name).close()
    assert result.verdict == "violated" and not result.raised and "not-repeatable" not in str(result.caveats)
    assert "so the run may not repeat" in " ".join(str(result).split())
    assert ("on_start" in called) == ("count = 400" in str(result)) == ((setup, act) in INSIDE)


def test_an_invariant_is_not_called_again(caplog):
    def logs(nodes):
        logging.getLogger("rule").warning("called")
        return not nodes[1].state

    class Sets(q.Node):
        def on_propose(self, value, ticket):
            self.state = value

    with q.Cluster(Sets, nodes=1, invariants=[logs]) as c:
        c.propose_later("a", node=1)
        caplog.clear()
        assert "then state = 'a'" in str(c.check()) and not caplog.records


IN_LUA = """
local q = require "quorate"
%s
local Ticks = { invariants = { small = function(nodes) return nodes[1].count < 400 end } }
function Ticks:on_start() self.count = 0 self:set_timer("tick", 0.001) end
function Ticks:on_timer()
   self.count = math.floor(self.count + 1)
   self:set_timer("tick", 0.001)
   if self.count == 333 then %s end
end
c = q.cluster { protocol = Ticks, nodes = 1 }
c:run(0.5)
print(c:check())
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setup", "act", "inside"),
    [
        ("", 'print("TOUCH", os.getenv "NONE", table.concat {})', True),
        ("", 'io.write "TOUCH"', False),
        ("local out = io.stdout", 'out:write "TOUCH"', False),
        ("local say = print", 'say "TOUCH"', False),
        ('function note() io.write "TOUCH" end', "note()", False),
        ("", 'os.execute "echo TOUCH"', False),
        ("", 'require "io".write "TOUCH"', False),
    ],
)
def test_lua(setup, act, inside):
    printed = run_lua(IN_LUA % (setup, act)).stdout
    assert printed.count("TOUCH") == 1 and ("count = 400" in printed) == inside
