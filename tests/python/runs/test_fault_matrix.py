"""Every verb, by target, timing, kind of node and way in: it acts and is counted, is refused, or is idle.

The oracle is what the nodes observe: their messages, starts and writes, beside the same run without the
directive. Nodes of our own put their clocks and the fate of their writes into their messages. Programs,
servers and live nodes are costly, so their timings and ways take turns. `pytest -s` prints the counts."""

from __future__ import annotations

import functools
import itertools
import json
import shlex
from collections import Counter

import numpy
import pytest
import quorate as q
from program_support import command, virtual

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")  # many cells are likely mistakes
VERBS = {verb["verb"]: verb for verb in q.verbs()}
TARGETS = {"number": 2, "role": "follower", "list": [2, "leader"], "link": [1, 2], "client": "c1"}
TIMINGS = {"now": {}, "at": {"at": 0.43}, "every": {"every": 0.43}, "on": {"on": "send", "at": 0.43}}
WAYS = ("method", "plan", "campaign", "sweep", "replay")
VALUES = {"probability": 1, "delay": 0.03, "rate": 2000, "within": 0.2, "offset": 0.5, "drift": 300000}
VALUES |= {"message": "#99", "timer": 1, "value": "a", "slot": 1}
# What a verb needs before it, so that it has something to end.
BEFORE = {
    "restart": {"do": "crash", "node": 2},
    "resume": {"do": "pause", "node": 2},
    "heal": {"do": "cut", "from": 2},
    "reconnect": {"do": "partition", "groups": [[1]]},
    "free": {"do": "fill", "node": "all"},
    "relieve": {"do": "leak", "node": "all", "within": 0.8},
    "cancel": {"do": "crash", "node": 2, "at": 0.8},
}
LENGTH = 1.2
OBSERVED = ("receive", "start", "timer", "stored", "room", "propose", "checkpoint")
LOAD = {"clients": 1, "think": 0.05, "operations": 0}


class Beacon(q.Node):
    def on_start(self):
        if self.id == 1:
            self.become("leader", term=1)
        self.set_timer("beat", 0.1)

    def on_timer(self, name):
        self.persist(self.now)
        self.send_all(("beat", self.wall))
        self.set_timer("beat", 0.1)

    def on_message(self, sender, message):
        pass

    def on_propose(self, value, ticket):
        self.reply(ticket)


@functools.cache
def nodes_of(kind):
    """The protocol and the options of a kind of node."""
    if kind == "built in":
        return "raft", {"election_timeout": 0.1, "workload": LOAD}
    if kind == "class":
        return Beacon, {"workload": LOAD | {"machine": "values"}}
    beacon = command("beacon.py")
    options = {"workload": "echo", "time_limit": 2, "rate": 20, "concurrency": 1, "recovery": 0.01}
    options["determinism"] = "skip"
    if kind == "program":
        return q.Program(beacon), options | {"files": "private"}
    line = shlex.join(beacon)
    return q.Server(command=line + " server {others} {folder}", client=line + " client {address}"), options


def directive_of(verb, target, timing):
    fields = {field["name"]: field for field in VERBS[verb]["fields"]}
    made = {name: VALUES[name] for name in fields if name in VALUES and (name, timing) != ("message", "on")}
    whom = TARGETS[target]
    if target == "link":
        made["link"] = whom
    elif "groups" in fields:
        made["groups"] = [whom if target == "list" else [whom]]
    elif "node" in fields:
        made["node"] = whom
    elif fields or target != "number":
        made["to"] = whom
    return {"do": verb, **made, **TIMINGS[timing]}


def inject(c, way, directives):
    if way != "method":
        return c.apply(q.Plan([d if "every" in d else {"at": 0, **d} for d in directives]))
    for fields in map(dict, directives):
        getattr(c, VERBS[fields.pop("do")]["method"])(**fields)


@functools.cache
def run(kind, way, text):
    """What the nodes observed, the record of the directives, and the printed result."""
    (protocol, options), directives, found = nodes_of(kind), json.loads(text), []
    given = {"nodes": 3, **options}
    named = options["workload"] == "echo"
    plan = q.Plan([d if "every" in d else {"at": 0, **d} for d in directives])
    plan = plan.loss(0, to="c9").at(1.9, "heal")  # so that all runs begin and end alike

    def look(c, begin=0):
        c = getattr(c, "cluster", c)  # a campaign gives the run
        events, kinds = c.trace.to_numpy(), [n for n, name in c.trace.kinds.items() if name in OBSERVED]
        events = events[numpy.isin(events["kind"], kinds) & (events["time"] < (begin + LENGTH) * 1e9)]
        found.extend([hash(events.tobytes()), c.check()])
        return True

    if way == "campaign":
        result = q.campaign(protocol, 1, plan=plan, events=1, jobs=1, properties=[look], **given)
        return found[0], result.directives, str(result)
    if way == "sweep":
        length = {} if named else {"time": LENGTH}
        result = q.sweep(protocol, seeds=1, plan=plan, jobs=1, measure=[look], **length, **given)
        return found[0], found[1].directives, str(result)
    if way == "replay":
        with q.replay(saved_run(kind) | {"plan": json.loads(plan.to_json())}) as c:
            look(c)
    else:
        load = None if named else given.pop("workload")
        with q.Cluster(protocol, seed=1, **given) as c:
            if load:
                c.load(wait=False, **load)
            c.run(0.55)
            inject(c, way, directives)
            c.run(LENGTH)
            look(c, 0.55)
    return found[0], found[1].directives, str(found[1])


