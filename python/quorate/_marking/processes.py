"""Runs a worker for each hand-in, and stops those that exceed a limit.

A worker appends lines of JSON to a file, so it never waits for this process. Its clock starts at its first
line. Each line begins a new run; the line with the grade ends the marking, and what follows has limits of its
own. So has the time after a line "starts", in which the worker starts a second interpreter.

Time is CPU time. Real time counts only while no process of the submission works or is ready to work, so
the load of the machine changes nothing.
"""

from __future__ import annotations

import json
import linecache
import os
import pickle
import re
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from quorate._marking.usage import COUNTED, Families, ListedFamilies, Usage
from quorate._system import system
from quorate._system.interpreter import interpreter
from quorate.errors import RangeError

PERIOD = 0.05  # seconds between two looks
PAUSE_MAX = 0.25  # of a longer pause no more counts: this process was stopped, or the machine slept
NOTEBOOK_SECONDS = 30.0  # more for loading one: it may import large libraries, and draw plots
OWN_LIMITS = {"time": 120.0, "run": 120.0, "sleep": 60.0}  # while a worker starts, or explains a failure
STACK_LOOKS = 100  # for which a worker may print its stack before it is killed
_FRAME = re.compile(r'^  File "(.*)", line (\d+) in ', re.M)
_ESCAPE = re.compile(r"\\(?:x[0-9a-f]{2}|u[0-9a-f]{4}|U000[0-9a-f]{5})")
_NO_MEMORY = re.compile(r"MemoryError|out of memory|not enough memory|Cannot allocate memory", re.I)


def worker_command(hash_seed: int) -> tuple[list[str], dict[str, str]]:
    """The command of a worker, and its environment. A fixed seed gives sets the same order in every run."""
    threads = dict.fromkeys(("OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS"), "1")
    return interpreter("quorate._marking.worker"), {**os.environ, **threads, "PYTHONHASHSEED": str(hash_seed)}


