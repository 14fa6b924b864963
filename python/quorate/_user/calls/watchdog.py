"""Ends a handler of a script that never comes back.

A thread looks at the Python frames twice a second, so a step costs nothing to watch. If a handler stays in
the same call for too long, :class:`EndlessLoop` is raised in it, which crashes its node as any exception
does. There are two limits, and the load of the machine counts in neither:

- its class's `time_limit`, in processor time of the handler's thread;
- ten times as much, in time during which it slept or blocked. Between two looks no more than 0.75 s counts:
  while a process is stopped, or its machine sleeps, no handler waits for anything.

No time counts under a debugger.

A loop without end is cut at the same event on every run; a handler that merely takes about as long as the
limit may or may not be. A handler inside a C function is cut when that returns. On the main thread a signal
makes calls such as `time.sleep` and `input` return; on Windows only `time.sleep`.

Only Linux has the times of a thread. Elsewhere the processor time of the whole process counts, and a wait for
a processor counts as sleep. A browser has no threads: there a signal handler looks, and all real time counts
as work.
"""

from __future__ import annotations

import ctypes
import itertools
import signal
import sys
import threading
import time
import weakref
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import CodeType, FrameType
from typing import Any, NamedTuple

from quorate._system import BROWSER, THREAD_CLOCKS, system
from quorate._user.calls.debuggers import is_debugged

_PERIOD = 0.5  # seconds between two looks
_COUNTED = 0.75  # of what has passed between two, at most
_WAIT_FACTOR = 10  # a handler may sleep or block so many times as long as it may work
_WAKE = signal.Signals[system.WAKE]

HANDLERS: frozenset[CodeType] = frozenset()  # of the callbacks under which handlers run
_watched: weakref.WeakSet[Any] = weakref.WeakSet()
_cut: weakref.WeakSet[Any] = weakref.WeakSet()  # those of which a handler was ended
_repeating: weakref.WeakSet[Any] = weakref.WeakSet()
_lock = threading.Lock()
_thread: threading.Thread | None = None


class EndlessLoop(BaseException):
    """A handler took longer than its class's `time_limit`."""

    def __str__(self) -> str:
        return "it took longer than time_limit"


class _Times(NamedTuple):
    """Seconds of a thread, each since some fixed moment."""

    real: float
    work: float  # on a processor
    queued: float  # ready to work, without a processor


class _Alarm:
    """The signal handler that replaces the thread in a browser, until there is nothing left to watch."""

    def __init__(self) -> None:
        from quorate._system.browser import block_in_sleep, signal_every

        block_in_sleep(lambda: _callback(sys._getframe()))
        self._call: FrameType | None = None
        self._since = 0.0
        self._cancel = signal_every(_PERIOD, _WAKE)

    def __call__(self, number: int, frame: FrameType | None) -> None:
        call, now = _callback(frame), time.monotonic()
        if not len(_watched):
            self._cancel()
            signal.signal(_WAKE, signal.SIG_DFL)
        elif call is None or call is not self._call or is_debugged(frame):
            self._call, self._since = call, now
        elif now - self._since >= _limit(call):
            self._since = now
            raise EndlessLoop


def watch(scripts: Any) -> None:
    """Watches the handlers of this process for as long as that lives."""
    global _thread
    if BROWSER:
        _watched.add(scripts)
        if not isinstance(signal.getsignal(_WAKE), _Alarm):
            signal.signal(_WAKE, _Alarm())
        return
    if threading.current_thread() is threading.main_thread() and signal.getsignal(_WAKE) == signal.SIG_DFL:
        signal.signal(_WAKE, _wake)
    with _lock:
        _watched.add(scripts)
        if _thread is None or not _thread.is_alive():
            _thread = threading.Thread(target=_look, name="quorate-watchdog", daemon=True)
            _thread.start()


@contextmanager
def repeating(scripts: Any) -> Iterator[None]:
    """For a page, which runs each step many times: only the first endless loop gets its whole limit."""
    _repeating.add(scripts)
    try:
        yield
    finally:
        _repeating.discard(scripts)


