"""The network between a server's computers: UDP, a shared localhost, and fast retransmit."""

import ctypes
import select
import shlex
import socket
import struct
import subprocess

import pytest
import quorate as q
from program_support import PYTHON, virtual
from socket_support import PRELUDE, cluster, said

pytestmark = virtual
SHARED = {"shared_localhost": True}

COUNTING = """
s = udp(9)
time.sleep(1)
while me == "n0": say(int(s.recv(9)))
for number in range(100):
    s.sendto(b"%d" % number, ("n0", 9))
    time.sleep(0.01)
"""
ALL = list(range(100))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "holds"),
    [
        ({"do": "loss", "probability": 0.5}, lambda got: 30 < len(set(got)) == len(got) < 70),
        ({"do": "corrupt", "probability": 0.5}, lambda got: 30 < len(set(got) & set(ALL)) == len(got) < 70),
        ({"do": "duplicate", "probability": 1}, lambda got: sorted(got) == sorted(2 * ALL)),
        ({"do": "reorder", "probability": 0.5, "spread": 0.1}, lambda got: got != ALL == sorted(got)),
        ({"do": "isolate", "node": 1}, lambda got: not got),
        ({"do": "pause", "node": 1}, lambda got: got == ALL),
    ],
)
def test_faults_act_on_datagrams(tmp_path, fault, holds):
    hashes = set()
    for _ in range(2):
        with cluster(tmp_path, COUNTING, seed=1) as c:
            c.apply(q.Plan([{"at": 0.9, "for": 2, **fault}]))
            c.run(4)
            hashes.add(c.hash)
    assert holds([int(line) for line in said(tmp_path)])
    assert len(hashes) == 1


@pytest.mark.slow
@pytest.mark.parametrize(("how", "expected"), [({}, "ECONNREFUSED"), ({"disk": "lost"}, "none")])
def test_only_a_node_with_power_refuses_datagrams(tmp_path, how, expected):
    code = "s = udp(9); time.sleep(2); s.settimeout(1); s.connect(('n1', 9)); s.send(b'x')\n"
    with cluster(tmp_path, code + "say(outcome(s.recv, 1))") as c:
        c.apply(q.Plan([{"at": 1, "do": "crash", "node": 2, **how}]))
        c.run(4)
    assert said(tmp_path) == [expected]


@pytest.mark.parametrize("fields", [{}, SHARED])
def test_no_byte_reaches_the_host(tmp_path, fields):
    """The host has sockets at localhost, at the addresses of both nodes, and at two that no computer has."""
    addresses = ["127.0.0.1", "127.1.0.1", "127.1.0.2", "127.2.0.1", "127.9.9.9"]
    doors = [socket.create_server((address, 0)) for address in addresses]
    boxes = [socket.socket(type=socket.SOCK_DGRAM) for _ in addresses]
    for box, address in zip(boxes, addresses, strict=True):
        box.bind((address, 0))
    code = f"""
for door, box in {[(d.getsockname(), b.getsockname()) for d, b in zip(doors, boxes, strict=True)]}:
    s = udp()
    sent = {{outcome(s.sendto, b"x", box), outcome(s.sendmsg, [b"x"], [], 0, box)}}
    time.sleep(0.1)
    s.connect(box)
    sent.add(outcome(os.write, s.fileno(), b"x"))
    say(s.getsockname()[0], *sent, outcome(socket.socket().connect, door))
say(len(open("/proc/net/tcp").readlines()), len(open("/proc/net/udp").readlines()))
"""
    with cluster(tmp_path, code, fields=fields) as c:
        c.run(2)
    assert said(tmp_path) == [
        "127.0.0.1 1 ECONNREFUSED",
        *["127.1.0.1 1 ECONNREFUSED"] * 2,
        *["127.1.0.1 ENETUNREACH ENETUNREACH"] * 2,
        "1 2",
    ]
    assert not select.select(doors + boxes, [], [], 0)[0]
    for one in doors + boxes:
        one.close()


LAPTOP = """
def serve(door, box):
    s, peer = door.accept()
    s.send(f"{peer[0]} {s.getsockname()[0]}".encode())
    while True:
        sender = box.recvfrom(9)[1]
        box.sendto(sender[0].encode(), sender)
def call(door, box):
    s = socket.create_connection(door)
    say(s.recv(99), s.getsockname()[0], s.getpeername() == door)
    for connects in False, True:
        s = udp()
        if connects: s.connect(box)
        s.sendto(b"x", box)
        data, sender = s.recvfrom(99)
        say(data, sender == box)
"""


def test_a_shared_localhost_looks_like_that_of_one_kernel(tmp_path):
    alone = """
import threading
box = udp()
threading.Thread(target=serve, args=(door, box), daemon=True).start()
call(door.getsockname(), box.getsockname())
"""
    apart = """
if me == "n1":
    others = [udp() for _ in range(9)]
    serve(socket.create_server(("localhost", 9002)), udp(9002))
time.sleep(1)
call(("127.0.0.1", 9002), ("127.0.0.1", 9002))
"""
    prelude = PRELUDE.replace('("", 7)', '("", 0)').replace('""', '"127.0.0.1"')
    expected = subprocess.check_output([*PYTHON, "-c", prelude + LAPTOP + alone], text=True)
    with cluster(tmp_path, LAPTOP + apart, fields=SHARED) as c:
        c.run(2)
    assert said(tmp_path) == expected.splitlines()


