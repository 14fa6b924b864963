"""What people type before they read the manual, if they know Jepsen, etcd and the textbooks.

The guesses were written down without a look at the bindings. `pytest -s` prints the counts.

A row has the guess, what it means, and the words by which a message names the right call. The meaning is a
correct call, which must give the same result and the same trace; or, after "?", a condition on the result
`got`. `c` is a cluster of five nodes that n3 leads.
"""
# ruff: noqa: E501 - a row of a table is a line

import json
import warnings
from collections import Counter
from datetime import timedelta

import pytest
import quorate as q
from lua_support import run_lua

PYTHON = [
    ("c.kill(1)", "c.crash(1)", "crash"),
    ("c.stop(1)", "c.crash(1)", "crash"),
    ("c.crash(1); c.recover(1)", "c.crash(1); c.restart(1)", "restart"),
    ("c.crash(1); c.start(1)", "c.crash(1); c.restart(1)", "restart"),
    ('c.crash(1); c.revive("n1")', "c.crash(1); c.restart(1)", "restart"),
    ("c.reboot(2)", "c.crash(2); c.restart(2)", "restart"),
    ("c.kill_leader()", 'c.crash("leader")', "crash"),
    ("c.crash_node(2)", "c.crash(2)", "crash"),
    ('c.crash("n2")', "c.crash(2)", "crash("),
    ('c.crash("2")', "c.crash(2)", "crash("),
    ("c.crash([1, 2])", 'c.apply(q.Plan().at(0, "crash", node=1).at(0, "crash", node=2))', "crash("),
    ("c.crash(1, 2)", 'c.apply(q.Plan().at(0, "crash", node=1).at(0, "crash", node=2))', "[1, 2]"),
    ('c.crash(["n1", "n2"])', 'c.apply(q.Plan().at(0, "crash", node=1).at(0, "crash", node=2))', "crash("),
    ("c.crash(c.leader)", "c.crash(3)", "crash("),
    ('c.crash("follower")', 'c.apply(q.Plan().at(0, "crash", node="follower"))', "crash("),
    ("c.crash(0)", "c.crash(1)", "between 1 and 5"),
    ('c.crash(1, after="1s")', 'c.apply(q.Plan().at(1, "crash", node=1))', "at="),
    ('c.crash(1, duration="2s")', "c.crash(1, for_=2)", "'for"),
    ('c.crash(node="n3")', "c.crash(3)", "crash("),
    ("c.crash(c.node(2))", "c.crash(2)", "crash("),
    ("c.node(2).kill()", "c.crash(2)", "crash"),
    ("c.nodes[0].crash()", "c.crash(1)", "crash("),
    ("c.freeze(2)", "c.pause(2)", "pause"),
    ('c.pause("leader", "2s")', 'c.pause("leader", for_=2)', "for_"),
    ("c.pause(2); c.unpause(2)", "c.pause(2); c.resume(2)", "resume"),
    ("c.partition([1, 2], [3, 4, 5])", "c.partition([[1, 2], [3, 4, 5]])", "partition("),
    ("c.partition({1, 2}, {3, 4, 5})", "c.partition([[1, 2], [3, 4, 5]])", "partition("),
    ('c.partition(["n1", "n2"], ["n3", "n4", "n5"])', "c.partition([[1, 2], [3, 4, 5]])", "partition("),
    ("c.partition([1, 2])", "c.partition([[1, 2], [3, 4, 5]])", "partition("),
    ('c.partition("leader")', 'c.partition(shape="leader")', "partition("),
    ("c.partition()", 'c.partition("halves")', "partition("),
    ("c.split([1, 2], [3, 4, 5])", "c.partition([[1, 2], [3, 4, 5]])", "partition"),
    ('c.isolate("n1")', "c.isolate(1)", "isolate("),
    ("c.disconnect(1)", "c.isolate(1)", "isolate"),
    ("c.isolate(1); c.reconnect(1)", 'c.isolate(1); c.reconnect((1, "any"))', "reconnect("),
    ("c.cut(1, 2)", "c.cut((1, 2))", "cut("),
    ('c.cut("n1", "n2")', "c.cut((1, 2))", "cut("),
    ("c.blackhole(1)", "c.isolate(1)", "isolate"),
    ("c.isolate(1); c.heal_all()", "c.isolate(1); c.heal()", "heal"),
    ('c.nemesis("partition-random-halves")', 'c.partition("halves")', "apply"),
    ("c.drop(0.1)", "c.loss(0.1)", "loss"),
    ('c.loss("10%")', "c.loss(0.1)", "between 0 and 1"),
    ("c.loss(10)", "c.loss(0.1)", "between 0 and 1"),
    ("c.packet_loss(0.2)", "c.loss(0.2)", "loss"),
    ('c.latency("50ms")', "c.delay(0.05)", "delay"),
    ('c.delay("50 ms")', "c.delay(0.05)", "delay("),
    ("c.delay(100)", "c.delay(0.1)", "100ms"),
    ('c.delay(1, 2, "50ms")', "c.delay(0.05, (1, 2))", "delay("),
    ('c.clock_skew(1, "200ms")', "c.skew(1, 0.2)", "skew"),
    ("c.sleep(1)", "c.run(1)", "run"),
    ("c.wait(1)", "c.run(1)", "run"),
    ('c.run("500ms")', "c.run(0.5)", "run("),
    ("c.run(seconds=2)", "c.run(2)", "run("),
    ('c.run(duration="2s")', "c.run(2)", "seconds"),
    ("c.run(timedelta(seconds=1))", "c.run(1)", "run("),
    ("c.tick()", "c.step()", "step"),
    ('c.advance("1s")', "c.run(1)", "run"),
    ("c.wait_for_leader()", "c.wait_leader()", "wait_leader"),
    ('c.wait_leader(timeout="2s")', "c.wait_leader()", "wait_leader("),
    ("c.get_leader()", "c.leader", "'leader'"),
    ('c.node("leader").term', "c.status().nodes[2].term", "status"),
    ("c.node(1).commit_index", "c.status().nodes[0].commit", "'commit'"),
    ('c.node("n1").role', "c.status().nodes[0].role", "status"),
    ('c.put("x", 1)', 'c.client().put("x", "1")', "client().put"),
    ('c.get("x")', 'c.client().get("x")', "client().get"),
    ('c.write("x", "1")', 'c.client().put("x", "1")', "client().put"),
    ('c.client().put("x", 1)', 'c.client().put("x", "1")', "put("),
    ('c.client().set("x", "1")', 'c.client().put("x", "1")', "put"),
    ('c.client().compare_and_swap("x", "1", "2")', 'c.client().cas("x", "1", "2")', "cas"),
    ('c.client(node="n2").get("x")', 'c.client().get("x")', "client()"),
    ("c.propose(42)", 'c.propose("42")', "propose("),
    ('c.submit("x")', 'c.propose("x")', "propose"),
    ('c.propose("x", node="n2")', 'c.propose("x", node=2)', "n3"),
    ("c.load(duration=2)", "? got.ok > 2000 and 2 < c.now < 2.2", "operations"),
    ('c.load(clients=4, duration="1s")', "? got.clients == 4 and 1 < c.now < 1.2", "operations"),
    ("c.benchmark()", "c.load()", "load"),
    ("c.add_node()", "c.add()", "add"),
    ("c.member_remove(5)", "c.remove(5)", "remove"),
    ("c.move_leader(2)", "c.transfer(2)", "transfer"),
    ("c.is_linearizable()", "c.check()", "check"),
    ("c.verify()", "c.check()", "check"),
    ("c.metrics()", "c.status().counts", "c.status().counts"),
    ('q.Cluster("Raft", 3)', 'q.Cluster("raft", nodes=3)', "nodes="),
    ('q.Cluster("raft", n=5)', 'q.Cluster("raft", nodes=5)', "'nodes'"),
    ('q.Cluster("raft", replicas=5)', 'q.Cluster("raft", nodes=5)', "'nodes'"),
    ('q.Cluster("multipaxos")', 'q.Cluster("multi-paxos")', "'multi-paxos'"),
    ('q.Cluster("zab")', 'q.Cluster("raft")', "'raft'"),
    ('q.Cluster("raft", heartbeat_interval="50ms")', 'q.Cluster("raft", heartbeat_interval=0.05)', "heartbeat_interval"),
    ('q.Cluster("raft", election_timeout=(150, 300))', 'q.Cluster("raft", election_timeout="150ms..300ms")', "150ms"),
    ('q.Cluster("raft", random_seed=1)', 'q.Cluster("raft", seed=1)', "'seed'"),
    ('q.Cluster("raft", drop_rate=0.1)', "? False", "loss("),
    ("q.Cluster(5)", "q.Cluster(nodes=5)", "nodes="),
    ("q.Raft(nodes=5)", 'q.Cluster("raft", nodes=5)', "Cluster("),
    ('q.Plan().at("1s", "kill", node="n1")', 'q.Plan().at(1, "crash", node=1)', "crash"),
    ('q.Plan().at(1, "crash", 1)', 'q.Plan().at(1, "crash", node=1)', "node="),
    ("q.Plan().crash(1, at=2)", 'q.Plan().at(2, "crash", node=1)', '"crash"'),
    ('q.campaign("raft", runs=2)', "? got.seeds == 2", "seeds"),
    ('q.fuzz("raft")', "? got.seeds", "campaign"),
    ('q.sweep("raft", nodes=[3, 5], seeds=1, time=1)', "? len(got) == 2", "over"),
    ('q.compare(["raft", "paxos"])', '? list(got) == ["raft", "paxos"]', "compare("),
]  # fmt: skip

