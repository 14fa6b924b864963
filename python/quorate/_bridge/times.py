"""Converts times to whole nanoseconds: numbers in a unit, and the datetimes of Python, NumPy and pandas.

A datetime counts from 1970. One without a time zone is read as UTC, as in NumPy and pandas.
"""

from __future__ import annotations

import datetime
import re
from collections.abc import Sequence
from typing import Any

from quorate._bridge.arrays import InputArray, OutputArray
from quorate._bridge.ffi import brief, c_text, check, ffi, lib, to_ns
from quorate.errors import ArgumentError, WrongTypeError

Time = Any  # a number, or a datetime or duration of Python, NumPy or pandas

_MISSING = -(2**63)  # NumPy's and pandas' NaT
_EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)


def time_ns(time: Time, unit: str = "s") -> int:
    """Converts one time."""
    if unit == "s" and (type(time) is float or isinstance(time, int | float)) and 0.0 <= time < 9e9:
        if (ns := time * 1e9) < 2.0**53:  # it rounds as time_in of the core does
            return int(ns + 0.5)
        return int(time) * 10**9 + int(time % 1 * 1e9 + 0.5)
    if isinstance(time, str) and time[-1:].isalpha():  # it has a unit of its own
        return to_ns(time)
    if not isinstance(time, int | float):
        moment = _datetime_ns(time)
        if moment is not None:
            return moment
    elif unit == "ns" and isinstance(time, int) and abs(time) < 2**63:
        return int(time)  # a double would lose digits
    place, given = ffi.new("int64_t *"), ffi.new("double *", float(time))
    if unit == "s":
        check(lib.qrt_seconds_to_ns(given, 1, place))
    else:
        check(lib.qrt_times_to_ns(given, 1, c_text(unit), place))
    return int(place[0])


def times_ns(times: Any, unit: str = "s") -> InputArray:
    """Converts many times to an array for C."""
    if isinstance(times, InputArray):  # already converted
        return times
    if hasattr(times, "__array__"):
        import numpy as np

        kind = getattr(getattr(times, "dtype", None), "kind", "")
        times = np.asarray(times, dtype="datetime64[ns]") if kind == "M" else np.asarray(times)
        if times.dtype.kind in "mM":
            if np.isnat(times).any():
                raise ArgumentError(f"time {int(np.isnat(times).argmax())} is missing (NaT)")
            return InputArray(times.astype(f"{times.dtype.kind}8[ns]").view("int64"), "q")
        if times.dtype.kind in "OSU":
            times = times.ravel().tolist()
        elif times.dtype.kind in "iu" and unit == "ns":
            return InputArray(times, "q")
    if isinstance(times, Sequence) and len(times) and not isinstance(times[0], float | list | tuple):
        if isinstance(times[0], str):
            raise WrongTypeError(_text_column_error(times))
        return InputArray([time_ns(time, unit) for time in times], "q")
    given = InputArray(times, "d")
    made = OutputArray("q", given.count)
    check(lib.qrt_times_to_ns(given.pointer, given.count, c_text(unit), made.pointer))
    return InputArray(made.result(), "q")


def _has_zone(times: Any) -> set[bool]:
    """For one datetime or many: True in the set if some have a time zone, False if some do not. NumPy's
    datetimes cannot have a zone, so they add nothing.
    """
    if isinstance(times, datetime.datetime):
        return {times.tzinfo is not None}
    if isinstance(times, list | tuple):
        return {time.tzinfo is not None for time in times if isinstance(time, datetime.datetime)}
    dtype = getattr(times, "dtype", None)
    dates = getattr(dtype, "kind", "") == "M" and (hasattr(times, "dt") or hasattr(times, "tz"))
    return {getattr(dtype, "tz", None) is not None} if dates else set()


def same_zones(*times: Any) -> None:
    """Raises ArgumentError if only some of the times have a time zone: the others could be hours off."""
    if len(set().union(*map(_has_zone, times))) > 1:
        raise ArgumentError("some of the times have a time zone, and others do not: give one to all of them")


def _is_number(text: str) -> bool:
    try:
        float(text)
    except ValueError:
        return False
    return True


def _text_column_error(times: Sequence[Any]) -> str:
    """The error message for a column that was read from a file as text. Often one bad cell is the cause."""
    odd = (place for place, time in enumerate(times) if isinstance(time, str) and not _is_number(time))
    place = next(odd, None)
    if place is None:
        return (
            f"a time is a number or a datetime, not text such as {times[0]!r:.60}; pandas.to_numeric reads it"
        )
    if re.fullmatch(r"\s*-?[\d.]+,\d+\s*", times[place]):
        advice = 'is text with a comma; pandas.read_csv takes decimal="," or thousands=","'
    elif place:
        advice = "is text and no number; leave such rows out"
    else:
        advice = "is text; pandas.to_datetime reads dates, and a unit belongs into unit="
    return f"a time is a number or a datetime, and time {place}, {times[place]!r:.60}, {advice}"


def _datetime_ns(time: Any) -> int | None:
    """Converts a datetime or a duration. Returns None for a number."""
    if hasattr(time, "asm8"):  # pandas' Timestamp and Timedelta
        time = time.asm8
    kind = getattr(getattr(time, "dtype", None), "kind", "")
    if kind in ("m", "M"):
        moment = int(time.astype(f"{kind}8[ns]").astype("int64"))
        if moment == _MISSING:
            raise ArgumentError("a time is missing (NaT)")
        return moment
    if isinstance(time, datetime.datetime):
        time = (time if time.tzinfo else time.replace(tzinfo=datetime.UTC)) - _EPOCH
    if isinstance(time, datetime.timedelta):
        return ((time.days * 86400 + time.seconds) * 10**6 + time.microseconds) * 1000
    if isinstance(time, str | bytes) or not hasattr(time, "__float__"):
        message = f"a time is a number or a datetime, not {brief(time):.60}; pandas.to_datetime reads texts"
        raise WrongTypeError(message)
    return None
