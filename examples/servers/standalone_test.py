"""Appends numbers to one key of Quorate's standalone nodes, and checks that the acknowledged ones stay."""

import math
import os
import random
import sys
import time
from itertools import count
from pathlib import Path

import quorate as q

END = time.monotonic() + int(os.environ["QUORATE_TIME_LIMIT_MS"]) / 1000
ACKNOWLEDGED = Path("acknowledged")
FALSE_ALARM = "another process runs as this node"
cluster = q.connect(f"standalone/{os.environ['PROTOCOL']}.toml")
services = q.Services()
numbers = count(1)
acknowledged = []


def attempt(operation, key, value):
    """Returns whether the write is acknowledged. Otherwise it may take effect or not."""
    try:
        operation(key, value, timeout=0.5)
    except (q.UnknownOutcome, q.FailedError) as error:
        assert FALSE_ALARM not in str(error), error
        return False
    return True


def append(writes):
    goal = len(acknowledged) + writes
    while len(acknowledged) < goal and time.monotonic() < END:
        number = next(numbers)
        if attempt(cluster.append, "numbers", f"{number} "):
            acknowledged.append(number)
        time.sleep(0.02)


def fill_log_file():
    """Writes 8 MiB, so that the nodes begin a new log file."""
    pieces = 0
    while pieces < 32 and time.monotonic() < END:
        pieces += attempt(cluster.put, "padding", "x" * 2**18)


def write():
    append(random.randint(25, 75))
    fill_log_file()
    append(math.inf)


def followers():
    """Waits until all nodes have applied the same entries. Returns the followers in a random order."""
    while True:
        time.sleep(0.05)
        status = cluster.status()
        assert time.monotonic() < END, status
        if all(node.ready for node in status.nodes) and len({node.applied for node in status.nodes}) == 1:
            return random.sample([node.node for node in status.nodes if node.node != status.leader], 2)


def cut_during_sync(node, cause):
    """If the node answers before its sync has ended, a peer finds it out at the restart."""
    services.slow(node, "1s", disk=True)
    cause()
    time.sleep(random.uniform(0.01, 0.1))
    services.crash(node, disk="lost")
    services.slow(node, 0)
    append(random.randint(1, 30))  # after many writes, the node needs a snapshot
    services.restart(node)


def aim():
    """Cuts the power during the sync of an entry, during that of a vote, and after a new log file."""
    append(random.randint(25, 50))
    cut_during_sync(followers()[0], lambda: append(1))
    voter, candidate = followers()
    cut_during_sync(voter, lambda: cluster.transfer(candidate))
    followers()
    fill_log_file()
    append(1)
    services.crash("all", disk="lost")
    services.restart("all")


def check():
    expected = ACKNOWLEDGED.read_text().split()
    stored = (cluster.get("numbers") or "").split()
    print(f"{len(expected)} writes were acknowledged")
    assert set(expected) <= set(stored), f"lost: {[n for n in expected if n not in stored]}"
    assert len(set(stored)) == len(stored), f"a write took effect twice: {stored}"
    assert [n for n in stored if n in expected] == expected, f"writes have changed places: {stored}"
    assert len(expected) >= 20, "too few writes were acknowledged: make the faults rarer"


with cluster:
    if sys.argv[1] == "check":
        check()
    else:
        {"write": write, "aim": aim}[sys.argv[1]]()
        ACKNOWLEDGED.write_text(" ".join(map(str, acknowledged)))
