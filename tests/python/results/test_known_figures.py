"""Scenarios whose figures are known beforehand. Loads, measures(), sweeps and plots must agree on each."""

import json
import math
import statistics
from bisect import bisect_left
from dataclasses import replace
from itertools import pairwise

import pytest
import quorate as q
from lua_support import run_lua
from quorate import textbook

RATE, TIME, TIMEOUT = 100, 6, 0.5
LOAD = {"rate": RATE, "timeout": TIMEOUT, "keys": 300}
PROTOCOLS = {
    "raft": ("raft", {"mix": {"get": 1, "put": 1}}),
    "versions": ("versions", {"mix": {"get": 1, "put": 1}}),
    "class": (textbook.Raft, {"keys": None}),
}
BEGINS, LASTS = 2, 2
ELECTION = 0.65  # two rounds
FAULTS = {
    "crash": lambda: q.Plan().crash([1, 2], at=BEGINS, for_=LASTS),
    "isolation": lambda: q.Plan().partition([1], [2], [3], at=BEGINS, for_=LASTS),
    "pause": lambda: q.Plan().pause([1, 2], at=BEGINS, for_=LASTS),
}
COUNTS = ("operations", "ok", "failed", "unknown", "pending")


def covered(rows):
    return sum(row["duration"] for row in rows)


def run(protocol, plan, load, **options):
    """Runs the scenario in a cluster and in a sweep, and returns the measures on which all views agree."""
    load = {name: value for name, value in {**LOAD, **load}.items() if value is not None}
    with q.Cluster(protocol, seed=1, **options) as c:
        c.apply(plan)
        report = c.load(duration=TIME, **load)
        found, plot, leaders, end = c.measures(), json.loads(c._plot_json(None)), c.leaders(), c.now
        assert c.check().verdict != "violated"
    names = [name for name in found if "." not in name]
    ends = {"duration": TIME, **load}
    swept = q.sweep(
        protocol, seeds=1, time=TIME + TIMEOUT, plan=plan, workload=ends, measure=names, **options
    )
    for name in [*names[names.index("operations") :], "first_leader", "failover_time", "elections"]:
        assert swept[name][0] == pytest.approx(math.nan if found[name] is None else found[name], nan_ok=True)
    assert [getattr(report, name) for name in COUNTS] == [found[name] for name in COUNTS]
    assert report.goodput == pytest.approx(found["goodput"])
    assert report.latency == pytest.approx({name: found[name] for name in report.latency})
    step = plot["times"][1] - plot["times"][0]
    assert sum(plot["throughput"]["ok"]) * step == pytest.approx(found["ok"])
    if found["leaderless"] is not None and "shards" not in options:
        assert found["leaderless"] == pytest.approx(end - covered(leaders))
        assert found["first_leader"] == pytest.approx(leaders[0]["start"])
    assert found["operations"] == pytest.approx(RATE * TIME, abs=3 * math.sqrt(RATE * TIME))
    assert found["max"] <= TIMEOUT and found["pending"] == 0
    assert found["stale_reads"] == found["lost_writes"] == (None if protocol is textbook.Raft else 0)
    return found


@pytest.mark.slow(but=["raft-crash", "raft-isolation", "raft-pause", "versions-crash", "class-isolation"])
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("name", PROTOCOLS)
def test_two_seconds_without_a_quorum(name, fault):
    protocol, load = PROTOCOLS[name]
    found = run(protocol, FAULTS[fault](), load)
    assert LASTS - 0.05 < found["unavailable"] < LASTS + ELECTION
    assert found["availability"] == pytest.approx(1 - found["unavailable"] / TIME, abs=0.02)
    missed = RATE * (found["unavailable"] - TIMEOUT)
    assert found["operations"] - found["ok"] == pytest.approx(missed, abs=3 * math.sqrt(missed) + RATE * 0.2)
    assert found["goodput"] == pytest.approx(found["ok"] / TIME, rel=0.01)
    assert found["p99"] > 0.8 * TIMEOUT > 50 * found["p50"]
    if name == "versions":
        assert found["leaderless"] is found["failover_time"] is found["first_leader"] is None
    else:
        assert LASTS <= found["leaderless"] - found["first_leader"] + 1e-9 < LASTS + ELECTION
        assert found["failover_time"] is None or LASTS < found["failover_time"] < LASTS + ELECTION


