"""Probes of sockets, from socket(7), tcp(7) and unix(7). Each prints a line, which must be the same on the
kernel's loopback and in a simulated node. A probe waits for an event, never for a time."""

import ctypes
import errno
import os
import resource
import select
import signal
import socket
import struct
import sys
import threading
import warnings
from select import POLLERR, POLLHUP, POLLIN, POLLOUT, POLLRDHUP
from socket import IPPROTO_TCP, SOL_SOCKET

warnings.filterwarnings("ignore", "This process .* is multi-threaded")  # some probes fork among threads
HERE = "127.0.0.1"
PROBES = []
probe = PROBES.append


def outcome(function, *arguments):
    try:
        return function(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]


def events(s, awaited=0):
    poller = select.poll()
    poller.register(s, awaited)
    poller.poll(None if awaited else 0)
    poller.modify(s, POLLIN | POLLOUT | POLLRDHUP)
    return sum(found for _, found in poller.poll(0))


def listener():
    return socket.create_server((HERE, 0))


def bound():
    s = socket.socket()
    s.bind((HERE, 0))
    return s


def pair():
    with listener() as server:
        return socket.create_connection(server.getsockname()), server.accept()[0]


def abort(s):
    s.setsockopt(SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    s.close()


def read_all(s):
    return b"".join(iter(lambda: s.recv(1 << 16), b""))


def soon(function, *arguments):
    threading.Timer(0.01, function, arguments).start()


def waiting(function, *arguments):
    """Starts a thread, and returns when that waits in its call. Call the result for the outcome."""
    found = []
    thread = threading.Thread(target=lambda: found.append(outcome(function, *arguments)))
    thread.start()
    call = ""
    while call.split()[1:2] != [hex(function.__self__.fileno())]:
        thread.join(0.001)
        with open(f"/proc/self/task/{thread.native_id}/syscall") as file:
            call = file.read()
    return lambda: thread.join() or found[0]


def error_of(s):
    return s.getsockopt(SOL_SOCKET, socket.SO_ERROR)


@probe
def fresh():
    s = socket.socket()
    return (
        s.getsockname(),
        outcome(s.getpeername),
        outcome(s.recv, 1),
        outcome(s.send, b"x"),
        outcome(s.accept),
    )


@probe
def addresses():
    with listener() as server:
        a = socket.create_connection(server.getsockname())
        b, peer = server.accept()
        return peer == a.getsockname() == b.getpeername(), b.getsockname() == a.getpeername(), peer[0]


@probe
def taken_port():
    server, second = listener(), socket.socket()
    second.setsockopt(SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return outcome(second.bind, server.getsockname()), outcome(server.bind, (HERE, 0))


@probe
def shared_port():
    first = socket.create_server((HERE, 0), reuse_port=True)
    return socket.create_server(first.getsockname(), reuse_port=True).getsockname() == first.getsockname()


@probe
def port_after_close():
    with listener() as server:
        address = server.getsockname()
    return outcome(socket.socket().bind, address)


@probe
def refused_and_again():
    server, s = bound(), socket.socket()
    first = outcome(s.connect, server.getsockname())
    server.listen()
    return first, outcome(s.connect, server.getsockname()), outcome(s.connect, server.getsockname())


@probe
def refused_later():
    server, s = bound(), socket.socket()
    s.setblocking(False)
    return outcome(s.connect, server.getsockname()), events(s, POLLOUT), error_of(s), error_of(s), events(s)


@probe
def refused_later_and_again():
    found = []
    for asks in True, False:
        server, s, own = bound(), socket.socket(), bound().getsockname()
        s.bind(own)
        s.setblocking(False)
        s.setsockopt(IPPROTO_TCP, socket.TCP_NODELAY, 1)
        found += outcome(s.connect, server.getsockname()), events(s, POLLOUT), asks and error_of(s)
        server.listen()
        found += [outcome(s.connect, server.getsockname()) for _ in range(2)]
        found += events(s, POLLOUT), s.send(b"x"), s.getsockname() == own, server.accept()[0].recv(1)
        found += os.get_blocking(s.fileno()), s.get_inheritable()
        found += [s.getsockopt(IPPROTO_TCP, socket.TCP_NODELAY)]
    return found


@probe
def connect_times_out_twice():
    server = socket.create_server((HERE, 0), backlog=0)
    with socket.create_connection(server.getsockname()), socket.socket() as s:
        events(server, POLLIN)
        s.setsockopt(SOL_SOCKET, socket.SO_SNDTIMEO, struct.pack("ll", 0, 10_000))
        return [outcome(s.connect, server.getsockname()) for _ in range(2)]


@probe
def connected_later():
    server, s = listener(), socket.socket()
    s.setblocking(False)
    found = outcome(s.connect, server.getsockname()), events(s, POLLOUT), error_of(s)
    return found, [outcome(s.connect, server.getsockname()) for _ in range(2)]


@probe
def listener_events():
    server = listener()
    server.setblocking(False)
    before = events(server), outcome(server.accept), outcome(server.recv, 1)
    with socket.create_connection(server.getsockname()):
        return before, events(server, POLLIN), server.accept()[0].get_inheritable(), events(server)


@probe
def accepts_in_order_after_close():
    server = listener()
    for word in b"one", b"two":
        with socket.create_connection(server.getsockname()) as s:
            s.send(word)
    return read_all(server.accept()[0]), read_all(server.accept()[0])


@probe
def listener_closes():
    with listener() as server:
        s = socket.create_connection(server.getsockname())
        events(server, POLLIN)
    return outcome(s.recv, 1)


@probe
def shutdown_ends_accept():
    server = listener()
    soon(server.shutdown, socket.SHUT_RDWR)
    return outcome(server.accept)


@probe
def signal_during_accept():
    server, made = listener(), []
    signal.signal(signal.SIGALRM, lambda *_: made.append(socket.create_connection(server.getsockname())))
    signal.setitimer(signal.ITIMER_REAL, 0.01)
    return server.accept()[1] == made[0].getsockname()


@probe
def timeouts():
    server, (a, _) = listener(), pair()
    for s in server, a:
        s.setsockopt(SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 10000))
    return outcome(server.accept), outcome(a.recv, 1)


@probe
def full_backlog():
    server = socket.create_server((HERE, 0), backlog=0)
    with socket.create_connection(server.getsockname()), socket.socket() as s:
        events(server, POLLIN)
        s.setsockopt(SOL_SOCKET, socket.SO_SNDTIMEO, struct.pack("ll", 0, 10000))
        first = outcome(s.connect, server.getsockname())
        s.setblocking(False)
        return first, outcome(s.connect, server.getsockname()), outcome(s.send, b"x"), events(s)


@probe
def peek_and_parts():
    a, b = pair()
    a.sendmsg([b"ab", b"cd"])
    return b.recv(3, socket.MSG_PEEK), b.recvfrom(1), b.recv(9), outcome(b.recv, 1, socket.MSG_DONTWAIT)


@probe
def half_close():
    a, b = pair()
    a.shutdown(socket.SHUT_WR)
    first = events(b, POLLRDHUP), b.recv(1), outcome(a.send, b"x"), b.send(b"back")
    b.close()
    return first, events(a, POLLRDHUP), read_all(a)


@probe
def write_after_close():
    a, b = pair()
    b.close()
    return a.recv(1), a.send(b"x"), events(a, POLLHUP), a.recv(1), outcome(a.send, b"x")


@probe
def close_with_unread_data():
    a, b = pair()
    a.send(b"x")
    events(b, POLLIN)
    b.close()
    return events(a, POLLERR), outcome(a.recv, 1), a.recv(1), outcome(a.send, b"x"), outcome(a.getpeername)


@probe
def write_after_reset():
    a, b = pair()
    abort(b)
    events(a, POLLHUP)
    return outcome(a.send, b"x"), outcome(a.send, b"x"), outcome(a.shutdown, socket.SHUT_WR)


@probe
def reset_during_read():
    a, b = pair()
    b.send(b"last")
    soon(abort, b)
    return a.recv(9), outcome(a.recv, 1)


@probe
def reset_during_write():
    a, b = pair()
    soon(abort, b)
    return outcome(a.sendall, bytes(30 << 20))


@probe
def slow_reader():
    (a, b), total = pair(), 0
    a.setblocking(False)
    while select.select([], [a], [], 0.01)[1]:
        total += a.send(bytes(50000))
    a.close()
    return 100000 < total == len(read_all(b))


@probe
def small_writes():
    a, b = pair()
    a.setblocking(False)
    return sum(a.send(b"x") for _ in range(400)), a.sendto(b"x", b.getsockname())


@probe
def inherited_timeout():
    server = listener()
    server.setsockopt(SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 10000))
    with socket.create_connection(server.getsockname()):
        events(server, POLLIN)
        return outcome(server.accept()[0].recv, 1), server.shutdown(socket.SHUT_RD), outcome(server.accept)


