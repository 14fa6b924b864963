"""What Windows and macOS do in another way than Linux. Linux takes their way here, where it can."""

from __future__ import annotations

import array
import ntpath
import os
import subprocess
import sys
import threading
import time

import pytest
import quorate as q
from live_support import HAS_PROCESSES
from quorate import _system
from quorate._bridge.arrays import InputArray
from quorate._marking import processes, usage
from quorate._runs import workers
from quorate._soak.growth import growth
from quorate._soak.operator import accidents
from quorate._user.calls import watchdog
from quorate._user.hosting import locate
from quorate.cli import main
from quorate.cli.families import NODE_COMMANDS
from quorate.cli.output import typed

SMALL = {"seeds": 4, "events": 200, "workload": {"clients": 1}}
ECHO = """import quorate as q
class Echo(q.Node):
    judged_by, broken = "", False
    def on_start(self):
        self.state = self.broken
    def on_propose(self, value, ticket):
        self.reply(ticket, value)
"""
windows = pytest.mark.skipif(sys.platform != "win32", reason="needs Windows")
threads_only = pytest.mark.skipif(HAS_PROCESSES, reason="needs a build whose live nodes are only threads")


@pytest.fixture
def echo(tmp_path, monkeypatch):
    """A class of a module that a worker could import. Workers are not forked."""
    monkeypatch.setattr(workers, "FORKS", False)
    monkeypatch.setattr(sys, "path", list(sys.path))
    (tmp_path / "own_echo.py").write_text(ECHO)
    yield locate.class_of(f"{tmp_path / 'own_echo.py'}:Echo")
    del sys.modules["own_echo"]


def test_new_workers_run_the_code_as_it_is_now(echo, capsys):
    """An import would lose the changed attribute, and cloudpickle the invariant. Either would give ok."""
    echo.broken, here = True, os.getpid()

    def elsewhere(run):
        print("seed", run.seed)
        return isinstance(run, q.SeedRun) and os.getpid() != here

    given = {**SMALL, "invariants": {"sound": lambda nodes: not any(n.state for n in nodes.values())}}
    assert q.campaign(echo, **given, jobs=2).properties["sound"] == 4
    found = q.campaign(echo, **SMALL, jobs=2, properties=[elsewhere])
    assert found.ok and sorted(capsys.readouterr().out.splitlines()) == [f"seed {i}" for i in range(1, 5)]
    assert found.hash == q.campaign(echo, **SMALL, properties=[lambda run: True]).hash


def test_code_that_cannot_be_sent_runs_here(echo):
    lock = threading.Lock()
    with pytest.warns(UserWarning, match="runs on one core.*lock"):
        found = q.campaign(echo, **SMALL, jobs=2, properties=[lambda run: lock.locked()])
    assert len(found.violations) == 4


def test_a_loop_is_cut_without_the_clocks_of_threads(monkeypatch):
    monkeypatch.setattr(watchdog, "THREAD_CLOCKS", False)
    monkeypatch.setattr(watchdog, "_PERIOD", 0.05)

    class Loops(q.Node):
        time_limit = 0.05

        def on_propose(self, value, ticket):
            while True:
                pass

    with q.Cluster(Loops) as c:
        c.propose_later("x", node=1)
        c.run(0.01)
        assert "EndlessLoop" in c.status().nodes[0].why_down


def test_a_family_is_counted_from_lists_of_processes(monkeypatch):
    """A grandchild works and ends; its time stays. Then the system gives no list."""
    monkeypatch.setattr(usage, "LIST_PERIOD", 0)
    lists = [{5: (1.0, 10), 6: (0.0, 30), 7: (2.0, 20)}, {5: (1.0, 10), 6: (0.0, 30)}, {}]
    monkeypatch.setattr(usage, "PSUTIL", True)
    monkeypatch.setattr(usage, "_listed", lambda root: lists.pop(0))
    families, seen = usage.ListedFamilies(), []
    for _ in range(2):
        families.look([5])
        seen.append((families.members(5), *families.usage(5)))
    assert seen == [([5, 6, 7], 3, 3, True, 30), ([5, 6], 3, 3, False, 30)]
    monkeypatch.setattr(usage, "LIST_PERIOD", 1e-9)
    families._listed -= 1
    families.look([5])
    assert families.usage(5).work > 3


