"""Sweeps over protocols, their parameters, workloads and ranges; latency by operation; curves."""

import re
from concurrent.futures import ThreadPoolExecutor

import pytest
import quorate as q
from timings import silences


class Shout(q.Node):
    """Each node sends a given number of messages."""

    judged_by = ""
    times = 1

    def on_start(self):
        for _ in range(self.times):
            self.send_all("hey")

    def on_message(self, sender, message):
        pass


def test_protocols_are_an_axis_and_take_the_options_that_they_have():
    fields = {"seeds": 2, "time": 1, "measure": ["messages"], "heartbeat_interval": "10ms"}
    both = q.sweep(over={"protocol": ["raft", "multi-paxos"]}, pre_vote=False, **fields)
    alone = [
        *q.sweep("raft", pre_vote=False, **fields)["messages"],
        *q.sweep("multi-paxos", **fields)["messages"],
    ]
    assert both["messages"].tolist() == alone and "\nmulti-paxos,2," in both.to_csv()


@pytest.mark.slow
def test_parameters_of_a_class_are_an_axis():
    over = {"protocol.times": [1, 5], "nodes": [2, 3]}
    swept = q.sweep(Shout, over=over, seeds=2, time=1, measure=["messages"])
    assert swept.median("messages").tolist() == [[2, 6], [10, 30]] and Shout.times == 1
    with ThreadPoolExecutor(2) as pool:  # its parts span several points
        many = q.sweep(Shout, over=over, seeds=33, time=1, measure=["messages"], executor=pool)
    assert many["messages"].tolist() == [count for count in (2, 6, 10, 30) for _ in range(33)]


def test_a_class_beside_built_in_protocols():
    over = {"protocol": [Shout, "raft"], "protocol.times": [2]}
    swept = q.sweep(over=over, seeds=1, time=1, measure=["messages"], pre_vote=False)
    raft = q.sweep(seeds=1, time=1, measure=["messages"], pre_vote=False)
    assert swept["messages"].tolist() == [12, *raft["messages"]] and swept.over["protocol"] == [
        "Shout",
        "raft",
    ]


def test_latency_by_kind_of_operation():
    """The times of the paper on chain replication: 94 ms for an update, 7 ms for a query."""
    chain = {"nodes": 4, "query_time": "5ms", "update_time": "50ms", "forward_time": "20ms", "disk": "memory"}
    chain |= {"delay": "1ms", "delay_kind": "constant"}
    load = {"clients": 1, "mix": {"put": 1, "get": 1}}
    measure = ["put.p50", "get.p50", "put.ok", "get.ok", "ok", "cas.p50"]
    swept = q.sweep("chain-replication", seeds=1, time=3, workload=load, measure=measure, **chain)
    put, get, puts, gets, ok, cas = (swept[name][0] for name in measure)
    assert (put, get) == pytest.approx((0.094, 0.007)) and puts + gets == ok and cas != cas
    assert re.search("94 ms +7 ms", str(swept))
    with q.Cluster("chain-replication", **chain) as c:
        c.load(**load, operations=20)
        assert c.measures()["get.p50"] == get and "cas.p50" not in c.measures()


@pytest.mark.slow
@pytest.mark.parametrize(
    "protocol, options", [("raft", {"pre_vote": False, "check_quorum": False}), ("primary-backup", {})]
)
def test_election_timeouts_lie_in_their_range(protocol, options):
    found = silences(protocol, range(1, 2), election_spread="5ms", **options)
    assert len(found) > 20 and min(found) >= 150 and max(found) < 155


@pytest.mark.slow(but=["raft"])
@pytest.mark.filterwarnings("ignore:.*is one range")
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "primary-backup"])
def test_a_range_is_a_time_and_its_spread(protocol):
    def swept(**options):
        return q.sweep(protocol, seeds=3, time=1, **options).hash

    spread = swept(election_timeout="150ms", election_spread="5ms", delay="1ms", jitter="2ms")
    assert swept(over={"election_timeout": [("150ms", "155ms")]}, delay="1ms..3ms") == spread
    assert swept(election_timeout=(0.15, 0.3)) == swept() != swept(election_timeout=(0.15, 0.2))
    assert q.campaign(protocol, 3, election_timeout="100ms..150ms", delay="1ms..2ms", events=500).ok