@pytest.mark.parametrize("fault", ["crash", "isolate", "pause"])
@pytest.mark.parametrize("name", ["raft", "class"])
def test_the_loss_of_a_leader_is_one_fail_over(name, fault):
    protocol, load = PROTOCOLS[name]
    found = run(protocol, getattr(q.Plan(), fault)("leader", at=BEGINS), load)
    assert 0.1 < found["failover_time"] < ELECTION and found["elections"] == 2
    assert found["leaderless"] == pytest.approx(found["first_leader"] + found["failover_time"])
    assert found["unavailable"] == pytest.approx(found["failover_time"], abs=0.1)


@pytest.mark.parametrize("fault", ["crash", "isolate", "pause"])
def test_the_loss_of_a_follower_is_neither_outage_nor_fail_over(fault):
    found = run("raft", getattr(q.Plan(), fault)("follower", at=BEGINS), PROTOCOLS["raft"][1])
    assert found["failover_time"] is None and found["leaderless"] == found["first_leader"]
    assert found["availability"] == 1 and found["ok"] == found["operations"]


def test_a_third_of_the_shards_is_down_for_two_thirds_of_the_time():
    found = run("raft", q.Plan().crash([1, 2, 3], at=BEGINS), PROTOCOLS["raft"][1], nodes=9, shards=9)
    assert found["availability"] == pytest.approx(1 - 1 / 3 * 2 / 3, abs=0.06)
    assert found["unavailable"] == pytest.approx(TIME - BEGINS, abs=0.4)
    assert found["failover_time"] == math.inf


def test_a_store_without_leaders_counts_the_keys_that_have_lost_their_quorum():
    """A node takes its keys with it. Requests for other keys wait if they ask it first."""
    options = {"copies": 1, "read_quorum": 1, "write_quorum": 1, "sloppy": False}
    found = run("versions", q.Plan().crash(1, at=0), PROTOCOLS["versions"][1], **options)
    assert 0 < found["ok"] / found["operations"] - found["availability"] < 0.1


@pytest.mark.parametrize(
    "load", [{"clients": 8}, {"clients": 200, "think": 0.2}, {"rate": 100, "clients": 8}]
)
def test_a_partial_outage_does_not_depend_on_the_clients(load):
    with q.Cluster(nodes=9, shards=9, seed=1) as c:
        c.wait_leader()
        c.crash([1, 2, 3])
        c.run(2)
        c.load(duration=10, keys=1000, mix={"put": 1}, **load)
        assert c.measures()["availability"] == pytest.approx(2 / 3, abs=0.07)


# --- one window ---


def test_a_report_covers_its_own_load():
    with q.Cluster(seed=1, message_time="20us") as c:
        first = c.load(clients=100)
        c.run(10)
        later = replace(
            c.load_report(), availability=first.availability
        )  # the nodes' uptime in the whole run
        assert later == first and first.busiest["bottleneck"]
        second = c.load(clients=100)
        assert second.operations == 2000 and second.goodput == pytest.approx(first.goodput, rel=0.05)
        assert c.measures()["goodput"] == pytest.approx(first.goodput, rel=0.05)
        c.delay("50ms")
        c.load(duration=3, rate=1000, read="stale", mix={"get": 1}, wait=False)
        third = c.load(operations=200, mix={"put": 1})
        assert third.by_operation == {"put": 200} and third.latency["p50"] > 0.2


def began(c):
    return json.loads(c.history().to_json())["history"][0]["invoke_ns"] / 1e9


@pytest.mark.parametrize("options", [{}, {"election_timeout": "4s"}, {"nodes": 6, "shards": 4}])
def test_the_first_load_begins_with_the_leaders(options):
    with q.Cluster(seed=1, **options) as c:
        c.load(operations=100)
        assert 0 < began(c) - c.measures()["first_leader"] < 0.01 and c.measures()["availability"] == 1


def test_that_wait_ends_with_the_first_fault_or_after_five_seconds():
    class Never(textbook.Raft):
        def start_election(self):
            pass

    for plan, time in ((q.Plan().slow(1, "1ms", at=0.05), 0.05), (q.Plan().slow(1, "1ms", at=9), 5)):
        with q.Cluster(Never) as c:
            c.apply(plan)
            c.load(operations=1)
            assert began(c) == pytest.approx(time, abs=0.001) and c.measures()["availability"] == 0
    with q.Cluster("paxos") as c:
        c.load(operations=1)
        assert began(c) == 0