def forget() -> None:
    """Starts afresh in a forked process, where the thread is gone, and may have held the lock."""
    global _lock, _thread
    _lock, _thread = threading.Lock(), None


def look_often() -> None:
    """For a process that runs one hand-in: a short `time_limit` then costs little more than itself."""
    global _PERIOD
    _PERIOD = 0.05


def _wake(number: int, frame: FrameType | None) -> None:
    """Python code, so that the interpreter raises a pending exception before it repeats a system call."""


def _look() -> None:
    """Until there is nothing left to watch."""
    since: dict[int, tuple[FrameType, _Times]] = {}
    counted, looked = 0.0, time.monotonic()
    while True:
        time.sleep(_PERIOD)
        with _lock:
            if not len(_watched):
                return
        now = time.monotonic()
        counted, looked = counted + min(now - looked, _COUNTED), now
        since = _judge(since, counted)


def _judge(since: dict[int, tuple[FrameType, _Times]], real: float) -> dict[int, tuple[FrameType, _Times]]:
    """Which call each thread is in, and since when; raises in those that are late."""
    found = {}
    clocks = _clocks()
    for thread, frame in sys._current_frames().items():
        call = _callback(frame)
        now = _times(clocks[thread], real) if call and thread in clocks else None
        if call is None or now is None or is_debugged(frame):
            continue
        began = since[thread][1] if thread in since and since[thread][0] is call else now
        if began is not now and _is_late(began, now, _limit(call)):
            _stop(thread, call)
            began = now
        found[thread] = (call, began)
    return found


def _is_late(began: _Times, now: _Times, limit: float) -> bool:
    work = now.work - began.work
    waited = now.real - began.real - work - (now.queued - began.queued)
    return work >= limit or waited >= _WAIT_FACTOR * limit


def _owners(call: FrameType) -> list[Any]:
    context = call.f_locals.get("context")
    with _lock:
        return [s for s in _watched if getattr(s, "_handle", None) == context]


def _limit(call: FrameType) -> float:
    """That of the class whose callback this is."""
    own = _owners(call)
    limits = [s.time_limit for s in own] + [_PERIOD for s in own if s in _repeating and s in _cut]
    return min(limits, default=10.0)


def _stop(thread: int, call: FrameType) -> None:
    if _callback(sys._current_frames().get(thread)) is not call:
        return  # it has returned while its times were read
    _cut.update(_owners(call))
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(EndlessLoop))
    if thread == threading.main_thread().ident and signal.getsignal(_WAKE) is _wake:
        system.wake(thread)


def _clocks() -> dict[int, int]:
    """The clock of each thread's processor time. To ask for that of a thread that has ended may crash. These
    iterators are lazy, so `dict` lists the threads and asks for their clocks without giving up the GIL.
    """
    if not THREAD_CLOCKS:
        return dict.fromkeys(sys._current_frames(), 0)
    threads, same = itertools.tee(itertools.chain.from_iterable(itertools.starmap(sys._current_frames, [()])))
    try:
        return dict(zip(threads, map(time.pthread_getcpuclockid, same), strict=True))
    except OSError:
        return {}


def _times(clock: int, real: float) -> _Times | None:
    """None if the thread has ended."""
    if not THREAD_CLOCKS:
        return _Times(real, time.process_time(), 0.0)
    task = ~(clock >> 3)  # Linux numbers the clock after its thread
    try:
        queued = int(Path(f"/proc/self/task/{task}/schedstat").read_bytes().split()[1]) / 1e9
    except OSError:
        queued = 0.0
    try:
        return _Times(real, time.clock_gettime(clock), queued)
    except OSError:
        return None


def _callback(frame: FrameType | None) -> FrameType | None:
    """The callback's frame that the thread is in, if it is in one."""
    while frame is not None and frame.f_code not in HANDLERS:
        frame = frame.f_back
    return frame