def test_a_hand_in_is_stopped_without_proc(tmp_path, monkeypatch):
    monkeypatch.setattr(processes, "COUNTED", False)
    monkeypatch.setattr(usage, "PSUTIL", True)
    work, memory = usage._listed(os.getppid())[os.getpid()]
    assert 0 < work <= time.process_time() + 0.1 and 2**20 < memory < 2**36
    file = tmp_path / "Müller" / "schläft.py"
    file.parent.mkdir()
    file.write_text("import time\ntime.sleep(300)\n")
    (grade,) = q.mark(file, timeout=0.5, seeds=1)
    assert "slept or waited for more than 0.5 s (schläft.py, line 2" in grade.hints[0]


def test_paths_of_windows(monkeypatch):
    assert locate.file_name(r"C:\Müller\p.py") == locate.file_name("/Müller/p.py") == "p.py"
    with monkeypatch.context() as patch:
        patch.setattr(_system, "os", type("Windows", (), {"path": ntpath, "sep": "\\"}))
        assert _system.split_place(r"C:\a\p.py:Echo") == (r"C:\a\p.py", "Echo")
        assert _system.relative_path(r"C:\a\b\c", r"C:\a") == "b/c"
        assert _system.relative_path(r"D:\a\b", r"C:\a") == "D:/a/b"


def test_a_long_of_any_size_reaches_c():
    assert list(InputArray(array.array("l", [1, -2]), "q").pointer) == [1, -2]


@windows
def test_the_shells_of_windows(tmp_path):
    """A printed name can be typed, wildcards work, and a pipe gets UTF-8."""
    names = [tmp_path / "a & b.edn", tmp_path / "日本 [1].edn"]
    for name in names:
        name.write_text(
            "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value nil}\n"
        )
    line = f"{typed(sys.executable)} -m quorate check {typed(names[0])} {typed(tmp_path / '*].edn')}"
    done = subprocess.run(line, shell=True, capture_output=True, check=True)
    assert [one.partition(": ")[0] for one in done.stdout.decode().split("\n")[:2]] == list(map(str, names))
    assert b"\r" not in done.stdout


@threads_only
def test_every_call_for_processes_is_refused(echo, tmp_path):
    none = tmp_path / "cluster.toml"
    text = '[cluster]\nname = "x"\ninsecure = true\n[node.1]\nendpoint = "tcp://127.0.0.1:1"\n'
    none.write_text(text, encoding="utf-8")
    for call in (
        lambda: q.Cluster(echo, runtime="live", transport="tcp"),
        lambda: q.Cluster(machine=q.StateMachine, runtime="live", transport="ipc"),
        lambda: q.serve(none, 1),
        lambda: q.keygen(none),
        lambda: q.restore(none, none),
        *[lambda: q.Program(sys.executable)] * (sys.platform != "linux"),
        lambda: q.bench("live"),
        lambda: q.bench("failover"),
        lambda: q.soak(1),
        lambda: q.fit("raft"),
        accidents,
        growth,
    ):
        with pytest.raises(q.UnsupportedError) as refused:
            call()
        assert "need Linux or WSL" in str(refused.value)


@threads_only
@pytest.mark.parametrize("runtime", ["live", "sim"])
@pytest.mark.parametrize("option", [("transport", "tcp"), ("disk", "folder"), ("data", "d"), ("metrics", 0)])
def test_a_refusal_advises_what_works_here(option, runtime):
    with pytest.raises(q.UnsupportedError) as refused:
        q.Cluster(runtime=runtime, **dict([option]))
    assert f"{option[0]}=" in str(refused.value).partition("need Linux or WSL: leave out")[2]


@threads_only
@pytest.mark.parametrize("transport", ["inproc", "tcp"])
def test_a_class_is_sent_to_the_simulator(echo, transport):
    for own in ({"protocol": echo}, {"machine": q.StateMachine}):
        with pytest.raises(q.UnsupportedError) as refused:
            q.Cluster(runtime="live", transport=transport, **own)
        assert str(refused.value).endswith('need Linux or WSL: use runtime="sim"')


@threads_only
@pytest.mark.parametrize("name", sorted(NODE_COMMANDS))
def test_every_command_for_nodes_is_refused(name, capsys):
    assert main([name]) == 2
    said = capsys.readouterr().err
    assert said.count("\n") == 1 and "need Linux or WSL" in said