def test_a_load_that_begins_at_once_counts_the_first_election():
    with q.Cluster("raft") as c:
        c.load(operations=20, at_once=True)
        found = c.measures()
        assert found["unavailable"] == pytest.approx(found["first_leader"], abs=0.01)


def test_an_outage_counts_alike_at_both_ends_of_a_load():
    for at in (0, 4.7):
        with q.Cluster(seed=1) as c:
            c.run(1)
            c.crash("all", at=at, for_=5)
            report = c.load(clients=4, duration=10, think=0.01, timeout=20)
            assert report.goodput == pytest.approx(report.ok / 10, rel=0.01)
            assert c.measures()["availability"] == pytest.approx(0.48, abs=0.02)


@pytest.mark.parametrize("timeout", [1, 30])
def test_the_wait_for_the_last_requests_is_outside_the_window(timeout):
    for fault, share in (
        (lambda c: c.loss(1, at=9, for_=0.02), 0.998),
        (lambda c: c.crash("all", at=9), 0.9),
    ):
        with q.Cluster(seed=1) as c:
            c.wait_leader()
            fault(c)
            report = c.load(rate=200, duration=10, timeout=timeout, retry=False)
            assert report.ok < report.operations and report.goodput == pytest.approx(
                report.ok / 10, rel=0.001
            )
            assert c.measures()["goodput"] == pytest.approx(report.goodput)
            assert c.measures()["availability"] == pytest.approx(share, abs=0.003)


def test_goodput_includes_the_time_that_a_queue_takes_to_drain():
    with q.Cluster(seed=1, message_time="50us", max_in_flight=4096) as c:  # 3,333 a second
        report = c.load(rate=6000, duration=0.5, timeout=30, clients=50, mix={"put": 1}, retry=False)
        assert report.ok == report.operations and report.goodput == pytest.approx(3333, rel=0.1)
        assert c.measures()["goodput"] == pytest.approx(report.goodput)


def test_a_lost_request_is_no_outage_of_the_others():
    with q.Cluster(seed=1) as c:
        c.wait_leader()
        c.loss(1, at=0.1, for_="100us")
        report = c.load(clients=20, operations=4000, timeout=30, retry=False, read="stale", mix={"get": 1})
        assert report.ok < report.operations and c.measures()["unavailable"] < 0.1


@pytest.mark.parametrize("load", [{"clients": 1}, {"clients": 8}, {"rate": 100}])
def test_slow_answers_are_no_series_of_outages(load):
    with q.Cluster(seed=1) as c:
        c.wait_leader()
        c.delay("20ms", at=2, for_=4)
        report = c.load(duration=10, **load)
        assert report.ok == report.operations and c.measures()["availability"] > 0.97


def test_a_curve_has_no_knee_below_the_capacity():
    costs = {"message_time": "50us", "max_in_flight": 4096}  # 3,333 a second
    found = q.curve(rates=[3000], seeds=1, warmup=0, time=1, workload={"mix": {"put": 1}}, **costs)
    assert found["p50"][0] < 0.01 and found["goodput"][0] == pytest.approx(3000, rel=0.05)


# --- one leader ---


@pytest.mark.parametrize("protocol", [{"check_quorum": True}, {"check_quorum": False}, textbook.Raft])
@pytest.mark.parametrize("fault", [lambda c: c.partition([1], [2], [3]), lambda c: c.loss(1)])
def test_a_leader_without_its_quorum_does_not_count_whatever_it_believes(protocol, fault):
    with q.Cluster(**protocol) if isinstance(protocol, dict) else q.Cluster(protocol) as c:
        c.run(1)
        fault(c)
        c.run(5)
        found = c.measures()
        assert found["leaderless"] == pytest.approx(found["first_leader"] + 5)
        assert found["failover_time"] == math.inf
        if protocol is not textbook.Raft:
            assert c.check().availability["time"] == pytest.approx(1 - found["leaderless"] / 6)


def test_a_deposed_leader_hides_no_crash_of_its_successor():
    with q.Cluster(nodes=5, seed=1, check_quorum=False) as c:
        c.run(1)
        c.isolate(old := c.leader)
        c.run(1)
        c.crash([c.wait_leader(other_than=old)])
        c.run(0.1)
        assert c.leader == old and not c.leaders()[-1]["ongoing"]


