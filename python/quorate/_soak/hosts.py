"""Nodes started by hand, as their operator has them: a host for each, with its own copy of the cluster file,
and the operator's copy, which the operator copies to them.

Here a host is a folder. A node's output goes to ``said`` in it, and its log to ``node.log``.
"""

from __future__ import annotations

import random
import re
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from quorate._deploy.remote import Remote, connect, keygen, node_command
from quorate._results.status import NodeStatus, Status
from quorate.errors import OperatingError

PATIENCE = 60.0  # seconds that anything may take, on a busy machine
LOOK = 0.02  # seconds between two looks
ELECTION = 0.3  # seconds until a follower without a leader stands for election, at least
GIVEN_AWAY = Path("/proc/sys/net/ipv4/ip_local_port_range")  # ports that the system gives to connections

_given: set[int] = set()  # ports


class UnmendedError(OperatingError):
    """The cluster has not recovered, though the operator followed all instructions."""


def until(what: str, holds: Callable[[], object]) -> None:
    """Waits for a condition."""
    end = time.monotonic() + PATIENCE
    while not holds():
        if time.monotonic() > end:
            raise UnmendedError(f"{what}: not within {PATIENCE:.0f} s")
        time.sleep(LOOK)


def free_port() -> int:
    """A new port each time, on which no process listens, and to which no connection is made while its node is
    down."""
    low, high = map(int, GIVEN_AWAY.read_text(encoding="ascii").split())
    left = [*range(10_000, low), *range(high + 1, 65_536)] or range(10_000, 65_536)
    while True:
        port = random.SystemRandom().choice(left)
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            if port not in _given:
                _given.add(port)
                return port


class Host:
    """Where a node runs, or ran."""

    def __init__(self, folder: Path, node: int) -> None:
        self.folder, self.node = folder, node
        self.file, self.data = folder / "cluster.toml", folder / "data" / f"n{node}"
        self.process: subprocess.Popen[bytes] | None = None

    def __repr__(self) -> str:
        return self.folder.name

    def run(self, verb: str, *options: str) -> subprocess.CompletedProcess[str]:
        """Runs a command that ends by itself, and keeps its output."""
        command = node_command(verb, self.file, self.node, *options)
        done = subprocess.run(
            command, cwd=self.folder, capture_output=True, text=True, timeout=PATIENCE, check=False
        )
        with (self.folder / "said").open("a", encoding="utf-8") as said:
            said.write(done.stdout + done.stderr)
        return done

    def start(self, *options: str) -> None:
        """Starts the node. It ends with the thread that started it, if the system supports that."""
        tied = ["setpriv", "--pdeathsig", "KILL"] if shutil.which("setpriv") else []
        command = [*tied, *node_command("run", self.file, self.node, *options)]
        with (self.folder / "said").open("ab") as said:
            self.process = subprocess.Popen(command, cwd=self.folder, stderr=said)

    def format(self) -> None:
        """Formats its data folder, which has to succeed."""
        if self.run("format").returncode:
            raise UnmendedError(f"{self} cannot be formatted")

    def tell(self, number: int) -> None:
        """Sends a signal to its process, if there is one."""
        if self.process:
            self.process.send_signal(number)

    def end(self, number: int = signal.SIGKILL) -> None:
        """Ends the node, if it was started; by kill -9, as the kernel or a power cut would. It must not have
        ended by itself."""
        process, self.process = self.process, None
        if process and process.poll() is not None:
            raise UnmendedError(f"{self} ended by itself, with {process.returncode}")
        if process:
            process.send_signal(number)
            process.wait(PATIENCE)

    def said(self, words: str) -> int:
        """How often its node has printed a match for a regular expression."""
        files = [self.folder / "said", *self.folder.glob("node.log*")]
        return sum(len(re.findall(words, f.read_text("utf-8", "replace"))) for f in files if f.exists())


def end_all(hosts: Iterable[Host]) -> None:
    """Ends the nodes of hosts that are given up. Some may have ended by themselves."""
    for host in hosts:
        with suppress(UnmendedError):
            host.end()


