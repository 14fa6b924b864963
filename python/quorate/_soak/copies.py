"""Mistakes with copied hosts: their images boot beside the cluster, or go on as a cluster of their own of
which one disk comes back (see ``mistakes``).
"""

from __future__ import annotations

import random
import re
import shutil
import signal
from pathlib import Path

from quorate._soak.hosts import PATIENCE, Host, Operator, end_all, free_port, until
from quorate._deploy.remote import connect


def _images(o: Operator, hosts: list[Host], folder: Path) -> list[Host]:
    """Copies of the hosts' disks, of one moment."""
    copies = [Host(folder / f"n{host.node}", host.node) for host in hosts]
    for host in o.hosts.values():
        host.tell(signal.SIGSTOP)
    for host, copy in zip(hosts, copies, strict=True):
        shutil.copytree(host.folder, copy.folder, ignore=shutil.ignore_patterns("said", "node.log*", "copy"))
    for host in o.hosts.values():
        host.tell(signal.SIGCONT)
    return copies


def cloned(o: Operator, host: Host, choose: random.Random) -> None:
    """Images of some hosts boot with the cluster's own file. No node reaches them, but they reach all."""
    folder = o.folder / f"clones-{free_port()}"
    copies = _images(o, [host, *choose.sample(o.others(host), choose.randrange(len(o.hosts)))], folder)
    try:
        for copy in copies:
            bind = f'bind = "tcp://127.0.0.1:{free_port()}"\n'
            text = re.sub("(?m)^endpoint", f"{bind}endpoint", copy.file.read_text("utf-8"))
            copy.file.write_text(text, encoding="utf-8")
            copy.start()
        until(f"the clone of {host} waits", lambda: copies[0].said("another process runs as this node"))
        o.write()
        if choose.random() < 0.5:
            host.end()
            host.start()
            o.up(host)
    finally:
        end_all(copies)
    shutil.rmtree(folder)


def ran_apart(o: Operator, host: Host, choose: random.Random) -> None:
    """Images of all hosts become a cluster for tests. Later one of its disks replaces a dead one."""
    folder = o.folder / f"staging-{free_port()}"
    copies = _images(o, list(o.hosts.values()), folder)
    text = o.file.read_text("utf-8")  # the hosts' own files may lack members that were added
    text = re.sub(r"127\.0\.0\.1:\d+", lambda _: f"127.0.0.1:{free_port()}", text)
    try:
        for copy in copies:
            copy.file.write_text(text, encoding="utf-8")
            copy.start()
        with connect(copies[0].file, key=o.folder / "keys" / "operator.key") as remote:
            for i in range(
                choose.choice((3, 300, 1000))
            ):  # the last is more than the nodes keep in their logs
                remote.put("staging", str(i), timeout=PATIENCE)
            last = remote.propose("the last", timeout=PATIENCE).index
            until("staging is alike", lambda: all(n.applied >= last for n in remote.status().nodes if n.up))
    finally:
        end_all(copies)
    o.write(host)
    host.end()
    shutil.rmtree(host.data)
    shutil.copytree(folder / f"n{host.node}" / "data" / f"n{host.node}", host.data)
    with o.named(host, "a copy of the cluster ran on its own"):
        host.start()
    o.write()
    host.end()
    o.lose_disk(host)
    host.start("--lost-data")
    shutil.rmtree(folder)
