"""What each verb of a plan does to the frames and clocks of live nodes, threads and processes alike.

The counters of a fault say that it was drawn. Here the trace says what became of the messages: one link gets
the fault, and its messages are checked one by one.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from itertools import pairwise
from typing import NamedTuple

import pytest
import quorate as q
from live_support import PATIENCE, PatientCluster

LOSS, PARTITION = 1, 2  # qrt_drop
MS = 1_000_000


@dataclass
class Message:
    """A frame from one node to another: when it left, when and how often it arrived, or why it did not."""

    sent: int
    received: list[int] = field(default_factory=list)
    dropped: list[int] = field(default_factory=list)


@pytest.fixture(params=["inproc", "tcp"])
def pair(request: pytest.FixtureRequest) -> Iterator[tuple[q.Cluster, int, int]]:
    """A cluster, its leader and a follower. The leader sends every 10 ms. A follower that hears nothing
    cannot win an election, because the third node still hears the leader.
    """
    options = {"election_timeout": "1s", "heartbeat_interval": "10ms"}
    try:
        c = PatientCluster("raft", nodes=3, runtime="live", transport=request.param, **options)
    except q.UnsupportedError as error:
        pytest.skip(str(error))
    with c:
        leader = c.wait_leader()
        c.propose("first")
        yield c, leader, leader % 3 + 1


def messages(c: q.Cluster, source: int, target: int, begin: float, end: float) -> list[Message]:
    """What the source sent to the target between two times, in order."""
    trace = c.trace
    kinds = {name: number for number, name in trace.kinds.items()}
    columns = ("kind", "node", "peer", "link", "time", "detail")
    found: dict[int, Message] = {}
    for kind, node, peer, link, time, detail in zip(*(trace[name].tolist() for name in columns), strict=True):
        if kind == kinds["send"] and (node, peer) == (source, target):
            found[link] = Message(time)
        elif kind == kinds["receive"] and link in found and node == target:
            found[link].received.append(time)
        elif kind == kinds["drop"] and link in found and node == target:
            found[link].dropped.append(detail)
    return [m for m in found.values() if begin * 1e9 <= m.sent <= end * 1e9]


def heal(c: q.Cluster) -> None:
    """Heals, and waits long enough for any message that the cut held back."""
    c.heal()
    c.run(0.5)


def assert_none_came(found: list[Message]) -> None:
    assert found and all(m.dropped == [PARTITION] and not m.received for m in found)


def eventually(c: q.Cluster, holds: Callable[[], object]) -> None:
    """Runs until the condition holds; a busy machine sends and receives little."""
    c.run_until(lambda _: holds(), timeout=PATIENCE, every=0.1)


def trouble(
    c: q.Cluster, source: int, target: int, verb: Callable[[], None], arrivals: int = 0
) -> list[Message]:
    """Injects the fault, and returns the messages on that link in the next 0.2 s, or longer if they were few.
    Waits another 0.3 s, and until each has arrived `arrivals` times.
    """
    verb()
    begin = c.now
    c.run(0.2)
    eventually(c, lambda: len(messages(c, source, target, begin, c.now)) >= 8)
    end = c.now
    c.run(0.3)
    eventually(c, lambda: all(len(m.received) >= arrivals for m in messages(c, source, target, begin, end)))
    return messages(c, source, target, begin, end)


@pytest.mark.slow
def test_loss(pair: tuple[q.Cluster, int, int]) -> None:
    """A lost message never arrives. The opposite direction still works."""
    c, leader, follower = pair
    for m in trouble(c, leader, follower, lambda: c.loss(1.0, (leader, follower))):
        assert m.dropped == [LOSS] and not m.received
    c.loss(0, (leader, follower))
    c.loss(1.0, (follower, leader))
    begin = c.now
    c.run(0.3)
    eventually(c, lambda: any(m.received for m in messages(c, leader, follower, begin, c.now)))
    assert all(m.dropped == [LOSS] for m in messages(c, follower, leader, begin, c.now))


@pytest.mark.slow
def test_delay(pair: tuple[q.Cluster, int, int]) -> None:
    """Each message arrives that much later, and no message overtakes another."""
    c, leader, follower = pair
    found = trouble(c, leader, follower, lambda: c.delay("100ms", (leader, follower)), 1)
    assert all(m.received[0] - m.sent >= 100 * MS for m in found)
    assert [m.received[0] for m in found] == sorted(m.received[0] for m in found)


@pytest.mark.slow
def test_slow(pair: tuple[q.Cluster, int, int]) -> None:
    """A slow node sees everything late."""
    c, leader, follower = pair
    found = trouble(c, leader, follower, lambda: c.slow(follower, "80ms"), 1)
    assert all(m.received[0] - m.sent >= 80 * MS for m in found)


@pytest.mark.slow
def test_bandwidth(pair: tuple[q.Cluster, int, int]) -> None:
    """A large message waits for its bytes to leave, and later messages wait for it."""
    c, leader, follower = pair
    c.bandwidth(100_000, (leader, follower))
    begin = c.now
    c.propose("x" * 20_000)  # the other follower's answer is enough

    def arrived() -> list[Message]:
        return [m for m in messages(c, leader, follower, begin, c.now) if m.received]

    eventually(c, lambda: any(m.received[0] - m.sent >= 200 * MS for m in arrived()))
    large = next(m for m in arrived() if m.received[0] - m.sent >= 200 * MS)
    eventually(c, lambda: arrived()[-1].sent > large.sent)
    assert all(m.received[0] >= large.received[0] for m in arrived() if m.sent > large.sent)


@pytest.mark.slow
def test_duplicate(pair: tuple[q.Cluster, int, int]) -> None:
    """Each message arrives twice."""
    c, leader, follower = pair
    for m in trouble(c, leader, follower, lambda: c.duplicate(1.0, "1ms", (leader, follower)), 2):
        assert len(m.received) == 2


@pytest.mark.slow
def test_corrupt(pair: tuple[q.Cluster, int, int]) -> None:
    """A frame with a wrong bit arrives, and is rejected before the protocol reads it."""
    c, leader, follower = pair
    found = trouble(c, leader, follower, lambda: c.corrupt(1.0, (leader, follower)))
    assert not any(m.received for m in found)
    eventually(c, lambda: c.status().nodes[follower - 1].rejected >= len(found))


@pytest.mark.slow
def test_reorder(pair: tuple[q.Cluster, int, int]) -> None:
    """Some messages are overtaken by later ones."""
    c, leader, follower = pair
    begin = c.now
    trouble(c, leader, follower, lambda: c.reorder(0.5, "100ms", (leader, follower)), 1)

    def overtaken() -> bool:
        arrivals = [m.received[0] for m in messages(c, leader, follower, begin, c.now) if m.received]
        return arrivals != sorted(arrivals)

    eventually(c, overtaken)


@pytest.mark.slow
def test_a_partition_drops_at_both_ends(pair: tuple[q.Cluster, int, int]) -> None:
    """A message in flight when a partition begins does not arrive. A message sent during it does not leave,
    even if it would arrive after its end. A one-way partition cuts one direction.
    """
    c, leader, follower = pair
    others = [n for n in c.nodes if n != leader]
    c.delay("1s", (leader, follower))
    begin = c.now
    c.run(0.3)
    eventually(c, lambda: messages(c, leader, follower, c.now - 0.3, c.now))
    c.partition([[leader], others], one_way=True)
    cut = c.now  # what was sent in the second before would arrive after it
    eventually(c, lambda: all(m.received or m.dropped for m in messages(c, leader, follower, begin, cut)))
    healed = c.now
    heal(c)
    assert_none_came(messages(c, leader, follower, max(begin, cut - 0.9), cut))
    assert all(not m.dropped for m in messages(c, follower, leader, begin, healed))
    c.delay("200ms", (leader, follower))
    c.partition([[leader], others], one_way=True)
    begin = c.now
    eventually(c, lambda: messages(c, leader, follower, begin, c.now))
    end = c.now
    heal(c)
    assert_none_came(messages(c, leader, follower, begin, end))


class Clock(q.Node):
    """Has a timer that rings every 0.1 s by its clock, and tells its clocks."""

    def on_start(self):
        self.set_timer("tick", 0.1)

    def on_timer(self, name):
        self.set_timer("tick", 0.1)

    def on_propose(self, value, ticket):
        self.reply(ticket, f"{self.now} {self.wall}")


class Reading(NamedTuple):
    """The clocks of node 1, read at some true time between `earliest` and `latest`."""

    mono: float  # which never jumps
    wall: float
    earliest: float
    latest: float


def clocks(c: q.Cluster) -> Reading:
    earliest = c.now
    mono, wall = c.propose("?", node=1).answer.decode().split()
    return Reading(float(mono), float(wall), earliest, c.now)


def assert_ran(first: Reading, then: Reading, rate: float, jump: float) -> None:
    """Both clocks ran at that rate, and the wall clock jumped by that much."""
    least, most = rate * (then.earliest - first.latest) - 0.001, rate * (then.latest - first.earliest) + 0.001
    assert least <= then.mono - first.mono <= most
    assert least <= then.wall - first.wall - jump <= most


def least_time_between_rings(c: q.Cluster, begin: float) -> float:
    """The least time between two timers of node 1 from then on, in true seconds."""
    trace = c.trace
    rings = next(number for number, name in trace.kinds.items() if name == "timer")
    of_node = (trace["kind"] == rings) & (trace["node"] == 1) & (trace["time"] >= begin * 1e9)
    times = trace["time"][of_node].tolist()
    return min((b - a for a, b in pairwise(times)), default=math.inf) / 1e9


@pytest.mark.slow
def test_skew() -> None:
    """The wall clock jumps, and the monotonic clock never does. Drift makes both run faster, so timers fire
    early.
    """
    try:
        c = PatientCluster(Clock, nodes=2, runtime="live", transport="tcp")
    except q.UnsupportedError as error:
        pytest.skip(str(error))
    with c:
        first = clocks(c)
        c.run(0.5)
        eventually(c, lambda: least_time_between_rings(c, 0) < math.inf)
        assert least_time_between_rings(c, 0) >= 0.1
        c.skew(1, offset="-100s")
        assert_ran(first, clocks(c), 1, -100)
        c.skew(1, drift=500_000)
        first = clocks(c)
        c.run(0.5)
        assert_ran(first, clocks(c), 1.5, 0)
        eventually(c, lambda: least_time_between_rings(c, first.latest) < 0.09)


@pytest.mark.slow(but=["inproc"])
def test_a_cancelled_plan(pair: tuple[q.Cluster, int, int]) -> None:
    """Active faults end, and no new fault begins."""
    c, leader, other = pair
    c.apply(q.Plan().every("20ms", "loss", link=(leader, other), probability=1, for_="10ms"))
    eventually(c, lambda: c.status().counts["faults"] > 1)
    c.cancel()
    cancelled = c.now
    c.run(0.2)
    trace = c.trace
    fault = next(number for number, name in trace.kinds.items() if name == "fault")
    times = trace["time"][trace["kind"] == fault].tolist()
    assert len(times) > 1 and sum(time > cancelled * 1e9 for time in times) <= 1
