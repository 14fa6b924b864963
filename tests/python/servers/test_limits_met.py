"""A verdict that is not ok names the limits of Quorate that the run has met, after its first line."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua
from program_support import PROGRAMS, PYTHON, run, virtual
from quorate.cli import main

pytestmark = virtual
AIO = "python3 -Sc 'import ctypes; ctypes.CDLL(None).syscall(206, 0, 0)'"
EXPIRED = "echo certificate has expired; sleep 1; false"
STORE = {"command": "python3 -S tcp_store.py {folder}", "client": "python3 tcp_store.py client"}
SHORT = {"workload": "lin-kv", "concurrency": 1, "rate": 20, "time_limit": 2}
# Waits for 100 s of virtual time in several ways at once, and prints how long each wait took.
WAITS = r"""
import ctypes, os, threading, time
libc = ctypes.CDLL(None)
ABSOLUTE = 1
def longs(*values):
    return (ctypes.c_long * len(values))(*values)
def timerfd(flags, when):
    timer = libc.timerfd_create(time.CLOCK_REALTIME, 0)
    libc.timerfd_settime(timer, flags, longs(0, 0, *when), None)
    os.read(timer, 8)
def report(name, wait):
    wait()
    os.write(2, f"{name} {time.monotonic() - start:.0f}\n".encode())
start = time.monotonic()
wall = longs(*divmod(time.time_ns() + 100 * 10**9, 10**9))
monotonic = longs(*divmod(time.monotonic_ns() + 100 * 10**9, 10**9))
WAITS = {
    "sleep": lambda: libc.clock_nanosleep(time.CLOCK_REALTIME, ABSOLUTE, wall, None),
    "futex": lambda: libc.sem_timedwait(longs(0, 0, 0, 0), wall),
    "timerfd": lambda: timerfd(ABSOLUTE, wall),
    "monotonic": lambda: libc.clock_nanosleep(time.CLOCK_MONOTONIC, ABSOLUTE, monotonic, None),
    "relative-sleep": lambda: libc.clock_nanosleep(time.CLOCK_REALTIME, 0, longs(100, 0), None),
    "relative-timerfd": lambda: timerfd(0, (100, 0)),
}
for one in WAITS.items():
    threading.Thread(target=report, args=one).start()
"""


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shutil.copy(PROGRAMS / "tcp_store.py", tmp_path)
    Path("expired.toml").write_text(f'command = "{EXPIRED}"\nclient = "cat"')


def checked(**fields):
    return run(q.Server(**STORE | fields), logs="logs", **SHORT)[0]


def test_every_kind_of_verdict_has_them_in_its_second_line(capsys):
    server, options = q.Server("expired.toml"), {"workload": "g-set", "nodes": 1}
    result = run(server, **options)[0]
    (line,) = result.limits
    assert line.startswith("n0 met a limit of Quorate") and 'date = "tomorrow"' in line
    with ThreadPoolExecutor(1) as pool:
        texts = [result, q.campaign(server, 2, **options), q.campaign(server, 2, executor=pool, **options)]
    for seeds in "12":
        assert main(["test", "--server", "expired.toml", "--node-count", "1", "--seeds", seeds]) == 3
        texts.append(capsys.readouterr().out)
    for text in map(str, texts):
        assert text.splitlines()[1] == line and text.count(line) == 1


def test_lua_has_them():
    done = run_lua(f"""
        local q = require "quorate"
        local c <close> = q.cluster {{ q.server "{Path.cwd()}/expired.toml", nodes = 5, workload = "g-set" }}
        c:load()
        print(c:check())
    """)
    assert " and others met a limit of Quorate" in done.stdout.splitlines()[1], done.stderr


@pytest.mark.slow
def test_they_outlast_a_restart_but_an_ok_verdict_has_none():
    assert (result := checked(setup=AIO)).ok and not result.limits
    once = q.Server(setup=AIO, command="mkdir {folder}/once; sync; sleep 99")
    with q.Cluster(once, nodes=1) as c:
        c.run(1)
        c.crash(1)
        c.restart(1)
        c.run(1)
        assert "no kernel AIO" in c.check().limits[0]


@pytest.mark.slow
def test_a_client_is_named():
    assert checked(client=AIO).limits[0].startswith("c1 met a limit of Quorate: there is no kernel AIO")


@pytest.mark.slow
def test_a_probe_counts_only_if_the_log_complains():
    probe = "python3 -Sc 'import socket; socket.socket(socket.AF_INET6)'"
    assert not checked(command=f"{probe} 2>/dev/null").limits
    assert "no IPv6" in checked(command=probe).limits[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "says"),
    [
        ("import socket; socket.socket()", "a program has no sockets"),
        ("import os\nwhile True: os.sched_yield()", "kept polling"),
        ("import time\nwhile True: time.time()", "kept running without waiting"),
    ],
)
def test_programs_have_them_too(source, says):
    (line,) = run(q.Program(PYTHON, "-c", source))[0].limits
    assert says in line


def test_the_log_has_what_python_printed_and_how_a_child_died():
    checked(command="""python3 -Sc 'import os; os.wait() if os.fork() else (print("leads"), os.abort())'""")
    printed, note = Path("logs/n0.log").read_text().splitlines()
    assert printed == "leads" and note.endswith("(python3) was killed by signal 6")


def after_a_jump(protocol, offset):
    with q.Cluster(protocol, nodes=1, seed=1, logs="logs") as c:
        c.run(5)
        c.skew(1, f"{offset}s")
        c.run(200)
        return c.check()


@pytest.mark.parametrize(("offset", "took"), [(60, 40), (-60, 160), (600, 5)])
def test_waits_on_the_wall_clock_follow_its_jump(offset, took):
    Path("waits.py").write_text(WAITS)
    server = q.Server(command="python3 -S waits.py; false", ready="true")
    assert not after_a_jump(server, offset).limits
    moved = {f"{name} {took}" for name in ("sleep", "futex", "timerfd")}
    others = {"monotonic 100", "relative-sleep 100", "relative-timerfd 100"}
    assert set(Path("logs/n0.log").read_text().splitlines()) == moved | others


def test_a_program_notices_a_jump_late():
    assert "the wall clock jumped" in after_a_jump(q.Program(PYTHON, "-c", WAITS), 600).limits[0]


def test_a_jump_cancels_no_timer():
    timer = "import ctypes; c = ctypes.CDLL(None); c.timerfd_settime(c.timerfd_create(0, 0), 3, bytes(32), 0)"
    server = q.Server(command=f"python3 -Sc '{timer}; c.sleep(9)'", ready="true")
    assert "TFD_TIMER_CANCEL_ON_SET" in after_a_jump(server, 60).limits[0]


@pytest.mark.parametrize(("path", "code", "named"), [(".", 1, True), (".", 0, False), ("missing", 1, False)])
def test_a_failure_names_an_inotify_watch(path, code, named):
    watch = f'import ctypes; c = ctypes.CDLL(None); c.inotify_add_watch(c.inotify_init(), b"{path}", 0x100)'
    test = f"bash -c ': </dev/tcp/n0/1' || exit {code}"
    server = q.Server(command=f"python3 -Sc '{watch}'; sleep 99", ready="true", test=test)
    with q.Cluster(server, nodes=1) as c:
        c.load()
        assert ("an inotify watch misses" in str(c.check())) == named
