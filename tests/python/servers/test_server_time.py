"""A server's virtual time neither runs away nor hides a race. Each probe also runs on Linux, whose speed
is not judged."""

import os
import shlex
import subprocess
from ast import literal_eval
from pathlib import Path

import pytest
import quorate as q
from program_support import PYTHON, command, program, virtual
from socket_support import cluster, said

pytestmark = virtual
slow = pytest.mark.slow
PROBES = "timing_probes.py"
SETTINGS = ["clock_settime", "settimeofday", "adjtimex", "clock_adjtime", "sethostname", "setdomainname"]


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def natively(file, *words, **env):
    line = [*command(file), *words]
    return subprocess.run(
        line, env=os.environ | env, stdout=subprocess.PIPE, text=True, check=True
    ).stdout.strip()


def simulated(file, *words, seed=1, **env):
    """What the probe prints as the test of a server, and the verdict."""
    serve, test = shlex.join([*command(PROBES), "serve"]), shlex.join([*command(file), *words])
    with q.Cluster(
        q.Server(command=serve, test=test, env=env), nodes=1, seed=seed, logs="logs", recovery=0
    ) as c:
        c.load()
        return Path("logs/test.log").read_text().strip(), c.check()


def logged(protocol, **options):
    with q.Cluster(protocol, nodes=1, logs="logs", **options) as c:
        c.run_until(
            lambda _: "reading" in "".join(p.read_text() for p in Path("logs").glob("n0.log")), timeout=60
        )
    return dict(line.split() for line in Path("logs/n0.log").read_text().splitlines())


# ---- the host ----


def test_a_server_sets_neither_the_clock_nor_the_name_of_the_host():
    found = logged(q.Server(command=shlex.join([*command(PROBES), "host"]) + "; sleep 99"))
    assert found == dict.fromkeys([*SETTINGS, "hostname"], "EPERM") | {"reading": "ok"}


def test_nor_does_a_program():
    found = logged(program(PROBES, "host"), workload="echo", rate=0)
    assert {found[name] for name in SETTINGS} == {"EPERM"} and found["reading"] == "ok"


@slow
def test_nor_does_a_program_in_real_time():
    """It lacks the capability to set the clock. Of the calls for that, only these ask for it before they see
    a wrong argument."""
    found = logged(program(PROBES, "host"), workload="echo", rate=0, real_time=True)
    assert {found[name] for name in SETTINGS[2:]} == {"EPERM"} and found["reading"] == "ok"


# ---- clocks ----


@slow
def test_a_server_under_load_keeps_the_time_of_its_client():
    assert natively(PROBES, "clock") == simulated(PROBES, "clock", "n0")[0] == "together"


@slow
@pytest.mark.parametrize(("work", "most"), [("timestamps()", 0.3), ("random_bytes()", 0.1), ("queue()", 0.5)])
def test_work_is_not_charged_as_polling(work, most):
    printed, result = simulated(PROBES, "work", "n0", WORK=work)
    done, seconds = literal_eval(printed)
    assert done == literal_eval(natively(PROBES, "work", WORK=work))[0] and seconds < most and result.ok


@slow
@pytest.mark.parametrize("turn", ["None", "os.sched_yield()", "select.select([], [], [], 0)"])
def test_a_loop_that_waits_for_the_clock_ends(turn):
    loop = (
        f"(lambda end: any(({turn}, time.monotonic() > end)[1] for _ in iter(int, 1)))(time.monotonic() + %g)"
    )
    assert literal_eval(natively(PROBES, "work", WORK=loop % 0.1))[0] is True
    assert 20 < literal_eval(simulated(PROBES, "work", "n0", WORK=loop % 20)[0])[1] < 20.2


@slow
def test_an_endless_exchange_lets_time_pass():
    code = """
s = udp(9)
time.sleep(1)
if me == "n0": s.sendto(b"x", ("n1", 9))
for _ in range(3000): s.sendto(*s.recvfrom(9))
say(time.time() % 86400)"""
    with cluster(Path.cwd(), code, delay="1ns", delay_kind="constant") as c:
        c.run_until(lambda _: c.now > 1 and said(Path.cwd()), every=0.0001)
        assert abs(float(said(Path.cwd())[0]) - c.now) < 0.0012


UPTIME = "import time; print(time.clock_gettime(time.CLOCK_BOOTTIME), open('/proc/uptime').read().split()[0])"


@slow
def test_each_host_has_its_own_uptime():
    def uptimes(text):
        """Two processes of a host agree, and so does /proc."""
        a, b, c, d = map(float, text.split())
        assert a - 0.02 <= b <= c + 0.02 and c - 0.02 <= d
        return a

    twice = f"{shlex.join([*PYTHON, '-c', UPTIME])}; " * 2
    uptimes(subprocess.check_output(twice, shell=True, text=True))
    found = []
    for seed in (1, 2):
        server = q.Server(command=twice + "sleep 99", ready="true", test=twice)
        with q.Cluster(server, nodes=2, seed=seed, logs="logs", recovery=0) as c:
            c.load()
        found += [uptimes(Path(f"logs/{host}.log").read_text()) for host in ("n0", "n1", "test")]
    assert len({uptime // 2 for uptime in found}) == 6


@slow
@pytest.mark.parametrize(("probe", "most"), [("block", 0.1), ("compute", 0.4), ("channel", 0.3)])
def test_go_neither_stalls_its_timers_nor_slows_its_work(probe, most):
    """`compute` spins on the clock, so it rests for up to 100 ms at a time, as any endless loop does."""
    assert float(natively("races.go", probe)) > 0
    for seed in (1, 2, 3):
        assert float(simulated("races.go", probe, seed=seed)[0]) < most


# ---- races ----


@slow
@pytest.mark.parametrize("kind", ["blocking", "non-blocking"])
def test_a_reply_can_overtake_the_thread_that_has_asked(kind):
    assert natively(PROBES, "reply", SOCKET=kind, TRIES="1000000") == "overtaken"
    for seed in (1, 2, 3):
        assert simulated(PROBES, "reply", "n0", seed=seed, SOCKET=kind, TRIES="3000")[0] == "overtaken"


@slow
def test_goroutines_lose_updates():
    assert natively("races.go", "updates", "100000", GOMAXPROCS="2") == "lost"
    assert simulated("races.go", "updates", "10")[0] == "lost"


# ---- signals ----


@pytest.mark.slow(but=["SIGSTOP"])
@pytest.mark.parametrize("name", ["SIGSTOP", "SIGTSTP", "SIGTTIN", "SIGTTOU"])
def test_a_signal_that_would_stop_a_process_makes_the_verdict_unknown(name):
    assert natively(PROBES, "stop", SIGNAL=name, HANDLER="SIG_DFL") == "stopped"
    _, result = simulated(PROBES, "stop", "n0", SIGNAL=name, HANDLER="SIG_DFL")
    assert result.verdict == "unknown" and name in result.limits[0] and "the fault pause" in str(result)


def test_a_test_that_fails_after_sigstop_accuses_nobody():
    call = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "
    server = q.Server(command="sleep 99", ready="true", test=call + "sleep 9 & kill -STOP $!; exit 1")
    found = q.campaign(server, 1, nodes=1, recovery=0, determinism="skip")
    assert found.verdict == "unknown" and "the fault pause" in str(found)


@slow
def test_an_ignored_signal_stops_nothing():
    ignored = {"SIGNAL": "SIGTSTP", "HANDLER": "SIG_IGN"}
    printed, result = simulated(PROBES, "stop", "n0", **ignored)
    assert printed == natively(PROBES, "stop", **ignored) == "ran" and result.ok
