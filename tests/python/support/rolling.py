"""The manual's rolling restart, with a client whose answers are compared with those of a local machine."""

import inspect
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from live_support import PATIENCE
from quorate.remote import node_command
from restoring_machines import MACHINES

OPTIONS = ("snapshot_threshold = 10", 'election_timeout = "1s"')  # a node hashes for a tenth of that
loads = pytest.mark.parametrize("busy", [False, True], ids=["quiet", "under-writes"])
machines = pytest.mark.parametrize("machine", MACHINES, ids=lambda one: one.__name__)


def source_of(machine):
    return f"{Path(inspect.getfile(machine)).read_text()}\nM = {machine.__name__}"


def writer_for(r, machine):
    """Returns a function that makes the next write, and checks the result. machine: None for kv."""
    client, local, count = r.client(), machine and machine(), 0

    def write():
        nonlocal count
        count += 1
        if machine:
            command = f"{'add' if count % 4 else 'drop'} k{count % 5} {count % 7 + 1}".encode()
            assert client.call(command).decode() == local.apply(0, command)
        else:
            client.append("all", ".")
            assert len(client.get("all")) == count

    return write


def tool(file, verb, *words):
    """The exit code and the output of this release's command."""
    line = [node_command(verb, file, 1)[0], verb, file, *words, "--key", file.parent / "keys/alice.key"]
    done = subprocess.run(line, capture_output=True, text=True)
    return done.returncode, done.stdout + done.stderr


def wait(hand, timeout=PATIENCE):
    return tool(hand.file, "wait", "--timeout", str(timeout))


def roll(hand, machine, busy, rounds=1, between=lambda node: None):
    """Restarts each node, the leader last, so that a quiet log does not grow. Returns the texts of `wait`."""
    texts, done = [], threading.Event()

    def keep_writing():
        while busy and not done.wait(0.005):
            write()

    with hand.connect() as r, ThreadPoolExecutor(1) as pool:
        write = writer_for(r, machine)
        for _ in range(25):
            write()
        writing = pool.submit(keep_writing)
        try:
            for _ in range(rounds):
                leader = r.wait_leader(PATIENCE)
                for node in sorted(hand.running, key=lambda node, leader=leader: node == leader):
                    assert hand.kill(node, signal.SIGTERM) == 0, hand.said(node)
                    between(node)
                    hand.start(node)
                    code, text = wait(hand)
                    assert code == 0, text
                    texts.append(text)
        finally:
            done.set()
        writing.result()
        write()
    return texts
