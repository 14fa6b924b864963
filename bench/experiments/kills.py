"""Whether a sharded cluster's work survives the end of its process.

python bench/experiments/kills.py [KILLS] [raft | multi-paxos]: a process runs a live cluster on a folder. It
writes keys, moves their slots and runs a bank, and one node dies and is replaced. The process is killed at a
random moment, 200 times, with Raft and Multi-Paxos in turn. After each kill the folder is opened again.
Without a request of a client, every slot must be served, no key may stay locked, and every shard must get all
its replicas. Then every acknowledged key must be read, and the bank must have its total. Each folder is used
for five kills.
"""

from __future__ import annotations

import random
import subprocess
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

import quorate as q

NODES, SHARDS, KILLS_A_FOLDER = 5, 3, 5
OPTIONS = {"nodes": NODES, "shards": SHARDS, "runtime": "live", "disk": "folder", "timeout": 60, "log": "off"}
TIMES = {"replace_after": "200ms", "client_retry": "50ms", "snapshot_threshold": 200}
ACCOUNTS = [f"account{i}of6" for i in range(1, 7)]  # of the workload "bank"; one that is absent has 100
SWEEPER = 0xFFFF  # the cluster's own clients have the last ids


def work(protocol: str, folder: str, seed: int) -> None:
    """Prints each key once it is acknowledged, and never ends."""
    draw = random.Random(seed)
    c = q.Cluster(protocol, **OPTIONS, **TIMES, data=folder, record="none", check=False)
    c.run_until("replicated")
    client, keys = c.client(), list(ACCOUNTS)
    c.load(transactions="bank", keys=6, clients=3, operations=0, think="5ms", wait=False)
    c.apply(q.Plan().at(draw.uniform(0, 0.4), "crash", node=draw.randint(1, NODES), disk="gone"))
    while True:
        keys.append(f"{seed}-{len(keys)}")
        for key in (keys[-1], draw.choice(keys), draw.choice(ACCOUNTS)):
            c.apply(q.Plan().at(0, "move", slot=key, to=draw.randint(1, SHARDS)))
        client.put(keys[-1], keys[-1] * 100)
        print(keys[-1], flush=True)
        time.sleep(0.01)


def kill(protocol: str, folder: str, seed: int) -> list[str]:
    """Returns the acknowledged keys."""
    command = [sys.executable, __file__, "work", protocol, folder, str(seed)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as worker:
        assert worker.stdout
        try:
            first = worker.stdout.readline()
            time.sleep(random.Random(-seed).uniform(0, 0.9))
            assert worker.poll() is None, "the process has ended by itself"
        finally:
            worker.kill()
        return (first + worker.stdout.read()).split("\n")[:-1]


def is_at_rest(c: q.Cluster) -> bool:
    balance = c.balance()
    return not balance.unserved and not any(s["locked"] or s["open"] for s in balance.shards)


def reopen(protocol: str, folder: str, keys: list[str]) -> set[str]:
    """Returns which kinds of work the kill had interrupted."""
    with q.Cluster(protocol, **OPTIONS, **TIMES, data=folder) as c:
        c.run_until("settled")
        changing = any(s["learners"] or len(s["nodes"]) != 3 for s in c.status().shards)
        c.run_until("replicated")
        c.run_until(is_at_rest, every=0.05)
        writers = {e.term & 0xFFFF for e in c.trace if e.kind == "propose"} - {0}
        client = c.client()
        lost = [key for key in keys if client.get(key) != key * 100]
        assert not lost, f"lost: {lost}"
        assert sum(int((value or "100").split()[0]) for value in client.get_many(ACCOUNTS)) == 600
        c.run_until(is_at_rest, every=0.05)
        assert not c.check().violations, c.check()
    found = {"moves": writers - {SWEEPER}, "transactions": SWEEPER in writers, "a replacement": changing}
    return {name for name, there in found.items() if there}


def kills(protocol: str, count: int, folder: Path, seed: int) -> Counter[str]:
    interrupted: Counter[str] = Counter()
    keys: list[str] = []
    for i in range(count):
        keys += kill(protocol, str(folder), seed + i)
        interrupted.update(reopen(protocol, str(folder), keys))
    return interrupted + Counter({"kills": count, "acknowledged keys": len(keys)})


def main(words: list[str]) -> None:
    protocols = [word for word in words if not word.isdigit()] or ["raft", "multi-paxos"]
    count, seed = next((int(word) for word in words if word.isdigit()), 200), random.randrange(10**6)
    total: Counter[str] = Counter()
    for turn, done in enumerate(range(0, count, KILLS_A_FOLDER)):
        with tempfile.TemporaryDirectory() as folder:
            protocol = protocols[turn % len(protocols)]
            total += kills(protocol, min(KILLS_A_FOLDER, count - done), Path(folder), seed + done)
        print(f"{protocol}, seed {seed + done}: ok", flush=True)
    print(f"{total.pop('kills')} kills; all {total.pop('acknowledged keys')} acknowledged keys were read")
    for name, times in sorted(total.items()):
        print(f"{times} of them left {name} unfinished")


if __name__ == "__main__":
    if sys.argv[1:2] == ["work"]:
        work(sys.argv[2], sys.argv[3], int(sys.argv[4]))
    main(sys.argv[1:])
