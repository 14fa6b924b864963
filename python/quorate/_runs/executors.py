"""Runs work in other processes or on other machines, through any ``concurrent.futures.Executor``."""

from __future__ import annotations

import pickle
import sys
from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from concurrent.futures import Executor, Future
from contextlib import suppress
from functools import partial
from queue import Empty, SimpleQueue
from typing import Any

from quorate._bridge.extras import need_processes
from quorate.errors import WrongTypeError

PARTS = 64  # tasks for one job: enough to keep many workers busy, and few enough to send cheaply


class _Task:
    """A call. If an executor pickles it, it takes the user's code along."""

    def __init__(self, call: Callable[[], Any], by_name: bool) -> None:
        self._call, self._by_name = call, by_name

    def __call__(self) -> Any:
        return self._call()

    def __reduce__(self) -> tuple[Any, ...]:
        from quorate._user.source.parcel import parcel_of
        from quorate._user.source.project import home_of

        parcel = None
        if not self._by_name or not home_of(sys.modules["__main__"]):
            with suppress(Exception):  # code that uses a file or a lock cannot be copied
                parcel = parcel_of(self._call)
        parcel = parcel or parcel_of(self._call, "nothing")
        if self._by_name:
            parcel.settings, parcel.functions = pickle.dumps({}), {}
        return partial, (parcel,)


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
    by_name = bool(getattr(executor, "_initializer", None))  # a copy would miss the variables that it sets
    waiting = {executor.submit(_Task(partial(function, *task), by_name)): i for i, task in enumerate(tasks)}
    ended: SimpleQueue[Future[T]] = SimpleQueue()
    try:
        for future in waiting:
            future.add_done_callback(ended.put)
        while waiting:
            try:
                future = ended.get(timeout=0.2)  # on Windows, Ctrl-C does not end a wait
            except Empty:
                continue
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


def ranges(numbers: Sequence[int], longest: int = 0) -> list[range]:
    """Groups ascending numbers into ranges of at most `longest` numbers. With 0, makes about PARTS ranges."""
    longest = longest or -(-len(numbers) // PARTS)
    found: list[range] = []
    for number in numbers:
        if found and found[-1].stop == number and len(found[-1]) < longest:
            found[-1] = range(found[-1].start, number + 1)
        else:
            found.append(range(number, number + 1))
    return found
