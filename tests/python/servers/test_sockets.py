"""What a server's sockets do: as the kernel's, under faults, and towards the host."""

import shlex
import socket
import subprocess

import pytest
import quorate as q
from program_support import PROGRAMS, PYTHON, virtual
from socket_support import cluster, said

pytestmark = virtual


@pytest.mark.parametrize("file", ["tcp_probes.py", "udp_probes.py"])
def test_probes_agree_with_the_kernel(tmp_path, file):
    probes = [*PYTHON, str(PROGRAMS / file)]
    alone = subprocess.run(
        [*probes, tmp_path], capture_output=True, text=True, check=True
    ).stdout.splitlines()
    server = q.Server(command=shlex.join(probes) + " {folder}; sleep 100")
    with q.Cluster(server, nodes=1, logs=str(tmp_path)) as c:
        c.run(30)
    assert said(tmp_path) == alone
    assert len(alone) == (PROGRAMS / file).read_text().count("@probe")


def test_names_and_addresses(tmp_path):
    code = """
time.sleep(1)
s = socket.create_connection(("a" if me == "b" else "b", 7))
say(me, socket.gethostbyname(me), door.accept()[1][0], outcome(socket.gethostbyname, "c"))
say(outcome(socket.socket().bind, (s.getpeername()[0], 8)), outcome(socket.socket, socket.AF_INET6))
say(*dict(socket.if_nameindex()).values(), socket.getaddrinfo(me, 7, flags=socket.AI_ADDRCONFIG)[0][4][0])
"""
    with cluster(tmp_path, code, node_names="a,b") as c:
        c.run(2)
    assert said(tmp_path, "b") == [
        "b 127.1.0.2 127.1.0.1 none",
        "EADDRNOTAVAIL EAFNOSUPPORT",
        "lo eth0 127.1.0.2",
    ]
    assert "no IPv6 sockets" in (tmp_path / "b.log").read_text()


