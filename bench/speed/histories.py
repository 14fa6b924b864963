"""What it takes to read and to judge a history of another tool, at sizes that grow tenfold.

``python bench/speed/histories.py [OPERATIONS...]`` (default: 10000 100000 1000000). Ten clients read, write
and swap the values of 1,000 keys, and every written value is new. "stale" has one key, and one read of what
was overwritten 500 writes before. Each history is read and judged in a process of its own, in processor time;
memory is the most that the process has beyond what Python and the library need.
"""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

CLIENTS = 10
JUDGE = """
import json, resource, sys, time
import quorate as q
def now(): return time.process_time(), resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
start = now()
history = q.History.load(sys.argv[1])
read = now()
verdict = history.check("cas-register")
print(json.dumps([verdict.verdict, read[0] - start[0], now()[0] - read[0], now()[1] - start[1]]))
"""


def events(operations: int, keys: int, stale: int = -1) -> Iterator[dict[str, object]]:
    """Rounds in which one client writes or swaps, and then all others read; the writer takes turns."""
    held: list[int | None] = [None] * keys
    for i in range(operations // CLIENTS):
        key, writer = i % keys, i // keys % CLIENTS
        swap = held[key] is not None and i % 3 == 0
        change = {"f": "cas" if swap else "write", "value": [held[key], i] if swap else i, "key": key}
        for client in range(CLIENTS):
            asked = change if client == writer else {"f": "read", "value": None, "key": key}
            yield {"process": client, "type": "invoke", **asked}
        held[key] = i
        yield {"process": writer, "type": "ok", **change}
        for client in (c for c in range(CLIENTS) if c != writer):
            seen = i - 500 if i == stale and client == (writer + 1) % CLIENTS else i
            yield {"process": client, "type": "ok", "f": "read", "value": seen, "key": key}


def edn(event: dict[str, object]) -> str:
    """One event as Jepsen prints it."""
    value = json.dumps(event["value"]).replace(",", "").replace("null", "nil")
    return "{{:process {process}, :type :{type}, :f :{f}, :value {0}, :key {key}}}".format(value, **event)


def measure(folder: str, operations: int, form: str) -> str:
    """Writes one history, and judges it; a row of the table."""
    path = Path(folder) / f"history.{form}"
    stale = operations // CLIENTS * 3 // 4 if form == "stale" else -1
    with path.open("w", encoding="utf-8") as file:
        for event in events(operations, 1 if form == "stale" else 1000, stale):
            file.write((json.dumps(event) if form == "json" else edn(event)) + "\n")
    done = subprocess.run([sys.executable, "-c", JUDGE, path], capture_output=True, check=True)
    verdict, read, judged, memory = json.loads(done.stdout)
    size = path.stat().st_size / 2**20
    times = f"{read:>7.2f} s {judged:>7.2f} s"
    return f"{operations:>10} {form:>6} {size:>6.0f} MiB {times} {memory:>6.0f} MiB  {verdict}"


if __name__ == "__main__":
    print("operations   form       size    read   judged  at most")
    with tempfile.TemporaryDirectory() as place:
        for count in map(int, sys.argv[1:] or ["10000", "100000", "1000000"]):
            for kind in ("edn", "json", "stale"):
                print(measure(place, count, kind), flush=True)
