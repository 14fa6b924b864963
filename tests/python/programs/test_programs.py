"""Programs as protocols, and the command `quorate test`."""

from __future__ import annotations

import json
import os
import pickle
import shutil
import signal
import subprocess
import sys
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from live_support import eventually
from lua_support import run_lua
from program_support import PROGRAMS, PYTHON, command, program, run, virtual
from quorate._system import system
from quorate.cli import main

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="programs run only on Linux")
SHORT: dict[str, Any] = {"workload": "unique-ids", "nodes": 2, "time_limit": 1, "recovery": 0}
FLAGS = ["test", "-w", "unique-ids", "--node-count", "2", "--time-limit", "1", "--option", "recovery=0"]


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def words(name: str, *arguments: str) -> list[str]:
    first, *rest = command(name)
    return ["--bin", first, "--", *rest, *arguments]


def script(text: str, name: str = "node") -> Path:
    Path(name).write_text(text)
    Path(name).chmod(0o755)
    return Path(name)


# --- messages ---


@pytest.mark.slow
@pytest.mark.parametrize("way", ["right", "forwards", "itself", "asks-first", "large"])
def test_what_maelstrom_allows_works(way: str) -> None:
    result, ids = run(program("odd.py", way), nodes=2, rate=10)
    assert result.ok and len(ids) > 4 and not result.workload["unknown"], result


@pytest.mark.slow
@pytest.mark.parametrize(
    ("way", "said"),
    [
        ("text", r"n0 printed a line that is not JSON"),
        ("text", r"hello \u001b[31m<b>"),
        ("stranger", 'unknown destination (nodes are n0 to n0): {"src": "n0", "dest": "n77"'),
        ("wrong-init", 'n0 must answer init with "type": "init_ok"'),
        ("raises", "n0 exited with code 1, but a node must run until the test ends; its log says: KeyError"),
        ("long-line", "n0 printed a line of more than 1 MB; end each message with a line feed: xxx"),
        ("long-log", "n0 writes a log without end to standard error; look for a loop that prints: again and"),
        pytest.param("silent", "n0 printed no init_ok within 10 s", marks=virtual),
    ],
)
def test_bad_output_names_the_node_and_shows_the_line(way: str, said: str) -> None:
    result, _ = run(program("odd.py", way))
    assert result.verdict == "violated" and said in result["no-exception"].text, result


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ('{"src":"n0","dest":"c0","body":{"a":NaN}}', "is not JSON"),
        ('{"src":"n0","dest":"c0","body":{"a":[1,]}}', "is not JSON"),
        ('{"src":"n0","dest":"c0","body":{"a":01}}', "is not JSON"),
        ('{"src":"n0","dest":"c0","body":{"a":"\\x"}}', "is not JSON"),
        ('{"src":"n0","dest":"c0","body":{}}{"src":"n0"}', "is not JSON"),
        ("[" * 5000, "is not JSON"),
        ("[1]", "is not a JSON object"),
        ('{"dest":"c0","body":{}}', 'has no "src"'),
        ('{"src":"n0","dest":1,"body":{}}', 'has no "dest"'),
        ('{"src":"n0","dest":"n0","body":[]}', 'has no "body"'),
        ('{"src":"n0","dest":"n00","body":{}}', "unknown destination"),
        ('{"src":"","dest":"n0","body":{}}', "unknown source"),
        (' { "src":"n0","dest":"n0","body":{"é\\u00e9":[-0.5e+3,true,null,{}]} }\r', "exited with code 0"),
    ],
    ids=range(13),
)
def test_lines_are_checked(line: str, said: str) -> None:
    result, _ = run(q.Program("/bin/sh", "-c", 'printf "%s\\n" "$0"', line))
    assert said in result["no-exception"].text


def test_a_reply_of_the_wrong_form_is_a_violation() -> None:
    text = run(program("odd.py", "no-id"))[0]["valid-replies"].text
    assert "n0" in text and "generate_ok" in text


def test_a_mistaken_program_gets_advice_that_fits() -> None:
    Path("main.go").write_text("package main")
    with pytest.raises(q.ArgumentError, match="source code: build it"):
        q.Program("main.go")
    with pytest.raises(q.NotFoundError, match="after --"):
        q.Program("python3 node.py")
    with (
        q.Cluster(program("odd.py", "counts"), nodes=1) as c,
        pytest.raises(q.QuorateError, match="workload="),
    ):
        c.load()


