"""Failure detectors on your own arrival times, without a cluster.

>>> d = q.PhiDetector(threshold=8)
>>> for t in arrivals:
...     d.observe(t)
>>> d.suspicion(now), d.suspected(now)

Times are seconds, numbers in the detector's `unit`, or datetimes of Python, NumPy or pandas.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from quorate._bridge.arrays import InputArray, OutputArray
from quorate._bridge.convert import option_array
from quorate._bridge.ffi import NEVER, Handle, Seconds, bytes_at, c_text, error_of, ffi, lib, to_seconds, warn
from quorate._bridge.times import Time, time_ns, times_ns
from quorate._models.mixture import GaussianMixture
from quorate._results.display import Result
from quorate.errors import ArgumentError

__all__ = [
    "BertierDetector",
    "Detector",
    "MixtureDetector",
    "NfdEDetector",
    "NfdSDetector",
    "Opinions",
    "PhiDetector",
    "PhiExponentialDetector",
    "PollingDetector",
    "ThresholdDetector",
    "TimeoutDetector",
    "phi",
]


@dataclass(frozen=True)
class Opinions(Result):
    """A detector's opinions at many times, as read-only arrays with one entry for each time.

    `suspicion` has type float64. `suspected` says whether the peer is suspected.
    """

    suspicion: Any
    suspected: Any


class Detector:
    """A failure detector of any kind, by name: "timeout", "polling", "phi", "phi-exponential", "nfd-s",
    "nfd-e", "bertier", "threshold"; ``q.detector_options("phi")`` lists the options of one.

    `unit` applies to times that are given and returned as numbers: "ns", "us", "ms", "s", "min" or "h".
    Options stay seconds, or text with a unit of its own ("150ms").

    An unknown option raises OptionError and names the nearest; a time that runs backwards raises
    ArgumentError.
    """

    _handle: Handle
    unit = "s"

    def __init__(self, kind: str, *, unit: str = "s", **options: Any) -> None:
        time_ns(0, unit)  # checks the unit
        given = option_array({name: value for name, value in options.items() if value is not None})
        make, free = lib.qrt_detector_new, lib.qrt_detector_free
        self._handle = Handle.make("detector", free, make, c_text(kind), given, len(given))
        self.kind, self.unit = kind, unit

    def __enter__(self) -> Detector:
        return self

    def __exit__(self, *exc: object) -> None:
        self.close()

    def close(self) -> None:
        """Frees the detector. You can call it again."""
        self._handle.close()

    def observe(self, time: Time, value: float = math.nan) -> None:
        """Reports an arrival. `value` is the heartbeat's number, for kinds that count them (default: that of
        the heartbeat due nearest to this time)."""
        self._handle.call(lib.qrt_detector_observe, time_ns(time, self.unit), float(value))

    def observe_many(self, times: Any, values: Any = None) -> Opinions:
        """Reports many arrivals. Returns the opinion just before each arrival; a threshold detector returns
        its opinion of the sample itself.
        """
        given = times_ns(times, self.unit)
        numbers = None if values is None else InputArray(values, "d")
        if numbers is not None and numbers.count != given.count:
            raise ArgumentError(f"{given.count} times and {numbers.count} values: there must be as many")
        suspicion, suspected = OutputArray("d", given.count), OutputArray("B", given.count)
        self._handle.call(
            lib.qrt_detector_observe_many,
            given.pointer,
            ffi.NULL if numbers is None else numbers.pointer,
            given.count,
            suspicion.pointer,
            suspected.pointer,
            ffi.NULL,
        )
        warn()
        return Opinions(suspicion.result(), suspected.result("bool"))

    def evaluate_many(self, times: Any) -> Opinions:
        """Returns the opinions at many times, assuming that nothing more arrives."""
        given = times_ns(times, self.unit)
        suspicion, suspected = OutputArray("d", given.count), OutputArray("B", given.count)
        self._handle.call(
            lib.qrt_detector_evaluate_many, given.pointer, given.count, suspicion.pointer, suspected.pointer
        )
        return Opinions(suspicion.result(), suspected.result("bool"))

    def suspicion(self, now: Time) -> float:
        """The level of suspicion at `now`. Depending on the kind, it is phi, elapsed time divided by allowed
        time, a sample divided by its limit, or a probability.
        """
        place = ffi.new("double *")
        self._handle.call(lib.qrt_detector_evaluate, time_ns(now, self.unit), place, ffi.NULL)
        return float(place[0])

    def suspected(self, now: Time) -> bool:
        """Whether it suspects the peer at `now`."""
        place = ffi.new("bool *")
        self._handle.call(lib.qrt_detector_evaluate, time_ns(now, self.unit), ffi.NULL, place)
        return bool(place[0])

    def poll(self, now: Time) -> bool:
        """Like `suspected`; a phi-exponential detector also notices a pause of its own process."""
        place = ffi.new("bool *")
        self._handle.call(lib.qrt_detector_poll, time_ns(now, self.unit), place)
        return bool(place[0])

    @property
    def deadline(self) -> float | None:
        """When the detector will suspect the peer if nothing more arrives, in its unit. None: never."""
        place = ffi.new("int64_t *")
        self._handle.call(lib.qrt_detector_deadline, place)
        return None if place[0] == NEVER else place[0] / time_ns(1, self.unit)

    def copy(self) -> Detector:
        """An independent detector in the same state."""
        twin = object.__new__(type(self))
        place = ffi.new("qrt_detector **")
        self._handle.call(lib.qrt_detector_clone, place)
        twin._handle = Handle(place, lib.qrt_detector_free)
        twin.kind, twin.unit = self.kind, self.unit
        return twin

    def fingerprint(self, now: Time) -> int:
        """A 64-bit hash of the state. It is equal for detectors that will decide alike at the same times
        after `now`.
        """
        place = ffi.new("uint64_t *")
        self._handle.call(lib.qrt_detector_fingerprint, time_ns(now, self.unit), place)
        return int(place[0])

    def save(self) -> bytes:
        """Returns the detector's options and state as bytes, for :meth:`load`."""
        data, size = ffi.new("const uint8_t **"), ffi.new("size_t *")
        with self._handle.held():  # the bytes are valid only until the detector's next call
            self._handle.call(lib.qrt_detector_save, data, size)
            return bytes_at(data[0], size[0])

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "_handle": self.save()}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state, _handle=Detector.load(state["_handle"])._handle)

    @staticmethod
    def load(saved: bytes, *, unit: str = "s") -> Detector:
        """A detector from the bytes of :meth:`save`. Raises CorruptError if they are damaged or
        incomplete."""
        time_ns(0, unit)
        detector = object.__new__(Detector)
        detector._handle = Handle.make(
            "detector", lib.qrt_detector_free, lib.qrt_detector_load, saved, len(saved)
        )
        detector.kind, detector.unit = "loaded", unit
        return detector


