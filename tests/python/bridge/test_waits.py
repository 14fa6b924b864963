"""Every wait ends: when no node answers, when it could never finish, and after Ctrl-C, which breaks nothing
and loses no finding.
"""

from __future__ import annotations

import gc
import json
import shutil
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

import pytest
import quorate as q
from live_support import PatientCluster, eventually
from lua_support import lua_environment
from sizes import sized


@pytest.mark.slow
@pytest.mark.parametrize("runtime", ["sim", "live"])
def test_a_load_without_a_majority_ends(runtime: str) -> None:
    """Each operation fails unsent after its timeout, which counts from the first attempt."""
    with PatientCluster("raft", nodes=3, seed=7, runtime=runtime) as c:
        c.wait_leader()
        for n in (2, 3):
            c.crash(n)
        begun = c.now
        report = c.load(clients=2, operations=4, timeout=0.2)
        assert (report.operations, report.ok, report.failed) == (4, 0, 4)
        assert "; " not in str(report)  # there are no latencies to tell of
        assert c.now - begun >= 0.4
        for n in (2, 3):
            c.restart(n)
        assert c.load(clients=2, operations=4).ok == 4


def test_what_would_never_end_is_refused() -> None:
    """A run for ever, and waiting for clients that go on until they are stopped."""
    with q.Cluster("raft", nodes=3, seed=1) as c:
        with pytest.raises(q.RangeError):
            c.run(float("inf"))
        with pytest.raises(q.RangeError):
            c.load(operations=0)
        c.load(operations=0, clients=1, wait=False)
        with pytest.raises(q.ArgumentError, match="a load without an end is running"):
            c.load(operations=5)
        c.stop_load()
        c.run_until("idle")
        assert c.load(operations=5).ok >= 5


class Busy(q.Node):
    def on_start(self) -> None:
        self.state = 0
        self.set_timer("t", 0.001)

    def on_timer(self, name: str) -> None:
        self.state += sum(range(1000)) > 0
        self.set_timer("t", 0.001)


class Slow(q.StateMachine):
    state = 0

    def apply(self, index: int, command: bytes) -> str:
        self.state += sum(range(1000)) > 0
        return str(self.state)


def _interrupt(after: float) -> None:
    time.sleep(after)
    signal.raise_signal(signal.SIGINT)


@pytest.mark.slow
@pytest.mark.parametrize("after", [0.05, 0.13, 0.31])
def test_ctrl_c_is_no_crash_of_a_node(after: float, request: pytest.FixtureRequest) -> None:
    """Ctrl-C crashes no node, wherever its handler is, and the cluster goes on."""
    gc.disable()  # a finalizer of another test's garbage could swallow the interrupt
    request.addfinalizer(gc.enable)
    handler = signal.getsignal(signal.SIGINT)
    with q.Cluster(Busy, nodes=5, seed=1) as c:
        with pytest.raises(KeyboardInterrupt):
            threading.Thread(target=_interrupt, args=(after,), daemon=True).start()
            c.run(1e5)
        assert all(n.up for n in c.status().nodes) and not c.tracebacks
        with pytest.raises(KeyboardInterrupt):
            threading.Thread(target=_interrupt, args=(after,), daemon=True).start()
            c.step(10**9)
        c.run(0.1)
        assert all(n.up for n in c.status().nodes)
    with q.Cluster("raft", machine=Slow, seed=1) as c:
        c.wait_leader()
        with pytest.raises(KeyboardInterrupt):
            threading.Thread(target=_interrupt, args=(after,), daemon=True).start()
            for _ in range(100_000):
                c.client().call("x")
        assert all(n.up for n in c.status().nodes) and not c.tracebacks
    assert signal.getsignal(signal.SIGINT) is handler


def test_dropped_objects_run_no_code_that_could_swallow_ctrl_c() -> None:
    """Python discards what a finalizer raises, also KeyboardInterrupt."""
    with q.Cluster("raft", seed=1) as c:
        objects = [c.client(), c.client().start("put", "k", "v"), c.trace, q.Plan().at(1, "crash", node=1)]
        events = []
        gc.collect()
        sys.setprofile(lambda frame, event, _: events.append((event, frame.f_code.co_name)))
        del objects
        sys.setprofile(None)
    assert [name for event, name in events if event == "call"] == []


LUA = """
local q = require "quorate"
local Busy = {}
function Busy:on_start()
   self.state = 0
   self:set_timer("t", 0.001)
end
function Busy:on_timer()
   self.state = self.state + 1
   if self.id == 1 and self.state == 100 then io.stdout:write("begun\\n"):flush() end
   for _ = 1, 1000 do end
   self:set_timer("t", 0.001)
end
local c <close> = q.cluster { protocol = Busy, nodes = 3 }
local done, why = pcall(c.run, c, 1e5)
local up = 0
for _, n in ipairs(c:status().nodes) do up = up + (n.up and 1 or 0) end
print(done, why:match "interrupted!", up, #c.tracebacks)
"""


@pytest.mark.linux("SIGINT for another process")
def test_ctrl_c_is_no_crash_of_a_node_in_lua() -> None:
    """The same in Lua."""
    if not shutil.which("lua5.4"):
        pytest.skip("no Lua 5.4 here")
    command = ["lua5.4", "-e", LUA]
    with subprocess.Popen(command, env=lua_environment(), stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout and process.stdout.readline() == "begun\n"
        process.send_signal(signal.SIGINT)
        assert process.stdout.read() == "false\tinterrupted!\t3\t0\n"


@pytest.mark.linux("SIGINT for another process")
def test_an_interrupted_campaign_keeps_what_it_found(tmp_path: Path) -> None:
    """Failing runs are saved as soon as they are found. The output says what was found, and how to replay
    it.
    """
    words = ["campaign", "--bug", "vote-before-sync", "--seeds", "10000000", "--save", "found/here", "--json"]
    command = [sys.executable, "-m", "quorate", *words]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with subprocess.Popen(command, cwd=tmp_path, **pipes) as process:  # type: ignore[call-overload]
        eventually(lambda: list(tmp_path.glob("found/here/*.run.json")))
        process.send_signal(signal.SIGINT)
        said, told = process.communicate()
    assert process.returncode == 130, told
    report = json.loads(said)
    files = [entry["file"] for entry in report["violations"] + report["stuck"] if "file" in entry]
    assert files and {str(p.relative_to(tmp_path)) for p in tmp_path.glob("found/here/*")} == set(files)
    assert 0 < report["seeds"] < 10000000 and f"replay it: quorate replay {files[0]}" in told
    assert q.replay(tmp_path / files[0]).check().verdict == "violated"


@pytest.mark.slow
def test_the_files_are_those_of_the_first_seeds(tmp_path: Path) -> None:
    """The saved files do not depend on the number of jobs. A path that is not a folder is refused before
    anything runs.
    """
    campaigns = [
        q.campaign("raft", sized(40, 80), bug="vote-before-sync", jobs=n, save=tmp_path / str(n))
        for n in (1, 2)
    ]
    names = [sorted(p.name for p in (tmp_path / str(jobs)).iterdir()) for jobs in (1, 2)]
    assert names[0] == names[1] and 1 <= len(names[0]) <= 10
    assert [Path(v.file).name for v in campaigns[1].violations if v.file] == [
        f"raft-vote-before-sync-{v.seed}.run.json" for v in campaigns[0].violations[:10]
    ]
    (tmp_path / "file").touch()
    with pytest.raises(q.StorageError, match="is not a directory"):
        q.campaign("raft", 5, save=tmp_path / "file")
