"""Servers that are a few lines of Python, and what they print."""

import shlex
from pathlib import Path

import quorate as q
from program_support import FULL_PYTHON

PRELUDE = """
import errno, os, socket, sys, time
def outcome(function, *arguments):
    try: return function(*arguments)
    except OSError as error: return errno.errorcode.get(error.errno, "none")
def say(*words): print(*words, flush=True)
def udp(port=0):
    s = socket.socket(type=socket.SOCK_DGRAM)
    s.bind(("", port))
    return s
me, door = socket.gethostname(), socket.create_server(("", 7))
"""


def cluster(folder: Path, code: str, nodes: int = 2, fields=None, **options) -> q.Cluster:
    (folder / "node.py").write_text(f"{PRELUDE}{code}\ntime.sleep(1e6)")
    server = q.Server(command=shlex.join([*FULL_PYTHON, "node.py"]), cwd=folder, **fields or {})
    return q.Cluster(server, nodes=nodes, logs=str(folder), **options)


def said(folder: Path, node: str = "n0") -> list[str]:
    lines = (folder / f"{node}.log").read_text().splitlines()
    return [line for line in lines if not line.startswith("quorate:")]
