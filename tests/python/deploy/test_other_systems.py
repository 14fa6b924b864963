"""A client of another system, and three nodes of this one, with CURVE.

QUORATE_CLIENT_PYTHON names the program that starts the client's Python; .ci/platforms sets it.
"""

import json
import os
import subprocess
import sys

import pytest
from live_support import PATIENCE, ByHand, by_hand

PYTHON = os.environ.get("QUORATE_CLIENT_PYTHON", sys.executable)
WRITER = """
import itertools, os, quorate as q
with q.connect(os.path.abspath("cluster.toml")) as c:
    kv, after = c.client(), 0
    for number in itertools.count():
        kv.append("numbers", f"{number} ")
        if number == 20:
            print(c.wait_leader(), flush=True)
        after += os.path.exists("killed")
        if after == 20:
            break
    print(number)
"""


class OneByName(ByHand):
    def places(self, node, port):
        return [f'endpoint = "tcp://{"localhost" if node == 1 else "127.0.0.1"}:{port}"']


@pytest.fixture
def hand(tmp_path):
    yield from by_hand(tmp_path, kind=OneByName)


@pytest.mark.slow
def test_a_client_writes_through_a_crash_of_the_leader(hand):
    laptop = hand.folder / "Müller Dokumente"
    (laptop / "keys").mkdir(parents=True)
    for name in ("cluster.toml", "keys/bob.key"):
        (laptop / name).touch(0o600)
        (laptop / name).write_bytes((hand.folder / name).read_bytes().replace(b"\n", b"\r\n"))

    def quorate(*words):
        command = [PYTHON, "-m", "quorate", *words, "--config", "cluster.toml"]
        return subprocess.check_output(command, cwd=laptop, encoding="utf-8", timeout=PATIENCE)

    quorate("put", "city", "Zürich")
    assert [node["up"] for node in json.loads(quorate("status", "--json"))["nodes"]] == [True] * 3
    with subprocess.Popen([PYTHON, "-c", WRITER], cwd=laptop, stdout=subprocess.PIPE, text=True) as writer:
        try:
            leader = int(writer.stdout.readline())
            hand.kill(leader)
        finally:
            (laptop / "killed").touch()
        last = int(writer.stdout.read())
    assert writer.returncode == 0
    with hand.connect() as c:
        assert c.client().get("numbers").split() == [str(number) for number in range(last + 1)]
    assert quorate("get", "city") == "Zürich\n"
    assert [n["node"] for n in json.loads(quorate("status", "--json"))["nodes"] if not n["up"]] == [leader]
