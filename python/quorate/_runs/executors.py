"""Runs work in other processes or on other machines, through any ``concurrent.futures.Executor``."""

from __future__ import annotations

import pickle
import sys
import time
import traceback
from collections import deque
from collections.abc import Callable, Generator, Iterable, Iterator
from concurrent.futures import Executor, Future
from functools import cached_property, partial
from itertools import islice
from queue import Empty, SimpleQueue
from typing import Any

from quorate._bridge.extras import need_processes
from quorate.errors import ScriptError, WrongTypeError

_AT_FIRST = 64  # tasks that are submitted
_LATELY = 5.0  # seconds


class _Work:
    """A function, with the user's code that it needs in another process. That is packed once."""

    def __init__(self, function: Callable[..., Any], by_name: bool) -> None:
        self.function, self._by_name = function, by_name

    @cached_property
    def parcel(self) -> Any:
        from quorate._user.source.parcel import parcel_of
        from quorate._user.source.project import home_of

        parcel, why = None, ""
        if not self._by_name or not home_of(sys.modules["__main__"]):
            try:
                parcel = parcel_of(self.function)
            except Exception as error:  # code that uses a file or a lock cannot be copied
                why = f" ({error})"
        parcel = parcel or parcel_of(self.function, "nothing")
        parcel.why_by_name = why
        if self._by_name:
            parcel.settings, parcel.functions = pickle.dumps({}), {}
        return parcel


def portable(error: BaseException, pickler: Any) -> BaseException:
    """The error itself if it survives pickling, else a ScriptError with its traceback."""
    try:
        pickle.loads(pickler.dumps(error))
    except Exception:
        return ScriptError("".join(traceback.format_exception(error)))
    return error


def _in_worker(parcel: Any, *arguments: Any) -> Any:
    try:
        return parcel(*arguments)
    except Exception as error:  # the class of a script's error is a copy here, which pickle refuses
        raise portable(error, pickle) from error.__cause__


class _Task:
    """A call. If an executor pickles it, it takes the user's code along."""

    def __init__(self, work: _Work, arguments: tuple[Any, ...]) -> None:
        self._work, self._arguments = work, arguments

    def __call__(self) -> Any:
        return self._work.function(*self._arguments)

    def __reduce__(self) -> tuple[Any, ...]:
        return partial, (_in_worker, self._work.parcel, *self._arguments)


def prepares_workers(executor: Executor) -> bool:
    """Whether it has an initializer. A copy of the user's code would miss the variables that this sets."""
    return bool(getattr(executor, "_initializer", None))


def spread[T](
    executor: Executor, function: Callable[..., T], tasks: Iterable[tuple[Any, ...]]
) -> Generator[tuple[int, T]]:
    """Submits the tasks, and yields the number and result of each in the order in which they end. If the
    caller stops early, also by Ctrl-C, tasks that have not started are cancelled.
    """
    if not hasattr(executor, "submit"):
        raise WrongTypeError(
            f"executor takes a concurrent.futures.Executor, not {type(executor).__name__}; of dask's Client: "
            "client.get_executor()"
        )
    need_processes("an executor", "leave out executor=")
    work, left = _Work(function, prepares_workers(executor)), enumerate(tasks)
    waiting: dict[Future[T], int] = {}
    ended: SimpleQueue[Future[T]] = SimpleQueue()
    lately: deque[float] = deque()  # when tasks have ended; so more workers get more tasks
    try:
        while True:
            while lately and lately[0] < time.monotonic() - _LATELY:
                lately.popleft()
            for number, task in islice(left, max(0, _AT_FIRST + len(lately) - len(waiting))):
                waiting[future := executor.submit(_Task(work, task))] = number
                future.add_done_callback(ended.put)
            if not waiting:
                return
            try:
                future = ended.get(timeout=0.2)  # on Windows, Ctrl-C does not end a wait
            except Empty:
                continue
            lately.append(time.monotonic())
            yield waiting.pop(future), future.result()
    finally:
        for future in waiting:
            future.cancel()


def in_order[T](found: Iterable[tuple[int, T]]) -> Iterator[T]:
    """Yields the results of ``spread`` in the order of the tasks, each as soon as all earlier ones are
    there."""
    early: dict[int, T] = {}
    following = 0
    for number, result in found:
        early[number] = result
        while following in early:
            yield early.pop(following)
            following += 1
