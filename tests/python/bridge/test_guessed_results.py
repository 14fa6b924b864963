"""Guesses about saving, loading and plotting: each works, or its message names the right call."""

import json
import pickle
import re

import pytest
import quorate as q
from lua_support import run_lua
from quorate._results.plot_axes import PlotAxes


def small_sweep(**over):
    return q.sweep(over=over or {"nodes": [3, 5]}, seeds=1, time=0.4, jobs=1)


@pytest.mark.parametrize(
    "guess, says",
    [
        ("c.at", "at=3"),
        ("c.save", "c.history().save"),
        ("c.save", "q.PlaySession(c).script()"),
        ("c.timeline", "c.plot()"),
        ("c.faults().to_csv", "to_pandas().to_csv"),
        ("pickle.dumps(c)", "c.fork()"),
        ("q.plot", "c.plot()"),
        ("q.run", "c.run("),
        ("q.measures", "c.measures()"),
        ("q.load", "History.load"),
        ("q.read_csv", "History.load"),
        ("q.History.from_csv", "History.load"),
        ("q.SweepResult.from_json", "SweepResult.load"),
        ("sweep().save", "save=path"),
        ("q.compare(['raft'], duration=1)", "workload="),
        ("q.Cluster(regions=['us', 'eu'])", "did you mean 'network'"),
    ],
)
def test_a_guess_names_the_right_call(guess, says):
    with q.Cluster() as c, pytest.raises((AttributeError, TypeError, q.OptionError), match=re.escape(says)):
        eval(guess, {"q": q, "c": c, "pickle": pickle, "sweep": small_sweep})


WIPED = "c.partition([1], [2, 3]); c.crash(2, 'wiped'); c.restart(2); c.propose('x', node=3)"
WIPED_LUA = """
    c:partition {{1}, {2, 3}}; c:crash(2, {disk = 'wiped'}); c:restart(2); assert(c:propose('x', {node = 3}))
"""
TWO_DOWN = "c.crash(1); c.crash(2); c.wait_leader()", "c:crash(1); c:crash(2); assert(c:wait_leader())"
# The options of the cluster `c`, a guess in Python and in Lua, and what its error says.
TEXTBOOK = [
    ({"protocol": "paxos"}, WIPED, WIPED_LUA, "n2 lost its data and may not vote again, and no node reaches"),
    (
        {},
        "c.run(1); c.partition([1], [2, 3]); c.crash(2, 'wiped'); c.restart(2); c.run(2); c.wait_leader()",
        None,
        "n2 lost its data and may not vote yet, and no node reaches more than 1 of the others",
    ),
    ({}, "c.partition([1], [2, 3]); c.pause(2); c.wait_leader()", None, "1 of them is paused, and no node"),
    ({}, "q.Cluster(checkpoint_every=5)", "assert(q.cluster {checkpoint_every = 5})", "snapshot_keep"),
    ({}, None, "q.hash_ring {'a'}:add('c', {weight = 2})", 'ring:add("c", 2)'),
    ({}, "q.HashRing(['a']).shares()", "q.hash_ring {'a'}:shares()", "balance().shares"),
    ({}, None, "q.protocol 'p'", "a plain table with handlers"),
    ({}, None, "q.node {}", "protocol = P"),
    ({}, "PlotAxes().savefig", None, 'c.plot("run.png")'),
    ({}, "PlotAxes().show", None, ".figure"),
    (
        {"protocol": "heartbeat"},
        "c.diagnose().false_suspicions",
        "_ = c:diagnose().false_suspicions",
        "tell()",
    ),
    ({}, "c.measures()['false_positives']", None, "tell()"),
    ({}, "c.measures().messages", None, "['messages']"),
    ({}, "c.client(node=1)", None, 'c.value(1, "x")'),
    (
        {},
        "q.Cluster('primary-backup', replication='async')",
        "assert(q.cluster {'primary-backup', replication = 'async'})",
        "'mode'",
    ),
    (
        {"protocol": "primary-backup", "nodes": 2, "mode": "async"},
        "c.crash(1); c.wait_leader()",
        "c:crash(1); assert(c:wait_leader())",
        "add a third node",
    ),
    ({"protocol": "primary-backup"}, *TWO_DOWN, "a backup cannot tell a crash from a partition"),
    ({}, "q.Cluster(quorum=2)", "assert(q.cluster {quorum = 2})", '"flexible:2,2"'),
    (
        {},
        "q.Cluster(nodes=4, quorum='flexible:2,2')",
        "assert(q.cluster {nodes = 4, quorum = 'flexible:2,2'})",
        "lesson 10",
    ),
    ({}, "q.Cluster(q.textbook.ChandyLamport).snapshot()", None, "a timer starts the snapshot"),
    (
        {"protocol": "2pc"},
        "c.transaction([2, 3], votes={3: 'no'})",
        "c:transaction({2, 3}, {votes = {[3] = 'no'}})",
        "refuse=[3] (in Lua: refuse = { 3 })",
    ),
]