def test_the_quorum_is_that_of_the_present_members():
    with q.Cluster(nodes=5, spares=1, seed=1) as c:
        leader = c.wait_leader()
        first, second, third, _ = (node for node in c.nodes if node != leader)
        c.remove(first)
        c.remove(second)
        c.crash([first, second, third])
        c.run(1)
        assert c.measures()["leaderless"] == c.measures()["first_leader"]


@pytest.mark.parametrize(
    ("options", "holds"),
    [({"quorum": "flexible:4,2"}, False), ({"quorum": "flexible:2,4"}, True), ({"witnesses": 1}, False)],
)
def test_no_availability_is_predicted_where_the_order_of_failures_counts(options, holds):
    protocol, nodes = ("multi-paxos", 5) if "quorum" in options else ("primary-backup", 2)
    with q.Cluster(protocol, nodes=nodes, **options) as c:
        c.crash(1, at=1, for_=1)
        c.run(3)
        assert (c.check().availability["predicted"] is not None) == holds


def test_a_share_below_one_is_never_printed_as_all():
    with q.Cluster(
        nodes=7, quorum="two-thirds", record="none", heartbeat_interval=1, election_timeout=3
    ) as c:
        c.apply(q.Plan.random(mttf=99, mttr=1))
        c.run("2000s")
        found = c.check().availability
        assert 0.9999 < found["predicted"] < 1 and " 100 %" not in found["text"]


def test_a_wait_for_a_change_is_neither_outage_nor_latency():
    with q.Cluster(seed=1) as c:
        c.wait_leader()
        reader, writer = c.client(), c.client()
        waiting = reader.start_wait("a", since=reader.wait("a").index)
        c.run(4)
        writer.put("a", "2")
        waiting.result()
        assert c.measures()["availability"] == 1 and c.measures()["max"] < 0.1


# --- an open loop ---


def operations(c):
    return json.loads(c.history().to_json())["history"]


@pytest.mark.parametrize("clients", [{}, {"clients": 1}, {"clients": 8}, {"clients": 200}])
def test_requests_are_due_and_end_whatever_the_clients(clients):
    def due_times(outage, **clients):
        with q.Cluster(seed=1) as c:
            c.wait_leader()
            c.crash([1, 2] if outage else [1], at=2, for_=5)
            report = c.load(rate=100, duration=10, timeout=1, **clients)
            all_ = operations(c)
        due = [op["invoke_ns"] - op.get("late_ns", 0) for op in all_]
        ends = [op["invoke_ns"] + op["waited_ns"] if op.get("waited_ns") else op["return_ns"] for op in all_]
        assert max(end - start for start, end in zip(due, ends, strict=True)) <= 10**9
        return due, report

    due, report = due_times(True, **clients)
    assert due == due_times(False)[0]
    assert report.operations - report.ok == pytest.approx(420, abs=65)
    gaps = sorted(b - a for a, b in pairwise(due))
    for share in (0.1, 0.5, 0.9):  # of the exponential distribution
        assert bisect_left(gaps, -1e7 * math.log(1 - share)) / len(gaps) == pytest.approx(share, abs=0.05)


def test_a_load_takes_the_clients_that_it_needs_up_to_a_thousand():
    with q.Cluster(seed=1) as c:
        assert c.load(rate=100, duration=1).clients < 8
        c.crash("all")
        assert c.load(rate=100, duration=2).clients == pytest.approx(110, abs=30)
        report = c.load(rate=3000, duration=0.5, retry=False)
        assert report.clients == 1000 and report.failed == report.operations > 1400


@pytest.mark.parametrize(
    ("protocol", "options"),
    [
        ("raft", {}),
        ("raft", {"shards": 2}),
        ("multi-paxos", {}),
        ("primary-backup", {"mode": "sync"}),
        ("chain-replication", {}),
    ],
)
def test_hundreds_of_requests_that_outwait_an_outage_are_checked(protocol, options):
    with q.Cluster(protocol, seed=1, **options) as c:
        c.pause("all", at=1, for_=2)
        assert c.load(rate=200, duration=4, timeout=5).clients > 300
        assert c.check()["linearizability"].verdict == "ok"


