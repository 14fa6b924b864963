"""Chooses the interval and timeout of heartbeats, from a network and a wanted quality of service."""

from __future__ import annotations

from dataclasses import dataclass
from math import inf, nan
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
        delay_mean: The mean message delay, in seconds. None means that it is unknown, as after
            `measure_network`: arrival times alone do not show it.
        interval: The time between the measured heartbeats, in seconds.
    """

    loss: float
    delay_variance: float
    delay_mean: float | None = None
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
        times: The heartbeats' arrival times.
        numbers: The sequence numbers of the heartbeats. Without them, the delays must vary by much less than
            the interval, and most heartbeats must arrive.
        unit: The unit of times that are plain numbers, from "ns" to "y", such as "ms".

    Raises:
        RangeError: There are fewer than three heartbeats, their times do not show their numbers, or they
            drift from a regular schedule.
    """
    given = times_ns(times, unit)
    counted = None if numbers is None else InputArray(numbers, "d")
    if counted is not None and counted.count != given.count:
        raise ArgumentError(f"{given.count} times and {counted.count} numbers: there must be as many")
    place = ffi.new("qrt_network *")
    chosen = ffi.NULL if counted is None else counted.pointer
    check(lib.qrt_network_measure(given.pointer, chosen, given.count, place))
    return Network(place.loss, place.delay_variance, None, place.interval)


def nfd_configure(
    network: Network,
    *,
    detection: Seconds,
    recurrence: Seconds,
    duration: Seconds = inf,
    delay_mean: Seconds | None = None,
) -> Heartbeats:
    """Finds the longest heartbeat interval with which the detectors NFD-S and NFD-E meet your requirements.

    The result holds for any distribution of delays (Chen, Toueg and Aguilera, 2002, section 5).

    Args:
        network: The loss and delay of the network.
        detection: The maximum time to detect a crash, in seconds.
        recurrence: The minimum mean time between two false suspicions, in seconds.
        duration: The maximum mean duration of a false suspicion, in seconds.
        delay_mean: The mean message delay, in seconds, which adds to the detection time. Half of a ping's
            round trip estimates it, and the whole round trip is safe. None uses that of `network`.

    Raises:
        UsageError: The mean delay is unknown.
        RangeError: No interval meets the requirements.
    """
    place = ffi.new("qrt_heartbeats *")
    mean = network.delay_mean if delay_mean is None else to_seconds(delay_mean)
    fields = (network.interval, network.loss, nan if mean is None else mean, network.delay_variance)
    given = ffi.new("qrt_network *", fields)
    wanted = (to_seconds(time) for time in (detection, recurrence, duration))
    check(lib.qrt_nfd_configure(given, *wanted, place))
    return Heartbeats(place.interval, place.shift, place.margin)
