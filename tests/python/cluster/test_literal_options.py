"""An option or a fault does what it says, or is refused. Stored data keeps its meaning."""

from __future__ import annotations

import pytest
import quorate as q
from live_support import ByHand, by_hand, eventually
from quorate.remote import node_command

INSTANT = {"delay": 0, "jitter": 0, "disk": "memory"}


class Echo(q.Node):
    def on_start(self):
        self.state = []

    def on_propose(self, value, ticket):
        self.send_all("hello")
        self.reply(ticket)

    def on_message(self, sender, message):
        self.state.append(sender)


@pytest.mark.parametrize("delay", [0, 0.0001, 0.0002])
def test_a_write_takes_four_delays(delay):
    with q.Cluster(**{**INSTANT, "delay": delay}) as c:
        c.load(clients=1, operations=20, mix={"put": 1})
        assert c.measures()["p50"] == pytest.approx(4 * delay)


def test_the_options_of_a_status_give_the_same_delay():
    first = q.Cluster(profile="wan")
    again = q.Cluster(profile="wan", **{name: first.status().options[name] for name in ("delay", "jitter")})
    assert (first.wait_leader(), first.now) == (again.wait_leader(), again.now)


@pytest.mark.slow
def test_a_run_whose_time_stands_still_ends_with_an_error():
    with q.Cluster(record="none", **INSTANT) as c, pytest.raises(q.RangeError, match="time stands still"):
        c.load(clients=1, duration=1)
    with pytest.raises(q.RangeError, match="time stands still"):
        q.sweep(seeds=1, workload={"clients": 1}, **INSTANT)


@pytest.mark.parametrize(
    ("release", "delay", "order"), [("0.11.0", "profile", "bytes"), (q.__version__, "0ns", "numbers")]
)
@pytest.mark.filterwarnings("ignore:Quorate 0.11.0 saved")
def test_a_run_file_keeps_the_meanings_of_its_release(release, delay, order):
    run = {
        "quorate": release,
        "format": 2,
        "protocol": "floodset",
        "options": {"delay": "0ns"},
        "until": "1ms",
    }
    run |= {"plan": {"directives": []}, "workload": {"clients": 0}, "events_min": 1}
    options = q.replay(run).status().options
    assert (options["delay"], options["order"]) == (delay, order)


@pytest.mark.parametrize(
    ("cut", "heard"),
    [
        (lambda c: c.cut(from_=1, to=2), [[2], []]),
        (lambda c: c.cut(to=1), [[], [1]]),
        (lambda c: c.apply(q.Plan().cut(from_=1, to=2, at=0)), [[2], []]),
        (lambda c: (c.cut((1, 2)), c.reconnect(from_=1, to=2)), [[], [1]]),
        (lambda c: c.cut((1, 2)), [[], []]),
        (lambda c: c.cut(from_=1, to=2, one_way=False), [[], []]),
    ],
)
def test_from_and_to_name_a_direction(cut, heard):
    with q.Cluster(Echo, nodes=2) as c:
        cut(c)
        c.run(0.1)
        for node in (1, 2):
            c.propose("x", node=node)
        c.run(0.1)
        assert [[peer for peer in c.state(node) if peer != node] for node in (1, 2)] == heard


def test_a_custom_protocol_refuses_lie():
    with pytest.raises(q.UnsupportedError, match="byzantine="):
        q.Cluster(Echo).lie(1, 1)
    with pytest.raises(q.UnsupportedError, match="byzantine="):
        q.sweep(Echo, over={"lie": [{"node": 1, "probability": 1}]}, seeds=1)


def test_a_stored_run_of_a_custom_protocol_keeps_its_lie():
    run = {"quorate": "0.11.0", "format": 1, "protocol": "Echo", "seed": "1", "options": {"nodes": "3"}}
    run["events_min"] = 100
    run["workload"] = {"operations": 5, "machine": "values", "mix": {"propose": 1}}
    run["plan"] = {"directives": [{"id": 1, "at": 0, "do": "lie", "node": 1, "probability": 1}]}
    assert q.replay(run, protocol=Echo).status().counts["lied"] > 0


def test_a_refused_quorum_suggests_no_bug_of_another_protocol():
    with pytest.raises(q.ArgumentError, match="need not overlap") as refusal:
        q.Cluster("paxos", nodes=4, quorum="flexible:2,2")
    assert "bug=" not in str(refusal.value)


@pytest.mark.slow
def test_a_directory_keeps_its_order(tmp_path):
    live = {"runtime": "live", "disk": "folder", "data": tmp_path, "bound": "200ms"}
    q.Cluster("floodset", order="bytes", **live).close()
    with q.Cluster("floodset", **live) as c:
        assert c.status().options["order"] == "bytes"
    with pytest.raises(q.ArgumentError, match="order"):
        q.Cluster("floodset", order="numbers", **live)


class Unset(ByHand):
    """The cluster file of n3 does not set the order."""

    def command(self, verb, node, *options):
        other = self.file.with_name("unset.toml")
        other.write_text(self.file.read_text().replace('order = "bytes"', ""))
        return node_command(verb, other if node == 3 else self.file, node, *options)


@pytest.fixture(name="nodes")
def _nodes(tmp_path):
    yield from by_hand(
        tmp_path, ('protocol = "floodset"', "[options]", 'bound = "200ms"', 'order = "bytes"'), Unset
    )


@pytest.mark.slow
def test_a_standalone_node_takes_the_order_of_its_peers_and_keeps_it(nodes, tmp_path):
    with nodes.connect() as r:
        for _ in range(2):
            assert eventually(lambda: r.status().nodes[2].ready)
            assert b'order = "bytes"' in (tmp_path / "data/n3/member").read_bytes()
            nodes.kill(3)
            assert eventually(lambda: not r.status().nodes[2].up)
            nodes.start(3)
