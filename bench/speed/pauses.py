"""How long a large machine of your own holds up its nodes: python bench/speed/pauses.py [OBJECTS...]

Three standalone nodes fill a machine with small objects, then serve 1,500 commands. A pause is the processor
time of the leader's thread between two commands. Run it on a quiet machine.
The exit code is 1 after an election.
"""

import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from dataclasses import dataclass
from decimal import Decimal
from itertools import pairwise
from pathlib import Path

import quorate as q
from quorate.remote import node_command


@dataclass
class Job:
    name: str
    cost: Decimal
    tags: set[str]


class Jobs(q.StateMachine):
    def __init__(self) -> None:
        self.state = {}

    def apply(self, index: int, command: bytes) -> None:
        for i in range(len(self.state), len(self.state) + int(command)):
            self.state[f"job{i}"] = Job(f"job{i}", Decimal(i), {"new"})

    def query(self, command: bytes) -> str:
        return str(time.thread_time())


def start(stack: ExitStack) -> q.Remote:
    file = Path(stack.enter_context(tempfile.TemporaryDirectory()), "cluster.toml")
    text = '[cluster]\nname = "jobs"\ntimeout = "60s"\nlog = "warn"\ninsecure = true\n'
    text += "[options]\nsnapshot_threshold = 500\n"
    for node, free in enumerate([socket.create_server(("127.0.0.1", 0)) for _ in range(3)], 1):
        with free:
            text += f'[node.{node}]\nendpoint = "tcp://127.0.0.1:{free.getsockname()[1]}"\n'
    file.write_text(text, encoding="utf-8")
    for node in (1, 2, 3):
        subprocess.run(node_command("format", file, node), check=True, capture_output=True)
        process = subprocess.Popen([sys.executable, __file__, "serve", str(file), str(node)])
        stack.callback(stack.enter_context(process).terminate)
    return stack.enter_context(q.connect(file))


def measure(objects: int) -> bool:
    with ExitStack() as stack:
        r = start(stack)
        client, times = r.client(), []
        for _ in range(objects // 500):
            client.call("500")
        first = max(n.term for n in r.status().nodes)
        for _ in range(1500):
            client.call("0")
            times.append((float(client.call("", read=True)), time.monotonic()))
        elections = max(n.term for n in r.status().nodes) - first
    pause, wait = (max(b[i] - a[i] for a, b in pairwise(times)) * 1e3 for i in (0, 1))
    print(
        f"{objects} objects: {elections} elections; longest pause {pause:.0f} ms, longest wait {wait:.0f} ms"
    )
    return not elections


if __name__ == "__main__":
    if sys.argv[1:2] == ["serve"]:
        q.serve(sys.argv[2], int(sys.argv[3]), machine=Jobs)
    else:
        results = [measure(int(objects)) for objects in sys.argv[1:] or ("5000", "50000")]
        sys.exit(not all(results))
