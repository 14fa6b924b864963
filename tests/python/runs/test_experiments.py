"""Comparisons, sweeps and their plots show what happened."""

import json
import re
from collections import Counter

import pytest
import quorate as q
from lua_support import run_lua

WORLD = q.Topology(
    {"us": [1], "eu": [2], "asia": [3]}, [[0, 80, 160], [80, 0, 240], [160, 240, 0]], unit="ms"
)
COUNTS = ("operations", "ok", "failed", "aborted", "refused", "timed_out", "unknown", "pending")
SHORT = {"seeds": 1, "time": 1, "measure": ["messages"]}


class Declines(q.Node):
    judged_by = ""

    def on_propose(self, value, ticket):
        self.fail(ticket)


def counted(c):
    """The counts of a cluster's operations, on which all its reports must agree."""
    counts = {name: c.measures()[name] for name in COUNTS}
    assert counts == {name: getattr(c.load_report(), name) for name in COUNTS}
    assert counts == {name: c.check().history[name] for name in COUNTS}
    occurred = {name for name in ("aborted", "refused", "timed_out") if counts[name]}
    for source in (c, q.History.parse(c.history().to_json()), q.History.parse(c.history().edn())):
        assert set(json.loads(source._plot_json(None))["throughput"]) - {"ok", "unknown"} == occurred
    return counts


@pytest.mark.parametrize("protocol", ["2pc", "3pc"])
def test_aborts_are_those_that_the_checker_of_atomic_commit_sees(protocol):
    with q.Cluster(protocol, plan=q.Plan().cut(2, 3, at=0.01)) as c:
        c.load(clients=3, operations=60, machine="values")
        counts, decided = counted(c), c.check().transactions
    assert (counts["ok"], counts["aborted"]) == (decided["committed"], decided["aborted"])
    assert counts["ok"] > 0 < counts["aborted"] == counts["failed"]


def test_conflicts_are_aborts():
    with q.Cluster("raft", shards=2) as c:
        report = c.load(operations=100, transactions="bank", keys=3)
        assert counted(c)["aborted"] == report.failed > 0


def test_an_error_is_a_refusal():
    with q.Cluster(Declines) as c:
        assert "0 ok, 0 failed, 5 unknown (5 refused)" in str(
            c.load(clients=1, operations=5, machine="values")
        )
        assert counted(c)["refused"] == 5


def test_without_an_answer_reads_time_out_and_writes_are_unknown():
    with q.Cluster(plan=q.Plan().crash("all", at=0.5)) as c:
        c.load(duration=0.7, think="10ms", timeout="100ms")
        outcomes, counts = Counter(op["outcome"] for op in c.history().operations), counted(c)
    assert counts["timed_out"] == outcomes["failed"] > 0 < counts["unknown"] == outcomes["unknown"]


def test_an_aborted_transaction_has_no_latency():
    table = q.compare(["2pc"], nodes=3, network=WORLD, operations=12)
    assert [table["2pc"][name] for name in ("ok", "aborted", "p50")] == [0, 12, None]
    assert "aborted" in str(table) and "never" in str(table) and "x/(x+y)" not in str(table)
    swept = q.sweep(
        "2pc", network=WORLD, seeds=1, workload={"operations": 12}, measure=["goodput", "aborted"]
    )
    assert (swept["goodput"][0], swept["aborted"][0]) == (0, 12)
    assert "x/(x+y)" in str(q.compare(["2pc"], operations=1, ratios=True))


@pytest.mark.parametrize(
    "option", [{"election_timeout": "1s"}, {"bug": "vote-before-sync"}, {"quorum": "all"}]
)
def test_an_option_goes_to_the_protocols_that_have_it(option):
    both = q.compare(["raft", "2pc"], nodes=4, operations=8, **option)
    assert both["raft"] == q.compare(["raft"], nodes=4, operations=8, **option)["raft"]
    assert both["2pc"]["hash"] == q.compare(["2pc"], nodes=4, operations=8)["2pc"]["hash"]
    assert f"2pc: '{next(iter(option))}' does not apply" in str(both)
    assert "does not apply to 2pc" in str(
        q.sweep(over={"protocol": ["raft", "2pc"]}, nodes=4, **SHORT, **option)
    )
    with pytest.raises(q.UsageError):
        q.compare(["2pc", "3pc"], **option)


CRASH = q.Plan().crash("leader", at=0.5)


