"""On one host, a sent message belongs to its link: it arrives, or a drop says why not."""

import os
import signal
from collections import Counter

import pytest
import quorate as q

pytestmark = pytest.mark.slow
TCP = {"runtime": "live", "transport": "tcp", "log": "off", "timeout": 60}


class Flood(q.Node):
    """n1 sends as many messages as it is told to. n2 must get them all, in order."""

    fault_model = {"links": "reliable fifo"}  # noqa: RUF012
    judged_by = ""
    invariants = (lambda nodes: all(not node.gaps for node in nodes.values()),)

    def on_start(self):
        self.sent = self.got = self.gaps = 0
        self.send_all([0, ""] if self.id == 3 else None)

    def on_propose(self, value, ticket):
        count, size = map(int, value.split())
        for self.sent in range(self.sent + 1, self.sent + count + 1):  # noqa: B020
            self.send(2, [self.sent, "x" * size])
        self.reply(ticket)

    def on_message(self, sender, message):
        if message and sender == 1:
            self.gaps += message[0] != self.got + 1
            self.got = message[0]


def fate_of(event):
    return event.text.split()[3] if event.kind == "drop" else event.kind


def fates(c):
    return Counter(fate_of(e) for e in c.trace if e.kind in ("send", "receive", "drop"))


def settled(c):
    for _ in range(600):
        if (seen := fates(c)).total() == 2 * seen["send"]:
            return seen
        c.run(0.1)
    raise AssertionError(seen)


@pytest.mark.parametrize("steps", [1, pytest.param(10, marks=pytest.mark.long)])
def test_all_messages_of_large_steps_arrive(steps):
    with q.Cluster(Flood, nodes=2, record="all", **TCP) as c:
        for _ in range(steps):
            c.propose("9999 0", node=1)
        c.propose(f"{steps} 0", node=1)
        assert settled(c) == {"send": steps * 10_000 + 2, "receive": steps * 10_000 + 2}
        assert (c.node(2).got, c.check().verdict) == (steps * 10_000, "ok")


def test_a_paused_peer_costs_bounded_memory_and_its_loss_blames_no_protocol():
    with q.Cluster(Flood, nodes=2, **TCP) as c:
        c.pause(2)
        before = c.node(1).memory
        for _ in range(50):
            c.propose("15 200000", node=1)
        assert c.node(1).memory - before < 64 << 20
        c.resume(2)
        assert settled(c)["full"] > 500
        c.propose("1 0", node=1)
        settled(c)
        result = c.check()
        assert c.node(2).gaps == 1
        assert result.verdict == "unknown"
        assert "n1 to n2 found its queue full" in result["<lambda>"].text
        assert "assumption-broken" in [one.kind for one in result.caveats]


def test_what_dies_with_its_sender_is_recorded():
    with q.Cluster(Flood, nodes=2, **TCP) as c:
        settled(c)
        c.pause(2)
        for _ in range(8):  # more than the kernel takes
            c.propose("15 200000", node=1)
        os.kill(c.node(1).pid, signal.SIGKILL)
        c.run(0.3)
        assert fates(c)["sender-died"] == 0  # they may still arrive
        c.resume(2)
        seen = settled(c)
        assert seen["sender-died"] == 120 - c.node(2).got > 0


def test_a_link_is_free_again_after_its_receiver_has_died_with_a_full_queue():
    with q.Cluster(Flood, nodes=2, **TCP) as c:
        c.pause(2)
        for _ in range(12):
            c.propose("15 200000", node=1)
        c.crash(2)
        c.restart(2)
        c.propose("1 200000", node=1)
        seen = settled(c)
        assert (c.node(2).got, seen["down"] + seen["full"]) in ((181, 180), (181, 181))  # 181: its greeting


def test_a_restarted_node_reaches_its_peers_at_once():
    with q.Cluster("bully", nodes=3, **TCP) as c:
        for _ in range(10):
            c.crash(3)
            c.restart(3)
            c.run(0.02)
        assert not [e for e in c.trace if e.kind == "drop" and e.peer == 3 and fate_of(e) != "sender-died"]


@pytest.mark.parametrize(("step", "fate"), [("isolate", "partition"), ("crash", "receive")])
def test_a_plan_meets_the_first_messages(step, fate):
    with q.Cluster(Flood, nodes=3, plan=q.Plan().at(0, step, node=3), **TCP) as c:
        settled(c)
        of_n3 = [e for e in c.trace if e.kind in ("drop", "receive") and e.peer == 3]
        assert [fate_of(e) for e in of_n3] == [fate, fate]


def test_a_plan_meets_the_first_messages_of_threads():
    with q.Cluster("heartbeat", runtime="live", plan=q.Plan().at(0, "loss", probability=1)) as c:
        c.run(0.1)
        assert fates(c)["receive"] == 0 < fates(c)["send"]
