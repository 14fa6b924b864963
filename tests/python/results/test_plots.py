"""Plots of runs and histories, and their tables of faults and leaders."""

import json
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path
from xml.etree import ElementTree

import pytest
import quorate as q
from checkout import ROOT
from quorate.cli import main


@pytest.fixture
def pyplot():
    pytest.importorskip("matplotlib").use("agg")
    from matplotlib import pyplot

    yield pyplot
    pyplot.close("all")


def eventful(**options):
    c = q.Cluster("raft", nodes=5, seed=7, **options)
    c.apply(q.Plan().during(0.5, 1, "crash", node="leader").during(1.5, 2, "partition", shape="leader"))
    c.load(clients=4, operations=0, think="10ms", timeout="100ms", wait=False)
    c.run(2.5)
    return c


def spans(source):
    return [(f["says"], f["start"], None if f["ongoing"] else f["end"]) for f in source.faults()]


def data(source, between=None):
    return json.loads(source._plot_json(between))


def texts(svg):
    return [e.text for e in ElementTree.fromstring(svg).iter("{http://www.w3.org/2000/svg}text")]


# ---- faults ----


@pytest.mark.parametrize("record", ["all", "last", "none"])
def test_faults_name_the_nodes_that_were_hit_whatever_is_recorded(record):
    c = eventful(record=record, **({"record_last": 100} if record == "last" else {}))
    first, second, _ = (row["node"] for row in c.leaders())
    rest = " ".join(f"n{n}" for n in c.nodes if n != second)
    assert spans(c) == [(f"crash n{first}", 0.5, 1), (f"partition n{second} | {rest}", 1.5, 2)]
    assert [f["nodes"] for f in c.faults()] == [[first], [second]]


@pytest.mark.parametrize(
    "begin, end, says",
    [
        (lambda c: c.crash(2, "wiped"), lambda c: c.restart(2), "crash n2, disk wiped"),
        (lambda c: c.pause(2), lambda c: c.resume("all"), "pause n2"),
        (lambda c: c.partition([[1, 2], [3]]), lambda c: c.heal(), "partition n1 n2 | n3"),
        (lambda c: c.isolate(2), lambda c: c.reconnect(2), "partition n2 | n1 n3"),
        (lambda c: c.cut((1, 2)), lambda c: c.reconnect((2, 1)), "cut between n1 and n2"),
        (lambda c: c.cut((1, 2), one_way=True), lambda c: c.reconnect(from_=1), "cut from n1 to n2"),
        (lambda c: c.loss(0.05), lambda c: c.loss(0), "loss 5 %"),
        (lambda c: c.delay("20ms", (1, 3)), lambda c: c.heal(), "delay 20 ms from n1 to n3"),
        (lambda c: c.bandwidth(50000), lambda c: c.heal(), "bandwidth 50000 B/s"),
        (lambda c: c.slow(1, "2ms"), lambda c: c.slow("all", 0), "slow n1 2 ms"),
        (lambda c: c.skew(3, 1), lambda c: c.skew(3, 0), "skew n3"),
        (lambda c: c.fill_disk(3), lambda c: c.free_disk(3), "fill n3"),
        (lambda c: c.hog(3), lambda c: c.relieve(), "hog n3"),
    ],
)
def test_each_fault_lasts_until_it_is_undone(begin, end, says):
    with q.Cluster() as c:
        c.run(1)
        begin(c)
        c.run(1)
        assert spans(c) == [(says, 1, None)] and "ongoing" in str(c.faults())
        end(c)
        c.run(1)
        assert spans(c) == [(says, 1, 2)]


def test_a_leak_ends_with_the_crash_that_it_causes():
    with q.Cluster() as c:
        c.leak(2, within=1)
        c.run(2)
        assert spans(c) == [("leak n2", 0, 1), ("crash n2", 1, None)]


