"""Ctrl-C, as a terminal sends it: whatever a command is doing, it ends soon, with 130, and leaves no
process.
"""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, eventually

pytestmark = pytest.mark.linux("groups of processes, and /proc")

# Runs the command line, and says when the command begins. A benchmark repeats until it is interrupted.
COMMAND = """
import argparse, sys
import quorate as q
from quorate.cli import main
def begin(parser, words, parse=argparse.ArgumentParser.parse_args):
    if words[0] != "run":  # a script says it itself
        print("begun", flush=True)
    return parse(parser, words)
def repeat(name, bench=q.bench):
    while True:
        bench(name)
argparse.ArgumentParser.parse_args, q.bench = begin, repeat
sys.exit(main())
"""
LUA_SCRIPT = """
local q = require "quorate"
print "begun"
io.stdout:flush()
while true do assert(q.bench "raft/n3-w1-flat") end
"""
LUA_SIMULATION = """
local q = require "quorate"
local c <close> = assert(q.cluster { nodes = 5 })
print "begun"
io.stdout:flush()
c:run(1e7)
"""
PYTHON_SCRIPT = """
import quorate as q
with q.Cluster(nodes=3, runtime="live", transport="tcp") as c:
    c.wait_leader(600)
    print("begun", flush=True)
    c.run(600)
"""
COMMANDS = {
    "bench-live": ["bench", "live/tcp-w64"],
    "bench-inproc": ["bench", "live/inproc-w1"],
    "bench-durable": ["bench", "live/durable-w1"],
    "bench-sim": ["bench", "raft/n3-w1-flat"],
    "bench-store": ["bench", "store/group-256"],
    "bench-large": ["bench", "large/tcp-64k-w1"],
    "bench-failover": ["bench", "failover"],
    "soak": ["soak", "--rounds", "1000", "--nodes", "3"],
    "campaign": ["campaign", "--seeds", "100000000"],
    "lua-bench": ["run", "script.lua"],
    "lua-sim": ["run", "simulation.lua"],
    "python": ["run", "script.py"],
}


def session_of(pid: int) -> list[int]:
    """The processes of that session that are still there."""
    found = []
    for entry in Path("/proc").iterdir():
        try:
            stat = entry / "stat" if entry.name.isdigit() else Path(os.devnull)
            text = stat.read_text(encoding="ascii", errors="replace")
        except OSError:
            continue
        after = text.rpartition(")")[2].split()
        if after and int(after[3]) == pid and after[0] != "Z":
            found.append(int(entry.name))
    return found


def interrupt(words: list[str], folder: Path, after: float) -> tuple[int, str]:
    """Runs it in a session of its own, with Ctrl-C a while after it has begun: exit code, what it said."""
    environment = {**os.environ, "TMPDIR": str(folder / "tmp"), "QUORATE_LOG": "error"}
    (folder / "tmp").mkdir()
    process = subprocess.Popen(
        [sys.executable, "-c", COMMAND, *words],
        cwd=folder, env=environment, start_new_session=True, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    )  # fmt: skip
    try:
        assert process.stdout and process.stdout.readline() == "begun\n"
        time.sleep(after)  # any moment must do
        assert process.poll() is None, process.stdout.read()
        os.killpg(process.pid, signal.SIGINT)
        said, _ = process.communicate(timeout=PATIENCE)
        assert eventually(lambda: not session_of(process.pid)), session_of(process.pid)
        return process.returncode, said
    finally:
        for pid in session_of(process.pid):
            os.kill(pid, signal.SIGKILL)
        process.wait()


@pytest.mark.slow(but=["bench-sim", "bench-store", "python"])
@pytest.mark.parametrize("name", COMMANDS)
def test_ctrl_c_ends_a_command(name: str, tmp_path: Path):
    """An endless command ends with 130, and leaves no process, folder or traceback of ours.
    bench/speed/waits.py measures how soon.
    """
    try:
        q.Cluster(runtime="live", transport="tcp").close()
    except q.UnsupportedError as error:
        pytest.skip(str(error))
    words = COMMANDS[name]
    if words[0] == "run" and words[1].endswith(".lua") and not shutil.which("lua5.4"):
        pytest.skip("no Lua 5.4 here")
    texts = {"script.lua": LUA_SCRIPT, "simulation.lua": LUA_SIMULATION, "script.py": PYTHON_SCRIPT}
    for file, text in texts.items():
        (tmp_path / file).write_text(text, encoding="utf-8")
    code, said = interrupt(words, tmp_path, 0.7)
    assert code == 130, said
    assert "interrupted" in said
    left = {path.name for path in tmp_path.iterdir()} - {*texts, "tmp"}
    assert not left and not list((tmp_path / "tmp").iterdir())