LUA = [
    ("c:kill(1)", "c:crash(1)", "crash"),
    ('c:stop("n1")', "c:crash(1)", "crash"),
    ("c:crash(1) c:recover(1)", "c:crash(1) c:restart(1)", "restart"),
    ('c:crash("n2")', "c:crash(2)", "crash("),
    ("c:crash(1, 2)", 'c:apply(q.plan():at(0, "crash", { node = 1 }):at(0, "crash", { node = 2 }))', "{ 1, 2 }"),
    ("c:crash { 1, 2 }", 'c:apply(q.plan():at(0, "crash", { node = 1 }):at(0, "crash", { node = 2 }))', "crash("),
    ('c:crash { node = "n3" }', "c:crash(3)", "crash("),
    ("c.crash(1)", "c:crash(1)", "c:crash("),
    ('c:crash(1, { after = "1s" })', 'c:apply(q.plan():at(1, "crash", { node = 1 }))', "at ="),
    ('c:pause("leader", "2s")', 'c:pause("leader", { ["for"] = 2 })', "for_"),
    ("c:partition({ 1, 2 }, { 3, 4, 5 })", "c:partition { { 1, 2 }, { 3, 4, 5 } }", "partition("),
    ('c:partition { { "n1", "n2" }, { "n3", "n4", "n5" } }', "c:partition { { 1, 2 }, { 3, 4, 5 } }", "partition("),
    ("c:partition { 1, 2 }", "c:partition { { 1, 2 }, { 3, 4, 5 } }", "partition({"),
    ("c:cut(1, 2)", "c:cut { 1, 2 }", "cut("),
    ("c:disconnect(1)", "c:isolate(1)", "isolate"),
    ('c:nemesis("kill")', 'c:crash "random"', "apply"),
    ("c:delay(50)", "c:delay(0.05)", "50ms"),
    ('c:latency("50ms")', "c:delay(0.05)", "delay"),
    ("c:drop(0.1)", "c:loss(0.1)", "loss"),
    ("c:sleep(1)", "c:run(1)", "run"),
    ('c:run("500ms")', "c:run(0.5)", "run("),
    ("c:run { seconds = 2 }", "c:run(2)", "run("),
    ('c:run(2, "ms")', "c:run(0.002)", "run("),
    ("c:waitLeader()", "c:wait_leader()", "wait_leader"),
    ("c:get_leader()", "c:wait_leader()", "'leader'"),
    ('c:put("x", "5")', 'c:client():put("x", "5")', "client():put"),
    ('c:client():set("x", "5")', 'c:client():put("x", "5")', "put"),
    ('c:client():put("x", 5, { ttl = 10 })', "? false", "timeout"),
    ('c:propose("a", "b")', 'c:propose_many { "a", "b" }', "propose("),
    ("c:propose(42)", 'c:propose "42"', "propose("),
    ("c:load { duration = 2 }", "? got.ok > 2000 and c.now > 2 and c.now < 2.2", "operations"),
    ('c:node("leader")', "? got.node == 3", "status"),
    ('c:check("linearizable")', "c:check()", "check("),
    ('q.cluster("raft", { nodes = 5 })', "q.cluster { nodes = 5 }", "protocol ="),
    ('q.cluster { "paxos", nodes = 5 }', 'q.cluster { protocol = "paxos", nodes = 5 }', "protocol ="),
    ("q.Cluster { nodes = 5 }", "q.cluster { nodes = 5 }", "'cluster'"),
    ("q.new { replicas = 5 }", "q.cluster { nodes = 5 }", "'cluster'"),
    ('q.campaign("raft", { runs = 2 })', "? got.seeds == 2", "seeds"),
    ('q.compare({ "raft" }, { seed = 3 })', '? tostring(got) == tostring(q.compare { "raft", seed = 3 })', "seed"),
    ('q.cluster { protocol = "2pc", nodes = 4 }:transaction { 3, 4 }', "? got.votes[3] and got.votes[4] and not got.votes[1]", "transaction("),
]  # fmt: skip