@pytest.mark.slow
def test_a_curve_levels_off_where_the_leader_is_busy():
    """The election is not counted."""
    raft = {"message_time": "20us", "max_in_flight": 4096, "workload": {"mix": {"put": 1}}}
    result = q.curve(over={"nodes": [3, 5]}, clients=[1, 32, 64], seeds=1, **raft)
    assert result.median("goodput")[:, 2] == pytest.approx([1 / 120e-6, 1 / 200e-6], rel=0.03)
    assert q.curve(rates=[100, 400], seeds=1, **raft)["goodput"] == pytest.approx([100, 400], rel=0.1)
    pytest.importorskip("matplotlib").use("Agg")
    from matplotlib.figure import Figure

    ax = result.plot(ax=Figure().subplots())
    assert list(ax.lines[1].get_xdata()) == result.median("goodput")[1].tolist()


def test_results_say_what_made_them():
    swept, judged = q.sweep(seeds=1, time=1), q.campaign(seeds=1, events=100)
    assert swept.version == judged.version == q.version() and swept.commit == judged.commit
    assert re.fullmatch(r"([0-9a-f]{12,}(-dirty)?)?", swept.commit)


@pytest.mark.parametrize(
    "fields, says",
    [
        ({"over": {"protocol": ["raft", "rat"]}}, "protocol=rat: .*'raft'"),
        ({"over": {"protocol": [Shout, "rat"]}}, "protocol=rat|'rat'"),
        ({"over": {"protocol": [Shout, Shout]}}, "different names"),
        ({"over": {"protocol": ["paxos", "benor"]}, "pre_vote": False}, "it belongs to raft"),
        ({"over": {"protocol.times": [1]}}, "needs a class of your own"),
        ({"protocol": Shout, "over": {"times": [1]}}, "protocol.NAME"),
        ({"protocol": Shout, "over": {"protocol.times": []}}, "at least one value"),
        ({"election_timeout": ("155ms", "150ms")}, "ends before it begins"),
        ({"election_timeout": ("-1ms", "150ms")}, "must lie between"),
        ({"measure": ["pot.p50"], "workload": {}}, "does not begin with an operation"),
        ({"measure": ["put.messages"]}, "not measured by kind"),
        ({"warmup": 2}, "less than its time"),
    ],
)
def test_wrong_axes_are_refused(fields, says):
    with pytest.raises(q.QuorateError, match=says):
        q.sweep(seeds=1, time=1, **fields)


def test_none_is_the_default_and_labels_are_short():
    over = {"nodes": [None, 3], "workload.rate": [None], "loss": [0.3 / 3]}
    result = q.sweep(over=over, seeds=1, time=0.3, jobs=1, measure=["messages"])
    assert result.over == {"nodes": ["default", "3"], "workload.rate": ["default"], "loss": ["0.1"]}
    plain = q.sweep(over={"loss": [0.3 / 3]}, workload={}, seeds=1, time=0.3, jobs=1, measure=["messages"])
    assert result["messages"][0] == plain["messages"][0]


def test_guessed_axes_and_measures_get_hints():
    with pytest.raises(q.OptionError, match=r"'workload\.clients'"):
        q.sweep(over={"clients": [1, 2]})
    with pytest.raises(q.NotFoundError, match="'goodput'"):
        q.sweep(measure=["throughput"])


@pytest.mark.slow
def test_sweeps_that_share_a_plot_stay_apart():
    figure = pytest.importorskip("matplotlib.figure").Figure()
    names, numbers = figure.subplots(2)
    brief = {"seeds": 1, "time": 0.1, "jobs": 1, "measure": ["messages"]}
    for protocols in (["raft", "paxos"], ["bully", "raft"]):
        q.sweep(over={"protocol": protocols}, **brief).plot(ax=names)
    assert [tick.get_text() for tick in names.get_xticklabels()] == ["raft", "paxos", "bully"]
    assert list(names.lines[1].get_xdata()) == [0, 2]
    for nodes in range(1, 8):
        q.sweep(over={"nodes": [nodes]}, **brief).plot(ax=numbers)
    assert sorted(numbers.get_xticks()) == list(range(1, 8)) and numbers.get_legend()
    assert len({(line.get_color(), line.get_marker()) for line in numbers.lines}) == 7
