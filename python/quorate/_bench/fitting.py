"""Takes the costs of a simulated cluster from a live one on this machine."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass
from math import inf
from typing import TYPE_CHECKING, Any

from quorate._bridge.ffi import Seconds, to_ns
from quorate._cluster.cluster import Cluster
from quorate._results.catalogue import options as options_of
from quorate._results.display import Result
from quorate.errors import ArgumentError, FailedError, NoLeaderError, RangeError, UnsupportedError

if TYPE_CHECKING:
    from quorate.types import ProtocolName

_QUIET = {"disk": "memory", "record": "none", "check": False}
_NO_RETRIES = {"timeout": "20s", "retry": False}  # a resent request would count as work
# A busy machine must not look like a failure.
_LONG_TIMEOUTS = {"election_timeout": "2s", "failure_timeout": "2s"}
# Live nodes batch, so they send fewer but costlier messages. A follower's share of the work is the same.
_UNBATCHED = {"max_in_flight": 4096}


@dataclass(frozen=True)
class Work(Result):
    """The cost of one operation at the busiest node of a cluster under load.

    Attributes:
        seconds: The node's CPU time per operation, in seconds.
        messages: The number of messages that the node sends and receives per operation.
        goodput: The number of successful client operations per second.
    """

    seconds: float
    messages: float
    goodput: float

    @property
    def capacity(self) -> float:
        """The operations per second that the busiest node could handle with a dedicated CPU core."""
        return 1 / self.seconds


@dataclass(frozen=True)
class Fit(Result):
    """The result of :func:`~quorate.fit`.

    Attributes:
        protocol: The name of the measured protocol.
        options: The options that make a simulated cluster behave like the live cluster. Use them as in
            ``q.Cluster("raft", **fit.options)``.
        workload: The fields of the workload that was used for the measurement.
        live: The cost of an operation in the live cluster.
        simulated: The cost of an operation in the simulated cluster.
        latency: The latency that a single client saw in the live cluster, in seconds.
    """

    protocol: ProtocolName
    options: dict[str, Any]
    workload: dict[str, Any]
    live: Work
    simulated: Work
    latency: float

    def predict(self, nodes: int) -> Work:
        """Predicts the cost of an operation in a cluster of another size, by simulating the same workload.

        Args:
            nodes: The number of nodes.
        """
        return _simulate(self.protocol, nodes, self.workload, self.options)

    def __str__(self) -> str:
        lines = [", ".join(f"{name}={value!r}" for name, value in self.options.items())]
        for name, w in (("live", self.live), ("simulated", self.simulated)):
            lines.append(
                f"{name}: an operation costs the busiest node {w.seconds * 1e6:.3g} us and {w.messages:.3g} "
                f"messages; capacity {w.capacity:.0f} operations a second, goodput {w.goodput:.0f}"
            )
        return "\n".join(lines)


def fit(
    protocol: ProtocolName = "raft",
    *,
    nodes: int = 3,
    workload: Mapping[str, Any] | None = None,
    seconds: Seconds = 3,
    transport: str = "tcp",
) -> Fit:
    """Calibrates the simulator against a live cluster of processes on this host.

    The call measures a live cluster whose disks are in memory, and computes options for a simulated cluster.
    The option `message_time` is the busiest node's CPU time per operation, divided by that node's messages
    per operation in the simulator. The option `delay`, the network delay, is derived from the latency that a
    single live client sees.

    Args:
        protocol: The name of a built-in protocol.
        nodes: The number of nodes.
        workload: A dict with arguments of :class:`~quorate.Workload`. None means 64 clients that only write.
        seconds: The duration of the live load, in seconds. The maximum is one hour.
        transport: The transport between the processes, "tcp" or "ipc".

    Raises:
        ArgumentError: The transport is neither "tcp" nor "ipc".
        UnsupportedError: The protocol has no leader.
        FailedError: No operation succeeded.
    """
    if transport not in ("tcp", "ipc"):
        raise ArgumentError(f"fit measures processes: transport is 'tcp' or 'ipc', not {transport!r}")
    if not 0 < to_ns(seconds) <= 3600 * 10**9:
        raise RangeError(f"fit measures for more than 0 seconds and at most an hour, not {seconds}")
    load = {"clients": 64, "mix": {"put": 1}, **_NO_RETRIES, **(workload or {})}
    known = {option["name"] for option in options_of(protocol)}
    slow = {name: value for name, value in _LONG_TIMEOUTS.items() if name in known}
    try:  # a simulated run finds wrong arguments before any process starts
        _simulated_latency(protocol, nodes, load, {})
    except NoLeaderError:
        raise UnsupportedError(f"fit needs a protocol with a leader, and {protocol} has no leader") from None
    given: dict[str, Any] = {"runtime": "live", "transport": transport, **_QUIET, **slow}
    with Cluster(protocol, nodes=nodes, **given) as c:
        latency = _latency(c, load)
        live = _work(c, load, to_ns(seconds) / 1e9)

    found: dict[str, Any] = {
        "message_time": "20us",
        "delay": "1us",
        "delay_kind": "constant",
        "disk": "memory",
    }
    found |= {name: value for name, value in _UNBATCHED.items() if name in known}
    messages = _simulate(protocol, nodes, load, found).messages
    found["message_time"] = f"{live.seconds / messages * 1e6:.3g}us"
    found["delay"] = _delay(protocol, nodes, load, found, latency)
    return Fit(protocol, found, load, live, _simulate(protocol, nodes, load, found), latency)


def _latency(c: Cluster, load: Mapping[str, Any]) -> float:
    """The median latency of a single client."""
    c.wait_leader(20)
    alone: dict[str, Any] = {**load, "clients": 1, "operations": 100, "rate": None}
    report = c.load(**alone)
    if not report.ok:
        raise FailedError(f"fit has nothing to measure, as no operation succeeded: {report}")
    return float(report.latency["p50"] or 0)


def _delay(
    protocol: ProtocolName, nodes: int, load: Mapping[str, Any], found: Mapping[str, Any], latency: float
) -> str:
    """Finds the link delay that gives this latency. Latency is linear in the delay, so two simulated runs
    suffice.
    """
    near, far = (
        _simulated_latency(protocol, nodes, load, {**found, "delay": delay}) for delay in ("1us", "1000us")
    )
    return f"{max(1, round(1 + 999 * (latency - near) / (far - near)))}us"


def _simulated_latency(
    protocol: ProtocolName, nodes: int, load: Mapping[str, Any], found: Mapping[str, Any]
) -> float:
    with Cluster(protocol, nodes=nodes, **{**found, **_QUIET}) as c:
        return _latency(c, load)


def _simulate(protocol: ProtocolName, nodes: int, load: Mapping[str, Any], found: Mapping[str, Any]) -> Work:
    """Measures the work in the simulator. Answers come in waves, so it runs until each client has about
    fifty.
    """
    each = to_ns(found["message_time"]) / 1e9
    wave = max(4 * to_ns(found["delay"]) / 1e9, 2 * nodes * each * load["clients"])
    seconds = 50 * max(wave, 1 / (load.get("rate") or inf), 0.002)
    with Cluster(protocol, nodes=nodes, **{**found, **_QUIET}) as c:
        return _work(c, load, seconds, each)


def _work(c: Cluster, load: Mapping[str, Any], seconds: float, message_time: float | None = None) -> Work:
    """Measures the work between two samples of a cluster under load. Give `message_time` for a simulated
    cluster.
    """

    def sample() -> tuple[float, int, list[tuple[float, int]]]:
        nodes = [(n.pid, n.sent + n.received) for n in c.status().nodes]
        used = [
            (count * message_time if message_time else _processor_time(pid), count) for pid, count in nodes
        ]
        return c.now, c.load_report().ok, used

    c.wait_leader(20)
    c.load(**{**load, "operations": 0}, wait=False)
    c.run(seconds / 4)  # sessions open
    begun, before, earlier = sample()
    c.run(seconds)
    ended, after, later = sample()
    if after == before:
        raise FailedError(f"no operation succeeded within {seconds} s: give more seconds, or a higher rate")
    used, messages = max((b[0] - a[0], b[1] - a[1]) for a, b in zip(earlier, later, strict=True))
    return Work(used / (after - before), messages / (after - before), (after - before) / (ended - begun))


def _processor_time(pid: int) -> float:
    """The processor time of all threads of a process, from the clock that clock_getcpuclockid(3) returns on
    Linux.
    """
    return time.clock_gettime(~pid << 3 | 2)