@pytest.mark.slow(but=['plan-values4-"none", q.plan():crash("leader", { at = 0.5 })-plan4'])
@pytest.mark.parametrize(
    ("axis", "values", "in_lua", "plan"),
    [
        ("loss", [None, 0.3], '"none", 0.3', q.Plan().loss(0.3)),
        ("fault.delay", [None, "30ms"], '"none", "30ms"', q.Plan().delay("30ms")),
        ("crash", [[], [1, 2]], '"none", { 1, 2 }', q.Plan().crash([1, 2])),
        ("crash", [None, {"node": "leader", "at": 0.5}], '"none", { node = "leader", at = 0.5 }', CRASH),
        ("plan", [None, CRASH], '"none", q.plan():crash("leader", { at = 0.5 })', CRASH),
        (
            "plan",
            {"a": q.Plan(), "b": CRASH},
            'a = "none", b = q.plan():crash("leader", { at = 0.5 })',
            CRASH,
        ),
    ],
)
def test_a_fault_or_a_plan_is_an_axis(axis, values, in_lua, plan, tmp_path):
    swept = q.sweep(over={axis: values}, save=tmp_path / "rows", **SHORT)
    for given, messages in zip([None, plan], swept["messages"], strict=True):
        with q.Cluster(plan=given) as c:
            c.run(1)
            assert c.measures()["messages"] == messages
    assert len(set(swept["messages"])) == 2
    assert q.SweepResult.load(tmp_path / "rows").to_csv() == swept.to_csv()
    call = f'q.sweep {{ over = {{ ["{axis}"] = {{ {in_lua} }} }}, seeds = 1, time = 1 }}'
    assert run_lua(f'local q = require "quorate" io.write({call}.hash)').stdout == swept.hash


@pytest.mark.parametrize("protocol", ["paxos", "benor", "2pc"])
def test_a_single_node_has_no_traffic_between_nodes(protocol):
    with q.Cluster(protocol, nodes=1) as c:
        assert c.load(operations=10, machine="values").ok == 10
        assert (c.measures()["messages"], c.measures()["bytes"]) == (0, 0)


def test_measures_do_not_depend_on_earlier_calls():
    with q.Cluster(plan=q.Plan().crash("leader", every=0.5, for_=0.2)) as c:
        c.load(operations=0, think="10ms", timeout="100ms", wait=False)
        once, before = c.fork(), c.measures()
        for _ in range(32):
            c.run(1 / 16)
            now = c.measures()
            assert all(now[name] >= before[name] for name in ("bytes", "syncs", "ok"))
            before = now
        once.run(2)
        assert now == once.measures() == c.fork().measures()


@pytest.fixture
def pyplot():
    pytest.importorskip("matplotlib").use("Agg")
    from matplotlib import pyplot

    yield pyplot
    pyplot.close("all")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("over", "places", "line"),
    [
        ({"loss": [0.6, 0.05, 0.1]}, [0.05, 0.1, 0.6], "-"),
        ({"delay": ["500us", 0.002, "10ms"]}, [0.0005, 0.002, 0.01], "-"),
        ({"card": ["1MiB", "4MiB"]}, [2**20, 2**22], "-"),
        ({"protocol": ["raft", "2pc"]}, [0, 1], "None"),
        ({"crash": [1, 3]}, [0, 1], "None"),
    ],
)
def test_numbers_have_true_places_and_names_have_no_line(pyplot, over, places, line):
    [drawn] = q.sweep(over=over, **SHORT).plot().lines
    assert (list(drawn.get_xdata()), drawn.get_linestyle()) == (pytest.approx(places), line)


def test_a_setting_without_a_result_is_marked(pyplot):
    swept = q.sweep(
        over={"nodes": [3], "loss": [0, 0.1, 1]}, seeds=6, time=1, measure=["first_leader", "messages"]
    )
    plots = [swept.plot(), swept.heatmap("first_leader")]
    for ax in plots:
        assert [(text.get_text(), text.get_position()[0]) for text in ax.texts] == [("never", 1)]
        assert ax.get_xlim()[1] > 1
    assert plots[0].figure is not plots[1].figure and "95 %" in plots[0].get_title()
    assert swept.plot(against="messages").texts[-1].get_text() == "never: loss 1"
    empty = pyplot.figure().gca()
    assert swept.plot() is empty is not swept.plot()


def test_regions_keep_their_order():
    assert list(WORLD.regions) == str(WORLD).splitlines()[1].split()[2:] == ["us", "eu", "asia"]


def test_a_comparison_shows_the_availability_for_clients():
    assert re.search("availability +100 %", str(q.compare(["raft"], operations=40)))
    plan, load = q.Plan().crash("all", at=0.7), {"duration": 1, "think": 0.01}
    assert re.search(r"availability +[45]\d", str(q.compare(["raft"], plan=plan, workload=load)))