@probe
def large_write():
    (a, b), data = pair(), os.urandom(999) * 3000
    soon(lambda: (a.sendall(data), a.close()))
    return read_all(b) == data


@probe
def sendfile():
    a, b = pair()
    with a, open(__file__, "rb") as file:
        size = a.sendfile(file)
    return size == len(read_all(b)) > 0


@probe
def copies():
    a, b = pair()
    copy = socket.socket(fileno=os.dup(a.fileno()))
    a.close()
    with copy:
        found = copy.family, copy.type, copy.proto, copy.send(b"x")
    return found, read_all(b)


@probe
def killed_child():
    server = listener()
    if not (child := os.fork()):
        s = server.accept()[0]
        s.send(b"child")
        signal.pause()
    s = socket.create_connection(server.getsockname())
    first = s.recv(9)
    os.kill(child, signal.SIGKILL)
    return first, s.recv(1), os.waitpid(child, 0)[1]


@probe
def edges():
    (a, b), poller, found = pair(), select.epoll(), []
    poller.register(b, select.EPOLLIN | select.EPOLLET | select.EPOLLRDHUP)
    for act in lambda: a.send(b"1"), lambda: a.send(b"2"), a.close:
        act()
        found.append((poller.poll()[0][1], poller.poll(0)))
    return found


