"""Graceful stops of servers, and their exits after I/O errors."""

import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua
from program_support import virtual
from verdict_support import finds_nothing

pytestmark = virtual
CALL = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "  # the server refuses it
SLOW_EXIT = """sh -c 'trap "echo term; sleep 1; echo bye; exit 3" TERM; echo up; sleep 99 & wait'"""
FORWARDS = """sh -c 'timeout 99 sleep 99 & trap "kill -WINCH $!; wait" TERM; wait'"""
SYNCS = "echo up; while sleep 0.3; do echo x >>f; sync f; done"
WITH_WORKER = """
import os, signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
done, tell = os.pipe()
if not os.fork():
    os.read(done, 1)
    os._exit(len(signal.sigpending()))
print("up", flush=True)
info = signal.sigwaitinfo([signal.SIGTERM])
os.write(tell, b"x")
print("signal", info.si_signo, "code", info.si_code, "worker", os.wait()[1])
"""


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def cluster(command, **fields):
    server = q.Server(command=command, ready="true", test=CALL + "sleep 5", **fields)
    c = q.Cluster(server, nodes=1, seed=1, time_limit=5, recovery=0, logs="logs")
    c.run(1)
    return c


def ending(c):
    """The faults with their rounded ends, and the node's log."""
    c.load()
    assert finds_nothing(c.check()), c.check()
    faults = [(f["fault"], round(f["end"], 1)) for f in c.check().workload["faults"]]
    return faults, Path("logs/n0.log").read_text().split()


def test_sigterm_reaches_only_the_main_process_as_with_the_kernel():
    Path("main.py").write_text(WITH_WORKER)
    with subprocess.Popen([sys.executable, "-S", "main.py"], stdout=subprocess.PIPE, text=True) as real:
        real.stdout.readline()
        real.send_signal(signal.SIGTERM)
        expected = real.stdout.read().split()
    with cluster(f"{shlex.quote(sys.executable)} -S main.py") as c:
        c.crash(1, grace=3, for_=1)
        assert ending(c) == ([("stop", 1), ("crash", 2)], ["up", *expected, "up"])


@pytest.mark.slow(but=["plain"])
@pytest.mark.parametrize(
    "form", ["%s", "exec %s", "%s & wait", "(%s; :)"], ids=["plain", "exec", "job", "sub"]
)
def test_a_restart_waits_until_all_commands_have_exited(form):
    with cluster(form % SLOW_EXIT, processes={"quick": "sleep 99"}) as c:
        c.crash(1, grace=3)
        c.restart(1)
        faults, log = ending(c)
    assert faults == [("stop", 2), ("crash", 2)]
    assert [word for word in log if word != "Terminated"] == ["up", "term", "bye", "up"]


@pytest.mark.slow
@pytest.mark.parametrize(("worker", "end"), [("sleep 99 >&-", 2), ("sleep 99", 4)])
def test_the_helpers_of_a_pipe_end_with_their_input(worker, end):
    with cluster(SLOW_EXIT.replace("sleep 99", worker) + " | tee log | cat") as c:
        c.crash(1, grace=3)
        faults, log = ending(c)
    assert faults[0] == ("stop", end) and "bye" in log


@pytest.mark.parametrize("paused", [False, True])
def test_the_deadline_kills(paused):
    with cluster(SLOW_EXIT) as c:
        if paused:
            c.pause(1)
        c.crash(1, grace=0.5, for_=2)
        c.crash(1, grace=9, for_=2)
        faults, log = ending(c)
        assert "did not exit in time" in str(c.check()) and "already stopped" in str(c.check())
    assert faults[-2:] == [("stop", 1.5), ("crash", 3)] and log == ["up", "term", "up"]


@pytest.mark.slow(but=["abort", "wrapper", "signal"])
@pytest.mark.parametrize(
    ("command", "stop_signal", "effect", "unclean"),
    [
        (SLOW_EXIT, "SIGTERM", "it exited with code 3", False),
        ("sleep 99", "SIGTERM", "it died of SIGTERM", False),
        (SLOW_EXIT.replace("TERM", "INT"), "INT", "it exited with code 3", False),
        ("ulimit -c 0; " + SLOW_EXIT.replace("exit 3", "kill -6 $$"), "TERM", "it died of signal 6", True),
        ("sh -c 'timeout 99 sleep 99; :'", "TERM", "timeout was killed without getting SIGTERM", True),
        ("sh -c 'trap : 1; timeout 99 sleep 99'", "HUP", "timeout was killed without getting SIGHUP", True),
        (FORWARDS, "TERM", "it did not exit in time, and was killed", False),
    ],
    ids=["code", "default", "signal", "abort", "wrapper", "waiting", "forwards"],
)
def test_a_stop_says_how_the_server_ended(command, stop_signal, effect, unclean):
    with cluster(command, stop_signal=stop_signal) as c:
        c.crash(1, grace=2)
        ending(c)
        assert f"stop n0 with SIG{stop_signal.removeprefix('SIG')}; {effect}" in str(c.check())
        assert any(one.kind == "unclean-stop" for one in c.check().caveats) == unclean


