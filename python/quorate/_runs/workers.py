"""Runs a user's code on several cores, in forked copies of this process.

A copy has every class and function that this process has, also those of a script, a notebook or a function's
body, and it hashes text in the same way. So nothing of the user's is pickled, and a run there is the same as
here. Only tasks, results, warnings and errors travel. Systems that cannot fork use fresh_workers.py.
"""

from __future__ import annotations

import os
import pickle
import signal
import sys
import warnings
from collections.abc import Callable, Generator, Iterable
from contextlib import nullcontext, suppress
from itertools import islice
from typing import TYPE_CHECKING, Any, NoReturn

from quorate._runs.executors import portable, spread
from quorate._system import BROWSER, FORKS
from quorate._user.calls.debuggers import breakpoints_skipped, has_own_hook, is_debugged
from quorate.errors import ScriptError

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

_shown: dict[Any, Any] = {}  # the registry of the warnings that workers have sent


def workers_for(jobs: int | None) -> int:
    """How many workers run the user's code. 0: this process does."""
    return jobs if jobs and jobs > 1 and not BROWSER and not is_debugged(sys._getframe()) else 0


def in_workers[T](
    jobs: int, function: Callable[..., T], tasks: Iterable[tuple[Any, ...]]
) -> Generator[tuple[int, T]]:
    """Runs the tasks in the kind of worker that this system has; see `forked`."""
    if FORKS:
        return forked(jobs, function, tasks)
    from quorate._runs.fresh_workers import fresh

    return fresh(jobs, function, tasks)


def in_threads[T](
    jobs: int | None, function: Callable[..., T], tasks: Iterable[tuple[Any, ...]]
) -> Generator[tuple[int, T]]:
    """The same in threads, by default one for each core. In a browser, the caller runs the tasks."""
    if BROWSER:
        yield from enumerate(function(*task) for task in tasks)
        return
    from concurrent.futures import ThreadPoolExecutor

    with ThreadPoolExecutor(jobs or os.cpu_count()) as threads:
        yield from spread(threads, function, tasks)


def forked[T](
    jobs: int, function: Callable[..., T], tasks: Iterable[tuple[Any, ...]]
) -> Generator[tuple[int, T]]:
    """Yields the number and result of each task, in the order in which they end. Raises the error of a task
    that failed. When the generator ends or is closed, no worker is left.
    """
    from multiprocessing.connection import Pipe, wait

    workers: dict[Any, int] = {}  # the process at the other end of each connection
    left, busy = enumerate(tasks), {}
    try:
        for number, task in islice(left, jobs):
            here, there = Pipe()
            if not (process := _fork()):
                _serve(there, [here, *workers], function)
            workers[here], busy[here] = process, number
            there.close()
            here.send(task)
        while busy:
            ready = wait(list(busy))
            for worker in [each for each in busy if each in ready]:
                done = busy.pop(worker), _result(worker)
                for number, task in islice(left, 1):
                    busy[worker] = number
                    worker.send(task)
                yield done
    finally:
        for worker, process in workers.items():
            with suppress(ProcessLookupError, ChildProcessError):  # if the program ignores SIGCHLD
                os.kill(process, signal.SIGKILL)
                os.waitpid(process, 0)
            worker.close()


def _flush() -> None:
    for stream in (sys.stdout, sys.stderr):
        with suppress(AttributeError, OSError, ValueError):
            stream.flush()


def _fork() -> int:
    _flush()  # or the copy would print the same again
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)  # of other threads, which a worker does not need
        return os.fork()


def _result(worker: Connection) -> Any:
    try:
        answer = worker.recv()
    except (EOFError, ConnectionError):
        answer = None
    return outcome(answer)


def outcome(answer: Any) -> Any:
    """The result in an answer of `attempt`. Repeats its warnings, and raises its error. None: the worker has
    died.
    """
    if answer is None:
        raise ScriptError(
            "a worker process died while it ran your code: it was killed, ran out of memory, or called "
            "os._exit(); run with jobs=1 to see why"
        )
    result, error, warned = answer
    for message, category, file, line in warned:
        warnings.warn_explicit(message, category, file, line, registry=_shown)
    if error is not None:
        raise error
    return result


def _serve(parent: Connection, inherited: list[Any], function: Callable[..., Any]) -> NoReturn:
    """Runs the tasks that arrive, until the parent ends this process or is gone."""
    try:
        signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent decides
        sys.stdin = open(os.devnull)  # noqa: SIM115 (a prompt would compete with those of other workers)
        for connection in inherited:
            connection.close()
        if watchdog := sys.modules.get("quorate._user.calls.watchdog"):
            watchdog.forget()
        while True:
            answer = attempt(function, parent.recv())
            _flush()
            parent.send(answer)
    finally:
        os._exit(0)


def _warn_of_breakpoint(*args: Any, **named: Any) -> None:
    warnings.warn("breakpoint() was skipped, because a worker has no terminal: run with jobs=1", stacklevel=2)


def attempt(function: Callable[..., Any], task: tuple[Any, ...], pickler: Any = pickle) -> Any:
    """Runs a task in a worker. Returns its result, its error and its warnings, which `pickler` can send."""
    result, error = None, None
    skipping = nullcontext() if has_own_hook() else breakpoints_skipped(_warn_of_breakpoint)
    with warnings.catch_warnings(record=True) as caught, skipping:
        try:
            result = function(*task)
        except BaseException as raised:
            error = portable(raised, pickler)
    warned = {(str(w.message), w.filename, w.lineno): _portable_kind(w.category) for w in caught}
    return result, error, [(text, kind, *place) for (text, *place), kind in warned.items()]


def _portable_kind(kind: type[Warning]) -> type[Warning]:
    return UserWarning if "<locals>" in kind.__qualname__ else kind
