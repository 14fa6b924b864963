"""The quality of service of failure detectors, measured over a trace or computed from theory."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate._bridge.arrays import InputArray
from quorate._bridge.convert import several
from quorate._bridge.ffi import NEVER, Handle, Seconds, brief, check, ffi, lib, text_at, to_seconds, warn
from quorate._bridge.times import Time, same_zones, time_ns, times_ns
from quorate._models.detectors import Detector
from quorate._results.catalogue import Table
from quorate._results.display import Result
from quorate.errors import ArgumentError, WrongTypeError


@dataclass(frozen=True)
class Quality(Result):
    """The quality of service of a failure detector (Chen, Toueg and Aguilera, 2002).

    A value is NaN if there were too few false suspicions to compute it. Each attribute's symbol in that paper
    is given in parentheses.

    Attributes:
        detection: The time to detect the crash, in seconds (T_D).
        recurrence: The mean time between two false suspicions, in seconds (T_MR).
        duration: The mean duration of a false suspicion, in seconds (T_M).
        accuracy: The fraction of time in which the detector correctly trusted the peer (P_A).
        rate: The number of false suspicions per second (lambda_M).
        mistakes: The number of false suspicions.
        detected: Whether the crash was detected.
    """

    detection: float
    recurrence: float
    duration: float
    accuracy: float
    rate: float
    mistakes: int
    detected: bool
    _advice = ""  # on an option of the detector that does not fit the arrivals

    def __str__(self) -> str:
        return f"{self!r}\n{self._advice}".rstrip()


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
    """Feeds heartbeat arrivals to a failure detector, and computes its exact quality of service.

    Args:
        detector: The detector to measure.
        times: The heartbeats' arrival times.
        values: One sequence number or sample for each arrival, as for :meth:`quorate.Detector.observe`.
        end: The end of the measurement.
        begin: The start of the measurement. None means the first of the `times`.
        crash: The time of the peer's crash. None means no crash.
        unit: The unit of times that are plain numbers, such as "ms". None uses the detector's unit.

    Raises:
        UsageError: The detector polls, the crash is far from the last arrival, or the times leave missing
            sequence numbers in doubt.
    """
    same_zones(times, end, begin, crash)
    found, advice = _measure(detector, times, unit, values, values, begin=begin, end=end, crash=crash)
    quality = _quality(found)
    if advice:  # the numbers are correct, so it is only printed
        vars(quality)["_advice"] = advice
    return quality


def _measure(
    detector: Detector,
    times: Any,
    unit: str | None,
    numbers: Any,
    samples: Any = None,
    *,
    begin: Time | None = None,
    end: Time | None = None,
    crash: Time | None = None,
    crashes: Iterable[Time] = (),
) -> tuple[Any, str]:
    """The core's measurement and its advice."""
    of_times = unit or detector.unit
    given = times_ns(times, of_times)
    columns = [None if column is None else InputArray(column, "d") for column in (numbers, samples)]
    for column in columns:
        if column is not None and column.count != given.count:
            noun = "numbers" if samples is None else "values"
            raise ArgumentError(f"{given.count} times and {column.count} {noun}: there must be as many")
    pointers = [ffi.NULL if column is None else column.pointer for column in columns]
    window = [-NEVER - 1 if time is None else time_ns(time, of_times) for time in (begin, end)]
    fails = NEVER if crash is None else time_ns(crash, of_times)
    moments = [time_ns(time, of_times) for time in crashes]
    place = ffi.new("qrt_measurement *")
    with detector._handle.held():
        arguments = (given.pointer, *pointers, given.count, *window, fails, moments, len(moments))
        detector._handle.call(lib.qrt_detector_measure, *arguments, place)
        advice = "" if place.advice == ffi.NULL else text_at(place.advice)
    warn()
    return place, advice


