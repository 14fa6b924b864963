"""Runs the tasks into which the core divides a campaign or a sweep."""

from __future__ import annotations

from collections.abc import Callable, Generator, Mapping
from concurrent.futures import Executor
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from typing import Any

from quorate._bridge.progress import Progress
from quorate._runs.executors import prepares_workers, spread
from quorate._runs.workers import in_workers, workers_for
from quorate._system import FORKS
from quorate._user.calls.interpreter import silenced


@dataclass(frozen=True)
class Place:
    """Where tasks run."""

    run_all: Callable[..., Generator[tuple[int, Any]]]
    may_differ: bool = False  # the code there, from that of this process

    def run[T](
        self,
        ask: Callable[[bool], Mapping[str, Any]],
        work: Callable[[Mapping[str, Any]], T],
        add: Callable[[T], object],
        progress: Progress,
    ) -> None:
        """Adds the work of each task, until the core says that it is over. `ask` calls its ``_task``."""
        with closing(self.run_all(work, zip(iter(lambda: ask(False)["task"], None)))) as parts:
            for _, part in parts:
                add(part)
                state = ask(True)
                if self.may_differ and state["task"]:
                    with silenced():
                        add(work(state["task"]))
                progress.reached = state["done"]
                progress.update(state["done"])
                if state["over"]:
                    return


def elsewhere(executor: Executor | None, jobs: int | None) -> Place | None:
    """The other processes for the user's code. None: this process runs it."""
    if executor is not None:
        return Place(partial(spread, executor), not prepares_workers(executor))
    return Place(partial(in_workers, jobs), not FORKS) if jobs and workers_for(jobs) else None
