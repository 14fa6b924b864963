"""One table of transactions, which Python, aio and Lua must all run alike, with and without shards."""

from __future__ import annotations

import asyncio
from typing import NamedTuple

import pytest
import quorate as q
from lua_support import run_lua


class Case(NamedTuple):
    """The store begins with a=1 and b=2. "-" is an absent key."""

    work: str  # "once" is a rival's put in the first attempt, "always" its append in every attempt
    seen: str  # by the reads, with "|" before each attempt
    outcome: str
    after: str  # the values of a, b and c


CASES = {
    "nothing": Case("", "|", "done", "1,2,-"),
    "own writes": Case(
        "put a 5; get a; del b; get b; put b 6; get b; put c 7; del c", "|5-6", "done", "5,6,-"
    ),
    "empty is not absent": Case("get c; once c; put a; get a", "|-|", "done", ",2,"),
    "repeatable read": Case("get a; once a 9; get a; put c 3", "|11|99", "done", "9,2,3"),
    "a read under a write": Case("get a; put a 5; once a 9", "|1|9", "done", "5,2,-"),
    "blind write": Case("put a 5; get a; once a 9", "|5", "done", "5,2,-"),
    "another key": Case("get a; once b 9; del a", "|1", "done", "-,9,-"),
    "the same value": Case("get a; once a 1; put c 3", "|1", "done", "1,2,3"),
    "only reads": Case("get a; once a 9; get b", "|12|92", "done", "9,2,-"),
    "error": Case("get a; get b; put c 3; raise", "|12", "raised", "1,2,-"),
    "error after stale reads": Case("get a; once a 9; get b; put c 3; raise", "|12|92", "raised", "9,2,-"),
    "error after one read": Case("get a; once a 9; put c 3; raise", "|1", "raised", "9,2,-"),
    "timeout": Case("get a; always a x; put c 3; sleep", "|1|1x", "conflict", "1xx,2,-"),
    "a large value": Case("put a 5; fill c 262145", "|", "too-large", "1,2,-"),
    "a large sum": Case("fill a 200000; fill b 200000; fill c 200000", "|", "too-large", "1,2,-"),
    "far too large": Case("put a 5; fill c 34000000; get b", "|", "too-large", "1,2,-"),
    "last write counts": Case("fill a 200000; fill a 200000; fill a 300000; put a 5", "|", "done", "5,2,-"),
    "lost answer": Case("get a; put a 5; deafen", "|1", "unknown", "5,2,-"),
}

LUA = """
local q = require "quorate"
local function run(shards, steps)
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 1, shards = shards }
   local client, rival, seen, attempts = c:client(), c:client(), "", 0
   client:put("a", "1")
   client:put("b", "2")
   local returned, result, _, name = pcall(client.transact, client, function(t)
      seen, attempts = seen .. "|", attempts + 1
      for verb, key, value in steps:gmatch "(%w+) ?(%w*) ?(%w*)" do
         if verb == "get" then seen = seen .. (t[key] or "-")
         elseif verb == "put" then t[key] = value
         elseif verb == "fill" then t[key] = ("x"):rep(value)
         elseif verb == "del" then t[key] = nil
         elseif verb == "once" and attempts == 1 then rival:put(key, value)
         elseif verb == "always" then rival:append(key, value)
         elseif verb == "sleep" then c:run(0.6)
         elseif verb == "deafen" then
            for node = 1, 3 do c:cut { from = node, to = client, one_way = true } end
         elseif verb == "raise" then error("raised", 0) end
      end
      return "done"
   end, { timeout = 1 })
   local after = rival:get_many { "a", "b", "c" }
   for i = 1, 3 do after[i] = after[i] or "-" end
   print(seen, result or name, table.concat(after, ","), c.hash)
end
"""


class Run:
    """Runs a case in Python."""

    def __init__(self, cluster: q.Cluster, case: Case) -> None:
        self.c, self.client, self.rival, self.seen = cluster, cluster.client(), cluster.client(), ""
        self.steps = [[*step.split(), "", "", ""][:3] for step in case.work.split(";")]
        self.client.put("a", "1")
        self.client.put("b", "2")

    def step(self, t: q.KeyTransaction, verb: str, key: str, value: str | None) -> None:
        match verb:
            case "get":
                self.seen += shown(value)
            case "put":
                t[key] = value
            case "fill":
                t[key] = "x" * int(value)
            case "del":
                del t[key]
            case "once" if self.seen.count("|") == 1:
                self.rival.put(key, value)
            case "always":
                self.rival.append(key, value)
            case "sleep":
                self.c.run(0.6)
            case "deafen":
                for node in (1, 2, 3):
                    self.c.cut(node, self.client, one_way=True)
            case "raise":
                raise ZeroDivisionError

    def work(self, t: q.KeyTransaction) -> str:
        self.seen += "|"
        for verb, key, value in self.steps:
            self.step(t, verb, key, t.get(key) if verb == "get" else value)
        return "done"

    async def awaitable_work(self, t: q.KeyTransaction) -> str:
        self.seen += "|"
        for verb, key, value in self.steps:
            self.step(t, verb, key, await t.get(key) if verb == "get" else value)
        return "done"

    def outcome(self, aio: bool) -> str:
        try:
            if aio:
                return asyncio.run(self.client.aio.transact(self.awaitable_work, timeout=1))
            return self.client.transact(self.work, timeout=1)
        except ZeroDivisionError:
            return "raised"
        except q.QuorateError as error:
            return error.name


def shown(value: str | None) -> str:
    return "-" if value is None else value


def in_python(shards: int, case: Case, aio: bool = False) -> tuple[str, ...]:
    with q.Cluster("raft", nodes=3, seed=1, shards=shards) as c:
        run = Run(c, case)
        outcome = run.outcome(aio)
        after = ",".join(map(shown, run.rival.get_many(["a", "b", "c"])))
        assert c.check().ok
        return run.seen, outcome, after, c.hash


@pytest.mark.parametrize("shards", [0, 3])
@pytest.mark.parametrize("name", CASES)
def test_python_and_aio(name: str, shards: int) -> None:
    case = CASES[name]
    assert in_python(shards, case)[:3] == case[1:]
    assert in_python(shards, case, aio=True)[:3] == case[1:]


@pytest.mark.slow
@pytest.mark.parametrize("shards", [0, 3])
def test_lua_has_the_same_runs(shards: int) -> None:
    lines = run_lua(LUA + "\n".join(f'run({shards}, "{case.work}")' for case in CASES.values())).stdout
    ran = dict(zip(CASES, (tuple(line.split("\t")) for line in lines.splitlines()), strict=True))
    assert ran == {name: in_python(shards, case) for name, case in CASES.items()}


def test_lua_reads_its_own_number_as_a_number() -> None:
    program = """local c <close> = require "quorate".cluster { protocol = "raft", shards = 1 }
    print(c:client():transact(function(t) t.n, t.m = 5, 5; t.m = "5"; return t.n > 4, type(t.m) end))"""
    assert run_lua(program).stdout == "true\tstring\n"