def test_the_sockets_of_the_host_are_out_of_reach(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    doors = [socket.create_server((address, 0)) for address in ("127.0.0.1", "127.9.9.9")]
    doors += [socket.create_server(name, family=socket.AF_UNIX) for name in ("door", f"\0{tmp_path}"[:99])]
    box = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    box.bind("box")
    code = f"""
for family, address in {[(int(door.family), door.getsockname()) for door in doors]}:
    say(outcome(socket.socket(family).connect, address))
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
say(outcome(s.sendto, b"x", "box"), outcome(s.sendmsg, [b"x"], [], 0, "box"))
say(outcome(socket.socket().sendto, b"x", socket.MSG_FASTOPEN, {doors[0].getsockname()}))
"""
    with cluster(tmp_path, code, nodes=1) as c:
        c.run(1)
    assert said(tmp_path) == [
        "ECONNREFUSED",
        "ENETUNREACH",
        *["ECONNREFUSED"] * 2,
        "ECONNREFUSED ENOTSUP",
        "ENOTSUP",
    ]
    for one in *doors, box:
        with one, pytest.raises(BlockingIOError):
            one.setblocking(False)
            one.recv(1) if one is box else one.accept()


# n1 echoes. A fault hits it from 2 s to 6 s. At 3 s, n0 tries a new connection, and then its old one.
WITNESS = """
began = time.time()
if me == "n1":
    s = door.accept()[0]
    s.send(s.recv(9))
else:
    time.sleep(1)
    old = socket.create_connection(("n1", 7))
    time.sleep(2)
    say(outcome(lambda: bool(socket.create_connection(("n1", 7), 0.1))))
    old.send(b"echo")
    say(outcome(old.recv, 9), round(time.time() - began))
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        ({"do": "crash", "node": 2}, ["ECONNREFUSED", "b'' 3"]),
        ({"do": "crash", "node": 2, "disk": "lost"}, ["none", "ECONNRESET 6"]),
        ({"do": "pause", "node": 2}, ["True", "b'echo' 6"]),
        ({"do": "isolate", "node": 2}, ["none", "b'echo' 6"]),
    ],
)
def test_what_a_peer_sees_of_a_fault(tmp_path, fault, expected):
    with cluster(tmp_path, WITNESS) as c:
        c.apply(q.Plan([{"at": 2, "for": 4, **fault}]))
        c.run(12)
    assert said(tmp_path) == expected


@pytest.mark.parametrize(
    ("disk", "down", "binds"), [("kept", 58, "EADDRINUSE"), ("kept", 61, "None"), ("lost", 0, "None")]
)
def test_time_wait_outlasts_a_kill_for_a_minute_but_no_power_cut(tmp_path, disk, down, binds):
    code = """
server = socket.socket()
say(taken := outcome(server.bind, ("", 8)))
if not taken:
    server.listen()
    client = socket.create_connection((me, 8))
    server.accept()[0].close()
    client.close()
"""
    with cluster(tmp_path, code, nodes=1) as c:
        c.run(1)
        c.crash(1, disk=disk)
        c.run(down)
        c.restart(1)
        c.run(0.5)
    assert said(tmp_path) == ["None", binds]
    assert ("set SO_REUSEADDR" in (tmp_path / "n0.log").read_text()) == (binds != "None")


def test_keep_alive_finds_a_partition(tmp_path):
    code = """
time.sleep(1)
s, began = socket.create_connection(("n1", 7)), time.time()
s.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
for option, value in (socket.TCP_KEEPIDLE, 10), (socket.TCP_KEEPINTVL, 2), (socket.TCP_KEEPCNT, 3):
    s.setsockopt(socket.IPPROTO_TCP, option, value)
say(outcome(s.recv, 1), round(time.time() - began))
"""
    with cluster(tmp_path, code) as c:
        c.run(25)
        c.isolate(2)
        c.run(60)
    assert said(tmp_path) == [f"ETIMEDOUT {20 + 10 + 3 * 2}"]


def test_delay_and_bandwidth_apply(tmp_path):
    code = """
time.sleep(1)
began = time.time()
if me == "n1":
    s = socket.create_connection(("n0", 7))
    say(round(time.time() - began, 1))
    s.sendall(bytes(3_000_000))
else:
    say(len(door.accept()[0].makefile("rb").read(3_000_000)), round(time.time() - began))
"""
    with cluster(tmp_path, code, delay="50ms") as c:
        c.apply(q.Plan([{"at": 0, "do": "bandwidth", "rate": 1_000_000}]))
        c.run(10)
    assert (said(tmp_path, "n1"), said(tmp_path)) == (["0.1"], ["3000000 3"])


def test_skew_sets_a_clock_back(tmp_path):
    code = "a = time.time(), time.monotonic(); time.sleep(2)\n"
    code += "say(round(time.time() - a[0]), round(time.monotonic() - a[1]))"
    with cluster(tmp_path, code, nodes=1) as c:
        c.run(1)
        c.skew(1, "-10s")
        c.run(2)
    assert said(tmp_path) == ["-8 2"]


def test_a_node_lists_and_signals_only_its_own_processes(tmp_path):
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE, start_new_session=True) as other:
        code = f"""
import signal
if not (child := os.fork()): time.sleep(99)
time.sleep(1)
ids = [int(name) for name in os.listdir("/proc")]
say({other.pid} in ids, ids[-2:] == [os.getpid(), child], len(ids) < 6)
say(outcome(os.kill, {other.pid}, 15), outcome(os.killpg, {other.pid}, 15))
say(outcome(signal.pidfd_send_signal, os.pidfd_open({other.pid}), 15))
say(os.kill(child, 15), os.wait()[1], str(child) in os.listdir("/proc"))
"""
        with cluster(tmp_path, code) as c:
            c.run(2)
    assert said(tmp_path) == ["False True True", "ESRCH ESRCH", "ESRCH", "None 15 False"]
    assert other.returncode == 0


def test_two_processors_and_a_signalfd_among_many_descriptors(tmp_path):
    code = """
import ctypes, select, signal
signal.pthread_sigmask(signal.SIG_BLOCK, [1])
poller, idle = select.epoll(), [os.eventfd(0) for _ in range(400)]
for fd in idle: poller.register(fd, select.EPOLLIN)
os.kill(os.getpid(), 1)
for _ in range(6):
    poller.register(fd := ctypes.CDLL(None).signalfd(-1, (1).to_bytes(128, "little"), 0), select.EPOLLIN)
    say(len(poller.poll(0.1)), os.cpu_count())
    poller.unregister(fd)
"""
    with cluster(tmp_path, code, nodes=1) as c:
        c.run(2)
    assert said(tmp_path) == ["1 2"] * 6