@pytest.mark.slow
def test_localhost_leads_over_the_link_to_the_only_listener(tmp_path):
    code = """
ports = {"n0": [1], "n1": [1, 2, 3], "n2": [3, 4]}[me]
doors = [socket.create_server(("localhost", port)) for port in ports]
time.sleep(1)
for port in range(1, 6):
    began = time.time()
    reached = outcome(lambda: bool(socket.create_connection(("localhost", port), 1)))
    say(reached, round(time.time() - began, 1))
"""
    with cluster(tmp_path, code, nodes=3, fields=SHARED, delay="50ms") as c:
        c.isolate(3)
        c.run(3)
    assert said(tmp_path) == ["True 0.0", "True 0.1", "ECONNREFUSED 0.0", "none 1.0", "ECONNREFUSED 0.0"]


UDP_IDS = """
door.close()
s = udp(int(sys.argv[1]))
for number in range(999): s.sendto(f"{me}-{number}".encode(), s.recvfrom(9)[1])
"""
UDP_CLIENT = """
import json
s = udp()
s.connect(("localhost", int(sys.argv[1])))
for asked in map(json.loads, sys.stdin):
    s.send(b"next")
    say(json.dumps({"type": "generate_ok", "id": s.recv(99).decode(), "in_reply_to": asked["msg_id"]}))
"""


def verdict(folder, server, client, **fields):
    lines = {}
    for field, code in ("command", server), ("client", client):
        (folder / f"{field}.py").write_text(PRELUDE + code)
        lines[field] = shlex.join([*PYTHON, f"{field}.py", "900{number}"])
    options = {"workload": "unique-ids", "nodes": 2, "time_limit": 2, "rate": 5, "recovery": 0}
    with q.Cluster(q.Server(cwd=folder, **lines, **fields), **options) as c:
        c.load()
        return c.check()


@pytest.mark.slow
def test_clients_share_localhost_too(tmp_path):
    assert "shared_localhost = true" in str(verdict(tmp_path, UDP_IDS, UDP_CLIENT))
    assert verdict(tmp_path, UDP_IDS, UDP_CLIENT, **SHARED).ok


@pytest.mark.slow
@pytest.mark.parametrize(
    ("then", "suggested"),
    [
        ("sys.exit(1)", True),
        ("pass", True),
        ("door = socket.create_server(('', 8))", True),
        ("time.sleep(1); door = socket.create_server(('', 7))", False),  # it has only waited for itself
    ],
)
def test_a_failing_verdict_suggests_a_shared_localhost(tmp_path, then, suggested):
    code = f"""
if me == "n0":
    door.close()
    time.sleep(1)
    outcome(socket.create_connection, ("localhost", 7))
    {then}
time.sleep(99)
"""
    assert ("shared_localhost = true" in str(verdict(tmp_path, code, "", start_timeout=5))) == suggested


@pytest.mark.slow
def test_a_failing_verdict_names_an_address_outside(tmp_path):
    with socket.create_server(("127.9.9.9", 0)) as door:
        result = verdict(tmp_path, f"socket.create_connection({door.getsockname()})", "")
        assert "({}:{})".format(*door.getsockname()) in str(result)


def kernel_after_a_loss():
    """What is there at once when three segments have followed a lost one. A busy kernel may be late."""
    attach_filter, detach_filter = 26, 27
    drop_all = ctypes.create_string_buffer(struct.pack("HBBI", 6, 0, 0, 0))
    door = socket.create_server(("127.0.0.1", 0))
    with door, socket.create_connection(door.getsockname()) as a, door.accept()[0] as b:
        a.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        b.setsockopt(socket.SOL_SOCKET, attach_filter, struct.pack("HP", 1, ctypes.addressof(drop_all)))
        a.send(b"0")
        b.setsockopt(socket.SOL_SOCKET, detach_filter, 0)
        for byte in b"1", b"2", b"3":
            a.send(byte)
        return b.recv(4, socket.MSG_WAITALL).decode() if select.select([b], [], [], 0)[0] else ""


@pytest.mark.slow
def test_three_later_segments_repair_a_loss_as_in_the_kernel(tmp_path):
    code = """
if me == "n0": say(door.accept()[0].recv(4, socket.MSG_WAITALL).decode())
else:
    time.sleep(0.5)
    s = socket.create_connection(("n0", 7))
    time.sleep(1 - time.time() % 1)
    for byte in b"0", b"1", b"2", b"3": s.send(byte), time.sleep(0.02)
"""
    with cluster(tmp_path, code) as c:
        c.apply(q.Plan([{"at": 0.9, "for": 0.11, "do": "loss", "probability": 1}]))
        c.run(1.16)
    assert said(tmp_path) == [max(kernel_after_a_loss() for _ in range(50))]
