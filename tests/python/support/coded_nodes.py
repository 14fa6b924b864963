"""Standalone nodes whose state machine M is given as source, in Python or Lua."""

import os
import shutil
import signal
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, ports
from lua_support import lua_environment
from quorate._deploy.remote import node_command

EARLIER = os.environ.get("QUORATE_EARLIER_SOURCE", "")  # a built checkout of the last release
IS_0_11 = bool(EARLIER) and 'version = "0.11.' in Path(EARLIER, "pyproject.toml").read_text()
with_0_11 = pytest.mark.skipif(not IS_0_11, reason="QUORATE_EARLIER_SOURCE names no checkout of 0.11")
PROGRAMS = {
    "python": "import sys\nimport quorate as q\n{}\n"
    "q.serve(sys.argv[1], int(sys.argv[2]), machine=M, lost_data=bool(sys.argv[3:]))\n",
    "lua": '{}\nassert(require "quorate".serve(arg[1], math.tointeger(arg[2]), '
    '{{ machine = M, lost_data = arg[3] ~= nil }}))\n',
}


def python(init, apply, query, top="", body=""):
    methods = f" def __init__(self): {init}\n def apply(self, index, command): {apply}\n"
    return f"{top}\nclass M(q.StateMachine):\n {body}\n{methods} def query(self, _): return str({query})"


def lua(init, apply, query, top=""):
    methods = (
        f"function self:apply(_, command) {apply} end\nfunction self:query() return tostring({query}) end"
    )
    return f"{top}\nlocal function M() local self = {{}} {init}\n{methods}\nreturn self end"


UNSAVABLE = {  # they count their commands in a field that no snapshot can keep
    "python": python(
        "self.ids = (n for n in range(1, 999))", "self.state = next(self.ids)", "self.state"
    ),
    "lua": lua(
        "self.ids = coroutine.wrap(function() for n = 1, 999 do coroutine.yield(n) end end)",
        "self.state = self.ids()",
        "self.state",
    ),
}


class Coded(ByHand):
    """A node runs the `code` of the time when it starts. `old`: the nodes that run the EARLIER release."""

    def __init__(self, folder, code, language="python", nodes=1, options=(), old=(), protocol="raft"):
        self.code, self.language, self.old = code, language, set(old)
        super().__init__(folder, nodes, ('log = "info"', f'protocol = "{protocol}"', "[options]", *options))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def start(self, node, *options):
        program = self.folder / f"node{node}.{self.language}"
        program.write_text(PROGRAMS[self.language].format(textwrap.dedent(self.code)))
        words, more = (["lua5.4"], lua_environment()) if self.language == "lua" else ([sys.executable], {})
        if node in self.old and self.language == "lua":
            lua, module = f"{EARLIER}/lua", f"{EARLIER}/build/dev/lua"
            more = {"LUA_PATH": f"{lua}/?.lua;{lua}/?/init.lua", "LUA_CPATH": f"{module}/?.so"}
        elif node in self.old:
            path = os.pathsep.join([f"{EARLIER}/python", *sys.path])
            words, more = [sys.executable, "-S"], {"PYTHONPATH": path}
        with (self.folder / f"n{node}.err").open("ab") as said:
            command = [*words, program, self.file, str(node), *options]
            self.running[node] = subprocess.Popen(command, stderr=said, env=os.environ | more)

    def restart(self, *nodes, code=None, how=signal.SIGTERM):
        nodes = nodes or list(self.running)
        self.code = code or self.code
        for node in nodes:
            assert self.kill(node, how) == 0 or how != signal.SIGTERM, self.said(node)
        for node in nodes:
            self.start(node)

    def replace(self, node):
        """Starts it on an empty directory."""
        self.kill(node)
        shutil.rmtree(self.folder / "data" / f"n{node}")
        self.start(node, "lost")

    def call(self, *commands):
        with self.connect() as r:
            client = r.client()
            return [client.call(str(one)).decode() for one in commands][-1]

    def ask(self):
        """Fails as soon as a node has ended."""
        with self.connect() as r:
            for timeout in (1, 2, 4, 8, 16, PATIENCE):
                for node, process in self.running.items():
                    assert process.poll() is None, self.said(node)
                try:
                    return r.client().call("", read=True, timeout=timeout).decode()
                except q.QuorateError as error:
                    last = error
        raise last

    def tool(self, verb, *words):
        key = self.folder / "keys" / "alice.key"
        line = [node_command(verb, self.file, 1)[0], verb, self.file, *words, "--key", key]
        done = subprocess.run([*line, "--timeout", str(PATIENCE)], capture_output=True, text=True)
        assert done.returncode == 0, done
        return done.stdout

    def warnings(self):
        """What the status says once the nodes have taken a digest. A busy host does not count."""
        self.tool("wait")
        with self.connect() as r:
            parts = [part for node in r.status().nodes for part in node.warning.split("; ")]
        return "; ".join(part for part in parts if part and "disk is slow" not in part)

    def backup(self, name="backup"):
        with self.connect() as r:
            return r.backup(self.folder / name)

    def restore(self, backup):
        """Replaces the cluster by one new node with that backup."""
        self.close()
        shutil.rmtree(self.folder / "data")
        shutil.rmtree(self.folder / "keys")
        head = self.file.read_text().partition("[node.")[0].replace('name = "', 'name = "x')
        node = f'[node.1]\nendpoint = "tcp://127.0.0.1:{ports(1)[0]}"\n'
        self.file.write_text(f'{head}{node}[client.alice]\nrole = "admin"\n')
        q.keygen(self.file)
        q.restore(self.file, self.folder / backup)
        self.start(1)
