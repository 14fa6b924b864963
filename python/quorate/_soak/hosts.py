"""A deployed cluster on one machine, as its operator sees it.

Each node has a host with its own copy of the cluster file. The operator has the original, and copies it to
the hosts. A host is a folder here. A node's output goes to the file ``said`` in it, and its log to
``node.log``.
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
from quorate._system import system
from quorate.errors import OperatingError, UnknownOutcome

PATIENCE = 60.0  # seconds that anything may take, on a busy machine
LOOK = 0.02  # seconds between two polls
ELECTION = 0.3  # the least election timeout, in seconds
GIVEN_AWAY = Path("/proc/sys/net/ipv4/ip_local_port_range")  # the system's ephemeral ports

_used_ports: set[int] = set()  # ports


class UnmendedError(OperatingError):
    """The cluster has not recovered, though the operator followed all instructions."""


def until(what: str, holds: Callable[[], object]) -> None:
    """Waits for a condition. Raises UnmendedError, which names `what`, after PATIENCE seconds."""
    end = time.monotonic() + PATIENCE
    while not holds():
        if time.monotonic() > end:
            raise UnmendedError(f"{what}: not within {PATIENCE:.0f} s")
        time.sleep(LOOK)


def free_port() -> int:
    """Returns a port that is free and was not returned before. It is not an ephemeral port, so no outgoing
    connection takes it while its node is down.
    """
    low, high = map(int, GIVEN_AWAY.read_text(encoding="ascii").split())
    left = [*range(10_000, low), *range(high + 1, 65_536)] or range(10_000, 65_536)
    while True:
        port = random.SystemRandom().choice(left)
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            if port not in _used_ports:
                _used_ports.add(port)
                return port


class Host:
    """The folder and the process of one node."""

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

    def end(self, number: int = system.KILL) -> None:
        """Ends the node if it was started, by default with SIGKILL, as a power cut would. Raises
        UnmendedError if it had already exited.
        """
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
    """Ends the nodes of these hosts, even if some have already exited."""
    for host in hosts:
        with suppress(UnmendedError):
            host.end()


class Operator:
    """The operator of a cluster: the operator's copy of the cluster file, the keys, and the hosts by node."""

    def __init__(self, folder: Path, nodes: int) -> None:
        self.folder, self.file = folder, folder / "cluster.toml"
        self.hosts = {i: Host(folder / f"n{i}", i) for i in range(1, nodes + 1)}
        self._former_hosts: list[Host] = []  # hosts from which a node has moved
        self._remote: Remote | None = None
        self._renames = 0
        lines = ["[cluster]", 'name = "orders"', 'log = "info:node.log"', 'client_retry = "50ms"']
        lines += [f'timeout = "{PATIENCE}s"', "sessions = 1024"]
        lines += ["[options]", "snapshot_threshold = 500", "snapshot_keep = 100"]
        lines += [f'election_timeout = "{ELECTION}s"']  # a busy machine delays processes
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
        self._disconnect()
        end_all([*self.hosts.values(), *self._former_hosts])

    def others(self, host: Host) -> list[Host]:
        """All hosts except this one."""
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
        """Deletes a host's data. Its node then no longer knows the members, so it gets the current cluster
        file.
        """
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
        self._disconnect()

    def add(self, line: str, file: Path) -> None:
        """Adds a line to [cluster], or whole tables, and makes the keys that new tables need."""
        self._edit(r"^\[options\]", f"{line}\n[options]", file)
        keygen(file)

    def rename(self) -> None:
        """Gives the cluster another name."""
        self._renames += 1
        self._edit(r"^name = .*", f'name = "orders-{self._renames}"')

    def set_sessions(self, number: int) -> None:
        """Sets how many client sessions the nodes remember."""
        self._edit(r"^sessions = .*", f"sessions = {number}")

    def readdress(self, node: int, file: Path | None = None) -> None:
        """Gives a node another port."""
        where = rf"^(\[node\.{node}\]\n(?:key.*\n)?endpoint = ).*"
        self._edit(where, rf'\1"tcp://127.0.0.1:{free_port()}"', file)

    def rekey(self, node: int) -> None:
        """Gives a node another pair of keys."""
        keygen(self.file, f"n{node}")
        self._disconnect()

    def move(self, host: Host) -> Host:
        """Copies a node to a new host, at another address; the old host stays as it is."""
        new = Host(self.folder / f"n{host.node}-{len(self._former_hosts) + 2}", host.node)
        shutil.copytree(host.data, new.data)  # which makes its folder
        self.readdress(host.node)
        self.bring([new])
        self._former_hosts.append(host)
        self.hosts[host.node] = new
        return new

    # --- observing the cluster ---

    def connect(self, client: str = "operator") -> Remote:
        """A connection with the keys and addresses in the operator's file."""
        return connect(self.file, key=self.folder / "keys" / f"{client}.key")

    def _disconnect(self) -> None:
        if self._remote:
            self._remote.close()
        self._remote = None

    @property
    def remote(self) -> Remote:
        """The operator's connection. It is replaced when the file changes."""
        self._remote = self._remote or self.connect()
        return self._remote

    @contextmanager
    def named(self, host: Host, words: str) -> Iterator[None]:
        """Wraps a mistake in a ``with`` block. Afterwards, waits until the host's node prints a match for
        `words`.
        """
        before = host.said(words)
        yield
        until(f"{host} says '{words}'", lambda: host.said(words) > before)

    def _runs(self, node: NodeStatus) -> bool:
        """Whether the node is up, and is the process that was started last."""
        process = self.hosts[node.node].process
        return node.up and process is not None and process.poll() is None and process.pid == node.pid

    def _wait_for_status(self, what: str, holds: Callable[[Status], object]) -> None:
        try:
            until(what, lambda: holds(self.remote.status()))
        except UnmendedError as error:
            raise UnmendedError(f"{error}\n{self.remote.status()}") from None

    def up(self, host: Host) -> None:
        """Waits until the host's node is up."""
        self._wait_for_status(f"{host} takes part", lambda s: self._runs(s.nodes[host.node - 1]))

    def steady(self) -> None:
        """Waits until there is a leader, all nodes take part, and no node lags behind."""
        reached = self.write()

        def sound(n: NodeStatus) -> bool:
            return self._runs(n) and n.role != "recovering" and not n.warning and n.applied >= reached

        members = tuple(self.hosts)
        self._wait_for_status(
            "all nodes serve again", lambda s: s.leader and all(sound(s.nodes[i - 1]) for i in members)
        )

    def write(self, host: Host | None = None) -> int:
        """Commits a write, and returns its index. With `host`, also waits until that node has applied it."""
        reached = 0

        def commits() -> int:
            nonlocal reached
            with suppress(UnknownOutcome):  # the leader has changed meanwhile
                reached = self.remote.propose("operator", timeout=PATIENCE).index
            return reached

        until("a write is committed", commits)
        if host:
            self._wait_for_status(f"{host} follows", lambda s: s.nodes[host.node - 1].applied >= reached)
        return reached

    def lead(self, node: int) -> None:
        """Makes a node the leader, so that reads return its data. All other nodes are crashed and restarted
        until it leads.
        """
        others = [other for other in self.hosts if other != node]

        def leads(s: Status) -> bool:
            down = [n.node for n in s.nodes if not n.up and n.node in self.hosts]
            with suppress(OperatingError):  # if a node answers late, the next poll repeats the request
                for one in down:
                    self.remote.restart(one)
                if s.leader and s.leader != node and not down:
                    for other in others:
                        self.remote.crash(other)
                    time.sleep(2 * ELECTION)
            return s.leader == node and not down

        self._wait_for_status(f"n{node} leads", leads)