@pytest.mark.slow
@pytest.mark.parametrize("shape", ["halves", "one", "bridge"])
def test_the_sides_of_a_drawn_partition_are_those_that_lose_messages(shape):
    for seed in range(1, 6):
        with q.Cluster(nodes=5, seed=seed, detector="timeout") as c:
            c.partition(shape=shape)
            c.run(0.5)
            one, other = c.faults()[0]["says"].split(",")[0].split("|")
            one, other = ({int(n) for n in re.findall(r"n(\d)", side)} for side in (one, other))
            lost = {(e.node, e.peer) for e in c.trace if e.kind == "drop"}
            assert lost == {pair for a in one for b in other for pair in ((a, b), (b, a))}


def test_a_fork_has_its_own_faults_and_a_plot_changes_nothing():
    with q.Cluster() as c:
        c.loss(0.1)
        c.run(1)
        saved = c.fork()
        c.heal()
        c.crash(1)
        c.plot_svg()
        assert spans(saved) == [("loss 10 %", 0, None)] and len(c.faults()) == 2
        c.rollback(saved)
        assert spans(c) == spans(saved) and c.hash == saved.hash


# ---- leaders ----


@pytest.mark.filterwarnings("ignore:.*(has no leader|picks any node)")
@pytest.mark.parametrize("protocol", [p["name"] for p in q.protocols()])
def test_the_tables_agree_with_the_status_at_every_moment(protocol):
    """The status comes from the nodes themselves, and not from their events."""
    with q.Cluster(protocol, nodes=5, seed=3) as c:
        c.apply(q.Plan().every(0.9, "crash", node="leader", for_=0.5).every(0.7, "crash", node=2, for_=0.2))
        c.apply(q.Plan().every(1.3, "pause", node="leader", for_=0.4))
        seen = []
        for _ in range(60):
            c.run(0.0731)
            seen.append((c.now - 1e-9, c.status().nodes))
        leaders, faults = c.leaders(), c.faults()
    for now, nodes in seen:
        leading = {row["node"] for row in leaders if row["start"] <= now < row["end"]}
        away = {(f["fault"], *f["nodes"]) for f in faults if f["start"] <= now < f["end"]}
        assert leading == {n.node for n in nodes if n.state == "leader"}
        assert away == {("pause" if n.up else "crash", n.node) for n in nodes if n.paused or not n.up}


def test_each_shard_has_its_leaders():
    with q.Cluster(nodes=5, shards=3) as c:
        c.run(1)
        c.crash(c.leaders()[0]["node"])
        c.run(1)
        now = {row["shard"]: row["node"] for row in c.leaders() if row["ongoing"]}
        assert now == {row["shard"]: row["leader"] for row in c.balance().shards}
        assert len(c.leaders()) > 3 and {"shard 1", "shard 2", "shard 3"} <= set(texts(c.plot_svg()))


# ---- series ----


def test_the_series_agree_with_the_operations():
    c = eventful()
    plot, operations = data(c), c.history().operations
    step = plot["to"] / len(plot["times"])
    counted = Counter(op["outcome"] for op in operations if op["outcome"] != "pending")
    counted["timed_out"] = counted.pop("failed") + c.load_report().operations - len(operations)  # and unsent
    assert len(counted) > 1
    assert {
        name: round(sum(filter(None, rates)) * step) for name, rates in plot["throughput"].items()
    } == counted
    ok = [op for op in operations if op["outcome"] == "ok"]
    ended = Counter(int(op["return_ns"] / 1e9 / step) for op in ok)
    assert [round(rate * step) for rate in plot["throughput"]["ok"]] == [
        ended[i] for i in range(len(plot["times"]))
    ]
    longest = max(op["return_ns"] - op["invoke_ns"] for op in ok) / 1e9
    assert max(plot["latency"]["ok"]["latency"]) == pytest.approx(longest, rel=0.05)
    assert plot["latency"]["unknown"]["latency"] == pytest.approx(
        [0.1] * len(plot["latency"]["unknown"]["time"])
    )


def test_between_shows_a_part():
    c = eventful()
    part = data(c, (1.2, "1700ms"))
    assert (part["from"], part["to"]) == (1.2, 1.7) and [f["fault"] for f in part["faults"]] == ["partition"]
    assert all(1.2 <= time <= 1.7 for time in part["latency"]["ok"]["time"])
    for wrong in ((2, 1), (9, 10), (-1, 1)):
        with pytest.raises(q.RangeError, match=r"lasts from 0 to 2\.5 s"):
            c.plot_svg(between=wrong)


