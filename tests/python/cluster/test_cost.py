"""Messages that cost nodes time: where protocols saturate, what reports say, and collapse under resends."""

import pytest
import quorate as q
from sizes import cases

CHAIN = {"nodes": 4, "query_time": "5ms", "update_time": "50ms", "forward_time": "20ms", "check": False}


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [3, 5, 9])
def test_raft_saturates_where_its_leader_has_no_time_left(nodes: int):
    """2n messages a command: the request, n-1 entries, n-1 acknowledgements, the reply."""
    options = {"message_time": "20us", "max_in_flight": 4096, "record": "none", "check": False}
    with q.Cluster("raft", nodes=nodes, seed=nodes, **options) as c:
        leader = c.wait_leader()
        c.load(clients=100, operations=0, mix={"put": 1}, wait=False)
        c.run(0.5)  # sessions are open
        before = c.load_report().ok
        c.run(2)
        report = c.load_report()
    assert (report.ok - before) / 2 == pytest.approx(1 / (2 * nodes * 20e-6), rel=0.03)
    assert report.busiest["node"] == leader
    assert report.busiest["resource"] == "processor"
    assert report.busiest["bottleneck"] and 0.97 < report.busiest["busy"] <= 1
    assert f"bottleneck: the processor of n{leader}, busy " in str(report)


@pytest.mark.slow
def test_a_card_limits_large_values():
    """A leader sends each value to two followers."""
    options = {"card": "10MiB", "record": "none", "check": False}
    with q.Cluster("raft", nodes=3, seed=1, **options) as c:
        c.wait_leader()
        report = c.load(clients=50, operations=3000, value_size=4000, mix={"put": 1})
    assert report.busiest["resource"] == "sending" and report.busiest["bottleneck"]
    assert report.goodput == pytest.approx(10 * 2**20 / (2 * 4100), rel=0.1)


@pytest.mark.slow
@pytest.mark.parametrize("share", cases([0.1, 0.5], [0, 0.25, 1]))
def test_chain_replication_is_as_fast_as_its_busiest_server(share: float):
    """Clients that resend after 0.2 s make no difference."""
    with q.Cluster("chain-replication", seed=1, **CHAIN) as c:
        c.wait_leader()
        mix = {"put": share, "get": 1 - share}
        c.load(clients=25, operations=0, mix=mix, timeout="60s", retry_after="200ms", wait=False)
        c.run(20)
        before = c.load_report().ok
        c.run(400)  # the share of writes is drawn, too
        report = c.load_report()
    tail = 1 / (0.005 * (1 - share) + 0.020 * share)
    expected = min(tail, 1 / (0.050 * share)) if share else tail
    assert (report.ok - before) / 400 == pytest.approx(expected, rel=0.05)


def test_work_on_duplicates_is_the_end_of_it():
    with q.Cluster("chain-replication", seed=1, duplicates="work", **CHAIN) as c:
        c.wait_leader()
        c.load(clients=25, operations=0, mix={"put": 1}, timeout="60s", retry_after="200ms", wait=False)
        c.run(120)
        report = c.load_report()
    assert report.goodput < 1 and report.throughput > 10 and report.resent > 10_000
    assert "requests resent after silence: " in str(report)


def test_costs_that_mean_nothing_are_refused():
    with pytest.raises(q.QuorateError, match=r"message_time.*-1ms"):
        q.Cluster("raft", message_time="-1ms")
    with pytest.raises(q.QuorateError, match="card"):
        q.Cluster("raft", card="-1")
    with pytest.raises(q.QuorateError, match="duplicates"):
        q.Cluster("chain-replication", nodes=4, update_time="1ms", duplicates="maybe")


@pytest.mark.slow
def test_a_sweep_over_clients_gives_latency_over_throughput():
    """More clients get no more answers from a leader that is busy: they wait longer."""
    over = {"workload.clients": [1, 32, 64]}
    fields = {"time": 0.5, "message_time": "50us", "workload": {"mix": {"put": 1}}}
    swept = q.sweep("raft", over=over, seeds=2, measure=["goodput", "p50"], **fields)
    few, many, more = swept.median("goodput")
    assert few < 700 and many == pytest.approx(more, rel=0.1) and many > 2500
    few, many, more = swept.median("p50")
    assert few < many < more / 1.7
    with q.Cluster("raft", seed=2, message_time="50us") as c:
        c.load(clients=32, operations=0, mix={"put": 1}, wait=False)
        c.run(0.5)
        c.run(0.5 - c.load_report().ok / c.load_report().goodput)  # until the load has lasted 0.5 s
        assert [swept["goodput"][3], c.load_report().goodput] == pytest.approx([c.measures()["goodput"]] * 2)
    pytest.importorskip("matplotlib").use("Agg")
    line = swept.plot("p50", against="goodput").lines[0]
    assert list(line.get_xdata()) == swept.median("goodput").tolist()
    with pytest.raises(q.WrongTypeError, match="'clients'"):
        q.sweep("raft", over={"workload.clients": ["many"]}, seeds=1)


def test_heartbeats_tell_how_busy_the_processor_is():
    with q.Cluster("raft", nodes=3, seed=1, message_time="50us", detector="threshold") as c:
        leader = c.wait_leader()
        c.load(clients=50, operations=0, mix={"put": 1}, wait=False)
        c.run(0.5)
        samples = {node.node: node.sample["processor"] for node in c.status().nodes}
    assert samples.pop(leader) > 0.95 and all(0.1 < sample < 0.9 for sample in samples.values())
