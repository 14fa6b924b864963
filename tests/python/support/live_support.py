"""What tests of live clusters share: waiting for a condition, free ports, and nodes started by hand.

No test asserts how long something takes in real time; such claims are benchmarks, in bench/. A test waits for
a condition, with a limit that only a hang reaches, and asserts what has happened.
"""

from __future__ import annotations

import contextlib
import os
import random
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from quorate._deploy.remote import node_command
from quorate._system import system
from schedules import own_fields

PATIENCE = 120.0  # seconds; only a hang reaches this, however busy the machine is
HAS_PROCESSES = sys.platform == "linux" and "QUORATE_PORTABLE" not in os.environ  # see .ci/platforms
STEADY = {"election_timeout": "600ms"}  # for tests that need one leader throughout


class PatientCluster(q.Cluster):
    """If it is live, its calls and the operations of its loads wait for PATIENCE unless a test says
    otherwise. A simulated one is unchanged.
    """

    _patient = False

    def __init__(self, *args: Any, **options: Any) -> None:
        self._patient = options.get("runtime") == "live"
        super().__init__(*args, **({"timeout": PATIENCE} if self._patient else {}) | options)

    def load(self, workload: q.Workload | None = None, *, wait: bool = True, **fields: Any) -> q.LoadReport:
        if self._patient and wait and workload is None:
            fields.setdefault("timeout", PATIENCE)
        return super().load(workload, wait=wait, **fields)


def transfer(c: q.Cluster, node: int) -> int:
    """A leader cancels a transfer that takes longer than its election timeout; this asks again."""

    def leads() -> bool:
        with contextlib.suppress(q.FailedError, q.NoLeaderError, q.NodeDownError, q.BusyError):
            return c.transfer(node) == node
        return False

    assert eventually(leads)
    return node


def eventually(holds: Callable[[], object]) -> bool:
    """Whether the condition comes true within PATIENCE of real time, which other processes need."""
    end = time.monotonic() + PATIENCE
    while not holds():  # true once is enough: the nodes' status keeps changing
        if time.monotonic() > end:
            return False
        time.sleep(0.01)
    return True


def all_catch_up(r: q.Remote) -> bool:
    """Whether all nodes come to have applied every acknowledged write. Their last reports in a status may
    agree because they are all older than that write, so this also asks each node itself.
    """

    def agree() -> bool:
        nodes = r.status().nodes
        try:
            applied = {int(own_fields(r, node.node)["applied"]) for node in nodes}
        except q.OperatingError:
            return False
        return len(applied | {node.applied for node in nodes}) == 1

    return eventually(agree)


def ports(count: int) -> list[int]:
    """Free ports, outside the system's ephemeral range if possible. Otherwise another test might get the port
    of a killed node before that node restarts.
    """
    given_away = Path("/proc/sys/net/ipv4/ip_local_port_range").read_text(encoding="ascii").split()
    low, high = map(int, given_away)
    left = [*range(10_000, low), *range(high + 1, 65_536)] or range(10_000, 65_536)
    found: list[int] = []
    while len(found) < count:
        port = random.SystemRandom().choice(left)
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            found += [port] if port not in found else []
    return found


class ByHand:
    """Three nodes of a cluster file, started as a person would."""

    def __init__(self, folder: Path, nodes: int = 3, more: tuple[str, ...] = ()) -> None:
        self.folder, self.file = folder, folder / "cluster.toml"
        self.running: dict[int, subprocess.Popen[bytes]] = {}
        lines = ["[cluster]", 'name = "orders"', 'client_retry = "50ms"', f'timeout = "{PATIENCE}s"', *more]
        for i, port in enumerate(ports(nodes), 1):
            lines += [f"[node.{i}]", *self.places(i, port)]
        for name, role in (("alice", "admin"), ("bob", "write"), ("carol", "read")):
            lines += [f"[client.{name}]", f'role = "{role}"']
        self.file.write_text("\n".join(lines) + "\n", encoding="utf-8")
        q.keygen(self.file)
        for i in range(1, nodes + 1):
            subprocess.run(self.command("format", i), check=True, stdout=subprocess.DEVNULL)
            self.start(i)

    def places(self, node: int, port: int) -> list[str]:
        return [f'endpoint = "tcp://127.0.0.1:{port}"']

    def command(self, verb: str, node: int, *options: str) -> Sequence[str]:
        return node_command(verb, self.file, node, *options)

    def start(self, node: int, *options: str) -> None:
        with (self.folder / f"n{node}.err").open("ab") as said:
            self.running[node] = subprocess.Popen(self.command("run", node, *options), stderr=said)

    def said(self, node: int) -> str:
        return (self.folder / f"n{node}.err").read_text(encoding="utf-8")

    def kill(self, node: int, number: int = system.KILL) -> int:
        process = self.running.pop(node)
        process.send_signal(number)
        return process.wait(PATIENCE)

    def pause(self, *nodes: int) -> None:
        """Returns once these nodes, or all, no longer run."""
        for node in nodes or self.running:
            self.running[node].send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, self.running[node].pid, os.WSTOPPED | os.WNOWAIT)

    def connect(self, name: str = "alice") -> q.Remote:
        return q.connect(self.file, key=self.folder / "keys" / f"{name}.key")

    def close(self) -> None:
        for node in list(self.running):
            self.kill(node)


def by_hand(folder: Path, more: tuple[str, ...] = (), kind: type[ByHand] = ByHand) -> Iterator[ByHand]:
    """Starts such nodes for a fixture. Skips if the build lacks them."""
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    cluster = kind(folder, more=more)
    yield cluster
    cluster.close()