# Python raises this error itself, about an int.
UNHELPFUL = {"c.nodes[0].crash()"}


def executed(code: str) -> dict:
    """The names after the code has run; `got` is the value of its last statement."""
    names = {"q": q, "c": q.Cluster("raft", nodes=5, seed=7), "timedelta": timedelta}
    assert names["c"].wait_leader() == 3
    for statement in code.split("; "):
        names["got"] = eval(statement, names)
    return names


def effect(names: dict) -> tuple:
    """What the code gave, and what happens in the three seconds after it."""
    c = names["got"] if isinstance(names["got"], q.Cluster) else names["c"]
    c.run(3)
    return c.hash, repr(names["got"])


def outcome(guess: str, meant: str, right: str) -> tuple[str, str]:
    """Whether the guess works, is told the right call, gets an unhelpful message, or is silent."""
    with warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always")
        try:
            names = executed(guess)
        except Exception as error:
            if isinstance(error, q.OperatingError):  # the call was understood
                with pytest.raises(type(error), match=str(error)):
                    executed(meant)
                return "works", ""
            return "told" if right in str(error) else "unhelpful", str(error)
    said = " ".join(str(one.message) for one in warned)
    if eval(meant[2:], names) if meant[0] == "?" else effect(names) == effect(executed(meant)):
        return "works", said
    return "silent" if not said else "told" if right in said else "unhelpful", said