@pytest.mark.slow
@virtual
@pytest.mark.filterwarnings("default")
def test_the_commands_check_and_replay_what_a_test_saved(capsys: pytest.CaptureFixture[str]) -> None:
    odd = Path(shutil.copy(PROGRAMS / "odd.py", "odd.py"))
    assert main([*FLAGS, "--bin", PYTHON[0], "--", *PYTHON[1:], "odd.py", "counts"]) == 1
    assert "quorate check --model unique-ids store/unique-ids/history.edn" in capsys.readouterr().out
    assert main(["check", "store/unique-ids"]) == 1
    odd.write_text(odd.read_text() + "\n")
    main(["replay", "store/unique-ids/run.json"])
    assert "quorate: warning: the program has changed" in capsys.readouterr().err


def test_a_program_that_cannot_run_is_refused() -> None:
    with pytest.raises(q.NotFoundError, match=r"node cannot be found"):
        q.Program("./node")
    Path("node").write_text("print(1)")
    with pytest.raises(q.ArgumentError, match=r"not executable: use chmod \+x"):
        q.Program("./node")
    with pytest.raises(q.WrongTypeError):
        q.Program([])
    with pytest.raises(q.ArgumentError, match="needs a first line"):
        q.Program(script("print(1)", "node.py"))


@virtual
def test_the_environment_is_fixed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("WORD", "ours")
    assert run(program("odd.py", "right"))[1][0][2] == "nil"
    assert run(q.Program(command("odd.py"), "right", env={"WORD": "given"}))[1][0][2] == "given"


# --- wherever a protocol stands ---


def test_what_needs_a_copy_is_refused() -> None:
    waits = program("waits.c", "none")
    with q.Cluster(waits, **SHORT) as c:
        for call, said in ((c.fork, "cannot be copied"), (lambda: c.fingerprint, "no fingerprint")):
            with pytest.raises(q.UnsupportedError, match=said):
                call()
        with pytest.raises(q.UnsupportedError, match="takes no proposals"):
            c.propose("x")
    with pytest.raises(q.UnsupportedError, match="a running process"):
        q.explore(waits, proposals=["a"])
    with pytest.raises(q.UnsupportedError, match="real_time=true"):
        q.Cluster(waits, runtime="live")
    with pytest.raises(q.ArgumentError, match="logs of one run"):
        q.campaign(waits, 2, logs="logs", **SHORT)


@virtual
def test_a_restart_is_a_new_process_with_the_same_log() -> None:
    with q.Cluster(program("odd.py", "right"), logs="logs", **SHORT | {"rate": 30}) as c:
        c.crash(1, at=0.5, for_=0.1)
        c.load()
        assert c.check().verdicts["unique-ids"] == "violated"  # its counter begins again
    assert Path("logs/n0.log").read_text() == "n0 begins\n" * 2


@virtual
def test_logs_replace_only_earlier_logs() -> None:
    for _ in range(2):
        with q.Cluster(program("odd.py", "right"), logs=".", nodes=1) as c:
            c.run(0.1)
        assert Path("n0.log").read_text() == "n0 begins\n"
    Path("n1.log").write_text("mine")
    with pytest.raises(q.ArgumentError, match=r"would replace your own n1\.log"):
        q.Cluster(program("odd.py", "right"), logs=".", nodes=2)
    assert Path("n1.log").read_text() == "mine"


@virtual
def test_a_pause_does_not_count_as_time_for_init() -> None:
    late = q.Program("/bin/sh", "-c", 'sleep 1; sleep 1; exec "$0" none', *command("waits.c"))
    with q.Cluster(late, **SHORT | {"time_limit": 30}) as c:
        c.pause(1, at=0.5, for_=20)
        c.load()
        assert c.check().ok


@pytest.mark.slow
@virtual
def test_campaigns_do_not_depend_on_their_jobs() -> None:
    options = {**SHORT, "nemesis": "partition,kill,pause", "nemesis_interval": 0.2}
    results = [q.campaign(program("waits.c", "none"), 8, jobs=jobs, **options) for jobs in (1, 4)]
    assert results[0].ok and results[0].hash == results[1].hash


@pytest.mark.slow
@virtual
def test_another_process_defines_the_program_again() -> None:
    waits = program("waits.c", "none")
    assert pickle.loads(pickle.dumps(waits)) == waits
    with ProcessPoolExecutor(1, get_context("spawn")) as other:
        assert q.campaign(waits, 2, executor=other, **SHORT).hash == q.campaign(waits, 2, **SHORT).hash


@virtual
def test_a_sweep_measures_a_program() -> None:
    rows = q.sweep(
        program("waits.c", "none"), over={"rate": [10, 100]}, seeds=1, time=1, measure=["ok"], **SHORT
    )
    few, many = rows["ok"]
    assert 0 < 3 * few < many


@pytest.mark.slow
@virtual
def test_a_program_that_differs_is_not_deterministic(capsys: pytest.CaptureFixture[str]) -> None:
    result = q.campaign(program("odd.py", "differs"), 1, determinism="require", **SHORT)
    assert result.violations[0].properties == ("determinism",)
    assert main([*FLAGS, "--determinism", "require", *words("odd.py", "differs")]) == 1
    assert "the program is not deterministic" in capsys.readouterr().out


