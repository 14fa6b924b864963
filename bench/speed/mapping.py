"""The CPU time of a server that maps a file and then leaves it alone, for 10 and for 300 virtual seconds.

``python bench/speed/mapping.py [MB]`` (default: 100). The longer run may cost twice as much, plus 0.5 s.
"""

from __future__ import annotations

import os
import sys
import tempfile
from pathlib import Path

import quorate as q

MEGABYTES = int(sys.argv[1]) if sys.argv[1:] else 100
SERVER = """
import mmap, os, time
file = os.open("/var/lib/quorate/data", os.O_RDWR | os.O_CREAT)
for _ in range({}):
    os.write(file, b"x" * 10**6)
os.fsync(file)
data = mmap.mmap(file, 0)
{}
while True:
    time.sleep(1)
"""


def cpu_seconds(start: str, seconds: int) -> float:
    """The server runs the code `start` once, and then wakes each second."""
    with tempfile.TemporaryDirectory() as folder:
        (Path(folder) / "server.py").write_text(SERVER.format(MEGABYTES, start))
        server = q.Server(command=f"{sys.executable} -S server.py", ready="true", folder=folder)
        before = sum(os.times()[:4])
        with q.Cluster(server, nodes=1) as c:
            c.run(seconds)
        return sum(os.times()[:4]) - before


def main() -> None:
    """Prints a row for each server."""
    print(f"{'':16}{'10 s':>8}{'300 s':>8}{'limit':>8}")
    for name, start in {"never touched": "", "read once": "data[::4096]"}.items():
        short, long = cpu_seconds(start, 10), cpu_seconds(start, 300)
        print(f"{name:16}{short:8.2f}{long:8.2f}{2 * short + 0.5:8.2f}")


if __name__ == "__main__":
    main()
