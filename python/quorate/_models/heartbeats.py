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
    """The loss and the delays of a network, in seconds. `interval` is the time between the measured
    heartbeats.
    """

    loss: float
    delay_variance: float
    delay_mean: float = 0.0
    interval: float = 0.0


@dataclass(frozen=True)
class Heartbeats(Result):
    """The heartbeat settings that :func:`nfd_configure` chose, in seconds.

    If clocks agree, use ``q.NfdSDetector(interval=h.interval, shift=h.shift)``. Otherwise use
    ``q.NfdEDetector(interval=h.interval, shift=h.margin)``. In a cluster, set ``detector="nfd-e"``,
    ``detector_interval=h.interval`` and ``detector_timeout=h.margin``.
    """

    interval: float
    shift: float
    margin: float


def measure_network(times: Any, numbers: Any = None, *, unit: str = "s") -> Network:
    """Measures loss and the variance of delays from the arrivals of heartbeats that were sent at even
    intervals, and from their numbers if they have any. Raises RangeError for fewer than three."""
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
    """Finds the longest heartbeat interval with which NFD meets a quality of service.

    A crash is detected within `detection`. On average, mistakes are at least `recurrence` apart and last at
    most `duration`. This holds for any distribution of delays (Chen, Toueg and Aguilera, 2002, section 5).
    Raises RangeError if no interval can do that.
    """
    place = ffi.new("qrt_heartbeats *")
    given = ffi.new(
        "qrt_network *", (network.interval, network.loss, network.delay_mean, network.delay_variance)
    )
    wanted = (to_seconds(time) for time in (detection, recurrence, duration))
    check(lib.qrt_nfd_configure(given, *wanted, place))
    return Heartbeats(place.interval, place.shift, place.margin)
