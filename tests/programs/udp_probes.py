"""Probes of udp(7), netdevice(7) and proc_net(5), under the rules of tcp_probes.py."""

import asyncio
import ctypes
import fcntl
import os
import select
import signal
import socket
import struct
import sys
import termios
from pathlib import Path
from select import POLLIN, POLLRDHUP
from socket import MSG_DONTWAIT, MSG_PEEK, MSG_TRUNC, SOL_SOCKET

sys.path.insert(0, str(Path(__file__).parent))
from tcp_probes import HERE, bound, events, listener, outcome, soon, waiting

LIBC = ctypes.CDLL(None, use_errno=True)
PROBES = []
probe = PROBES.append


def udp(address=None):
    s = socket.socket(type=socket.SOCK_DGRAM)
    if address is not None:
        s.bind((address, 0))
    return s


def pair():
    """The first is connected to the second."""
    a, b = udp(), udp(HERE)
    a.connect(b.getsockname())
    return a, b


@probe
def a_new_socket():
    s = udp()
    kinds = [s.getsockopt(SOL_SOCKET, o) for o in (socket.SO_DOMAIN, socket.SO_TYPE, socket.SO_PROTOCOL)]
    calls = [(s.getsockname,), (s.getpeername,), (s.listen,), (s.accept,), (s.recv, 1, MSG_DONTWAIT)]
    calls += [(s.send, b"x"), (s.sendto, b"x", (HERE, 0)), (os.read, s.fileno(), 0)]
    calls += [(s.setsockopt, socket.IPPROTO_TCP, 1, 1), (s.getsockopt, socket.IPPROTO_TCP, 1)]
    return kinds, events(s), [outcome(*call) for call in calls]


@probe
def datagrams_keep_their_bounds():
    a, b = pair()
    sent = [outcome(a.send, bytes(size)) for size in (3, 0, 65507, 65508, 1)]
    return sent, [(events(b, POLLIN), len(b.recv(1 << 17))) for _ in range(4)], events(b)


@probe
def an_answer_finds_the_sender():
    a, b = udp(), udp(HERE)
    a.sendto(b"ping", b.getsockname())
    _, sender = b.recvfrom(9)
    b.sendmsg([b"po", b"", b"ng"], [], 0, sender)
    *got, answerer = a.recvmsg(9, 99)
    return a.getsockname()[0], sender[0], got, answerer == b.getsockname()


@probe
def peeking_and_cutting():
    a, b = pair()
    for _ in range(3):
        os.writev(a.fileno(), [b"abc", b"def"])
    parts = [bytearray(1), bytearray(3)]
    found = [b.recv(2, MSG_PEEK), fcntl.ioctl(b, termios.FIONREAD, bytes(4)), b.recvmsg(4)[:3]]
    return found, b.recv_into(bytearray(1), 1, MSG_TRUNC), os.readv(b.fileno(), parts), parts, events(b)


@probe
def several_in_one_call():
    a, b = pair()

    def call(function, s, words, *rest):
        buffers = [ctypes.create_string_buffer(word, len(word)) for word in words]
        parts = [(ctypes.c_size_t * 2)(ctypes.addressof(one), len(one)) for one in buffers]
        headers = ((ctypes.c_size_t * 8) * len(words))(*[(0, 0, ctypes.addressof(p), 1) for p in parts])
        count = function(s.fileno(), headers, len(words), *rest)
        return count, [header[6:] for header in headers], [one.raw for one in buffers]

    sent = call(LIBC.sendmmsg, a, [b"one", b"three"], 0)
    events(b, POLLIN)
    return sent, call(LIBC.recvmmsg, b, [b"...."] * 3, MSG_DONTWAIT, None)


@probe
def bad_memory():
    a, b = pair()
    a.send(b"x")
    calls = (LIBC.send, a), (LIBC.sendmsg, a), (LIBC.recv, b)
    return [(call(s.fileno(), 8, 4, 0), ctypes.get_errno()) for call, s in calls]


@probe
def a_connected_socket_hears_only_its_peer():
    a, b = pair()
    udp().sendto(b"stranger", a.getsockname())
    b.sendto(b"peer", a.getsockname())
    found = a.recv(9), a.getsockname()[0], a.getpeername() == b.getsockname()
    return found, LIBC.connect(a.fileno(), bytes(16), 16), a.getsockname(), outcome(a.getpeername)


@probe
def a_refusal_is_reported_once():
    deaf, _ = pair()
    a, unconnected, found = udp(), udp(), []
    a.connect(deaf.getsockname())
    unconnected.sendto(b"x", deaf.getsockname())
    for call in (a.recv, 1), (a.send, b"x"), (a.getsockopt, SOL_SOCKET, socket.SO_ERROR):
        a.send(b"x")
        select.select([a], [], [])
        found += [outcome(*call), events(a)]
    return found, events(unconnected)


