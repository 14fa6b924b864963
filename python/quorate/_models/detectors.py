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
# A loop calls these for each heartbeat, and they take less time than one more call of Python.
_observe, _evaluate, _NULL = lib.qrt_detector_observe, lib.qrt_detector_evaluate, ffi.NULL


@dataclass(frozen=True)
class Opinions(Result):
    """A failure detector's output at many times, as read-only arrays with one entry for each time.

    Attributes:
        suspicion: The levels of suspicion, as float64.
        suspected: Whether the detector suspects the peer at each time.
    """

    suspicion: Any
    suspected: Any


class Detector:
    """A failure detector that monitors one peer (docs/guides/detectors.md).

    As the `detector` of a cluster, it gives its settings to the detectors of all nodes, and does not change.

    A method raises ArgumentError if the times that you pass run backwards.

    Args:
        kind: The algorithm: "timeout", "polling", "phi", "phi-exponential", "nfd-s", "nfd-e", "bertier" or
            "threshold".
        unit: The unit of the times that the methods take and return, from "ns" to "y", such as "ms".
        **options: The options of the algorithm, which :func:`~quorate.detector_options` lists. `unit` does
            not apply to options, whose times are seconds or strings such as "150ms".

    Raises:
        OptionError: An option is unknown. The message suggests the most similar name.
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

    def __repr__(self) -> str:
        return f"<{type(self).__name__}{', closed' if self._handle.closed else ''}>"

    def _settings(self) -> str:
        """The value of a cluster's option `detector`."""
        return self._handle.text(lib.qrt_detector_text)

    def close(self) -> None:
        """Frees the detector. A second call does nothing."""
        self._handle.close()

    def observe(self, time: Time, value: float = math.nan) -> None:
        """Reports that a heartbeat or a sample has arrived.

        Args:
            time: The time of arrival, in the detector's unit.
            value: The heartbeat's sequence number, or the sample for a threshold detector. If the value is
                NaN, a detector that needs a sequence number infers it: it takes the number of the heartbeat
                that was due closest to `time`.
        """
        pointer = self._handle.pointer
        if (status := _observe(pointer, time_ns(time, self.unit), float(value))) < 0:
            raise error_of(status, pointer)
        warn()

    def observe_many(self, times: Any, values: Any = None) -> Opinions:
        """Reports many arrivals at once.

        Args:
            times: The times of arrival, in the detector's unit.
            values: One sequence number or sample for each arrival, as for :meth:`observe`.

        Returns:
            The suspicion just before each arrival. A threshold detector returns the suspicion that each
            sample causes.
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
        """Returns the suspicion at many times, assuming that no more heartbeats arrive.

        Args:
            times: The times to evaluate, in the detector's unit.
        """
        given = times_ns(times, self.unit)
        suspicion, suspected = OutputArray("d", given.count), OutputArray("B", given.count)
        self._handle.call(
            lib.qrt_detector_evaluate_many, given.pointer, given.count, suspicion.pointer, suspected.pointer
        )
        return Opinions(suspicion.result(), suspected.result("bool"))

    def suspicion(self, now: Time) -> float:
        """Returns the level of suspicion.

        Depending on the kind of detector, the level is phi, the elapsed time divided by the allowed time, a
        sample divided by its limit, or a probability.

        Args:
            now: The current time, in the detector's unit.
        """
        pointer, place = self._handle.pointer, ffi.new("double *")
        if (status := _evaluate(pointer, time_ns(now, self.unit), place, _NULL)) < 0:
            raise error_of(status, pointer)
        level: float = place[0]
        return level

    def suspected(self, now: Time) -> bool:
        """Returns whether the detector suspects the peer.

        Args:
            now: The current time, in the detector's unit.
        """
        pointer, place = self._handle.pointer, ffi.new("bool *")
        if (status := _evaluate(pointer, time_ns(now, self.unit), _NULL, place)) < 0:
            raise error_of(status, pointer)
        return bool(place[0])

    def poll(self, now: Time) -> bool:
        """Returns whether the detector suspects the peer, like :meth:`suspected`.

        A phi-exponential detector also measures the time between two calls of `poll`. A long gap tells it
        that its own process was paused, so that the silence may not be the peer's fault.

        Args:
            now: The current time, in the detector's unit.
        """
        place = ffi.new("bool *")
        self._handle.call(lib.qrt_detector_poll, time_ns(now, self.unit), place)
        return bool(place[0])

    @property
    def deadline(self) -> float | None:
        """The time at which the peer will be suspected if nothing more arrives, or None for never.

        The time is in the detector's unit.
        """
        place = ffi.new("int64_t *")
        self._handle.call(lib.qrt_detector_deadline, place)
        return None if place[0] == NEVER else place[0] / time_ns(1, self.unit)

    def copy(self) -> Detector:
        """Returns an independent copy of the detector, in the same state."""
        twin = object.__new__(type(self))
        twin._handle = Handle("detector", lib.qrt_detector_free)
        twin._handle.fill(self._handle.call, lib.qrt_detector_clone)
        twin.kind, twin.unit = self.kind, self.unit
        return twin

    def fingerprint(self, now: Time) -> int:
        """Returns a 64-bit hash of the detector's state.

        The hash is equal for two detectors that will make the same decisions at the same times after `now`.

        Args:
            now: The current time, in the detector's unit.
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
        """Restores a saved detector.

        Args:
            saved: The bytes that :meth:`save` returned.
            unit: The unit of times that are plain numbers, from "ns" to "y", such as "ms".

        Raises:
            CorruptError: The bytes are damaged or incomplete.
        """
        time_ns(0, unit)
        detector = object.__new__(Detector)
        detector._handle = Handle.make(
            "detector", lib.qrt_detector_free, lib.qrt_detector_load, saved, len(saved)
        )
        detector.kind, detector.unit = "loaded", unit
        return detector


