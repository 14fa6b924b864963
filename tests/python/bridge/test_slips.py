"""A slip gets a warning, and the call that a hint names works on the cluster that gave the hint."""

import re
import warnings

import pytest
import quorate as q
from abilities import SERVE_USERS
from checkout import ROOT
from lua_support import run_lua
from quorate.cli import main

FIVE = q.Topology({"a": [1, 2, 3], "b": [4, 5]}, {"a": {"b": "2ms"}})


@pytest.mark.parametrize(
    ("code", "said"),
    [
        ('c.crash("leader"); c.restart("leader")', "a crashed node does not lead"),
        ('c.resume("leader")', "a paused node does not lead"),
        ('c.restart("follower")', "there is no crashed node"),
        ('q.Plan().restart("leader", at=2)', "a crashed node does not lead"),
        ('assert "elected" in str(q.Cluster("ring").propose("x"))', "call elect()"),
        ('q.Cluster("bully").crash("leader")', "call elect() first"),
        ('q.Cluster("paxos").crash("leader")', "paxos has no leader"),
        ("q.Cluster(network=FIVE)", "use nodes=5"),
        ("q.sweep(network=FIVE, seeds=1, time=0.1)", "use nodes=5"),
        ('q.compare(["raft"], nodes=3, network=FIVE, operations=1)', "use nodes=5"),
        ('c.crash("all"); c.run(1000)', "1000ms"),
        ('c.label = "mine"; c.restart("all"); c.crash("follower"); c.restart("follower")', ""),
        ('q.sweep(over={"nodes": [3, 5]}, network=FIVE, seeds=1, time=0.1)', ""),
        ("q.Cluster(network=FIVE, spares=2); c.run_until(lambda: c.now > 0.5); assert c", ""),
    ],
)
def test_slips_and_only_slips_get_a_warning(code, said, recwarn):
    with q.Cluster() as c:
        c.wait_leader()
        exec(code, {"q": q, "c": c, "FIVE": FIVE})
    assert [said in str(one.message) for one in recwarn] == [True] * bool(said)


@pytest.mark.parametrize(
    ("name", "said"),
    [
        ("loss", "a correct call: loss"),
        ("latency", "c.delay"),
        ("election_timeout", "q.Cluster.election_timeout="),
    ],
)
def test_an_assignment_that_would_change_nothing_is_an_error(name, said):
    with q.Cluster() as c, pytest.raises(AttributeError, match=said):
        setattr(c, name, 0.5)


def guesses():
    """For each call with an example: whether it is a client's, and its name."""
    table = (ROOT / "core/src/cluster/advice/calls.c").read_text(encoding="utf-8")
    rows = re.findall(r'^    \{(CLUSTER|CLIENT), "(\w+)\(', table, re.M)
    # The examples of these name a message, which must be under way.
    return [(owner == "CLIENT", name) for owner, name in rows if name not in ("lose", "postpone")]


def slips(lua):
    """Statements that fail, each with the object on which it is called."""
    dot = ":" if lua else "."
    for of_client, name in guesses():
        receiver = f"c{dot}client(){dot}" if of_client else f"c{dot}"
        yield f"c{dot}do_{name}()", receiver
        yield f"{receiver}do_{name}()", receiver
        yield receiver + name + ("(io.stdin)" if lua else "(wrong=1)"), receiver


def advised(message, receiver):
    """The call that a message names, as a statement, or None."""
    found = re.search(r"(For example:|has:|a correct call:|call the cluster's) (.*[)}])$", message)
    before = {"a correct call:": receiver, "call the cluster's": receiver[:2]}
    return found and before.get(found[1], "") + found[2]