@probe
def inherited_options():
    server = listener()
    options = [
        (SOL_SOCKET, socket.SO_KEEPALIVE),
        (IPPROTO_TCP, socket.TCP_NODELAY),
        (IPPROTO_TCP, socket.TCP_KEEPCNT),
    ]
    for option in options:
        server.setsockopt(*option, 7)
    with socket.create_connection(server.getsockname()), server.accept()[0] as s:
        found = [s.getsockopt(*option) for option in options], s.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 1)
    return (
        found,
        outcome(server.setsockopt, *options[2], 0),
        server.getsockopt(SOL_SOCKET, socket.SO_ACCEPTCONN),
    )


@probe
def unix_path():
    server, s = socket.socket(socket.AF_UNIX), socket.socket(socket.AF_UNIX)
    missing = outcome(s.connect, "door")
    server.bind("door")
    server.listen()
    s.connect(os.path.abspath("door"))
    s.send(b"x")
    again = outcome(socket.socket(socket.AF_UNIX).bind, "door")
    return (
        missing,
        again,
        s.getpeername(),
        server.accept()[0].recv(1),
        os.stat("door").st_mode >> 12,
        os.remove("door"),
    )


@probe
def unix_datagram():
    a, b = (socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) for _ in range(2))
    a.bind(name := b"\0probe" + os.urandom(8))
    return b.sendto(b"word", name), a.recv(9), a.getsockname() == name


