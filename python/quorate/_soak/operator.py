"""The soak of operator mistakes: makes a mistake on a deployed cluster under load, round after round.

Each client appends increasing numbers to lists, and notes which were acknowledged. Every round draws a
mistake from its seed, makes it, and follows the instructions that the nodes print. Then all nodes must serve
again. The affected node becomes leader, and its data is compared with the acknowledged writes: each number
must be there once, in order.
"""

from __future__ import annotations

import random
import shutil
import subprocess
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from quorate._bridge.extras import need_live
from quorate._bridge.progress import Progress
from quorate._deploy.remote import Remote
from quorate._soak.hosts import Operator, UnmendedError, until
from quorate._soak.operator_mistakes import MISTAKES
from quorate._soak.soak import at_least
from quorate.errors import QuorateError

LIST = 500  # numbers in a list
LISTS = 100  # lists that one scan reads
PAUSE = 0.01  # seconds between an answer and the client's next write
TIMEOUT = 3.0  # seconds after which a client gives up a write


class Line:
    """A connection that threads share. After an error it is replaced, because the cluster file may have
    changed."""

    def __init__(self, connect: Callable[[str], Remote]) -> None:
        self._connect, self._lock = connect, threading.Lock()
        self._remote: Remote | None = None

    @contextmanager
    def held(self) -> Iterator[Remote]:
        """Yields the connection. The first thread to finish closes it for all threads."""
        with self._lock:
            remote = self._remote = self._remote or self._connect("writer")
        try:
            yield remote
        finally:
            with self._lock:
                if self._remote is remote:
                    self._remote = None
                    remote.close()


class Writer(threading.Thread):
    """A client that appends numbers. A number that was not acknowledged may or may not be stored."""

    def __init__(self, name: str, line: Line) -> None:
        super().__init__(name=name, daemon=True)
        self.acknowledged: list[int] = []
        self.gap, self.last = 0.0, time.monotonic()
        self._line, self._number, self.ends = line, 0, threading.Event()

    def run(self) -> None:
        """Writes until it is told to end."""
        while not self.ends.wait(PAUSE):
            with suppress(QuorateError), self._line.held() as remote:
                while not self.ends.wait(PAUSE):
                    self._write(remote)

    def _write(self, remote: Remote) -> None:
        self._number += 1
        remote.append(f"{self.name}/{self._number // LIST:06}", f"{self._number} ", timeout=TIMEOUT)
        self.acknowledged.append(self._number)
        now = time.monotonic()
        self.gap, self.last = max(self.gap, now - self.last), now


def read_lists(remote: Remote) -> dict[str, list[int]]:
    """The numbers in each client's lists."""
    found: dict[str, list[int]] = {}
    start = "c"
    while pairs := remote.scan(start, "d", LISTS):
        for key, numbers in pairs:
            found.setdefault(key.split("/")[0], []).extend(map(int, numbers.split()))
        start = pairs[-1][0] + "\0"
    return found


def _summary(numbers: Iterable[int]) -> str:
    first, *others = sorted(numbers)
    return f"{first} and {len(others)} others" if others else f"{first}"


def compare(acknowledged: list[int], found: list[int]) -> str:
    """Describes what is wrong with a client's lists, or returns ""."""
    known = set(acknowledged)
    there = [number for number in found if number in known]
    lost, twice = known.difference(there), [n for n, count in Counter(found).items() if count > 1]
    if lost:
        return f"LOST: {_summary(lost)}"
    if twice:
        return f"executed twice: {_summary(twice)}"
    return "" if there == acknowledged else "acknowledged writes are in the wrong order"


@dataclass(frozen=True)
class Accidents:
    """The result of a soak of mistakes. `waits` has, for each round, the longest time that a client had no
    answer.
    """

    mistakes: tuple[str, ...]  # one for each round, such as "put_back n2"
    writes: int  # acknowledged writes
    seconds: float
    waits: tuple[float, ...]
    failure: str = ""  # what went wrong in the last round, and how to repeat it

    @property
    def ok(self) -> bool:
        """Whether after every round all nodes served and had all acknowledged writes."""
        return not self.failure

    def __str__(self) -> str:
        counts = Counter(made.split()[0] for made in self.mistakes)
        made = ", ".join(f"{count} {name}" for name, count in sorted(counts.items()))
        waits = sorted(self.waits) or [0.0]
        lines = [
            f"{len(self.mistakes)} rounds of mistakes in {self.seconds:.1f} s: {made}",
            f"a client waited {waits[len(waits) // 2]:.1f} s at most in the median round, "
            f"{waits[-1]:.1f} s in any",
            f"{self.writes} writes were acknowledged" + (", and every one is there" if self.ok else ""),
        ]
        return "\n".join([*lines, self.failure] if self.failure else lines)