@pytest.mark.slow(but=["{'protocol': 'ring'}"])
@pytest.mark.parametrize(
    "options", [*({"protocol": p} for p in SERVE_USERS), {"shards": 2}, {"spares": 1}], ids=str
)
def test_every_hint_works_in_python(options):
    c, calls = q.Cluster(**options), set()
    c.run(1)
    for slip, receiver in slips(lua=False):
        with pytest.raises((AttributeError, TypeError, q.UsageError)) as error:
            eval(slip, {"c": c})
        calls.add(advised(str(error.value), receiver))
    assert len(calls) > 35
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "'restart' does nothing")
        for call in calls - {None}:
            eval(compile(call, call, "eval"), {"c": c.fork(), "q": q})


def errors_in_lua(protocol, statements):
    """The error of each statement, or ""."""
    script = f"""
        local q = require "quorate"
        local first = q.cluster {{ protocol = "{protocol}" }}
        first:run(1)
        for code in ([==[{chr(10).join(statements)}]==]):gmatch "[^\\n]+" do
           local run = load("return " .. code, "=", "t", {{ q = q, c = first:fork(), io = io }})
           local ran, value, message, name = pcall(run)
           print(not ran and value or value == nil and name ~= "not-found" and message or "")
        end"""
    return run_lua(script).stdout.splitlines()


@pytest.mark.slow
@pytest.mark.parametrize("protocol", SERVE_USERS)
def test_every_hint_works_in_lua(protocol):
    statements, receivers = zip(*slips(lua=True), strict=True)
    calls = sorted(set(map(advised, errors_in_lua(protocol, statements), receivers, strict=False)) - {None})
    assert len(calls) > 35
    assert dict(zip(calls, errors_in_lua(protocol, calls), strict=True)) == dict.fromkeys(calls, "")


@pytest.mark.parametrize(
    ("guess", "named", "advice"),
    [
        ("len(c)", "len(c.nodes)", "{}"),
        ("c[1]", "node(1)", "c.{}"),
        ("c.trace()", "c.trace", "{}"),
        ("c.elect()", "wait_leader()", "c.{}"),
        ('c.client()["x"] = 1', 'put("x", "1")', "c.client().{}"),
        ('c.propose(["a"])', 'propose_many(["a", "b"])', "c.{}"),
        ('c.wait_leader(); c.isolate("leader"); c.propose(1)', "propose", "c.{}(1)"),
        ("c.messages", "measures", "c.{}()"),
        ("c.network.latency = 5", 'c.delay("50ms")', "{}"),
        ('q.Cluster("2pc").crash("coordinator")', "crash(1)", 'q.Cluster("2pc").{}'),
        ('q.Cluster("pbft")', "textbook.Pbft", "q.Cluster(q.{}, nodes=4)"),
        ("q.TimeoutDetector(1.5)", "timeout=", "q.TimeoutDetector({}1.5)"),
        ("q.Cluster(loss=0.1)", "loss(0.1)", "q.Cluster(plan=q.Plan().{})"),
    ],
)
def test_other_guesses_are_told_what_works(guess, named, advice):
    names = {"q": q, "c": q.Cluster()}
    with pytest.raises(Exception, match=re.escape(named)):
        exec(guess, names)
    exec(advice.format(named), names)


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("list", "did you mean 'protocols'"),
        ("run paxos", "`quorate campaign paxos"),
        ("run --protocol raft", "`quorate campaign raft"),
        ("campaign --protocol raft -n 3", "-n; did you mean '--nodes'"),
        ("bench raft --duration 1s", "`quorate compare raft`"),
        ("compare raft,paxos --option vote_timeout=1s", "it belongs to 2pc"),
    ],
)
def test_the_shell_advises_commands(line, said, capsys):
    with pytest.raises(SystemExit, match="2"):
        raise SystemExit(main(line.split()))
    error = capsys.readouterr().err
    assert said in error and " q." not in error


def test_hints_leave_the_methods_of_a_lua_client_in_a_table():
    script = """
        local client = require("quorate").cluster({}):client()
        print(type(rawget(getmetatable(client).__index, "put")))"""
    assert run_lua(script).stdout == "function\n"