class Operator:
    """The operator of a cluster: the operator's copy of the cluster file, the keys, and the hosts by node."""

    def __init__(self, folder: Path, nodes: int) -> None:
        self.folder, self.file = folder, folder / "cluster.toml"
        self.hosts = {i: Host(folder / f"n{i}", i) for i in range(1, nodes + 1)}
        self._left: list[Host] = []  # from which a node has moved
        self._remote: Remote | None = None
        self._names = 0
        lines = ["[cluster]", 'name = "orders"', 'log = "info:node.log"', 'client_retry = "50ms"']
        lines += [f'timeout = "{PATIENCE}s"', "sessions = 1024"]
        lines += ["[options]", "snapshot_threshold = 500", "snapshot_keep = 100"]
        lines += [f'election_timeout = "{ELECTION}s"']  # a busy machine holds processes up
        for i in self.hosts:
            lines += [f"[node.{i}]", f'endpoint = "tcp://127.0.0.1:{free_port()}"']
        lines += ["[client.operator]", 'role = "admin"', "[client.writer]", 'role = "write"']
        self.file.write_text("\n".join(lines) + "\n", encoding="utf-8")
        keygen(self.file)
        for host in self.hosts.values():
            host.folder.mkdir()
            self.bring([host])
            host.format()
            host.start()

    def close(self) -> None:
        """Ends all nodes."""
        self._forget()
        end_all([*self.hosts.values(), *self._left])

    def others(self, host: Host) -> list[Host]:
        """All hosts but that one."""
        return [other for other in self.hosts.values() if other is not host]

    # --- the cluster file ---

    def bring(self, hosts: Iterable[Host]) -> None:
        """Copies the file to these hosts, and to each its own secret key."""
        for host in hosts:
            (host.folder / "keys").mkdir(exist_ok=True)
            shutil.copy(self.folder / "keys" / f"n{host.node}.key", host.folder / "keys")
            new = host.folder / "new.toml"
            shutil.copy(self.file, new)
            new.replace(host.file)

    def lose_disk(self, host: Host) -> None:
        """Its data is gone, and so is what its node had learnt of members: it gets the file that has them."""
        shutil.rmtree(host.data)
        self.bring([host])

    def take_over(self, hosts: Iterable[Host]) -> None:
        """Copies the file to these hosts and restarts them, one after the other."""
        for host in hosts:
            self.bring([host])
            host.end(signal.SIGTERM)
            host.start()
            self.up(host)

    def _edit(self, pattern: str, by: str, file: Path | None = None) -> None:
        """Changes the first match in the operator's file or a host's."""
        file = file or self.file
        text, count = re.subn(pattern, by, file.read_text("utf-8"), count=1, flags=re.MULTILINE)
        assert count, pattern
        new = file.with_name("new.toml")
        new.write_text(text, encoding="utf-8")
        new.replace(file)
        self._forget()

    def add(self, line: str, file: Path) -> None:
        """A line of [cluster], or whole tables; these get their keys."""
        self._edit(r"^\[options\]", f"{line}\n[options]", file)
        keygen(file)

    def rename(self) -> None:
        """Gives the cluster another name."""
        self._names += 1
        self._edit(r"^name = .*", f'name = "orders-{self._names}"')

    def set_sessions(self, number: int) -> None:
        """How many clients' sessions the nodes remember."""
        self._edit(r"^sessions = .*", f"sessions = {number}")

    def readdress(self, node: int, file: Path | None = None) -> None:
        """Gives a node another port."""
        where = rf"^(\[node\.{node}\]\n(?:key.*\n)?endpoint = ).*"
        self._edit(where, rf'\1"tcp://127.0.0.1:{free_port()}"', file)

    def rekey(self, node: int) -> None:
        """Gives a node another pair of keys."""
        keygen(self.file, f"n{node}")
        self._forget()

    def move(self, host: Host) -> Host:
        """Copies a node to a new host, at another address; the old host stays as it is."""
        new = Host(self.folder / f"n{host.node}-{len(self._left) + 2}", host.node)
        shutil.copytree(host.data, new.data)  # which makes its folder
        self.readdress(host.node)
        self.bring([new])
        self._left.append(host)
        self.hosts[host.node] = new
        return new

    # --- looking ---

    def connect(self, client: str = "operator") -> Remote:
        """A connection with the keys and addresses in the operator's file."""
        return connect(self.file, key=self.folder / "keys" / f"{client}.key")

    def _forget(self) -> None:
        if self._remote:
            self._remote.close()
        self._remote = None

    @property
    def remote(self) -> Remote:
        """One connection, until the file changes."""
        self._remote = self._remote or self.connect()
        return self._remote

    @contextmanager
    def named(self, host: Host, words: str) -> Iterator[None]:
        """Makes a mistake inside a ``with`` block; that host's node must print a match for the text."""
        before = host.said(words)
        yield
        until(f"{host} says '{words}'", lambda: host.said(words) > before)

    def _runs(self, node: NodeStatus) -> bool:
        """Whether it takes part, as the process that was started last."""
        process = self.hosts[node.node].process
        return node.up and process is not None and process.poll() is None and process.pid == node.pid

    def _status(self, what: str, holds: Callable[[Status], object]) -> None:
        try:
            until(what, lambda: holds(self.remote.status()))
        except UnmendedError as error:
            raise UnmendedError(f"{error}\n{self.remote.status()}") from None

    def up(self, host: Host) -> None:
        """Waits until its node takes part."""
        self._status(f"{host} takes part", lambda s: self._runs(s.nodes[host.node - 1]))

    def steady(self) -> None:
        """Waits until there is a leader, all nodes take part, and no node lags behind."""
        reached = self.write()

        def sound(n: NodeStatus) -> bool:
            return self._runs(n) and n.role != "recovering" and not n.warning and n.applied >= reached

        members = tuple(self.hosts)
        self._status(
            "all nodes serve again", lambda s: s.leader and all(sound(s.nodes[i - 1]) for i in members)
        )

    def write(self, host: Host | None = None) -> int:
        """Commits a write that the node of that host has too. Returns its index."""
        reached = self.remote.propose("operator", timeout=PATIENCE).index
        if host:
            self._status(f"{host} follows", lambda s: s.nodes[host.node - 1].applied >= reached)
        return reached

    def lead(self, node: int) -> None:
        """Makes that node the leader, so that reads return its data: all other nodes are killed and
        restarted, and have then missed the latest write."""
        others = [other for other in self.hosts if other != node]

        def leads(s: Status) -> bool:
            down = [n.node for n in s.nodes if not n.up and n.node in self.hosts]
            with suppress(OperatingError):  # who answers late is told again
                for one in down:
                    self.remote.restart(one)
                if s.leader and s.leader != node and not down:
                    for other in others:
                        self.remote.crash(other)
                    time.sleep(2 * ELECTION)
            return s.leader == node and not down

        self._status(f"n{node} leads", leads)