@pytest.mark.parametrize("load", [0.5, 0.9])
def test_one_server_is_an_m_d_1_queue(load):
    """A request and its answer take 0.5 ms each."""
    quick = {"delay": "1us", "jitter": "1ns", "record": "none", "check": False}
    with q.Cluster(nodes=1, seed=1, message_time="500us", **quick) as c:
        count = 20_000 if load == 0.5 else 200_000
        c.load(rate=1000 * load, operations=count, mix={"get": 1}, read="stale", retry=False)
        table = c.history().to_pandas()
    assert table["latency"].mean() == pytest.approx(1e-3 * (1 + load / (2 * (1 - load))), rel=0.05)


@pytest.mark.parametrize("retry_after", ["100ms..6.4s", ("100ms", 6.4)])
def test_resends_back_off(retry_after):
    """Mean waits: 0.1, 0.15, 0.25, 0.45, 0.85, 1.65, 3.25 and 3.25 s, where 0.1 s gives 100 resends."""
    with q.Cluster(seed=1) as c:
        c.wait_leader()
        c.pause("all", at=0.1)
        report = c.load(clients=50, duration=0.2, think=0.01, timeout=10, retry_after=retry_after)
        assert report.resent / 50 == pytest.approx(7.8, abs=0.5)
        with pytest.raises(q.RangeError, match="shorter time first"):
            c.load(retry_after="2s..1s")


def test_resends_collapse_a_cluster_after_an_outage_unless_they_back_off():
    given = {"message_time": "50us", "max_in_flight": 4096, "plan": q.Plan().pause("all", at=1, for_=1)}
    over, load = {"workload.retry_after": ["10ms", "10ms..5s"]}, {"rate": 400, "mix": {"put": 1}}
    result = q.sweep(over=over, workload=load, measure=["goodput"], seeds=1, warmup=5, time=6, **given)
    assert list(result["goodput"].flat) == [0, pytest.approx(400, rel=0.12)]


# --- harm ---


@pytest.mark.parametrize("check_quorum", [True, False])
@pytest.mark.parametrize("mode", ["async", "semi-sync", "sync"])
@pytest.mark.parametrize("seed", range(1, 5))
def test_lost_writes_are_those_that_cannot_be_read_back(seed, mode, check_quorum):
    with q.Cluster("primary-backup", nodes=5, mode=mode, seed=seed, check_quorum=check_quorum) as c:
        old = c.wait_leader()
        backup, *others = (node for node in c.nodes if node != old)
        c.partition([old, backup, "c1"], others, at=0.05, for_=0.5)
        c.load(clients=3, duration=0.7, keys=10**6, mix={"put": 1}, think="2ms")
        c.run(1)
        written = [op for op in operations(c) if op["outcome"] == "ok"]
        lost, reader = c.measures()["lost_writes"], c.client()
        overwritten = len(written) - len({op["key"] for op in written})
        missing = sum(reader.get(op["key"]) is None for op in written)
        assert missing <= lost <= missing + overwritten <= missing + 1
        assert (lost > 20) == (mode != "sync")


def is_stale(read, writes):
    """By the definition: each write that explains the result had ended before an earlier write began."""

    def explains(write):
        value, found = write.get("value"), read.get("result")
        if write["f"] == "delete" or found is None:
            return write["f"] == "delete" and found is None
        return found.endswith(value) if write["f"] == "append" else found == value

    own = [w for w in writes if w["key"] == read["key"] and w["invoke_ns"] < read["return_ns"]]
    ends = [w["return_ns"] if w["outcome"] == "ok" else math.inf for w in own if explains(w)]
    done = [w for w in own if w["outcome"] == "ok" and w["return_ns"] <= read["invoke_ns"]]
    return any(w["invoke_ns"] >= max(ends, default=-1) for w in done)


@pytest.mark.parametrize("read", ["stale", "linearizable"])
@pytest.mark.parametrize("seed", range(1, 5))
def test_stale_reads_agree_with_their_definition(seed, read):
    with q.Cluster(seed=seed) as c:
        c.isolate("leader", at=0.5, for_=0.4)
        mix = {"get": 5, "put": 2, "append": 2, "delete": 1}
        c.load(duration=1, think="20ms", timeout="100ms", read=read, mix=mix, wait=False)
        for _ in range(seed * 5):
            c.run(0.3 / seed)
            found = c.measures()["stale_reads"]
        all_ = operations(c)
    writes = [op for op in all_ if op["f"] != "get" and op["outcome"] != "failed"]
    assert found == sum(is_stale(op, writes) for op in all_ if op["f"] == "get" and op["outcome"] == "ok")
    assert (found > 0) == (read == "stale")