def drawn(seed: int, nodes: int) -> tuple[str, int, random.Random]:
    """Draws a round's mistake and its node. Also returns the random generator for the rest of the round."""
    choose = random.Random(seed)
    return choose.choice(list(MISTAKES)), choose.randint(1, nodes), choose


class Trial:
    """A deployed cluster, its clients, and the mistakes that were made."""

    def __init__(self, folder: Path, nodes: int, clients: int) -> None:
        self.operator = Operator(folder, nodes)
        shared, connect = Line(self.operator.connect), self.operator.connect  # every second client shares it
        self.writers = [Writer(f"c{i}", Line(connect) if i % 2 else shared) for i in range(1, clients + 1)]
        self.mistakes: list[str] = []
        self.waits: list[float] = []
        try:
            self.operator.steady()  # a new cluster begins once all are up
            for writer in self.writers:
                writer.start()
            self._wait_until_served()
        except BaseException:
            self.__exit__()
            raise

    def __enter__(self) -> Trial:
        return self

    def __exit__(self, *_: object) -> None:
        for writer in self.writers:
            writer.ends.set()
        for writer in self.writers:
            if writer.ident:  # it was started
                writer.join()
        self.operator.close()

    @property
    def writes(self) -> int:
        """The number of acknowledged writes."""
        return sum(len(writer.acknowledged) for writer in self.writers)

    def round(self, seed: int, name: str = "") -> None:
        """Makes a mistake and repairs it; `name`: that mistake instead of the drawn one. Raises
        UnmendedError."""
        first, place, choose = drawn(seed, len(self.operator.hosts))
        node = sorted(self.operator.hosts)[place - 1]
        make = MISTAKES[name or first]
        self.mistakes.append(f"{name or first} n{node}")
        for writer in self.writers:
            writer.gap = 0.0
        try:
            make(self.operator, self.operator.hosts[node], choose)
            self.operator.steady()
            self._wait_until_served()
            self.operator.lead(node if node in self.operator.hosts else max(self.operator.hosts))
            self.compare()
        except (QuorateError, subprocess.SubprocessError) as error:
            raise UnmendedError(f"{self.mistakes[-1]}: {make.__doc__}\n{error}") from error
        self.waits.append(max(writer.gap for writer in self.writers))

    def _wait_until_served(self) -> None:
        """Waits until each client has been answered once more."""
        before = {writer: len(writer.acknowledged) for writer in self.writers}
        until("all clients are served", lambda: all(len(w.acknowledged) > n for w, n in before.items()))

    def compare(self) -> None:
        """Compares the leader's data with what was acknowledged before the leader was asked."""
        acknowledged = {writer.name: writer.acknowledged[:] for writer in self.writers}
        found = read_lists(self.operator.remote)
        for name, numbers in acknowledged.items():
            if wrong := compare(numbers, found.get(name, [])):
                raise UnmendedError(f"{name}: {wrong}")


def accidents(rounds: int = 100, *, nodes: int = 5, clients: int = 8, seed: int = 1) -> Accidents:
    """Makes a drawn mistake in each round. The first one that cannot be repaired ends the soak, and the
    folders stay.

    A round draws from its own seed, `seed` plus its number, so that you can repeat it alone; the times
    between steps are real. Raises UnsupportedError if this build has no live runtime.
    """
    rounds = at_least(1, "a soak", "rounds", rounds)
    nodes = at_least(3, "a soak of mistakes", "nodes", nodes)
    clients = at_least(1, "a soak", "clients", clients)
    need_live()
    folder, began, failure = Path(tempfile.mkdtemp(prefix="quorate-mistakes-")), time.monotonic(), ""
    try:
        with Progress("soak", rounds, "rounds") as progress, Trial(folder, nodes, clients) as trial:
            for number in range(rounds):
                try:
                    trial.round(seed + number)
                except UnmendedError as error:
                    again = f"--faults mistakes --nodes {nodes} --rounds 1 --seed {seed + number}"
                    failure = f"FAILED: {error}\nagain: quorate soak {again}\nits directories: {folder}"
                    break
                progress.update(number + 1)
    finally:
        if not failure:
            shutil.rmtree(folder, ignore_errors=True)
    seconds = time.monotonic() - began
    return Accidents(tuple(trial.mistakes), trial.writes, seconds, tuple(trial.waits), failure)
