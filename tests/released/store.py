"""What a release stores, for tests of later ones. With its build: python tests/released/store.py ARCHIVE

It uses only what every release has; tests/python/deploy/test_released.py opens what it made.
"""

from __future__ import annotations

import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

import quorate as q
from quorate.remote import node_command

CLUSTER = """[cluster]
name = "orders"

[options]
snapshot_threshold = 20

[node.1]
endpoint = "tcp://127.0.0.1:{port}"
"""


def node_by_hand(at: Path) -> None:
    """A data folder with a snapshot, and a log behind it, after a kill and a stop."""
    file = at / "cluster.toml"
    with socket.create_server(("127.0.0.1", 0)) as free:
        file.write_text(CLUSTER.format(port=free.getsockname()[1]), encoding="utf-8")
    subprocess.run(node_command("format", file, 1), check=True)
    for life, end in enumerate((signal.SIGKILL, signal.SIGTERM)):
        with subprocess.Popen(node_command("run", file, 1)) as process:
            with q.connect(file) as r:
                r.wait_leader(20)
                for i in range(25):
                    r.put(f"k{i % 5}", f"v{25 * life + i}")
                r.append("log", "ab"[life])
            process.send_signal(end)


def capture(at: Path) -> None:
    """Of three nodes, with their clients' history, also as files."""
    with q.Cluster("raft", nodes=3, seed=5, runtime="live", capture=str(at / "capture")) as c:
        c.wait_leader()
        client = c.client()
        for i in range(5):
            client.put("k", f"v{i}")
            client.get("k")
        for name in ("history.edn", "history.json"):
            c.history().save(at / name)


def detectors(at: Path) -> None:
    """The kinds that judge heartbeats, after fifty heartbeats a second apart."""
    for kind in q.detector_kinds():
        if kind not in ("mixture", "threshold"):  # not saved; judges samples
            detector = q.Detector(kind)
            for second in range(50):
                detector.observe(second)
            (at / f"{kind}.detector").write_bytes(detector.save())


def main(archive: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        at = Path(folder)
        node_by_hand(at)
        capture(at)
        detectors(at)
        q.campaign("raft", seeds=50, bug="vote-before-sync").violations[0].save(at / "run.json")
        plan = q.Plan().at(0.2, "crash", node="leader", for_=0.3)
        plan.during(0.6, 0.8, "loss", probability=0.2).save(at / "plan.json")
        with tarfile.open(archive, "w:xz", preset=9) as tar:
            for path in sorted(at.iterdir()):
                tar.add(path, path.name)


if __name__ == "__main__":
    main(sys.argv[1])
