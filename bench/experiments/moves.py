"""What many moves cost, and whether that grows faster than their number.

python bench/experiments/moves.py [MOVES] [multi-paxos]: the slot of one key goes to and fro between two
simulated shards, 10,000 times, and then a tenth as often. Each count runs in a process of its own. Prints the
processor time, the bytes that were sent, and the memory that the moves have added. Ends with 1 if ten times
the moves take more than twelve times as much of any.
"""

from __future__ import annotations

import json
import subprocess
import sys
import time
from pathlib import Path

import quorate as q

MOST = 12


def memory() -> int:
    """The most that this process has had, in bytes."""
    lines = Path("/proc/self/status").read_text(encoding="ascii").splitlines()
    return next(int(line.split()[1]) * 1024 for line in lines if line.startswith("VmHWM"))


def cluster(protocol: str, record: str) -> q.Cluster:
    c = q.Cluster(protocol, nodes=6, shards=2, record=record)
    c.client().put("x", "1")
    c.run_until("settled")
    return c


def to_and_fro(c: q.Cluster, moves: int) -> None:
    source = next(row["shard"] for row in c.balance("keys").shards if row["keys"])
    for i in range(moves):
        c.move("x", to=1 + (source + i) % 2)
        c.run_until("idle")


def sent(protocol: str, moves: int) -> float:
    """Bytes are counted from a trace, which time and memory should not include."""
    with cluster(protocol, "all") as c:
        before = c.measures()["bytes"]
        to_and_fro(c, moves)
        return c.measures()["bytes"] - before


def cost(protocol: str, moves: int) -> dict[str, float]:
    with cluster(protocol, "none") as c:
        seconds, held = time.process_time(), memory()
        to_and_fro(c, moves)
        seconds, held = time.process_time() - seconds, memory() - held
    return {"seconds": seconds, "MB sent": sent(protocol, moves) / 1e6, "MB of memory": held / 1e6}


def main(words: list[str]) -> int:
    protocol = "multi-paxos" if "multi-paxos" in words else "raft"
    moves = next((int(word) for word in words if word.isdigit()), 10_000)
    if "alone" in words:
        print(json.dumps(cost(protocol, moves)))
        return 0
    commands = ([sys.executable, __file__, "alone", protocol, str(count)] for count in (moves // 10, moves))
    few, many = (json.loads(subprocess.check_output(command)) for command in commands)
    print(f"{protocol:14}{moves // 10:>10,}{moves:>10,}     times")
    for name in few:
        print(f"{name:14}{few[name]:10.2f}{many[name]:10.2f}{many[name] / max(few[name], 1e-9):10.1f}")
    return any(many[name] > MOST * few[name] for name in few)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