class TimeoutDetector(Detector):
    """A :class:`~quorate.Detector` that suspects a peer after a fixed time of silence.

    Args:
        **options: Give the `timeout` directly, or give the heartbeat `interval` and the number of `nodes` to
            get a timeout of ``interval * nodes`` (docs/reference/options.md).
    """

    kind = "timeout"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)


class PollingDetector(Detector):
    """A :class:`~quorate.Detector` that suspects a peer that does not answer a ping in time.

    Call :meth:`ping` when you send a ping, and `observe` when an answer arrives.

    Args:
        **options: The same options as for :class:`~quorate.TimeoutDetector`.
    """

    kind = "polling"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)

    def ping(self, time: Time) -> None:
        """Reports that a ping was sent. The timeout counts from the oldest unanswered ping.

        Args:
            time: The time of sending, in the detector's unit.
        """
        self._handle.call(lib.qrt_detector_ping, time_ns(time, self.unit))


@dataclass(frozen=True)
class Window:
    """The intervals that a phi detector remembers: their count, their mean in seconds, and their variance."""

    count: int
    mean: float
    variance: float


class PhiDetector(Detector):
    """The phi accrual :class:`~quorate.Detector` for normally distributed heartbeat intervals.

    It approximates the normal distribution by a logistic function, as Akka does.

    Args:
        **options: The options `threshold`, `window`, `min_deviation`, `pause`, `first_interval` and
            `learn_late` (docs/reference/options.md).
    """

    kind = "phi"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)

    @property
    def window(self) -> Window:
        """The count, mean and variance of recent intervals. Raises ArgumentError if there is no interval."""
        count, mean, variance = ffi.new("size_t *"), ffi.new("double *"), ffi.new("double *")
        self._handle.call(lib.qrt_detector_window, count, mean, variance)
        return Window(count[0], mean[0] / 1e9, variance[0] / 1e18)


class PhiExponentialDetector(PhiDetector):
    """A :class:`~quorate.PhiDetector` for exponentially distributed heartbeat intervals, as in Cassandra.

    Args:
        **options: The options `threshold`, `window`, `interval`, `max_interval` and `local_pause`
            (docs/reference/options.md).
    """

    kind = "phi-exponential"


class NfdSDetector(Detector):
    """Chen's :class:`~quorate.Detector` NFD-S, which needs synchronised clocks.

    Args:
        **options: The options `interval`, `shift` and `origin` (docs/reference/options.md).
    """

    kind = "nfd-s"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)


class NfdEDetector(Detector):
    """Chen's :class:`~quorate.Detector` NFD-E, which estimates when the next heartbeat will arrive.

    Args:
        **options: The options `interval`, `shift` and `window` (docs/reference/options.md).
    """

    kind = "nfd-e"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)


