"""Guesses about saving, loading and plotting: each works, or its message names the right call."""

import json
import pickle
import re

import pytest
import quorate as q
from lua_support import run_lua


def small_sweep(**over):
    return q.sweep(over=over or {"nodes": [3, 5]}, seeds=1, time=0.4, jobs=1)


@pytest.mark.parametrize(
    "guess, says",
    [
        ("c.at", "at=3"),
        ("c.save", "c.history().save"),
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
