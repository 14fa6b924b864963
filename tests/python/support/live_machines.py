"""State machines that test_live_machines.py runs in other processes: in a module that these can import."""

from __future__ import annotations

import os
import sys
import time

import quorate as q


class Sum(q.StateMachine):
    """Adds up its commands, and counts them."""

    time_limit = 0.2

    def __init__(self) -> None:
        self.state = [0, 0]

    def apply(self, index: int, command: bytes) -> str:
        while command == b"loop":
            pass
        if command == b"who":
            return str(os.getpid())  # no two nodes answer this alike
        self.state = [self.state[0] + int(command), self.state[1] + 1]
        return str(self.state[0])

    def query(self, command: bytes) -> str:
        return f"{self.state[0]} in {self.state[1]}"


class NewSum(Sum):
    """Adds ten times as much, from the log index at which all nodes run this version."""

    version = 2

    def migrate(self, version: int) -> None:
        self.state = [self.state[0], self.state[1], 10 - version]

    def apply(self, index: int, command: bytes) -> str:
        total, count, *factor = self.state
        self.state = [total + int(command) * (factor or [1])[0], count + 1, *factor]
        return str(self.state[0])


class UnsavedSum(NewSum):
    stored_as = "Sum"

    def snapshot(self) -> bytes:
        raise OSError("it cannot save")


class Unsavable(Sum):
    def snapshot(self) -> bytes:
        raise OSError("it cannot save")


class SlowlyUnsavable(Unsavable):
    """Fails only after the CPU time that a backup spends on trying a snapshot."""

    time_limit = 10.0

    def snapshot(self) -> bytes:
        until = time.thread_time() + 0.3
        while time.thread_time() < until:
            pass
        return super().snapshot()


class Orders(q.StateMachine):
    """Keeps its data in the class."""

    orders = []  # noqa: RUF012

    def apply(self, index, command):
        self.orders.append(command)
        return str(len(self.orders))


class ThirdSum(NewSum):
    version = 3

    def migrate(self, version: int) -> None:
        pass


class Fragile(Sum):
    """Changes its state before it looks at the command."""

    time_limit = 0.1  # so it may sleep for a second

    def apply(self, index: int, command: bytes) -> str:
        self.state[1] += 1
        if command == b"odd" and os.environ.get("MENDED"):
            command = b"1000"
        while command == b"slow":
            time.sleep(0.05)
        self.state[0] += int(command)
        return str(self.state[0])


class Typo(Sum):
    """A faulty update, which fails at every command."""

    def apply(self, index: int, command: bytes) -> str:
        raise NameError("a typo")


class Large(Sum):
    """Its snapshots take long enough to be written by another process."""

    time_limit = 10.0

    def __init__(self) -> None:
        self.state = [0, 0, "x" * 3_000_000]

    def apply(self, index: int, command: bytes) -> str:
        self.state[0] += int(command)
        return str(self.state[0])


class Clock(Sum):
    """Is not deterministic."""

    def apply(self, index: int, command: bytes) -> str:
        self.state = [time.time_ns(), 0]
        return ""


class OtherSum(Sum):
    """Claims to be the same, and is not."""

    def apply(self, index: int, command: bytes) -> str:
        return super().apply(index, b"7" if command == b"8" else command)


class Stuck(Sum):
    """Waits for ever, in C, where no limit reaches it."""

    def apply(self, index: int, command: bytes) -> str:
        print("it waits", file=sys.stderr, flush=True)
        time.sleep(3600)
        return ""


class Jobs(q.StateMachine):
    """A queue in a dict, whose order only an exact snapshot keeps."""

    def __init__(self) -> None:
        self.state: dict[str, int] = {}
        self.last: str | None = None
        self.process = os.getpid()
        self.queues = (("default", 1), ("default", 2))  # a loaded copy pickles differently

    def apply(self, index: int, command: bytes) -> str:
        if command == b"wordy":
            return "x" * 2_000_000
        self.state[command.decode()] = index
        self.last = command.decode()
        return str(len(self.state))

    def query(self, command: bytes) -> str:
        return "x" * 2_000_000 if command == b"wordy" else " ".join(self.state)


class PlainJobs(Jobs):
    """Writes format 1."""

    def snapshot(self) -> bytes:
        return super().snapshot()


PlainJobs.__name__ = "Jobs"
NewSum.__name__ = ThirdSum.__name__ = OtherSum.__name__ = Fragile.__name__ = Typo.__name__ = "Sum"

if __name__ == "__main__":
    q.serve(sys.argv[1], int(sys.argv[2]), machine=globals()[sys.argv[3]])