def measure_opinions(
    times: Any,
    suspected: Iterable[object],
    *,
    end: Time,
    begin: Time | None = None,
    crash: Time | None = None,
    unit: str = "s",
) -> Quality:
    """Computes the quality of service of a custom failure detector from its recorded output.

    The detector is assumed to trust the peer at the start.

    Args:
        times: The times at which the detector's output changed.
        suspected: For each time, True if the detector suspects the peer from then on, and False if it trusts
            the peer.
        end: The end of the measurement.
        begin: The start of the measurement. None means the first of the `times`.
        crash: The time of the peer's crash. None means no crash.
        unit: The unit of times that are plain numbers, from "ns" to "y", such as "ms".
    """
    same_zones(times, end, begin, crash)
    given = times_ns(times, unit)
    opinions = [bool(opinion) for opinion in suspected]
    if len(opinions) != given.count:
        raise ArgumentError(f"{given.count} times and {len(opinions)} opinions: there must be as many")
    if begin is None and not given.count:
        raise ArgumentError("there are no opinions to measure: pass begin=, the start of the measurement")
    start = given.pointer[0] if begin is None else time_ns(begin, unit)
    fails = NEVER if crash is None else time_ns(crash, unit)
    meter = Handle.make("meter", lib.qrt_meter_free, lib.qrt_meter_new, start, fails)
    for i, opinion in enumerate(opinions):
        meter.call(lib.qrt_meter_opinion, given.pointer[i], opinion)
    place = ffi.new("qrt_quality *")
    meter.call(lib.qrt_meter_read, time_ns(end, unit), place)
    meter.close()
    return _quality(place)


_COLUMNS = ("name", "mistakes", "rate", "duration", "accuracy", "detection", "slowest")


def compare_detectors(
    arrivals: Any,
    detectors: Iterable[Detector | str] | Mapping[str, Detector | str],
    *,
    crashes: Iterable[Time] = (),
    end: Time | None = None,
    unit: str | None = None,
    numbers: Any = None,
) -> Table:
    """Compares failure detectors on the same heartbeat arrivals.

    Args:
        arrivals: The heartbeats' arrival times.
        detectors: Detectors, or kinds such as "phi". The keys of a dict name the rows. The call does not
            modify the detectors.
        crashes: The times of hypothetical crashes of the peer, between the first and the last arrival.
        end: The end of the measurement. None means the last arrival.
        unit: The unit of times that are plain numbers, such as "ms". None uses each detector's unit, or
            seconds for a detector that is given by its kind.
        numbers: The heartbeats' sequence numbers.

    Returns:
        One row for each detector. A row has the number, rate per second and duration of false suspicions, and
        the fraction of time without a false suspicion. The column `detection` is the median detection time,
        and `slowest` is the longest. Times are in seconds, and an undefined value is None.
    """
    if isinstance(detectors, Mapping):
        named = {name: _as_detector(d, unit) for name, d in detectors.items()}
    else:
        made = [_as_detector(d, unit) for d in several("detectors are a list or a mapping", detectors)]
        named = {d.kind if i == 0 else f"{d.kind} #{i + 1}": d for i, d in _numbered(made)}
    rows, notes, moments = [], [], list(crashes)
    same_zones(arrivals, end, moments)
    for name, detector in named.items():
        found, advice = _measure(detector.copy(), arrivals, unit, numbers, end=end, crashes=moments)
        row = {field: getattr(found, field) for field in _COLUMNS[1:]}
        rows.append({"name": name, **{k: None if v != v else v for k, v in row.items()}})
        notes += [f"{name}: {advice}"] if advice else []
    table = Table(rows, _COLUMNS)
    table._notes = tuple(notes)
    return table


def _as_detector(given: Detector | str, unit: str | None) -> Detector:
    if isinstance(given, Detector):
        return given
    if isinstance(given, str):
        return Detector(given, unit=unit or "s")
    raise WrongTypeError(f"detectors are detectors or names of kinds, not {brief(given):.60}")


def _numbered(detectors: list[Detector]) -> Iterator[tuple[int, Detector]]:
    """Yields each detector with the number of earlier detectors of its kind."""
    seen: dict[str, int] = {}
    for d in detectors:
        yield seen.get(d.kind, 0), d
        seen[d.kind] = seen.get(d.kind, 0) + 1


def nfd_quality(interval: Seconds, shift: Seconds, loss: float, delay_mean: Seconds) -> Quality:
    """Computes the theoretical quality of service of the detector NFD-S.

    The formula assumes exponentially distributed delays (Chen, Toueg and Aguilera, 2002, theorem 5).

    Args:
        interval: The time between two heartbeats, in seconds.
        shift: The time that the detector waits for a heartbeat after it was sent, in seconds.
        loss: The probability that a heartbeat is lost, from 0 to 1.
        delay_mean: The mean message delay, in seconds.
    """
    place = ffi.new("qrt_quality *")
    check(lib.qrt_nfd_quality(to_seconds(interval), to_seconds(shift), loss, to_seconds(delay_mean), place))
    return _quality(place)