class TimeoutDetector(Detector):
    """Suspects a peer after a fixed time of silence.

    Options: timeout; or interval and nodes, for the rule timeout = interval x nodes.
    """

    kind = "timeout"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)


class PollingDetector(Detector):
    """Suspects a peer that does not answer a ping in time.

    ``ping(t)`` starts the timer, and ``observe(t)`` reports an answer. The options are those of
    :class:`TimeoutDetector`.
    """

    kind = "polling"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)

    def ping(self, time: Time) -> None:
        """Reports that a ping was sent; the timer runs from the oldest unanswered one."""
        self._handle.call(lib.qrt_detector_ping, time_ns(time, self.unit))


@dataclass(frozen=True)
class Window:
    """The intervals that a phi detector remembers: their count, their mean in seconds, and their variance."""

    count: int
    mean: float
    variance: float


class PhiDetector(Detector):
    """The phi accrual detector for normally distributed intervals, in Akka's logistic form.

    Options: threshold, window, min_deviation, pause, first_interval, learn_late.
    """

    kind = "phi"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)

    @property
    def window(self) -> Window:
        """Count, mean and variance of the remembered intervals. Raises ArgumentError before the first
        interval.
        """
        count, mean, variance = ffi.new("size_t *"), ffi.new("double *"), ffi.new("double *")
        self._handle.call(lib.qrt_detector_window, count, mean, variance)
        return Window(count[0], mean[0] / 1e9, variance[0] / 1e18)


class PhiExponentialDetector(PhiDetector):
    """The phi accrual detector for exponentially distributed intervals, as in Cassandra.

    Options: threshold, window, interval, max_interval, local_pause.
    """

    kind = "phi-exponential"


class NfdSDetector(Detector):
    """Chen's detector NFD-S, for synchronised clocks. Options: interval, shift, origin."""

    kind = "nfd-s"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)


class NfdEDetector(Detector):
    """Chen's detector NFD-E, which estimates the next arrival. Options: interval, shift, window."""

    kind = "nfd-e"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)


class BertierDetector(Detector):
    """Bertier's detector: Chen's estimate of the next arrival, plus Jacobson's margin.

    Options: interval, window, gamma, beta, phi.
    """

    kind = "bertier"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)


class ThresholdDetector(Detector):
    """Compares samples of any metric with the limit alpha x parameter + beta.

    Options: alpha, parameter, beta, hysteresis, below.
    """

    kind = "threshold"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)

    def set_parameter(self, parameter: float) -> None:
        """Sets the parameter that alpha multiplies, such as a number of nodes or a load."""
        self._handle.call(lib.qrt_detector_set_parameter, float(parameter))


class MixtureDetector(Detector):
    """Suspects a peer when a fitted and labelled :class:`GaussianMixture` gives it a failure probability of
    `threshold`.
    """

    def __init__(self, mixture: GaussianMixture, threshold: float = 0.5, *, unit: str = "s") -> None:
        time_ns(0, unit)
        place = ffi.new("qrt_detector **")
        with mixture._handle.held() as pointer:
            status = lib.qrt_detector_of_mixture(place, pointer, float(threshold))
            if status < 0:  # the error is on the mixture; for a bad threshold, on the thread
                raise error_of(status, pointer if lib.qrt_last_status(pointer) < 0 else ffi.NULL)
        self._handle = Handle(place, lib.qrt_detector_free)
        self.kind, self.unit = "mixture", unit
        warn()

    def observe_sample(self, time: Time, sample: Sequence[float]) -> None:
        """Reports a sample: a vector with one number for each dimension of the mixture."""
        given = InputArray(sample, "d")
        self._handle.call(
            lib.qrt_detector_observe_vector, time_ns(time, self.unit), given.pointer, given.count
        )


def phi(elapsed: Seconds, mean: Seconds, deviation: Seconds | None = None) -> float:
    """Computes phi after `elapsed` time of silence. Intervals are normally distributed if you give a
    `deviation`, otherwise exponentially.
    """
    if deviation is None:
        return float(lib.qrt_phi_exponential(to_seconds(elapsed), to_seconds(mean)))
    return float(lib.qrt_phi_normal(*map(to_seconds, (elapsed, mean, deviation))))