@pytest.mark.slow
@virtual
def test_a_saved_run_holds_the_program() -> None:
    shutil.copy(PROGRAMS / "odd.py", "odd.py")
    saved = q.campaign(q.Program(PYTHON, "odd.py", "counts", env={"A": "b"}), 1, **SHORT).violations[0].run
    assert saved["program"]["command"] == [*PYTHON, "odd.py", "counts"]
    assert saved["program"]["environment"]["A"] == "b" and saved["program"]["folder"] == os.getcwd()
    with q.replay(saved) as c:
        assert c.hash == saved["hash"] and not c.check().ok
    Path("odd.py").write_text(Path("odd.py").read_text().replace('way == "counts"', "False"))
    with pytest.warns(UserWarning, match="the program has changed"), q.replay(saved) as c:
        assert c.check().ok


@pytest.mark.slow
@virtual
def test_shrinking_has_a_budget(capsys: pytest.CaptureFixture[str]) -> None:
    faults = ["--nemesis", "partition,pause", "--nemesis-interval", "0.2"]
    assert main([*FLAGS, *faults, *words("odd.py", "counts")]) == 1
    assert q.shrink("store/unique-ids/run.json", seconds=1e-6)["shrunk"]["spent"]
    assert main(["shrink", "store/unique-ids/run.json", "--seconds", "1000", "--out", "small.json"]) == 0
    small = json.loads(Path("small.json").read_text())
    assert small["shrunk"]["from"] > 0 == small["shrunk"]["to"] and "spent" not in small["shrunk"]
    assert "shrinking: run 1," in capsys.readouterr().err
    assert main(["replay", "small.json"]) == 1


@virtual
def test_lua_runs_the_same() -> None:
    path = command("waits.c")[0]
    done = run_lua(f"""
        local q = require "quorate"
        local waits = assert(q.program {{ "{path}", "sleep", env = {{}} }})
        local c <close> = q.cluster {{ waits, nodes = 2,
            workload = "unique-ids", time_limit = 1, recovery = 0 }}
        assert(c:load())
        print(c:check().hash, c:check().verdict, (pcall(q.program, "./missing")))
    """)
    expected = run(program("waits.c", "sleep"), **SHORT)[0].hash
    assert done.stdout.split() == [expected, "ok", "false"], done.stderr


# --- the command ---


@virtual
def test_the_command_saves_what_happened(capsys: pytest.CaptureFixture[str]) -> None:
    flags = ["--json", "--log-stderr", "--log-net-send", "--log-net-recv", "--save", "out", "--seed", "7"]
    assert main([*FLAGS, *flags, *words("odd.py", "markup")]) == 1
    printed = capsys.readouterr()
    data = json.loads(printed.out)
    assert (data["verdict"], data["seed"], data["verdicts"]["unique-ids"]) == ("violated", 7, "violated")
    assert (
        "n1: n1 begins" in printed.err
        and ' s: sent {"src": "n0"' in printed.err
        and "received" in printed.err
    )
    assert "<img" not in Path("out/view.html").read_text() + Path("out/plot.svg").read_text()
    assert main(["check", "out/history.edn", "--model", "unique-ids"]) == 1
    with q.replay("out/run.json") as c:
        assert c.hash == data["hash"]
        assert "generate_ok" in c.trace.svg()


@virtual
def test_exit_codes(capsys: pytest.CaptureFixture[str]) -> None:
    flags = "--rate 20 --concurrency 2n --latency 10 --latency-dist uniform --availability total --seeds 3"
    assert main([*FLAGS, *flags.split(), *words("waits.c", "none")]) == 0
    assert capsys.readouterr().out.endswith("ok: every property holds in 3 seeds\n")
    assert main([*FLAGS, *words("odd.py", "sleeps")]) == 3
    assert main([*FLAGS, "--seeds", "2", *words("odd.py", "raises")]) == 1
    for wrong in (["--bin", "./missing"], ["--nemesis", "flood"], ["--node-count", "0"]):
        assert main([*FLAGS, "--bin", "/bin/sh", *wrong]) == 2


# --- real time ---

REAL = ["--time-limit", "0.3", "--rate", "50", "--option", "request_timeout=60s"]


@pytest.mark.slow
def test_real_time_runs_the_same_test(capsys: pytest.CaptureFixture[str]) -> None:
    assert main([*FLAGS, *REAL, "--real-time", *words("waits.c", "thread-spin")]) == 0
    assert "in real time" in capsys.readouterr().out
    found = q.campaign(program("odd.py", "raises"), 1, real_time=True, **SHORT).violations[0]
    assert found.properties == ("no-exception",)
    with pytest.raises(q.UnsupportedError, match="does not repeat"):
        q.shrink(found.run)