def test_labels_of_many_faults_do_not_overlap():
    with q.Cluster(nodes=5) as c:
        c.apply(
            q.Plan().every(0.35, "crash", node="random", for_=0.2).every(0.02, "pause", node=1, for_=0.01)
        )
        c.run(10)
        bars = [bar for bar in data(c)["strips"]["faults"]["bars"] if bar["label"]]
    assert bars
    for one, other in ((a, b) for a in bars for b in bars if a is not b and a["lane"] == b["lane"]):
        assert not one["at"] <= other["at"] < one["at"] + len(one["label"]) * 10 / 112


# ---- histories ----


def history(*entries, timed=True, start=0):
    """One operation a second, and an entry of the nemesis half a second after each."""
    lines = []
    for i, entry in enumerate([*entries, None]):
        for tenths, text in ((1, "0 :type :invoke :f :read"), (2, "0 :type :ok :f :read"), (5, entry)):
            who = text if tenths < 5 else f":nemesis :type :info :f {text}"
            time = f" :time {start + i * 10**9 + tenths * 10**8}" if timed else ""
            lines += [f"{{:process {who}{time}}}"] if text else []
    return q.History.parse("\n".join(lines))


@pytest.mark.parametrize(
    "entries, expected",
    [
        ([":start", ':start :value "a b"', ":stop", ":stop"], [("nemesis a b", 0.5, 2.5)]),
        ([":start", ":stop", ":start"], [("nemesis", 0.5, 1.5), ("nemesis", 2.5, None)]),
        ([":kill :value :all", ":kill :value {}", ":start", ":start", ":start"], [("kill all", 0.5, 2.5)]),
        (
            [':kill :value "n1"', ':kill :value "n2"', ":restart"],
            [("kill n1", 0.5, 2.5), ("kill n2", 1.5, 2.5)],
        ),
        (
            [":start-partition :value :one", ":pause", ":stop-partition", ":resume"],
            [("partition one", 0.5, 2.5), ("pause", 1.5, 3.5)],
        ),
        ([":partition", ":kill", ":heal"], [("partition", 0.5, 2.5), ("kill", 1.5, None)]),
        ([":reset-clock", ":bump-clock", ":check-clock-offsets", ":reset-clock"], [("bump-clock", 1.5, 3.5)]),
        ([':leave :value "n3"', ":flaky", ":stop-flaky"], [("leave n3", 0.5, 0.5), ("flaky", 1.5, 2.5)]),
    ],
)
def test_entries_of_the_nemesis_become_faults(entries, expected):
    made = history(*entries)
    assert spans(made) == expected == spans(q.History.parse(made.to_json()))


def test_a_history_is_plotted_over_events_or_from_its_first_time():
    assert "latency (events)" in texts(history(":start", ":stop", timed=False).plot_svg())
    assert spans(history(":start", ":stop", timed=False)) == [("nemesis", 2, 5)]
    assert spans(history(":start", ":stop", start=1_750_000_000 * 10**9)) == [("nemesis", 0.4, 1.4)]


@pytest.mark.parametrize(
    "text",
    [
        "process;type;f;value;time\nnemesis;info;pause;n1;0,5\n0;invoke;read;;0,1\n0;ok;read;1;2,5\n"
        "nemesis;info;resume;;1,5\n1;invoke;read;;0,2\n1;ok;read;1;0,3\n",
        "client,op,value,start,end\nnemesis,pause,n1,0.5,1.5\n0,read,1,0.1,2.5\n",
    ],
    ids=["events out of order", "whole operations"],
)
def test_tables_have_a_nemesis_too(text):
    assert spans(q.History.parse(text)) == [("pause n1", 0.5, 1.5)]


# ---- pictures ----