@pytest.mark.slow
def test_the_recovery_waits_for_a_stop_whose_power_cut_comes_last():
    with cluster("cat f || :; trap 'sleep 7; echo unsynced >f' TERM; sleep 99 & wait") as c:
        c.crash(1, grace=10, disk="lost")
        faults, log = ending(c)
    assert faults == [("stop", 8), ("power", 8)] and log.count("cat:") == 2


def test_a_server_may_exit_after_an_io_error_and_returns_with_its_disk():
    with cluster(SYNCS) as c:
        c.wear(1, eio="sync", for_=1)
        faults, log = ending(c)
        assert "wear n0, EIO from syncs; 1 call failed" in str(c.check())
        assert "crash n0; it exited with code 1 after an I/O error" in str(c.check())
    assert faults == [("wear", 2), ("crash", 2)] and log[-3:] == ["Input/output", "error", "up"]


@pytest.mark.parametrize(
    ("end", "verdict"),
    [
        ("kill -SEGV $$", "violated"),
        ("sh -c 'kill -ILL $$'", "violated"),
        ("exit 136", "violated"),
        ("kill -ABRT $$", "ok"),
    ],
)
def test_an_io_error_excuses_no_crash(end, verdict):
    with cluster(f"ulimit -c 0; sleep 2; sync . || {end}; sleep 99") as c:
        c.wear(1, eio="sync", for_=2)
        c.load()
        assert c.check().verdicts["no-exception"] == verdict


def test_an_io_error_excuses_no_exit_long_after_it():
    with cluster("sleep 2; sync . || sleep 31; false") as c:
        c.wear(1, eio="sync", for_=2)
        c.run(40)
        assert c.check().verdicts["no-exception"] == "violated"


def test_io_errors_that_meet_no_call_never_happened_and_excuse_no_exit():
    with cluster("sleep 2; false") as c:
        c.wear(1, eio="all")
        c.load()
        assert c.check().verdicts["no-exception"] == "violated"
        assert [d["happened"] for d in c.check().directives] == [False]


@pytest.mark.slow
@pytest.mark.parametrize(("nemesis", "field"), [("stop", "grace"), ("eio", "eio")])
def test_the_nemesis_finds_a_failure_that_replays_and_shrinks(nemesis, field):
    command = "[ ! -e /dev/shm/bad ]; trap ': >/dev/shm/bad' EXIT; " + SYNCS
    server = q.Server(command=command, ready="true", test=CALL + "sleep 5")
    options = {"nemesis": f"{nemesis},pause", "nemesis_interval": 1, "time_limit": 5, "recovery": 0}
    small = q.shrink(q.campaign(server, seeds=2, nodes=1, **options).violations[0].run)
    assert [field in step for step in small["plan"]["directives"]] == [True]
    with q.replay(small) as c:
        assert c.check().hash == small["hash"] and c.check().verdict == "violated"


def test_they_are_refused_where_they_cannot_work():
    with q.Cluster("raft") as c:
        for call, says in [
            (lambda: c.crash(1, grace=1), "raft is no server"),
            (lambda: c.crash(1, grace=1, effect=2), "leave out one"),
            (lambda: q.Server(command="x", stop_signal="SIGKILL"), "stop_signal.*SIGQUIT"),
            (lambda: c.wear(1, eio="sync"), "files=private"),
            (lambda: c.wear(1, 3, eio="sync"), "leave out 'within'"),
            (lambda: q.campaign("raft", seeds=1, plan=q.Plan().at(1, "crash", node=1, grace=1)), "no server"),
            (lambda: q.Cluster(q.Program("/bin/cat"), workload="echo", nemesis="stop"), "no server"),
            (lambda: q.Cluster(q.Program("/bin/cat"), nemesis="eio", files="shared"), "files="),
        ]:
            with pytest.raises(q.QuorateError, match=says):
                call()


@pytest.mark.slow
def test_lua_injects_both():
    done = run_lua(f"""
        local q = require "quorate"
        local server = assert(q.server {{ command = [[{SYNCS}]], ready = "true", test = [[{CALL} sleep 3]] }})
        local c <close> = q.cluster {{ server, nodes = 2, time_limit = 3, recovery = 0 }}
        c:run(1); c:crash(1, {{ grace = "2s" }}); c:wear(2, {{ eio = "write" }})
        assert(c:load())
        print(c:check())
    """)
    assert "stop n0 with SIGTERM" in done.stdout and "wear n1, EIO from writes" in done.stdout, done.stderr