NO_TRACING = """
import ctypes, os, struct, sys
steps = [(0x20, 0, 0, 0), (0x15, 0, 1, 101), (6, 0, 0, 0x50001), (6, 0, 0, 0x7FFF0000)]  # ptrace: EPERM
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
prctl, zero = ctypes.CDLL(None).prctl, ctypes.c_long(0)
assert prctl(38, 1, zero, zero, zero) == 0 == prctl(22, 2, struct.pack("HP", 4, ctypes.addressof(code)))
os.execv(sys.executable, [sys.executable, "-m", "quorate", *sys.argv[1:]])
"""


@pytest.mark.slow
@virtual
def test_a_host_without_tracing_says_that_it_uses_real_time() -> None:
    line = [sys.executable, "-c", NO_TRACING, *FLAGS, *REAL, *words("waits.c", "none")]
    done = subprocess.run(line, capture_output=True, text=True)
    assert done.returncode == 0 and "in real time" in done.stdout, done.stderr
    assert "does not let a process trace its child" in done.stderr


def processes_in(folder: Path) -> list[str]:
    """The names of the processes that work in a folder."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        try:
            if (process / "cwd").readlink() == folder and int(process.name) != os.getpid():
                found.append((process / "comm").read_text().strip())
        except OSError:
            continue
    return found


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flags", "number"),
    [
        ([], system.KILL),
        (["--real-time"], system.KILL),
        (["--real-time", "--seeds", "4"], signal.SIGINT),
    ],
)
def test_no_child_outlives_the_run(tmp_path: Path, flags: list[str], number: int) -> None:
    line = [
        sys.executable,
        "-m",
        "quorate",
        *FLAGS,
        "--time-limit",
        "80000",
        *flags,
        *words("odd.py", "family"),
    ]
    with subprocess.Popen(line, stderr=subprocess.DEVNULL) as runner:
        try:
            assert eventually(lambda: processes_in(tmp_path).count("sleep") >= 2)
            runner.send_signal(number)
            assert runner.wait(120) == (130 if number == signal.SIGINT else -number)
        finally:
            runner.kill()
    assert eventually(lambda: not processes_in(tmp_path))


@pytest.mark.slow(but=["True"])
@pytest.mark.parametrize("real_time", [pytest.param(False, marks=virtual), True])
def test_a_closed_cluster_leaves_nothing(tmp_path: Path, real_time: bool) -> None:
    before = len(os.listdir("/proc/self/fd"))
    assert run(program("odd.py", "family"), real_time=real_time, time_limit=0.1, rate=100)[0].ok
    assert eventually(lambda: not processes_in(tmp_path)) and len(os.listdir("/proc/self/fd")) <= before


# --- programs with known verdicts ---

GOSSIP = (
    "--time-limit 10 --rate 10 --latency 20 --nemesis partition,loss,duplicate,pause --nemesis-interval 2"
)
IDS = "-w unique-ids --node-count 2 --time-limit 3 --rate 400 --nemesis-interval 0.5 --seeds 2"
LEASES = "-w lin-kv --node-count 3 --time-limit 5 --rate 100 --latency 20 --nemesis-interval 0.4 --seeds 8"


@pytest.mark.slow
@virtual
@pytest.mark.skipif(not os.environ.get("QUORATE_PROGRAM_VERDICTS"), reason="with QUORATE_PROGRAM_VERDICTS=1")
@pytest.mark.parametrize(
    ("named", "flags", "violated"),
    [
        ("gossip_threads.py", f"-w broadcast --seeds 3 {GOSSIP}", None),
        ("gossip.js", f"-w broadcast --seeds 3 {GOSSIP}", None),
        ("gossip.go", f"-w broadcast --seeds 3 {GOSSIP}", None),
        ("gossip_asyncio.py", f"-w broadcast --seeds 3 {GOSSIP}", "broadcast"),
        ("ids.js", f"{IDS} --nemesis partition", None),
        ("ids.js", f"{IDS} --nemesis skew", "unique-ids"),
        ("lease_kv.go", f"{LEASES} --nemesis partition", None),
        ("lease_kv.go", f"{LEASES} --nemesis pause", "linearizability"),
        ("lease_kv.go right", f"{LEASES} --nemesis pause", None),
    ],
)
def test_known_verdicts(
    named: str, flags: str, violated: str | None, capsys: pytest.CaptureFixture[str]
) -> None:
    code = main(["test", *flags.split(), *words(*named.split())])
    printed = capsys.readouterr().out
    assert code == bool(violated) and (not violated or printed.endswith(f"violated: {violated}\n")), printed
