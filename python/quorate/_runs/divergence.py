"""A replay that goes on if its trace hash differs from that of its file."""

from __future__ import annotations

import subprocess
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

from quorate._bridge.ffi import lib, warn
from quorate._bridge.progress import Progress
from quorate._cluster.cluster import Cluster
from quorate._runs.campaigns import Run
from quorate._runs.replays import replay_begun, replay_steps
from quorate._system.interpreter import OPTIMIZED, interpreter
from quorate.errors import FailedError


def replay_anyway(file: Path, changed: Run | None = None, env: dict[str, str] | None = None) -> Cluster:
    """Like `replay`, but another hash is a warning. `changed`: the file's run with other options for logs."""
    started_in = Path.cwd()  # a script may leave it
    handle, own = replay_begun(changed or file, env=env)
    with handle.held():
        with suppress(FailedError):
            return Progress("replay").through(replay_steps(handle, own))
        handle.call(lib.qrt_cluster_replay_accept, _second_hash(file, started_in))
        warn()
        return Progress("replay").through(replay_steps(handle, own))


def _second_hash(file: Path, directory: Path) -> int:
    """Of a new process, where sets have another order. 0: it cannot replay the file."""
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        answer = Path(folder, "hash")
        command = [*interpreter(__name__, *OPTIMIZED), str(file), str(answer)]
        subprocess.run(command, cwd=directory, stdin=subprocess.DEVNULL, capture_output=True, check=False)
        return int(answer.read_bytes(), 16) if answer.exists() else 0


def main() -> None:
    """That process."""
    file, answer = map(Path, sys.argv[1:])
    handle, own = replay_begun(file)
    with suppress(FailedError):
        list(replay_steps(handle, own))
    answer.write_text(handle.json(lib.qrt_cluster_seed_report)["hash"], encoding="utf-8", newline="\n")
    handle.close()
