"""The quality of service of failure detectors, measured over a trace or computed from theory."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate._bridge.arrays import InputArray
from quorate._bridge.convert import several
from quorate._bridge.ffi import NEVER, Handle, Seconds, check, ffi, lib, to_seconds, warn
from quorate._bridge.times import Time, same_zones, time_ns, times_ns
from quorate._models.detectors import Detector
from quorate._results.catalogue import Table
from quorate._results.display import Result
from quorate.errors import ArgumentError, WrongTypeError


@dataclass(frozen=True)
class Quality(Result):
    """The quality of service of a detector (Chen, Toueg and Aguilera, 2002). Times are seconds.

    `detection` is the time to detect the crash (T_D), `recurrence` the time between mistakes (T_MR), and
    `duration` the length of a mistake (T_M). `accuracy` is the share of time in which the peer was rightly
    trusted (P_A), and `rate` the number of mistakes a second (lambda_M). A value is NaN if there were too few
    mistakes.
    """

    detection: float
    recurrence: float
    duration: float
    accuracy: float
    rate: float
    mistakes: int
    detected: bool


def _quality(place: Any) -> Quality:
    return Quality(
        place.detection,
        place.recurrence,
        place.duration,
        place.accuracy,
        place.rate,
        place.mistakes,
        place.detected,
    )


def measure(
    detector: Detector,
    times: Any,
    values: Any = None,
    *,
    end: Time,
    begin: Time | None = None,
    crash: Time | None = None,
    unit: str | None = None,
) -> Quality:
    """Feeds arrivals to a detector, and measures its quality of service exactly.

    The measurement lasts from `begin` (default: the first arrival) to `end`. `crash` is when the peer
    crashed, if it did. Numbers are in `unit`, by default the detector's own.
    """
    unit = unit or detector.unit
    same_zones(times, end, begin, crash)
    given = times_ns(times, unit)
    if not given.count:
        raise ArgumentError("there are no arrivals to measure a detector on")
    numbers = None if values is None else InputArray(values, "d")
    if numbers is not None and numbers.count != given.count:
        raise ArgumentError(f"{given.count} times and {numbers.count} values: there must be as many")
    start, stop = given.pointer[0] if begin is None else time_ns(begin, unit), time_ns(end, unit)
    meter = _meter(start, crash, unit)
    chosen = ffi.NULL if numbers is None else numbers.pointer
    with detector._handle.held() as d:
        meter.call(lib.qrt_meter_run, d, given.pointer, chosen, given.count)
        meter.call(lib.qrt_meter_finish, d, stop)
    warn()
    return _read(meter, stop)


def measure_opinions(
    times: Any,
    suspected: Iterable[object],
    *,
    end: Time,
    begin: Time | None = None,
    crash: Time | None = None,
    unit: str = "s",
) -> Quality:
    """Measures the quality of service of a detector of your own.

    At ``times[i]`` the detector starts to suspect the peer if ``suspected[i]`` is true, and to trust it
    otherwise. It trusts the peer at first. The other arguments are those of :func:`measure`.
    """
    same_zones(times, end, begin, crash)
    given = times_ns(times, unit)
    opinions = [bool(opinion) for opinion in suspected]
    if len(opinions) != given.count:
        raise ArgumentError(f"{given.count} times and {len(opinions)} opinions: there must be as many")
    if begin is None and not given.count:
        raise ArgumentError("there are no opinions to measure: pass begin=, the start of the measurement")
    meter = _meter(given.pointer[0] if begin is None else time_ns(begin, unit), crash, unit)
    for i, opinion in enumerate(opinions):
        meter.call(lib.qrt_meter_opinion, given.pointer[i], opinion)
    return _read(meter, time_ns(end, unit))


_COLUMNS = ("name", "mistakes", "rate", "duration", "accuracy", "detection", "slowest")


def compare_detectors(
    arrivals: Any,
    detectors: Iterable[Detector | str] | Mapping[str, Detector | str],
    *,
    crashes: Iterable[Time] = (),
    end: Time | None = None,
    unit: str | None = None,
) -> Table:
    """Compares detectors on the same heartbeats: one row for each. Its mistakes are those on all arrivals, up
    to `end` (the last one): their number, their rate per second, their duration, and the share of time
    without a mistake. `detection` and `slowest` are the median and the longest time until it would have
    detected a crash of the peer at each of `crashes`. In seconds; None: not defined.

    `detectors`: kinds, or detectors, which do not change; or a mapping from your own names to either. `unit`:
    of times that are numbers ("ms"); None: that of each detector, which is seconds for a kind.
    """
    if isinstance(detectors, Mapping):
        named = {name: _as_detector(d, unit) for name, d in detectors.items()}
    else:
        made = [_as_detector(d, unit) for d in several("detectors are a list or a mapping", detectors)]
        named = {d.kind if i == 0 else f"{d.kind} {i + 1}": d for i, d in _numbered(made)}
    rows, moments = [], list(crashes)
    same_zones(arrivals, end, moments)
    for name, detector in named.items():
        of_times = unit or detector.unit
        times = times_ns(arrivals, of_times)
        if not times.count:
            raise ArgumentError("there are no arrivals: detectors need some to be compared")
        stop = times.pointer[times.count - 1] if end is None else time_ns(end, of_times)
        quality = measure(detector.copy(), times, end=stop, unit="ns")
        found = sorted(_detection_times(detector, times, sorted(time_ns(t, of_times) for t in moments)))
        row = {field: getattr(quality, field) for field in _COLUMNS[1:5]}
        row.update(detection=found[len(found) // 2] if found else None, slowest=found[-1] if found else None)
        rows.append({"name": name, **{k: None if v != v else v for k, v in row.items()}})
    return Table(rows, _COLUMNS)


def _as_detector(given: Detector | str, unit: str | None) -> Detector:
    if isinstance(given, Detector):
        return given
    if isinstance(given, str):
        return Detector(given, unit=unit or "s")
    raise WrongTypeError(f"detectors are detectors or names of kinds, not {given!r:.60}")


def _numbered(detectors: list[Detector]) -> Iterator[tuple[int, Detector]]:
    """Yields each detector with the number of earlier detectors of its kind."""
    seen: dict[str, int] = {}
    for d in detectors:
        yield seen.get(d.kind, 0), d
        seen[d.kind] = seen.get(d.kind, 0) + 1


def _detection_times(detector: Detector, times: InputArray, crashes: list[int]) -> Iterator[float]:
    """For each crash, the seconds until it would be detected if no later heartbeat came."""
    twin, fed, place = detector.copy(), 0, ffi.new("int64_t *")
    for crash in crashes:
        while fed < times.count and times.pointer[fed] <= crash:
            twin._handle.call(lib.qrt_detector_observe, times.pointer[fed], math.nan)
            fed += 1
        twin._handle.call(lib.qrt_detector_deadline, place)
        yield math.inf if place[0] == NEVER else max(0, place[0] - crash) / 1e9


def _meter(start: int, crash: Time | None, unit: str) -> Handle:
    fails = NEVER if crash is None else time_ns(crash, unit)
    return Handle.make("meter", lib.qrt_meter_free, lib.qrt_meter_new, start, fails)


def _read(meter: Handle, end: int) -> Quality:
    place = ffi.new("qrt_quality *")
    meter.call(lib.qrt_meter_read, end, place)
    meter.close()
    return _quality(place)


def nfd_quality(interval: Seconds, shift: Seconds, loss: float, delay_mean: Seconds) -> Quality:
    """Computes the quality of service of NFD-S with losses and exponentially distributed delays (Chen, Toueg
    and Aguilera, 2002, theorem 5).
    """
    place = ffi.new("qrt_quality *")
    check(lib.qrt_nfd_quality(to_seconds(interval), to_seconds(shift), loss, to_seconds(delay_mean), place))
    return _quality(place)