@probe
def reconnect_during_read():
    a, _ = pair()
    reader = waiting(a.recv, 9)
    a.shutdown(socket.SHUT_RDWR)
    a.close()
    c, d = pair()
    return d.send(b"new"), reader(), c.recv(9)


@probe
def replaced_during_read():
    (a, b), (c, d) = pair(), pair()
    reader = waiting(a.recv, 3, socket.MSG_WAITALL)
    os.dup2(c.fileno(), a.fileno())
    return d.send(b"new"), b.send(b"old"), reader(), a.recv(9), b.recv(9)


@probe
def close_during_write():
    a, b = pair()
    writer = waiting(a.send, bytes(20 << 20))
    a.close()
    return len(read_all(b)), writer()


@probe
def close_and_fork_during_accept():
    with listener() as server:
        address, acceptor = server.getsockname(), waiting(server.accept)
    done, running = os.pipe()
    if not (child := os.fork()):
        os.write(running, b"x")
        signal.pause()
    os.read(done, 1)
    s = socket.create_connection(address)
    found = acceptor()[1] == s.getsockname(), outcome(socket.create_connection, address)
    os.kill(child, signal.SIGKILL)
    return found, os.waitpid(child, 0)[1]


@probe
def reset_before_accept():
    server = listener()
    for _ in range(2):  # the second is never accepted
        a = socket.create_connection(server.getsockname())
        a.send(b"x")
        abort(a)
    b = server.accept()[0]
    return events(b, POLLHUP), b.recv(9), outcome(b.recv, 9), outcome(b.getpeername)


@probe
def accept_without_descriptors():
    server, limits = listener(), resource.getrlimit(resource.RLIMIT_NOFILE)
    a = socket.create_connection(server.getsockname())
    resource.setrlimit(resource.RLIMIT_NOFILE, (3, limits[1]))
    first = outcome(server.accept)
    resource.setrlimit(resource.RLIMIT_NOFILE, limits)
    return first, server.accept()[1] == a.getsockname()


@probe
def loopback_interface():
    entry, found = ctypes.c_void_p(), []
    ctypes.CDLL(None).getifaddrs(ctypes.byref(entry))
    while entry:
        entry, name, flags, address, mask = struct.unpack("PPIPP", ctypes.string_at(entry, 40))
        if address and ctypes.string_at(address, 8) == b"\2\0\0\0" + socket.inet_aton(HERE):
            found.append((ctypes.string_at(name), flags & 0xFFFF, ctypes.string_at(mask, 8)))
    return found, socket.if_nameindex()[0]


@probe
def unix_credentials_and_autobind():
    server = socket.create_server("", family=socket.AF_UNIX)
    if not (child := os.fork()):
        os._exit(socket.socket(socket.AF_UNIX).connect_ex(server.getsockname()))
    peer = struct.unpack("iii", server.accept()[0].getsockopt(SOL_SOCKET, socket.SO_PEERCRED, 12))
    return peer == (child, os.getuid(), os.getgid()), len(server.getsockname()), os.waitpid(child, 0)[1]


@probe
def large_sendfile_and_more():
    a, b = pair()
    reader = waiting(b.recv, 2_000_000, socket.MSG_WAITALL)
    with open("large", "w+b", buffering=0) as file:
        file.write(data := os.urandom(1000) * 1000)
        return a.sendfile(file), a.send(data, socket.MSG_MORE), a.close(), reader() == data * 2


@probe
def error_queue():
    a, b = pair()
    a.send(b"x")
    return (
        events(b, POLLIN),
        outcome(b.recv, 9, socket.MSG_ERRQUEUE),
        outcome(b.recvmsg, 9, 0, socket.MSG_ERRQUEUE),
        b.recv(9),
    )


@probe
def low_water():
    a, b = pair()
    b.setsockopt(SOL_SOCKET, socket.SO_RCVLOWAT, 4)
    a.send(b"ab")
    soon(a.close)
    return read_all(b), [s.getsockopt(SOL_SOCKET, socket.SO_RCVLOWAT) for s in (b, socket.socket())]


