"""Runs a user's code on several cores, in new interpreters: for systems that cannot fork.

The user's classes and functions travel by value, with the variables that they use. An import would run a
script again, and would miss what the program has changed since, such as an attribute of a class. Installed
packages travel by name.
"""

from __future__ import annotations

import io
import os
import pickle
import queue
import subprocess
import sys
import warnings
from collections.abc import Callable, Generator, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, redirect_stderr, redirect_stdout, suppress
from itertools import chain, islice
from typing import IO, Any

from quorate._runs.executors import spread
from quorate._runs.workers import attempt, outcome
from quorate._system.interpreter import OPTIMIZED, interpreter
from quorate._user.source.parcel import parcel_of

_DEAF = "import signal; signal.signal(signal.SIGINT, signal.SIG_IGN)"  # the parent decides about Ctrl-C


def _send(pipe: IO[bytes] | None, message: object) -> None:
    assert pipe is not None
    pickle.dump(message, pipe)
    pipe.flush()


def _receive(worker: subprocess.Popen[bytes]) -> Any:
    assert worker.stdout is not None
    return pickle.load(worker.stdout)


def _end(worker: subprocess.Popen[bytes]) -> None:
    worker.kill()
    worker.wait()
    for pipe in filter(None, (worker.stdin, worker.stdout)):
        with suppress(OSError):
            pipe.close()


def _start(count: int, work: object, started: ExitStack) -> list[subprocess.Popen[bytes]]:
    """Returns workers that have loaded the work."""
    cargo, workers = (sys.argv, parcel_of(work, "all")), []
    command = interpreter(__name__, *OPTIMIZED, first=_DEAF)
    for _ in range(count):
        workers.append(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        started.callback(_end, workers[-1])
    for worker in workers:
        _send(worker.stdin, cargo)
    for worker in workers:
        if refusal := _receive(worker):
            raise pickle.UnpicklingError(refusal)
    return workers


def fresh[T](
    jobs: int, function: Callable[..., T], tasks: Iterable[tuple[Any, ...]]
) -> Generator[tuple[int, T]]:
    """Like `workers.forked`. If the code cannot be sent, this process runs it, and warns."""
    idle: queue.SimpleQueue[subprocess.Popen[bytes]] = queue.SimpleQueue()

    def run(*task: Any) -> tuple[str, str, Any]:
        worker = idle.get()
        try:
            _send(worker.stdin, task)
            answer: tuple[str, str, Any] = _receive(worker)
            return answer
        except (EOFError, OSError, ValueError, pickle.UnpicklingError):
            return "", "", None
        finally:
            idle.put(worker)

    left = iter(tasks)
    first = [*islice(left, jobs)]
    tasks = chain(first, left)
    with ThreadPoolExecutor(jobs) as threads, ExitStack() as started:
        try:
            for worker in _start(len(first), function, started):
                idle.put(worker)
        except Exception as error:
            started.close()
            warnings.warn(
                f"your code runs on one core, because it cannot be sent to other processes ({error}): "
                "keep open files, locks and clusters out of the variables that it uses",
                stacklevel=2,
            )
        if idle.empty():
            yield from ((number, function(*task)) for number, task in enumerate(tasks))
            return
        with closing(spread(threads, run, tasks)) as answers:
            for number, (printed, complained, answer) in answers:
                print(printed, end="")
                print(complained, end="", file=sys.stderr)
                yield number, outcome(answer)


def main() -> None:
    """A worker: runs the tasks that arrive, until the parent ends this process or is gone."""
    import cloudpickle

    try:
        orders, answers = sys.stdin.buffer, os.fdopen(os.dup(1), "wb")
        os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
        sys.stdin = open(os.devnull, encoding="utf-8")  # noqa: SIM115
        sys.argv, parcel = pickle.load(orders)
        try:
            function = parcel.open()
        except Exception as error:
            _send(answers, f"{type(error).__name__}: {error}")
            return
        _send(answers, None)
        while True:
            task = pickle.load(orders)
            with redirect_stdout(io.StringIO()) as printed, redirect_stderr(io.StringIO()) as complained:
                answer = attempt(function, task, cloudpickle)
            cloudpickle.dump((printed.getvalue(), complained.getvalue(), answer), answers)
            answers.flush()
    finally:
        os._exit(0)