def judge(language: str, rows: list, outcomes: list[tuple[str, str]]) -> None:
    print(f"\n{language}: {dict(Counter(kind for kind, _ in outcomes))}")
    found = {row[0]: one for row, one in zip(rows, outcomes, strict=True)}
    assert {guess for guess, (kind, _) in found.items() if kind == "silent"} == set()
    assert {g: said for g, (kind, said) in found.items() if kind == "unhelpful" and g not in UNHELPFUL} == {}


@pytest.mark.slow
def test_guesses_in_python():
    assert len(PYTHON) == 100
    judge("Python", PYTHON, [outcome(*row) for row in PYTHON])


# Writes for each guess its warnings, and then a line with its error, or whether it did what was meant.
HARNESS = """
local q = require "quorate"
local function executed(code)
   local names = setmetatable({ q = q, c = q.cluster { nodes = 5, seed = 7 } }, { __index = _G })
   names.c:wait_leader()
   names.got = (load("return " .. code, "=guess", "t", names) or load(code, "=guess", "t", names))()
   return names
end
local function effect(names)
   local c = getmetatable(names.got) == getmetatable(names.c) and names.got or names.c
   c:run(3)
   return c.hash
end
for _, row in ipairs(require "quorate.core".json_decode [==[ROWS]==]) do
   local ran, names = pcall(executed, row[1])
   local same = ran and (row[2]:find "^?" and load("return " .. row[2]:sub(2), "=meant", "t", names)()
      or not row[2]:find "^?" and effect(names) == effect(executed(row[2])))
   io.stderr:write(ran and "" or names, same and "=same" or "", "=end")
end
"""


@pytest.mark.slow
def test_guesses_in_lua():
    assert len(LUA) == 40
    said = run_lua(HARNESS.replace("ROWS", json.dumps(LUA))).stderr.split("=end")[:-1]
    kinds = [
        "works" if "=same" in text else "silent" if not text else "told" if row[2] in text else "unhelpful"
        for row, text in zip(LUA, said, strict=True)
    ]
    judge("Lua", LUA, list(zip(kinds, said, strict=True)))