def test_matplotlib_draws_all_parts(pyplot, tmp_path):
    c = eventful()
    axes = c.plot(tmp_path / "run.png")
    assert list(axes) == [axes.throughput, axes.latency, axes.faults, axes.leaders]
    assert [ax.get_ylabel() for ax in axes[:2]] == ["throughput (ops/s)", "latency (ms)"]
    assert [t.get_text() for t in axes.faults.texts] == [f["says"] for f in c.faults()]
    assert [t.get_text() for t in axes.leaders.texts] == [
        f"n{n}" for n in sorted(r["node"] for r in c.leaders())
    ]
    assert (tmp_path / "run.png").read_bytes().startswith(b"\x89PNG")
    assert len(q.Cluster().plot()) == 2 and q.Cluster().history().plot().leaders is None
    with pytest.raises(q.ArgumentError, match="saved as"):
        c.plot("run.txt")


@pytest.mark.slow
def test_names_stay_text(pyplot, tmp_path):
    made = history('"$x^$<b>" :value "$_$&"')
    assert "$x^$<b> $_$&" in texts(made.plot_svg())
    made.plot(tmp_path / "history.svg")
    networks = [q.Topology(name=name, jitter="1ms") for name in ("$x^$", "other")]
    result = q.sweep(over={"network": networks, "delay": [0.001, 0.002]}, seeds=1, time=0.3, jobs=1)
    for draw, labels in (
        (result.plot, ("delay (s)", "leaderless (s)")),
        (result.heatmap, ("delay (s)", "network")),
    ):
        ax = draw("leaderless", pyplot.figure().gca())
        ax.figure.savefig(tmp_path / "sweep.svg")
        assert (ax.get_xlabel(), ax.get_ylabel()) == labels


def test_the_shell_plots_runs_and_histories(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    run = q.campaign("raft", 4, bug="vote-before-sync", jobs=1).violations[0]
    run.save("bad.run.json")
    history(":kill", ":start").save("history.json")
    assert main(["plot", "bad.run.json"]) == main(["plot", "history.json", "-o", "h.svg"]) == 0
    assert Path("bad.svg").read_text() == q.replay(run.run).plot_svg()
    assert "crash" in texts(Path("bad.svg").read_text()) and "kill" in texts(Path("h.svg").read_text())
    assert "the plot is in h.svg" in capsys.readouterr().out


def test_the_command_keeps_a_picture_that_it_has_not_drawn(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    history(":kill", ":start").save("history.json")
    Path("history.svg").write_text("<svg/>")
    assert main(["plot", "history.json"]) == 0 and "kept as history.old.svg" in capsys.readouterr().err
    history(":pause", ":resume").save("history.json")
    assert main(["plot", "history.json"]) == 0 and "pause" in texts(Path("history.svg").read_text())
    assert [file.read_text() for file in Path().glob("*.old*")] == ["<svg/>"]


def test_a_live_cluster_and_its_capture(tmp_path):
    with q.Cluster(runtime="live", capture=tmp_path / "c", record_last=200) as c:
        c.load(clients=2, operations=50)
        c.crash(2)
        c.loss(0.01)
        c.run(0.05)
        c.restart(2)
        c.heal()
        c.load(clients=2, operations=50)
        assert [(f["says"], f["ongoing"]) for f in c.faults()] == [("crash n2", False), ("loss 1 %", False)]
        assert c.leaders() and "100 operations" in data(c)["title"]
    replayed = q.replay(tmp_path / "c")
    assert [f["says"] for f in replayed.faults()] == ["crash n2"] and replayed.leaders()
    assert "ok" in texts(replayed.plot_svg())


def test_a_cluster_that_only_counts_events_says_what_is_missing():
    with (
        q.Cluster(runtime="live", record="none", check=False) as c,
        pytest.warns(Warning, match="record=last"),
    ):
        c.faults()


@pytest.mark.slow
def test_the_benchmark_runs():
    pytest.importorskip("matplotlib")
    script = ROOT / "bench/speed/plot.py"
    done = subprocess.run([sys.executable, script, "10000"], capture_output=True, text=True, check=True)
    assert done.stdout.startswith("10000 operations") and "PNG" in done.stdout