@probe
def ports_are_taken_shared_and_freed():
    first, older, newer = udp(HERE), udp(), udp()
    address = first.getsockname()
    found = [outcome(udp().bind, address), outcome(first.bind, address)]
    first.close()
    for s in older, newer:
        s.setsockopt(SOL_SOCKET, socket.SO_REUSEADDR, 1)
        s.bind(address)
    udp().sendto(b"x", address)
    with listener() as tcp:
        return found, newer.recv(1), events(older), outcome(udp().bind, tcp.getsockname())


@probe
def a_full_buffer_drops_the_newest():
    a, b = pair()
    b.setsockopt(SOL_SOCKET, socket.SO_RCVBUF, 100_000)
    for number in range(400):
        a.send(b"%1000d" % number)
    got = [int(data) for data in iter(lambda: outcome(b.recv, 1000, MSG_DONTWAIT), "EAGAIN")]
    return 50 < len(got) < 400, got == list(range(len(got))), events(b)


@probe
def many_small_datagrams_wait():
    a, b = pair()
    b.setsockopt(SOL_SOCKET, socket.SO_RCVBUF, 200_000)
    return sum(a.send(b"x") for _ in range(300)), sum(len(b.recv(9, MSG_DONTWAIT)) for _ in range(300))


@probe
def each_datagram_gives_an_edge():
    (a, b), poller = pair(), select.epoll()
    poller.register(b, select.EPOLLIN | select.EPOLLET)
    return [(a.send(b"x"), len(poller.poll()), len(poller.poll(0))) for _ in range(2)]


@probe
def what_ends_a_wait():
    a, b = pair()
    soon(a.send, b"late")
    found = [b.recv(9, socket.MSG_WAITALL)]
    signal.signal(signal.SIGALRM, lambda *_: a.send(b"signal"))
    signal.setitimer(signal.ITIMER_REAL, 0.01)
    found.append(b.recv(9))
    a.setsockopt(SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 10_000))
    reader = waiting(b.recvfrom, 9)
    found += [outcome(a.recv, 9), outcome(b.shutdown, socket.SHUT_RDWR), reader()]
    return found, outcome(b.sendto, b"x", a.getsockname())


@probe
def asyncio_endpoints():
    async def ask():
        loop, got = asyncio.get_running_loop(), asyncio.Queue()

        class Protocol(asyncio.DatagramProtocol):
            error_received = got.put_nowait

            def datagram_received(self, data, _):
                got.put_nowait(data)

        peer = udp(HERE)
        transport, _ = await loop.create_datagram_endpoint(Protocol, remote_addr=peer.getsockname())
        transport.sendto(b"echo")
        peer.sendto(*peer.recvfrom(9))
        echo = await got.get()
        peer.connect(peer.getsockname())
        transport.sendto(b"refused")
        return echo, await got.get()

    return asyncio.run(ask())


@probe
def the_loopback_interface():
    requests = {"flags": 0x8913, "address": 0x8915, "netmask": 0x891B, "hardware": 0x8927}
    s = udp()
    found = {name: fcntl.ioctl(s, r, b"lo".ljust(40, b"\0"))[16:24].hex() for name, r in requests.items()}
    missing = outcome(fcntl.ioctl, s, requests["flags"], b"missing".ljust(40, b"\0"))
    return found, missing, socket.if_indextoname(socket.if_nametoindex("lo"))


def listed(s, table):
    """Its addresses and its state, and whether the port is its own."""
    rows = {tuple(line.split()[1:10]) for line in Path(table).read_text().splitlines()}
    return {
        (row[0][:8], row[1][:8], row[2], int(row[0][9:], 16) == s.getsockname()[1])
        for row in rows
        if row[8] == str(os.fstat(s.fileno()).st_ino)
    }


@probe
def the_table_of_tcp():
    door = listener()
    a, b = socket.create_connection(door.getsockname()), door.accept()[0]
    found = [listed(s, "/proc/net/tcp") for s in (door, a, b, bound(), udp(HERE))]
    a.shutdown(socket.SHUT_WR)
    events(b, POLLRDHUP)
    b.send(b"with the acknowledgement")
    a.recv(99)
    return found, [listed(s, "/proc/self/net/tcp") for s in (a, b)]


@probe
def the_table_of_udp():
    titles = [Path("/proc/net", name).read_text().splitlines()[0].split() for name in ("tcp", "udp", "unix")]
    return titles, [listed(s, "/proc/net/udp") for s in (*pair(), udp(), listener())]


if __name__ == "__main__":
    for one in PROBES:
        print("probe", one.__name__, outcome(one), flush=True)
