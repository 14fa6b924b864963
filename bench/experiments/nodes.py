"""The memory of 1,000 simulated nodes, by the number of links that their detectors use.

    python bench/experiments/nodes.py [PEERS ...]

Each cluster is measured in a process of its own. With 999 peers it takes more than a gigabyte.
"""

from __future__ import annotations

import resource
import sys
from concurrent.futures import ProcessPoolExecutor
from typing import Any

import quorate as q

NODES = 1000


class Idle(q.Node):
    """Only its detector sends messages."""


def measure(peers: int) -> tuple[float, int]:
    """The megabytes that the cluster takes, and how many nodes suspect one that has crashed."""
    options: dict[str, Any] = {"detector": "timeout", "detector_interval": 1, "detector_timeout": 1.5}
    options = {**options, "detector_peers": peers} if peers else {}
    before = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    with q.Cluster(Idle, nodes=NODES, record="none", **options) as c:
        c.crash(1)
        c.run(2)
        megabytes = (resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - before) * 1024 / 1e6
        return megabytes, sum(node.suspects == (1,) for node in c.status().nodes)


if __name__ == "__main__":
    print("peers    links     MB  suspect the crashed node")
    for count in [int(word) for word in sys.argv[1:]] or [0, 8, 100, 999]:
        with ProcessPoolExecutor(1) as apart:
            taken, suspecting = apart.submit(measure, count).result()
        print(f"{count:5} {count * NODES:8} {taken:6.0f}  {suspecting}")
