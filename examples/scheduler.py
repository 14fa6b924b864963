"""A scheduler in three processes, one of which leads. It finishes each job once, whichever process is killed.

    python examples/scheduler.py [KILLS]

Each round kills the leading worker with kill -9, and every other one also a node (docs/guides/locks.md).
"""

import os
import random
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from pathlib import Path

import quorate as q
from quorate.remote import node_command

TTL = 1


def work(file):
    """The scheduler."""
    with q.connect(file) as store:
        while True:
            with suppress(q.OperatingError), store.lock("scheduler", ttl=TTL) as lock:
                store.put("leader", os.getpid(), token=lock.token)
                done, index = len((store.get("finished") or "").split()), None
                while lock.held:
                    submitted, index = store.wait("submitted", since=index)
                    while done < int(submitted or 0):
                        store.append("finished", f"{done} ", token=lock.token)
                        done += 1


def until(store, key, wanted):
    value, index = store.wait(key, timeout=60)
    while not (value and wanted(value)):
        value, index = store.wait(key, since=index, timeout=60)
    return value


def write_cluster_file(file):
    with ExitStack() as stack:
        ports = [
            stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(3)
        ]
    nodes = (f'[node.{i}]\nendpoint = "tcp://127.0.0.1:{port}"\n' for i, port in enumerate(ports, 1))
    head = '[cluster]\nname = "jobs"\ntimeout = "60s"\n[client.worker]\nrole = "write"\n'
    file.write_text(head + "".join(nodes), encoding="utf-8")
    q.keygen(file)


def main(kills):
    with ExitStack() as stack:
        file = Path(stack.enter_context(tempfile.TemporaryDirectory())) / "cluster.toml"

        def start(*command):
            process = stack.enter_context(subprocess.Popen(command))
            stack.callback(process.kill)
            return process

        write_cluster_file(file)
        for i in (1, 2, 3):
            subprocess.run(node_command("format", file, i), check=True, stdout=subprocess.DEVNULL)
        nodes = {i: start(*node_command("run", file, i)) for i in (1, 2, 3)}
        store = stack.enter_context(q.connect(file))
        store.wait_leader()
        worker = (sys.executable, __file__, "work", file)
        workers = {str(process.pid): process for process in (start(*worker) for _ in range(3))}

        gaps = []
        for n in range(1, kills + 1):
            leader = until(store, "leader", workers.__contains__)
            store.put("submitted", 50 * n)
            time.sleep(random.uniform(0, 0.1))  # so that the kill may fall among the jobs
            workers.pop(leader).kill()
            if n % 2:
                node = random.choice([store.wait_leader(), 1, 2, 3])
                nodes[node].kill()
                nodes[node].wait()
                nodes[node] = start(*node_command("run", file, node))
                store.get("leader")  # returns when the store has a leader
            began = time.monotonic()
            until(store, "leader", workers.__contains__)
            gaps.append(time.monotonic() - began)
            again = start(*worker)
            workers[str(again.pid)] = again

        finished = until(store, "finished", lambda jobs: len(jobs.split()) >= 50 * kills).split()
    print(f"{kills} kills, ttl {TTL} s: the next worker led at most {max(gaps):.2f} s after the store served")
    once = finished == [str(job) for job in range(50 * kills)]
    print(f"each of {50 * kills} jobs was finished once:", "ok" if once else "violated")


if sys.argv[1:2] == ["work"]:
    work(sys.argv[2])
else:
    main(int(sys.argv[1]) if sys.argv[1:] else 3)