@functools.cache
def saved_run(kind):
    protocol, options = nodes_of(kind)
    given = {"nodes": 3, "events": 1, "plan": q.Plan().at(1.9, "heal"), **options}
    failed = q.campaign(protocol, 1, jobs=1, properties=[never], **given).violations[0]
    return {**failed.run, "hash": "0", "violated": []}


def never(c):
    return False


def simulated(kind, way, before, directive):
    observed, rows, printed = run(kind, way, json.dumps([*before, directive]))
    rows = rows[len(before) : None if way in ("method", "plan") else -2]
    return observed != run(kind, way, json.dumps(before))[0], rows, printed


def in_real_time(kind, way, before, directive):
    """No second run is the same. So only verbs that leave a mark in the nodes' own counts have an oracle."""
    marks = {"crash": "crashes", "pause": "pauses", "restart": "restarts", "duplicate": "duplicated"}
    marks |= {"corrupt": "corrupted", "reorder": "reordered", "lie": "lied"}
    marks |= dict.fromkeys(("loss", "cut", "isolate", "partition"), "dropped")
    with q.Cluster("raft", nodes=3, runtime="live", election_timeout=0.05) as c:
        c.wait_leader()
        c.load(wait=False, **LOAD)
        inject(c, way, [*before, directive | {name: 0.02 for name in ("at", "every") if name in directive}])
        c.run_until(lambda c: c.check().directives[-1]["firings"], timeout=60)
        c.run(0.1)
        rows = (result := c.check()).directives[len(before) :]
        counted = any(row["effects"] for row in rows)
        if counted and directive["do"] in marks:
            c.run_until(lambda c: c.check().counts[marks[directive["do"]]], timeout=60)
    return counted, rows, str(result)


def outcome(kind, verb, target, timing, way):
    before = [BEFORE[verb]] if verb in BEFORE else []
    if (verb, target) == ("reconnect", "client"):
        before = [{"do": "cut", "to": "c1"}]
    if kind == "program" and timing == "on":  # while an aim waits, a program gets its messages one by one
        before.append({"do": "crash", "on": "send:nothing"})
    try:
        perform = in_real_time if kind == "live" else simulated
        acted, rows, printed = perform(kind, way, before, directive_of(verb, target, timing))
    except q.UsageError, q.NoLeaderError, q.NotLeaderError:  # a live leader may step down
        return "refused"
    if not rows or acted != any(row["effects"] for row in rows):
        return f"the nodes observed {'a' if acted else 'no'} change: {[row['effect'] for row in rows]}"
    if any(row["fault"] and not row["happened"] and row["effect"] not in printed for row in rows):
        return "it was idle, and the result does not say so"
    return "acted" if acted else "idle"


def cells(kind):
    for turn, (verb, target) in enumerate(itertools.product(VERBS, TARGETS)):
        ways = [way for way in WAYS[: 2 if kind == "live" else 5] if way != "method" or VERBS[verb]["method"]]
        pairs = list(itertools.product(TIMINGS, ways))
        if kind not in ("built in", "class"):
            way = ways[(turn + turn // len(TARGETS)) % len(ways)]
            pairs = [(list(TIMINGS)[turn % 3], way), ("on", way)]
        yield from ((kind, verb, target, *pair) for pair in pairs)


def judge(kind, step=1):
    outcomes = {cell: outcome(*cell) for cell in list(cells(kind))[::step]}
    counts = Counter(outcomes.values())
    print(f"\n{kind}: {counts['acted']} acted, {counts['refused']} refused, {counts['idle']} idle")
    wrong = [f"{cell}: {how}" for cell, how in outcomes.items() if how not in ("acted", "refused", "idle")]
    assert not wrong, "\n".join(wrong)
    return {word for cell, how in outcomes.items() if how == "acted" for word in cell}


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["built in", "class"])
def test_a_sample_of_the_matrix(kind):
    assert "crash" in judge(kind, step=41)


GUESTS = [pytest.param(kind, marks=virtual) for kind in ("program", "server")]


@pytest.mark.long
@pytest.mark.parametrize("kind", ["built in", "class", *GUESTS, "live"])
def test_the_matrix(kind):
    """A refusal is no way out: each way, and each verb with a method, acts. Only shards can move."""
    spared = {"move", "lose", "postpone", *WAYS[2:]} if kind == "live" else {"move"}
    spared |= {"lie"} if kind in ("program", "server") else set()  # it knows no fields of their messages
    spared |= {"hold", "deliver", "expire"}  # test_schedules.py has the schedules that they need
    assert {*WAYS, *(verb for verb in VERBS if VERBS[verb]["method"])} - spared <= judge(kind)


@pytest.mark.slow
@virtual
@pytest.mark.parametrize(
    ("kind", "client", "why"),
    [("program", "c1", "clients of its workload"), ("server", "c9", "no such client")],
)
def test_a_client_that_no_fault_can_hit(kind, client, why):
    _, (row,), printed = simulated(kind, "campaign", [], {"do": "loss", "probability": 1, "from": client})
    assert not row["happened"] and why in printed
