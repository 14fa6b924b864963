"""A concept of the field leads to its calls and options, in both languages."""

import inspect
import re

import pytest
import quorate as q
from checkout import ROOT
from lua_support import run_lua

GUESSES = [  # in Python, in Lua, and a part of the answer
    ('q.Cluster("detector")', 'q.cluster { "detector" }', 'the protocol "heartbeat"'),
    ('q.Cluster("phi")', 'q.cluster { "phi" }', 'detector="phi"'),
    ("q.Cluster(checkpoint_interval=1)", "q.cluster { checkpoint_interval = 1 }", "snapshot_threshold"),
    ("q.Cluster(delay=[[0, 1], [1, 0]])", "q.cluster { delay = { { 0, 1 }, { 1, 0 } } }", "Topology"),
    ("q.Cluster(latency_matrix=[[0]])", "q.cluster { latency_matrix = { { 0 } } }", "Topology"),
    ('q.campaign(fault_model={"a": 1})', "q.campaign { fault_model = { a = 1 } }", "to a custom protocol"),
    ('q.Cluster(fault_model={"a": 1})', "q.cluster { fault_model = { a = 1 } }", "to a custom protocol"),
    ('q.Cluster(colour={"a": 1})', "q.cluster { colour = { a = 1 } }", "there is no option 'colour'"),
    ('q.sweep(colour={"a": 1})', "q.sweep { colour = { a = 1 } }", "there is no option 'colour'"),
    ('q.Cluster("versions", copies={})', 'q.cluster { "versions", copies = {} }', "'copies' takes text"),
    ("q.Cluster(lease_duration=1)", "q.cluster { lease_duration = 1 }", "a similar one is 'lease'"),
    ('q.Cluster("2pc", colour=1)', 'q.cluster { "2pc", colour = 1 }', "`quorate options 2pc`"),
    ('q.sweep(measure=["colour"])', 'q.sweep { measure = { "colour" } }', "detection_time, false_susp"),
    ('q.Plan().at(1, "drop")', 'c:apply(q.plan():at(1, "drop"))', "lose drops"),
    ("c.drop()", "c:drop()", "lose drops"),
    ("c.plot_failover_time()", "c:plot_failover_time()", "measures()"),
    ("c.rolling_restart()", "c:rolling_restart()", "a similar name is 'restart'"),
    ("c.check(stale=True)", "c:check { stale = true }", 'check("linearizable")'),
    ('c.client().watch("x")', 'c:client():watch "x"', 'wait("x")'),
]


@pytest.mark.parametrize(("guess", "answer"), [(python, answer) for python, _, answer in GUESSES])
def test_a_guess_leads_on(guess, answer):
    with q.Cluster() as c, pytest.raises((q.QuorateError, AttributeError), match=re.escape(answer)):
        eval(guess, {"q": q, "c": c})


def test_so_it_does_in_lua():
    calls = "\n".join(f"print(pcall(function() return {lua} end))" for _, lua, _ in GUESSES)
    said = run_lua(f'local q = require "quorate"\nlocal c = q.cluster {{}}\n{calls}').stdout.splitlines()
    for line, (_, _, answer) in zip(said, GUESSES, strict=True):
        assert answer in line


def test_advice_names_only_what_exists():
    table = re.sub(r'"\s+"', "", (ROOT / "core/src/option/concepts.c").read_text(encoding="utf-8"))
    advice = re.sub(r'\\".*?\\"|\(in Lua.*?\)', "", " ".join(re.findall(r'^     "(.*)"},$', table, re.M)))
    owners = (q.Cluster, q.Client, q.Plan, q.Trace, q.Lock, q.CheckResult)
    known = {name for owner in owners for name in dir(owner)} | {*inspect.signature(q.Client.get).parameters}
    known |= {option["name"] for row in q.protocols() for option in q.options(row["name"])}
    known |= {*q.Cluster().measures(), "on", "count"}
    named = set(re.findall(r"\w+(?=[(=])|\w+_\w+", advice))
    assert len(named) > 30 and named - known == set()


def test_guesses_at_a_counter_and_a_trigger():
    with q.Cluster("raft") as c:
        with pytest.raises(AttributeError, match="transact"):
            c.client().incr("n")
        with pytest.raises(q.UsageError, match='on="send:'):
            c.crash(1, after="prepare")