class Worker:
    """One process. `told` has all that it has reported, and "stopped" if it did not finish."""

    def __init__(self, request: Mapping[str, Any]) -> None:
        self.told: dict[str, Any] = {}
        self._limits: Mapping[str, float] = request["limits"]
        self._own = str(request["hand_in"].folder)
        self._exam_files = request["exam_files"]
        self._folder = tempfile.TemporaryDirectory(prefix="quorate-", ignore_cleanup_errors=True)
        folder = Path(self._folder.name)
        (folder / "work").mkdir()
        (folder / "request").write_bytes(pickle.dumps(request))
        self._lines, self._errors = (folder / "lines").open("w+b"), (folder / "errors").open("w+b")
        command, environment = worker_command(0)
        self.process = subprocess.Popen(
            [*command, str(folder)],
            stdin=subprocess.PIPE,  # its end tells the worker that this process is gone
            stdout=subprocess.DEVNULL,
            stderr=self._errors,
            env=environment,
            **system.OWN_GROUP,
        )
        self._rest, self._usage, self._looked = b"", Usage(), time.monotonic()
        self._used = {"time": 0.0, "run": 0.0, "sleep": 0.0}
        self._peak, self._stack_looks = 0, 0
        self._starts = True  # an interpreter starts, and has not yet loaded the submission

    def _read(self) -> None:
        *lines, self._rest = (self._rest + self._lines.read()).split(b"\n")
        for line in lines:
            told = json.loads(line)
            fresh = not self.told or "grade" in told
            self._used |= dict.fromkeys(self._used if fresh else ["run"], 0.0)
            self._used["run"] -= NOTEBOOK_SECONDS if told.get("loads_notebook") else 0
            self._starts = "starts" in told
            self.told |= told

    def _count(self, now: Usage) -> None:
        looked = time.monotonic()
        passed, self._looked = min(looked - self._looked, PAUSE_MAX), looked
        work = max(now.work - self._usage.work, 0)
        self._used["time"] += 0 if self._starts else work
        self._used["run"] += work
        if not now.ready and now.busy >= self._usage.busy:
            self._used["sleep"] += max(passed - max(work, now.busy - self._usage.busy), 0)
        self._usage = now._replace(work=max(now.work, self._usage.work))
        self._peak = max(self._peak, now.memory)

    def _exceeded(self) -> dict[str, Any] | None:
        limits = {**self._limits, **OWN_LIMITS} if self._starts or "grade" in self.told else self._limits
        used = {**self._used, "memory": self._peak}
        return next(({"why": why, "limit": limits[why]} for why in used if used[why] > limits[why]), None)

    def is_done(self, families: Families) -> bool:
        """Looks at the process once."""
        ended = self.process.poll() is not None
        if self._stack_looks:
            self._stack_looks += 1
            if ended or self._stack_looks > STACK_LOOKS:
                self.told["stopped"]["where"] = self._where()
            return "where" in self.told["stopped"]
        self._count(families.usage(self.process.pid))
        self._read()
        if ended and "grade" not in self.told:
            self.told.setdefault("stopped", self._death())
        elif not ended and (reason := self._exceeded()):
            self.told["stopped"], self._stack_looks = reason, 1
            system.stop(self.process)
        return ended

    def _said(self) -> str:
        """The end of what the process has written to standard error."""
        with open(self._errors.name, "rb") as errors:
            errors.seek(max(os.fstat(errors.fileno()).st_size - 16384, 0))
            return errors.read().decode("utf-8", "replace")

    def _where(self) -> str:
        """The hand-in's innermost line in the stack that the worker has printed."""
        own = (self._own + os.sep).encode("ascii", "backslashreplace").decode()  # as faulthandler writes it
        for shown, line in _FRAME.findall(self._said()):
            if shown.startswith(own):
                rest = _ESCAPE.sub(lambda found: chr(int(found[0][2:], 16)), shown[len(own) :])
                file = os.path.join(self._own, rest)
                if os.path.realpath(file) in self._exam_files:
                    continue
                linecache.checkcache(file)
                return f"{Path(file).name}, line {line}: {linecache.getline(file, int(line)).strip()[:80]}"
        return ""

    def _death(self) -> dict[str, Any]:
        code, said = self.process.returncode, self._said()
        if _NO_MEMORY.search(said) or self._peak > 0.9 * self._limits["memory"]:
            return {"why": "memory", "limit": self._limits["memory"]}
        how = f"exit code {code}" if code >= 0 else signal.strsignal(-code) or f"signal {-code}"
        return {"why": "died", "what": how, "where": self._where(), "said": said[-2000:]}

    def close(self, families: Families) -> None:
        """Kills the process and all that it has started, and removes its files."""
        system.kill_family(self.process.pid, families.members(self.process.pid))
        families.forget(self.process.pid)
        self.process.kill()
        self.process.communicate()
        self._lines.close()
        self._errors.close()
        self._folder.cleanup()


def run_all(requests: Sequence[Mapping[str, Any]], jobs: int | None) -> Iterator[tuple[int, dict[str, Any]]]:
    """Runs a worker for each request, `jobs` at a time. Yields the number and the report of each."""
    if jobs is None:
        jobs = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    elif jobs < 1:
        raise RangeError(f"jobs is a number of processes from 1, not {jobs}")
    waiting, families = list(enumerate(requests))[::-1], Families() if COUNTED else ListedFamilies()
    running: dict[int, Worker] = {}
    try:
        while waiting or running:
            while waiting and len(running) < jobs:
                number, request = waiting.pop()
                running[number] = Worker(request)
            time.sleep(PERIOD)
            families.look([worker.process.pid for worker in running.values()])
            for number in [number for number, worker in running.items() if worker.is_done(families)]:
                worker = running.pop(number)
                worker.close(families)
                yield number, worker.told
    finally:
        for worker in running.values():
            worker.close(families)