class BertierDetector(Detector):
    """Bertier's :class:`~quorate.Detector`, which adapts its safety margin to the network.

    It estimates the next arrival as NFD-E does, and computes the margin by Jacobson's algorithm.

    Args:
        **options: The options `interval`, `window`, `gamma`, `beta` and `phi` (docs/reference/options.md).
    """

    kind = "bertier"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)


class ThresholdDetector(Detector):
    """A :class:`~quorate.Detector` that compares samples of any metric with a limit.

    The limit is ``alpha * parameter + beta``.

    Args:
        **options: The options `alpha`, `parameter`, `beta`, `hysteresis` and `below`
            (docs/reference/options.md).
    """

    kind = "threshold"

    def __init__(self, **options: Any) -> None:
        super().__init__(self.kind, **options)

    def set_parameter(self, parameter: float) -> None:
        """Changes `parameter` in the limit ``alpha * parameter + beta``.

        Args:
            parameter: The new value, such as the current number of nodes or the current load.
        """
        self._handle.call(lib.qrt_detector_set_parameter, float(parameter))


class MixtureDetector(Detector):
    """A :class:`~quorate.Detector` that classifies a peer's metrics with a Gaussian mixture model.

    Args:
        mixture: A fitted model. Unless you give `healthy`, its components are labelled as failed or healthy.
        threshold: The failure probability at which the peer is suspected, from 0 to 1. None means 0.5.
        healthy: Samples of healthy peers. The detector then needs no failed component: it suspects a sample
            that the mixture finds less likely than nearly all of these.
        false_alarms: With `healthy`, the share of healthy samples that may be suspected. None means 0.01.
        unit: The unit of times that are plain numbers, from "ns" to "y", such as "ms".

    Raises:
        RangeError: There are fewer than ``1 / false_alarms`` healthy samples.
    """

    def __init__(
        self,
        mixture: GaussianMixture,
        threshold: float | None = None,
        *,
        healthy: Any = None,
        false_alarms: float | None = None,
        unit: str = "s",
    ) -> None:
        time_ns(0, unit)
        if (false_alarms if healthy is None else threshold) is not None:
            raise ArgumentError("a mixture detector takes a threshold, or else healthy= with false_alarms=")
        if healthy is None:
            new, arguments = lib.qrt_detector_of_mixture, [0.5 if threshold is None else float(threshold)]
        else:
            samples, count = mixture._rows(healthy)
            rate = 0.01 if false_alarms is None else float(false_alarms)
            new, arguments = lib.qrt_detector_of_healthy, [samples.pointer, count, rate]

        def make(place: Any) -> None:
            with mixture._handle.held() as pointer:
                status = new(place, pointer, *arguments)
                if status < 0:  # the error is on the mixture; for a bad threshold, on the thread
                    raise error_of(status, pointer if lib.qrt_last_status(pointer) < 0 else ffi.NULL)

        self._handle = Handle("detector", lib.qrt_detector_free).fill(make)
        self.kind, self.unit = "mixture", unit
        warn()

    def observe_sample(self, time: Time, sample: Sequence[float]) -> None:
        """Reports a sample of the peer's metrics.

        Args:
            time: The time of the sample, in the detector's unit.
            sample: One number for each dimension of the mixture.
        """
        given = InputArray(sample, "d")
        self._handle.call(
            lib.qrt_detector_observe_vector, time_ns(time, self.unit), given.pointer, given.count
        )


def phi(elapsed: Seconds, mean: Seconds, deviation: Seconds | None = None) -> float:
    """Computes the suspicion level phi of an accrual failure detector.

    It approximates the normal distribution by a logistic function, as Akka does. In the tail, that gives a
    higher phi: 7.30 instead of 6.54 at five standard deviations.

    Args:
        elapsed: The time since the last heartbeat, in seconds.
        mean: The mean interval between heartbeats, in seconds.
        deviation: The standard deviation of normally distributed intervals, in seconds. None assumes
            exponentially distributed intervals.
    """
    if deviation is None:
        return float(lib.qrt_phi_exponential(to_seconds(elapsed), to_seconds(mean)))
    return float(lib.qrt_phi_normal(*map(to_seconds, (elapsed, mean, deviation))))
