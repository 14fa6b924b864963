"""Runs the live tests of `make test` while their processes stall, as they do on a busy machine.

    .venv/bin/python tests/stalls.py ROUNDS [FILTER...]

Run `make build` first. A FILTER is a part of a test file's path; `FILTER::test_name` selects one Python test.
QUORATE_STALLS_SEED repeats the random choices of an earlier run, but not its timing.

A process is live while it has a thread of ZeroMQ: it is a node, or it hosts nodes or clients. The first round
runs all tests, and observes which of them have such a process. The other rounds run only these tests.

One live process stalls about every second. When a node ends, one of its siblings stalls at once. A stall uses
ptrace, because SIGCONT would also end a pause that the test has begun meanwhile. The kernel ends a stall when
its tracer ends, so no process stays stopped, however this script ends.
"""

from __future__ import annotations

import ctypes
import os
import random
import re
import select
import shlex
import signal
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

STALL, PERIOD, LOOK = 0.3, 1.0, 0.02  # seconds: a stall, between two stalls, between two looks at /proc
LIVE_THREADS = ("ZMQbg", "test_live")  # the second is a C test of a part of the live runtime
TEST_NAME = re.compile(r"test_\w+|tests/\S+")
PTRACE_SEIZE, PTRACE_INTERRUPT = 0x4206, 0x4207
ROOT = Path(__file__).resolve().parent.parent
BUILD = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev"))
LOGS = BUILD.parent / "stalls"


def pytest_runtest_logstart(nodeid: str) -> None:
    """This file is also a plugin of pytest: each worker says which test function it runs."""
    (LOGS / f"{os.getpid()}.test").write_text(nodeid.partition("[")[0], encoding="utf-8")


def read(path: str) -> str:
    try:
        with open(path, "rb", buffering=0) as file:
            return file.read(65536).decode(errors="replace")
    except OSError:  # the process has ended
        return ""


def threads(pid: int) -> list[str]:
    try:
        return os.listdir(f"/proc/{pid}/task")
    except OSError:
        return []


def children(pid: int) -> list[int]:
    return [int(child) for one in threads(pid) for child in read(f"/proc/{pid}/task/{one}/children").split()]


def state(pid: int) -> str:
    """The letter T if the process is stopped, t if a tracer holds it, Z if it has ended."""
    return read(f"/proc/{pid}/stat").rpartition(") ")[2][:1] or "Z"


class Live(NamedTuple):
    pid: int
    parent: int  # 0 for the test's own process
    threads: list[str]  # those that make it live


def live_below(pid: int, parent: int) -> Iterator[Live]:
    found = [one for one in threads(pid) if read(f"/proc/{pid}/task/{one}/comm").startswith(LIVE_THREADS)]
    if found:
        yield Live(pid, parent, found)
    for child in children(pid):
        yield from live_below(child, pid)


def test_of(pid: int) -> str:
    """The test that a child of pytest or ctest runs, under the name that its runner knows."""
    last = read(f"/proc/{pid}/cmdline").rstrip("\0").rpartition("\0")[2]
    return read(f"{LOGS}/{pid}.test") or last.removeprefix(f"{BUILD}/tests/")


class Staller(threading.Thread):
    """Stalls the descendants of the runners for one round."""

    def __init__(self, runners: list[int], choices: random.Random) -> None:
        super().__init__(daemon=True)
        self.runners, self.choices = runners, choices
        self.over = threading.Event()
        self.tests: set[str] = set()
        self.files: dict[str, str] = {}  # for each live thread, the test file that has started it
        self.stops: list[bool] = []  # for each, whether it came after a kill
        self.nodes: dict[int, Live] = {}  # by a descriptor that is readable once the process has ended
        self.pidfd_open = ctypes.CDLL(None).pidfd_open  # a Python for an old glibc lacks it
        self.ptrace = ctypes.CDLL(None).ptrace
        self.ptrace.argtypes = [ctypes.c_long] * 4

    def run(self) -> None:
        due = time.monotonic() + self.choices.uniform(0, PERIOD)
        while not self.over.is_set():
            live = self.look()
            self.watch(live)
            if time.monotonic() >= due and self.stall_one(live, after_kill=False):
                due = time.monotonic() + PERIOD * self.choices.uniform(0.5, 1.5)
            for descriptor in select.select(list(self.nodes), [], [], LOOK)[0]:
                os.close(descriptor)
                ended = self.nodes.pop(descriptor)
                self.stall_one([one for one in live if one.parent == ended.parent], after_kill=True)
        for descriptor in self.nodes:
            os.close(descriptor)

    def look(self) -> list[Live]:
        """The live processes. A thread that a test of another file has left behind does not count."""
        live: list[Live] = []
        files: dict[str, str] = {}
        for pid in (pid for runner in self.runners for pid in children(runner)):
            found, test = list(live_below(pid, 0)), test_of(pid)
            file = test.partition("::")[0]
            for one in found if TEST_NAME.fullmatch(test) else ():
                files |= {thread: self.files.get(thread, file) for thread in one.threads}
                if any(files[thread] == file for thread in one.threads):
                    live.append(one)
                    self.tests.add(test)
        self.files |= files
        for thread in self.files.keys() - files.keys():
            if not os.path.exists(f"/proc/{thread}"):  # its number will be reused
                del self.files[thread]
        return live

    def watch(self, live: list[Live]) -> None:
        watched = {one.pid for one in self.nodes.values()}
        for one in live:
            is_new = one.parent and one.pid not in watched and state(one.pid) != "Z"
            if is_new and (descriptor := self.pidfd_open(one.pid, 0)) >= 0:
                self.nodes[descriptor] = one

    def stall_one(self, live: list[Live], after_kill: bool) -> bool:
        running = [one.pid for one in live if state(one.pid) in "RSD"]
        if running:
            pid = self.choices.choice(running)
            threading.Thread(target=self.hold, args=(pid, after_kill), daemon=True).start()
        return bool(running)

    def hold(self, pid: int, after_kill: bool) -> None:
        """The process goes on when this thread ends. The kernel refuses a process that has another tracer."""
        held = False
        for one in map(int, threads(pid)):
            if not self.ptrace(PTRACE_SEIZE, one, 0, 0):
                held |= not self.ptrace(PTRACE_INTERRUPT, one, 0, 0)
        if held:
            self.stops.append(after_kill)
        end = time.monotonic() + STALL
        while held and state(pid) != "Z" and (left := end - time.monotonic()) > 0:
            time.sleep(min(left, LOOK))


