"""q.availability refuses what its method would get wrong."""

import pytest
import quorate as q
from quorate import textbook

NODE = ("30d", "4h")


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ({"node_failure": None}, "nothing fails"),
        ({"node_failure": "30d"}, "a time to failure and a time to repair"),
        ({"node_failure": ("4h", "30d")}, "time to failure first"),
        ({"node_failure": (*NODE, "weibull")}, "always exponential"),
        ({"zone_failure": NODE}, "did you mean 'region_failure'"),
        ({"region_failure": NODE}, "network= with regions"),
        ({"over": {"nodes": [3, 13]}}, "nodes=13: .* at most 12"),
        ({"node_failure": ("2h", "90min"), "nodes": 5}, "no quiet time"),
        ({"node_failure": ("3s", "100ms")}, "no quiet time"),
        ({"repair": "restart"}, "leave out repair="),
        ({"nodes": 4, "shards": 2, "replace_after": "1min"}, "leave out replace_after="),
        ({"replay_time": "1ms"}, "a log would grow"),
        ({"snapshot_interval": "1h"}, "a timer or a timeout of 3600 s"),
        ({"plan": q.Plan().crash(1, at=1)}, "hold all the time"),
        ({"plan": q.Plan().loss(0.1, at=0, for_=1)}, "hold all the time"),
        ({"workload": {"rate": 10}}, "leave out the workload's 'rate'"),
        ({"runtime": "live"}, "simulated"),
        ({"protocol": "primary-backup", "disk_failure": ("1y", "1d")}, "disk_failure: .* stop it"),
        ({"protocol": "versions", "anti_entropy": 0, "disk_failure": ("1y", "1d")}, "lose its data"),
        ({"protocol": "null"}, "answers no request"),
        ({"protocol": "heartbeat"}, "has no clients"),
    ],
)
def test_a_refusal_says_why(arguments, words):
    with pytest.raises(q.QuorateError, match=words):
        q.availability(**{"node_failure": NODE, **arguments})


class Echo(q.Node):
    """One node that answers at once, except for `deaf` seconds after its start."""

    deaf = 0

    def on_start(self):
        self.until = self.now + self.deaf
        self.set_timer("awake", self.deaf)

    def on_timer(self, name):
        pass

    def on_propose(self, value, ticket):
        if self.now >= self.until:
            self.reply(ticket, value)


def test_a_slow_start_is_watched_to_its_end():
    slow = type("Slow", (Echo,), {"deaf": 20})
    [row] = q.availability(slow, nodes=1, node_failure=("1d", "1s"))
    assert row.minutes == pytest.approx(365 * 21 / 60, rel=0.03)


class GivesUp(textbook.Raft):
    """After half a minute of elections in vain, it ignores all messages. No timer shows that."""

    tries = 0

    def start_election(self):
        self.tries += 1
        super().start_election()

    def on_message(self, sender, message):
        if self.tries < 120:
            self.tries = 0
            super().on_message(sender, message)


class Sleeps(GivesUp):
    def start_election(self):
        super().start_election()
        if self.tries >= 120:
            self.set_timer("election", 3600)


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "words"), [(GivesUp, "behaves differently after"), (Sleeps, "has a timer")])
def test_what_only_a_long_outage_shows_is_not_skipped(kind, words):
    with pytest.raises(q.UnsupportedError, match=words):
        q.availability(kind, node_failure=NODE)


def test_an_exception_is_no_downtime():
    class Raises(Echo):
        def on_propose(self, value, ticket):
            if self.now > 0.15:
                raise ValueError("out of ink")
            super().on_propose(value, ticket)

    with pytest.raises(q.ScriptError, match="out of ink") as raised:
        q.availability(Raises, node_failure=NODE)
    assert isinstance(raised.value.__cause__, ValueError)
