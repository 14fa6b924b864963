"""Real protocols as Python classes, for compare.py. `protocols.py CASE` prints a rate by CPU time.

A case is a row of compare.py, such as python/raft. Those of Lua are in protocols.lua.
"""

from __future__ import annotations

import subprocess
import sys
import time
from collections import deque
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from typing import NamedTuple

import quorate as q
from quorate._bridge.lua import interpreter
from quorate.textbook import RicartAgrawala

HERE = Path(__file__).resolve().parent
EXAMPLES = HERE.parents[2] / "examples"
sys.path += [str(EXAMPLES), str(EXAMPLES / "protocols")]
from raft import Raft  # noqa: E402
from register import Register  # noqa: E402


class Phase(Enum):
    IDLE = 0
    WAITING = 1
    INSIDE = 2


class Request(NamedTuple):
    time: int
    node: int


@dataclass
class Lock:
    phase: Phase = Phase.IDLE
    request: Request | None = None
    granted: set[int] = field(default_factory=set)
    deferred: deque[Request] = field(default_factory=deque)


class MutexOfObjects(q.Node):
    """Ricart and Agrawala's algorithm, with its state in objects."""

    judged_by = "mutual-exclusion"
    fault_model = RicartAgrawala.fault_model

    def on_start(self) -> None:
        self.time, self.lock = 0, Lock()

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        if self.lock.phase is Phase.IDLE:
            self.lock.phase, self.lock.request = Phase.WAITING, Request(self.time + 1, self.id)
            self.send_all(self.time + 1)

    def on_message(self, sender: int, message: int | str) -> None:
        lock = self.lock
        if message == "grant":
            lock.granted.add(sender)
            if len(lock.granted) == len(self.peers):
                lock.phase = Phase.INSIDE
                self.note_enter()
                self.set_timer("leave", 0.002)
            return
        self.time, request = max(self.time, message), Request(message, sender)
        if lock.request and lock.request < request:
            lock.deferred.append(request)
        else:
            self.send(sender, "grant")

    def on_timer(self, name: str) -> None:
        self.note_leave()
        for request in self.lock.deferred:
            self.send(request.node, "grant")
        self.lock = Lock()


def explore(protocol: type[q.Node], **bounds: object) -> float:
    """Complete checks in an hour. Two builds may need different numbers of states for one."""
    q.explore(protocol, jobs=1, depth=1, **bounds)  # imports
    began = time.process_time()
    found = q.explore(protocol, jobs=1, **bounds)
    assert found.ok, found
    return 3600 / (time.process_time() - began)


def campaign(protocol: type[q.Node], seeds: int) -> float:
    """Trace events."""
    q.campaign(protocol, seeds=1, jobs=1, events=100)  # imports
    began = time.process_time()
    return q.campaign(protocol, seeds=seeds, jobs=1).events / (time.process_time() - began)


def lua(case: str) -> float:
    program, environment = interpreter()
    command = [program, HERE / "protocols.lua", case, EXAMPLES]
    return float(subprocess.check_output(command, env=environment))


CASES = {
    "explore-register": lambda: explore(Register, clients=["write a", ["read"]]),
    "explore-mutex": lambda: explore(RicartAgrawala, **RicartAgrawala.bounds),
    "explore-raft": lambda: explore(Raft, proposals=["a"], timeouts=1),
    "explore-objects": lambda: explore(MutexOfObjects, **RicartAgrawala.bounds),
    "specification": lambda: campaign(RicartAgrawala, 5),
    "register": lambda: campaign(Register, 10),
    "raft": lambda: campaign(Raft, 10),
}

if __name__ == "__main__":
    language, case = sys.argv[1].split("/")
    print(lua(case) if language == "lua" else CASES[case]())
