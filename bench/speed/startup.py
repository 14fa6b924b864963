"""What starting costs: of commands that scripts call again and again, and of the import.

``python bench/speed/startup.py [ROUNDS]``. Each round runs every line once, in turn, Python alone first.
Reported is the fastest of the rounds (default: 20), as wall-clock and as processor time, in milliseconds: a
busy machine can only make a start slower. `get` asks a cluster of one node that is started for it.
"""

from __future__ import annotations

import contextlib
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

HISTORY = "{:process 0, :type :invoke, :f :write, :value 1}\n{:process 0, :type :ok, :f :write, :value 1}\n"
CLUSTER = '[cluster]\nname = "startup"\n[node.1]\nendpoint = "ipc://{}/n1"\n'


@contextlib.contextmanager
def node(folder: Path) -> Iterator[Path]:
    """The cluster file of a node that runs and leads."""
    file = folder / "cluster.toml"
    file.write_text(CLUSTER.format(folder), encoding="utf-8")
    quorate = [sys.executable, "-m", "quorate"]
    subprocess.run([*quorate, "format", "--config", file, "--id", "1"], check=True, stdout=subprocess.DEVNULL)
    with subprocess.Popen(
        [*quorate, "node", "--config", file, "--id", "1"], stderr=subprocess.DEVNULL
    ) as one:
        try:
            while subprocess.run([*quorate, "health", "--config", file], capture_output=True).returncode:
                time.sleep(0.1)
            yield file
        finally:
            one.terminate()


def measured(words: list[str]) -> tuple[float, float]:
    """Seconds by the clock, and of the processor."""
    before, began = resource.getrusage(resource.RUSAGE_CHILDREN), time.perf_counter()
    subprocess.run(words, check=True, stdout=subprocess.DEVNULL)
    wall, after = time.perf_counter() - began, resource.getrusage(resource.RUSAGE_CHILDREN)
    return wall, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def main(rounds: int) -> None:
    """Prints a line for each."""
    with tempfile.TemporaryDirectory() as name, node(Path(name)) as file:
        history = Path(name, "history.edn")
        history.write_text(HISTORY, encoding="utf-8")
        python, quorate = [sys.executable, "-c"], [sys.executable, "-m", "quorate"]
        lines = {
            "Python alone": [*python, "pass"],
            "import quorate": [*python, "import quorate"],
            "quorate.Cluster": [*python, "import quorate as q; q.Cluster"],
            "quorate check": [*quorate, "check", str(history)],
            "quorate get": [*quorate, "get", "--config", str(file), "x"],
        }
        taken = [{title: measured(words) for title, words in lines.items()} for _ in range(rounds)]
    for title in lines:
        wall, processor = (1000 * min(one[title][i] for one in taken) for i in (0, 1))
        print(f"{title:16} {wall:6.1f} ms, of the processor {processor:6.1f} ms")


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 20)