@pytest.mark.parametrize(("options", "guess", "says"), [(o, py, says) for o, py, _, says in TEXTBOOK if py])
def test_a_guess_at_a_textbook_exercise_leads_on(options, guess, says):
    errors = (AttributeError, KeyError, q.QuorateError)
    with q.Cluster(**options) as c, pytest.raises(errors) as raised:
        exec(guess, {"q": q, "PlotAxes": PlotAxes, "c": c})
    assert says in raised.value.args[0]


@pytest.mark.parametrize(
    ("options", "guess", "says"), [(o, lua, says) for o, _, lua, says in TEXTBOOK if lua]
)
def test_such_a_guess_leads_on_in_lua(options, guess, says):
    given = ", ".join(f"{name} = {value!r}" for name, value in options.items())
    run = run_lua(f"""
        local q = require "quorate"
        local c = assert(q.cluster {{ {given} }})
        print(select(2, pcall(function() {guess} end)))
    """)
    assert says in run.stdout


def test_lua_answers_a_node_for_a_client_and_an_unknown_action():
    run = run_lua("""
        local q = require "quorate"
        io.stderr:write(select(2, pcall(function() q.cluster {}:client { node = 1 } end)))
        q.cluster { protocol = { on_start = function(self) self:broadcast {} end }, nodes = 1 }
    """)
    assert "there are: via" in run.stderr and "method 'broadcast'" in run.stderr


def test_what_these_hints_advise_works():
    with q.Cluster(q.textbook.ChandyLamport) as c:
        c.run(4)
        assert sum(c.node(n).recorded + c.node(n).in_channels for n in c.nodes) == 300
    with q.Cluster("heartbeat", detector_interval=1, detector_timeout=3) as c:
        c.pause(2, at=3, for_=5)
        c.run(7.5)
        assert [row["says"] for row in c.tell() if row["says"].startswith("suspects")] == ["suspects n2"] * 2
    with q.Cluster() as c:
        (client := c.client()).put("x", "1")
        c.run(0.2)
        c.partition([1, client], [2, 3])
        assert c.value(1, "x") == client.get("x", read="stale") == "1"


@pytest.mark.parametrize(("keep", "restores"), [(0, 1), (1024, 0)])
def test_snapshot_keep_decides_whether_a_follower_gets_the_snapshot(keep, restores):
    with q.Cluster(snapshot_keep=keep) as c:
        c.propose("a")
        c.crash("follower")
        c.propose_many(range(10))
        c.run(1)
        c.checkpoint()
        c.restart("all")
        c.run(1)
        assert sum(row["kind"] == "restore" for row in c.tell()) == restores


def test_a_history_says_what_it_lacks_and_what_it_writes(tmp_path):
    with q.Cluster() as c:
        c.crash(1)
        c.load(operations=5)
        assert "no record of faults" in str(c.history().faults())
        assert json.loads(c.measures().to_json()) == c.measures()
        with pytest.warns(UserWarning, match="writes JSON, not .csv"):
            c.history().save(tmp_path / "r.csv")


def test_the_same_in_lua():
    run_lua("""
        local c = require("quorate").cluster {}
        assert(c:load { operations = 0, wait = false })
        c:run(0.4)
        assert(c:measures().ok > 0 and c:measures():to_json():find '"goodput"')
        assert(tostring(c:history():faults()):find "no record of faults")
    """)


def test_the_plot_names_all_nodes_that_crash_together():
    with q.Cluster(nodes=5) as c:
        c.crash("all", at=1)
        c.run(2)
        assert "n1, n2, n3, n4, n5" in c.plot_svg()


@pytest.mark.slow
def test_a_sweep_leaves_other_plots_alone():
    pytest.importorskip("matplotlib").use("Agg")
    from matplotlib import pyplot

    with q.Cluster() as c:
        c.load(operations=5)
        run = c.plot()
    sweep = small_sweep(protocol=["raft", "multi-paxos"], nodes=[3, 5])
    lines, heat = sweep.plot("leaderless"), sweep.heatmap("leaderless")
    assert len({run.figure, lines.figure, heat.figure, sweep.plot("leaderless").figure}) == 4
    heat.figure.canvas.draw()
    assert all(label.get_window_extent().x0 >= 0 for label in heat.get_yticklabels())
    with pytest.raises(q.WrongTypeError, match="savefig"):
        sweep.plot("leaderless", "s.png")
    pyplot.close("all")
