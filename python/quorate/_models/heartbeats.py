"""Chooses the interval and timeout of heartbeats, from a network and a wanted quality of service."""

from __future__ import annotations

from dataclasses import dataclass
from math import inf
from typing import Any

from quorate._bridge.arrays import InputArray
from quorate._bridge.ffi import Seconds, check, ffi, lib, to_seconds
from quorate._bridge.times import times_ns
from quorate._results.display import Result
from quorate.errors import ArgumentError


@dataclass(frozen=True)
class Network(Result):
    """The loss and delay of a network, as :func:`~quorate.measure_network` returns them.

    Attributes:
        loss: The probability that a message is lost, from 0 to 1.
        delay_variance: The variance of the message delay, in seconds squared.
        delay_mean: The mean message delay, in seconds. `measure_network` leaves it at 0, because arrival
            times alone do not show it.
        interval: The time between the measured heartbeats, in seconds.
    """

    loss: float
    delay_variance: float
    delay_mean: float = 0.0
    interval: float = 0.0


@dataclass(frozen=True)
class Heartbeats(Result):
    """The heartbeat settings that :func:`~quorate.nfd_configure` chose.

    With synchronised clocks, use the settings `h` as ``q.NfdSDetector(interval=h.interval, shift=h.shift)``.
    Otherwise use ``q.NfdEDetector(interval=h.interval, shift=h.margin)``. In a cluster, set
    ``detector="nfd-e"``, ``detector_interval=h.interval`` and ``detector_timeout=h.margin``.

    Attributes:
        interval: The time between two heartbeats, in seconds.
        shift: The time that NFD-S waits for a heartbeat after it was sent, in seconds.
        margin: The time that NFD-E waits for a heartbeat after its expected arrival, in seconds.
    """

    interval: float
    shift: float
    margin: float


def measure_network(times: Any, numbers: Any = None, *, unit: str = "s") -> Network:
    """Estimates a network's loss and delay variance from heartbeats that were sent at regular intervals.

    Args:
        times: The times at which the heartbeats arrived.
        numbers: The sequence numbers of the heartbeats, if they have any.
        unit: The unit of times that are plain numbers: "ns", "us", "ms", "s", "min" or "h".

    Raises:
        RangeError: There are fewer than three heartbeats.
    """
    given = times_ns(times, unit)
    counted = None if numbers is None else InputArray(numbers, "d")
    if counted is not None and counted.count != given.count:
        raise ArgumentError(f"{given.count} times and {counted.count} numbers: there must be as many")
    place = ffi.new("qrt_network *")
    chosen = ffi.NULL if counted is None else counted.pointer
    check(lib.qrt_network_measure(given.pointer, chosen, given.count, place))
    return Network(place.loss, place.delay_variance, place.delay_mean, place.interval)


def nfd_configure(
    network: Network, *, detection: Seconds, recurrence: Seconds, duration: Seconds = inf
) -> Heartbeats:
    """Finds the longest heartbeat interval with which the detectors NFD-S and NFD-E meet your requirements.

    The result holds for any distribution of delays (Chen, Toueg and Aguilera, 2002, section 5).

    Args:
        network: The loss and delay of the network.
        detection: The maximum time to detect a crash, in seconds.
        recurrence: The minimum mean time between two false suspicions, in seconds.
        duration: The maximum mean duration of a false suspicion, in seconds.

    Raises:
        RangeError: No interval meets the requirements.
    """
    place = ffi.new("qrt_heartbeats *")
    given = ffi.new(
        "qrt_network *", (network.interval, network.loss, network.delay_mean, network.delay_variance)
    )
    wanted = (to_seconds(time) for time in (detection, recurrence, duration))
    check(lib.qrt_nfd_configure(given, *wanted, place))
    return Heartbeats(place.interval, place.shift, place.margin)