def tests_matching(filters: tuple[str, ...]) -> set[str]:
    patterns = ("tests/core/test_*.c", "tests/lua/test_*.lua", "tests/python/**/test_*.py")
    paths = [path.relative_to(ROOT) for pattern in patterns for path in ROOT.glob(pattern)]
    return {
        path.stem if path.suffix == ".c" else f"{path}{colons}{name}"
        for part, colons, name in (one.partition("::") for one in filters)
        for path in paths
        if part in str(path)
    }


def commands(tests: set[str] | None) -> Iterator[tuple[str, list[str]]]:
    """The titles and commands of the runners, as in the Makefile. None: all tests."""
    jobs = len(os.sched_getaffinity(0))
    python = ["tests/python"] if tests is None else sorted(test for test in tests if ".py" in test)
    others = [".*"] if tests is None else [re.escape(test) for test in sorted(tests - {*python})]
    if others:
        ctest = [str(Path(sys.executable).with_name("ctest")), "--test-dir", str(BUILD), f"-j{jobs}"]
        names = f"^({'|'.join(others)})$"
        yield "C and Lua", [*ctest, "--output-on-failure", "--no-tests=error", "-R", names]
    if python:
        pytest = [sys.executable, "-m", "pytest", "-q", "-p", "tests.stalls", "--dist", "worksteal"]
        yield "Python", [*pytest, f"-n{min(2 * jobs, len(python)) if tests else 2 * jobs}", *python]


def run_round(tests: set[str] | None, choices: random.Random) -> tuple[int, Staller]:
    import run  # not for the plugin

    runners = [run.Runner(title, shlex.join(words), LOGS) for title, words in commands(tests)]
    staller = Staller([runner.process.pid for runner in runners], choices)
    staller.start()
    try:
        run.wait_for(runners)
    finally:
        for runner in runners:
            runner.interrupt()
        staller.over.set()
        staller.join()
        for note in LOGS.glob("*.test"):
            note.unlink()
    return run.report(runners), staller


def main(rounds: int, *filters: str) -> int:
    os.chdir(ROOT)
    os.environ.update(QUORATE_QUICK="1", QUORATE_BUILD=str(BUILD))
    LOGS.mkdir(exist_ok=True)
    seed = int(os.environ.get("QUORATE_STALLS_SEED") or random.randrange(10**9))
    print(f"== QUORATE_STALLS_SEED={seed}")
    choices, stops = random.Random(seed), 0
    tests = tests_matching(filters) if filters else None
    for number in range(1, rounds + 1):
        if tests == set():
            sys.exit("no live test matches; a filter is a part of a test file's path")
        failed, staller = run_round(tests, choices)
        if number == 1:
            tests = staller.tests
            (LOGS / "live.txt").write_text("".join(f"{test}\n" for test in sorted(tests)), encoding="utf-8")
        stops += len(staller.stops)
        print(
            f"== round {number} of {rounds} {'failed' if failed else 'passed'}: {len(tests or ())} live "
            f"tests, {len(staller.stops)} stops, {sum(staller.stops)} of them after kills",
            flush=True,
        )
        if failed:
            return 1
    if not stops:
        sys.exit("no process was stopped: the tests are too short, or this system does not allow ptrace")
    return 0


if __name__ == "__main__":
    if len(sys.argv) < 2 or not sys.argv[1].isdigit():
        sys.exit(__doc__)
    for ending in (signal.SIGHUP, signal.SIGTERM):
        if signal.getsignal(ending) != signal.SIG_IGN:
            signal.signal(ending, signal.default_int_handler)
    try:
        sys.exit(main(int(sys.argv[1]), *sys.argv[2:]))
    except KeyboardInterrupt:
        sys.exit(130)