def test_each_read_of_a_lost_write_is_stale():
    with q.Cluster("primary-backup", mode="async", election_timeout="1s") as c:
        leader, client, keys = c.wait_leader(), c.client(), [f"k{i}" for i in range(20)]
        client.put("a", "0")
        c.run(0.1)
        c.isolate(leader)
        for key in keys:
            client.put(key, "v")
        c.crash(leader)
        c.run(5)
        assert [client.get(key) for key in keys] == [None] * 20
        assert c.measures()["stale_reads"] == c.measures()["lost_writes"] == 20


def test_harm_that_cannot_be_counted_is_none():
    with q.Cluster(machine="counter", check=False) as c:
        c.load(operations=20)
        assert c.measures()["stale_reads"] is c.measures()["lost_writes"] is None


# --- percentiles ---


def test_a_sweep_gives_a_percentile_with_its_interval(tmp_path):
    """The first of four timeouts in 1 s..2 s: 1 - (2 - t)^4 = 0.99 at 1.68 s."""
    given = {"nodes": 5, "election_timeout": "1s", "heartbeat_interval": "0.5s", "time": 2.5}
    result = q.sweep(seeds=400, measure=["first_leader"], statistic="p99", save=tmp_path / "rows", **given)
    values = sorted(result["first_leader"])
    wanted = statistics.quantiles(values, n=100, method="inclusive")[98]
    assert result.percentile("first_leader") == pytest.approx(wanted)
    assert result.interval("first_leader") == (values[391], values[399])  # the binomial's 2.5 % tails
    assert values[391] < 1.61 < values[399] and "p99, with 95 %" in str(result)
    assert str(q.SweepResult.load(tmp_path / "rows")) == str(result)
    few = q.sweep(seeds=367, measure=["first_leader"], statistic="p99", save=tmp_path / "rows", **given)
    assert math.isnan(few.interval("first_leader")[1]) and "or more)" in str(few)
    with pytest.raises(q.ArgumentError, match="percentile"):
        q.sweep(statistic="p100")


def test_a_sweep_of_0_12_says_which_measures_had_another_definition(tmp_path):
    spec = '{"measure":["messages","leaderless","put.p99"]}'
    head = f'{{"format":3,"quorate":"0.12.0","axes":[],"sweep":{spec}}}'
    (tmp_path / "rows").write_text(f"{head}\n0 1 1f 40 0.2 0.002 ok\n", newline="\n")
    loaded = q.SweepResult.load(tmp_path / "rows")
    assert loaded.to_csv() == "seed,verdict,messages,leaderless,put.p99\n1,ok,40,0.2,0.002\n"
    assert "leaderless, put.p99 had another definition in Quorate 0.12.0" in str(loaded)


def test_lua_has_the_same_figures():
    done = run_lua("""
        local q = require "quorate"
        local c = q.cluster { "primary-backup", mode = "async", seed = 3 }
        c:apply(q.plan():isolate("leader", { at = 1, for_ = 1 }))
        local r = c:load { rate = 200, duration = 2, timeout = 0.1, retry_after = "20ms..1s", read = "stale" }
        print(r.ok, r.clients, r.resent, r.goodput)
        local m = c:measures()
        print(m.availability, m.leaderless, m.failover_time, m.lost_writes, m.stale_reads)
        local s = q.sweep { seeds = 20, time = 1, measure = { "first_leader" }, statistic = "p90" }
        print(s.points[1].percentiles.first_leader[1], s.points[1].percentiles.first_leader[2])
    """)
    with q.Cluster("primary-backup", mode="async", seed=3) as c:
        c.apply(q.Plan().isolate("leader", at=1, for_=1))
        r = c.load(rate=200, duration=2, timeout=0.1, retry_after="20ms..1s", read="stale")
        m = c.measures()
    s = q.sweep(seeds=20, time=1, measure=["first_leader"], statistic="p90")
    wanted = [r.ok, r.clients, r.resent, r.goodput]
    wanted += [
        m[name] for name in ("availability", "leaderless", "failover_time", "lost_writes", "stale_reads")
    ]
    wanted += [float(s.percentile("first_leader")), float(s.interval("first_leader")[0])]
    assert [float(word) for word in done.stdout.split()] == pytest.approx(wanted), done.stderr
    assert m["lost_writes"] > 0
