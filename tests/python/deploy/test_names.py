"""Nodes by hand whose endpoints have names, on hosts that know these names in different ways."""

from __future__ import annotations

import re
import socket
import subprocess
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import pytest
import quorate as q
from checkout import SUPPORT
from live_support import PATIENCE, ByHand, eventually, ports
from quorate.remote import node_command

# "own": as Debian names a host; "both": as cloud images do.
HOSTS = "127.0.0.1 localhost both\n::1 localhost both six\n127.0.1.1 own\n"
BEGIN = 'mount --bind "$1" /etc/hosts; shift; '
OFF = "ip link set lo up; sysctl -qw net.ipv6.conf.all.disable_ipv6=1; "


class Named(ByHand):
    """Their names by node; "-": it listens on IPv4 alone, whatever addresses its name has."""

    names: tuple[str, ...] = ()

    def places(self, node: int, port: int) -> list[str]:
        name = self.names[node - 1]
        bind = [f'bind = "tcp://127.0.0.1:{port}"'] if name.endswith("-") else []
        return [f'endpoint = "tcp://{name.rstrip("-")}:{port}"', *bind]


def listens_everywhere(port: str) -> bool:
    """Also at an address of this host that its name does not have."""
    try:
        socket.create_connection(("127.0.0.9", int(port)), timeout=PATIENCE).close()
    except ConnectionRefusedError:
        return False
    return True


def serve(*names: str) -> None:
    """The nodes elect a leader, serve, and reconnect to one that was away. A node whose name resolves to
    loopback on its own host must still be reachable from others, unless loopback was asked for.
    """
    Named.names = names
    with tempfile.TemporaryDirectory() as folder:
        hand = Named(Path(folder), more=('log = "info"',))
        try:
            with hand.connect() as r:
                away = r.wait_leader(PATIENCE)
                r.put("x", "1", timeout=PATIENCE)
                hand.kill(away)
                r.put("x", "2", timeout=PATIENCE)
                hand.start(away)
                assert eventually(lambda: all(n.up for n in r.status().nodes)), r.status()
                assert r.get("x") == "2"
            given = re.findall(r'endpoint = "tcp://.*:(\d+)"', hand.file.read_text(encoding="utf-8"))
            wanted = [name.lower() != "localhost" and not name.endswith("-") for name in names]
            # A node that was killed counts as up until it has been silent for a while.
            assert eventually(lambda: [listens_everywhere(port) for port in given] == wanted)
            told = "listens on every address of this host: the name in tcp://"
            assert [told in hand.said(node) for node in (1, 2, 3)] == wanted
        finally:
            hand.close()


def on_a_host(tmp_path: Path, begin: str, flags: str, *names: str) -> None:
    """Runs in its own namespaces, where it may change the host's names."""
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    hosts = tmp_path / "hosts"
    hosts.write_text(HOSTS, encoding="utf-8")
    shell = ["unshare", flags, "sh", "-ec"]
    if subprocess.run([*shell, BEGIN + begin, "sh", hosts], capture_output=True).returncode:
        pytest.skip("this user makes no namespaces here")
    line = [sys.executable, "-c", f"import runpy; runpy.run_path({__file__!r})['serve'](*{names})"]
    done = subprocess.run(
        [*shell, f'{BEGIN}{begin}exec "$@"', "sh", hosts, *line],
        cwd=SUPPORT,
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done.stderr


@pytest.mark.slow
def test_names_of_either_family(tmp_path: Path) -> None:
    on_a_host(tmp_path, "", "-m", "both-", "six", "own")


@pytest.mark.slow
def test_the_name_of_a_cloud_image(tmp_path: Path) -> None:
    on_a_host(tmp_path, "", "-m", "both", "localhost", "own")


@pytest.mark.slow
def test_localhost_without_ipv6(tmp_path: Path) -> None:
    on_a_host(tmp_path, OFF, "-mn", "localhost", "LOCALHOST", "both-")


def test_a_name_that_nobody_knows(tmp_path: Path) -> None:
    """The status reports a name that does not resolve, and no call waits for it."""
    file = tmp_path / "cluster.toml"
    file.write_text(
        '[cluster]\nname = "orders"\ninsecure = true\n[node.1]\nendpoint = "tcp://nobody.invalid:7001"\n',
        encoding="utf-8",
    )
    with q.connect(file) as r:
        assert eventually(lambda: "no address is known for the name in tcp://nobody" in str(r.status()))


def test_names_have_no_case(tmp_path: Path) -> None:
    """Two nodes cannot share an endpoint."""
    file, text = (
        tmp_path / "cluster.toml",
        '[cluster]\nname = "a"\n[node.1]\nendpoint = "tcp://LocalHost:%d"\n',
    )
    [port] = ports(1)
    file.write_text(text % port, encoding="utf-8")
    subprocess.run(node_command("format", file, 1), check=True, capture_output=True)
    file.write_text(f'{text % port}[node.2]\nendpoint = "tcp://localhost:{port}"\n', encoding="utf-8")
    with pytest.raises(q.QuorateError, match="the same endpoint"):
        q.connect(file)


def test_a_node_listens_on_the_ipv4_address_of_its_interface(tmp_path: Path) -> None:
    class OnInterface(ByHand):
        def places(self, node: int, port: int) -> list[str]:
            self.port = port
            return [*super().places(node, port), f'bind = "tcp://lo:{port}"']

    with closing(OnInterface(tmp_path, nodes=1)) as hand:
        assert eventually(lambda: "listening" in hand.said(1))
        socket.create_connection(("127.0.0.1", hand.port)).close()
        assert not listens_everywhere(str(hand.port))
