"""What it takes to judge the history of a workload, at sizes that grow tenfold.

``python bench/speed/workloads.py [OPERATIONS...]`` (default: 10000 100000 1000000). Ten clients overlap, and
one percent of the adds have an unknown outcome. A set is read ten times, so the history grows in proportion.
Each history is judged in a process of its own, in processor time; memory is the most that the process has
beyond what Python and the library need, also while it reads the file.
"""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

CLIENTS = 10
JUDGE = """
import json, resource, sys, time
import quorate as q
def now(): return time.process_time(), resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024
start = now()
history = q.History.load(sys.argv[1])
read = now()
verdict = history.check(sys.argv[2])
print(json.dumps([verdict.verdict, now()[0] - read[0], now()[1] - start[1]]))
"""

Operation = tuple[str, object, object]  # function, request, answer


def ids(i: int, _: int) -> Operation:
    """The i-th operation of unique-ids."""
    return "generate", None, f"id-{i}"


def elements(i: int, count: int) -> Operation:
    """Of broadcast. A read has the messages of the earlier rounds."""
    every = count // 10
    if (i + 1) % every:
        return "broadcast", i, i
    return "read", None, [k for k in range(i - i % CLIENTS) if (k + 1) % every]


def sums(i: int, _: int) -> Operation:
    """Of the counters. The adds of each round cancel out, so the sum is 0 between two rounds."""
    delta = [None, None, 1, -1, 2, -2, 4, -4, 5, -5][i % CLIENTS]
    return ("add", delta, delta) if delta else ("read", None, 0)


def logs(i: int, _: int) -> Operation:
    """Of kafka. Each of five keys has a client that sends, and one that polls."""
    key, offset = str(i % CLIENTS // 2), i // CLIENTS
    if i % 2:
        return "poll", [["poll"]], [["poll", {key: [[offset, offset]]}]]
    return "send", [["send", key, offset]], [["send", key, [offset, offset]]]


def registers(i: int, _: int) -> Operation:
    """Of 1,000 registers. In each round, five clients write, and five read what was written."""
    key = i // 2 % 1000
    return ("read", [key, None], [key, i - 1]) if i % 2 else ("write", [key, i], [key, i])


def events(make: Callable[[int, int], Operation], count: int) -> Iterator[dict[str, object]]:
    """Rounds in which all clients ask, and then all get their answers. The last reads are final."""
    for first in range(0, count, CLIENTS):
        ends = []
        for i in range(first, first + CLIENTS):
            f, request, answer = make(i, count)
            event = {"process": i - first, "f": f, "final": f == "read" and first + CLIENTS >= count}
            yield {**event, "type": "invoke", "value": request}
            ends.append({**event, "type": "info" if f == "add" and i % 101 == 0 else "ok", "value": answer})
        yield from ends


MODELS = {
    "unique-ids": ids,
    "broadcast": elements,
    "pn-counter": sums,
    "counter-bounds": sums,
    "kafka": logs,
    "causal": registers,
    "sequential": registers,
}

if __name__ == "__main__":
    print("model           operations    judged   at most")
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "history.json"
        for model, maker in MODELS.items():
            for size in map(int, sys.argv[1:] or ["10000", "100000", "1000000"]):
                with path.open("w", encoding="utf-8") as file:
                    file.writelines(json.dumps(event) + "\n" for event in events(maker, size))
                done = subprocess.run(
                    [sys.executable, "-c", JUDGE, path, model], capture_output=True, check=True
                )
                verdict, judged, memory = json.loads(done.stdout)
                print(f"{model:<15} {size:>10} {judged:>7.3f} s {memory:>5.0f} MiB  {verdict}", flush=True)
