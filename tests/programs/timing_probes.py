"""Probes of time, races and signals, for Linux and for virtual time. Each prints what it has found.

timing_probes.py serve        the server
timing_probes.py PROBE [HOST] its client; without a host, it starts its own server
"""

import asyncio
import ctypes
import errno
import os
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

PORT = 8000

# ---- what the server does ----


def timestamps():
    return len([time.time() for _ in range(1_000_000)])


def random_bytes():
    return len([os.urandom(16) for _ in range(20_000)])


def queue():
    async def main():
        items = asyncio.Queue(1)

        async def put():
            for i in range(15_000):
                await items.put(i)

        putting = asyncio.create_task(put())
        got = [await items.get() for _ in range(15_000)]
        await putting
        return len(got)

    return asyncio.run(main())


def serve(listener):
    peer = listener.accept()[0]
    for line in peer.makefile():
        peer.sendall(b"%r\n" % eval(line))


# ---- the probes ----


def ask(expression):
    server.sendall(expression.encode() + b"\n")
    return eval(server.recv(99))


def clock():
    """The server's clock lies between ours before the request and after the reply, within 2 ms."""
    for _ in range(100):
        before = time.time()
        if not before - 0.002 <= ask("max(time.time() for _ in range(4000))") <= time.time() + 0.002:
            return "apart"
    return "together"


def work():
    began = time.monotonic()
    return ask(os.environ["WORK"]), time.monotonic() - began


def reply():
    """We register each request right after we have sent it, which is too late for some reply."""
    pending, early, replied = set(), threading.Event(), threading.Semaphore(0)
    server.setblocking(os.environ["SOCKET"] == "blocking")

    def read():
        while select.select([server], [], []):
            if int(server.recv(99)) not in pending:
                early.set()
            replied.release()

    threading.Thread(target=read, daemon=True).start()
    for i in range(int(os.environ["TRIES"])):
        server.send(b"%d\n" % i)
        pending.add(i)
        replied.acquire()
        if early.is_set():
            return "overtaken"
    return "in order"


def stop():
    """A child that is stopped does not see the end of its input."""
    number = signal.Signals[os.environ["SIGNAL"]]
    if number != signal.SIGSTOP:
        signal.signal(number, signal.Handlers[os.environ["HANDLER"]])
    with subprocess.Popen("cat", stdin=subprocess.PIPE, process_group=0) as child:
        child.send_signal(number)
        child.stdin.close()
        found = os.waitid(os.P_PID, child.pid, os.WEXITED | os.WSTOPPED | os.WNOWAIT)
        child.kill()
    return "stopped" if found.si_code == os.CLD_STOPPED else "ran"


def host():
    """Linux refuses each of these settings with EINVAL, so none can change the real host. Keep it so."""
    libc = ctypes.CDLL(None, use_errno=True)
    no_time, no_length = struct.pack("qq", 0, -1), 1000
    no_tick = struct.pack("I204x", 0x4000)  # ADJ_TICK, with a tick of 0
    calls = {
        "clock_settime": (227, 0, no_time),
        "settimeofday": (164, no_time, None),
        "adjtimex": (159, no_tick),
        "clock_adjtime": (305, 0, no_tick),
        "sethostname": (170, bytes(no_length), no_length),
        "setdomainname": (171, bytes(no_length), no_length),
        "hostname": (2, b"/proc/sys/kernel/hostname", os.O_WRONLY | os.O_DIRECT),
        "reading": (159, ctypes.create_string_buffer(208)),
    }
    for name, call in calls.items():
        print(
            name, "ok" if libc.syscall(*call) >= 0 else errno.errorcode[ctypes.get_errno()], file=sys.stderr
        )


if sys.argv[1] == "host":
    host()
    sys.stdin.read()
elif sys.argv[1] == "serve":
    serve(socket.create_server(("", PORT)))
    time.sleep(1e6)
else:
    address = (sys.argv[-1], PORT)
    if len(sys.argv) == 2:
        own = socket.create_server(("127.0.0.1", 0))
        address = own.getsockname()
        if not os.fork():
            serve(own)
            sys.exit()
    server = socket.create_connection(address)
    ask("0")
    print(globals()[sys.argv[1]]())