@probe
def shutdown_before_a_close_with_unread_data():
    found = []
    for how in socket.SHUT_WR, socket.SHUT_RDWR:
        a, b = pair()
        b.send(b"x")
        events(a, POLLIN)
        a.send(b"bye")
        a.shutdown(how)
        a.close()
        found.append(outcome(read_all, b))
    return found


@probe
def segment_size_and_original_destination():
    a, _ = pair()
    (size,) = struct.unpack_from("I", a.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 20), 16)
    original = outcome(socket.socket().getsockopt, socket.IPPROTO_IP, 80, 16)
    return size > 0, original in {"ENOENT", "ENOPROTOOPT"}


def rebind(first, old_option, new_option):
    """Binds a server's port again, after one end of its connection has closed first."""
    with socket.socket() as server:
        server.setsockopt(SOL_SOCKET, old_option, 1)
        server.bind((HERE, 0))
        server.listen()
        address = server.getsockname()
        ends = {"client": socket.create_connection(address), "server": server.accept()[0]}
    (abort if first == "reset" else socket.socket.close)(
        ends.pop("client" if first == "client" else "server")
    )
    (other,) = ends.values()
    events(other, POLLRDHUP)
    if first != "server alone":
        other.close()
    with socket.socket() as again:
        again.setsockopt(SOL_SOCKET, new_option, 1)
        return outcome(again.bind, address)


@probe
def time_wait():
    options = socket.SO_KEEPALIVE, socket.SO_REUSEADDR, socket.SO_REUSEPORT
    firsts = "server", "server alone", "client", "reset"
    return [rebind(first, old, new) for first in firsts for old in options for new in options]


def full_unix_listener():
    server = socket.create_server("", family=socket.AF_UNIX, backlog=0)
    (first := socket.socket(socket.AF_UNIX)).connect(server.getsockname())
    return server, first, socket.socket(socket.AF_UNIX)


@probe
def unix_connect_waits_for_the_backlog():
    server, _, s = full_unix_listener()
    s.setblocking(False)
    at_once = outcome(s.connect, server.getsockname())
    s.setblocking(True)
    connects = waiting(s.connect, server.getsockname())
    server.accept()
    return at_once, connects(), s.send(b"x"), server.accept()[0].recv(1)


@probe
def unix_connect_ends_otherwise():
    server, _, s = full_unix_listener()
    connects = waiting(s.connect, server.getsockname())
    server.close()
    found = [connects()]
    server, _, s = full_unix_listener()
    s.setsockopt(SOL_SOCKET, socket.SO_SNDTIMEO, struct.pack("ll", 0, 10_000))
    return found, outcome(s.connect, server.getsockname())


@probe
def unix_connect_and_signals():
    libc, found = ctypes.CDLL(None, use_errno=True), []
    before = signal.signal(signal.SIGALRM, lambda *_: None)
    for interrupts in True, False:
        server, _, s = full_unix_listener()
        address = struct.pack("H", socket.AF_UNIX) + server.getsockname()
        signal.siginterrupt(signal.SIGALRM, interrupts)
        signal.setitimer(signal.ITIMER_REAL, 0.002, 0.002)
        if not interrupts:
            soon(server.accept)
        found.append(libc.connect(s.fileno(), address, len(address)) and ctypes.get_errno())
        signal.setitimer(signal.ITIMER_REAL, 0)
    signal.signal(signal.SIGALRM, before)
    return found


@probe
def unix_datagram_waits_for_room():
    a, b = (socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) for _ in range(2))
    a.bind("")
    while (full := outcome(b.sendto, b"x", socket.MSG_DONTWAIT, a.getsockname())) == 1:
        pass
    sends = waiting(b.sendto, b"last", a.getsockname())
    while a.recv(9) != b"last":
        pass
    return full, sends()


if __name__ == "__main__":
    os.chdir(sys.argv[1])
    for one in PROBES:
        print("probe", one.__name__, outcome(one), flush=True)
