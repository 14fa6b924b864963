"""One default campaign of one case, until its first violation or the end of its budget of handler calls.

    python search.py NAME FIRST_SEED BUDGET

Each campaign has a process of its own, because two cases may need different releases of one library.
"""

from __future__ import annotations

import functools
import json
import subprocess
import sys
import time
import warnings
from dataclasses import asdict, dataclass
from typing import Any

import cases
import quorate as q

HANDLERS = ("on_start", "on_message", "on_timer", "on_propose", "on_read", "on_write", "on_cas")
MAX_SEEDS = 100_000


@dataclass
class Result:
    """`seed` is the first with a violation, or 0. `calls` and CPU `seconds` include the pilot runs."""

    calls: int = 0
    seeds: int = 0
    seconds: float = 0.0
    stuck: int = 0
    seed: int = 0
    error: str = ""


class Enough(BaseException):
    """Ends a campaign."""


def counted(protocol: type[q.Node], calls: list[int]) -> type[q.Node]:
    """A subclass that counts in calls[0] how often Quorate calls a handler. calls[1] is their depth."""

    def counting(handler: Any) -> Any:
        @functools.wraps(handler)
        def call(*arguments: Any) -> Any:
            calls[0] += not calls[1]
            calls[1] += 1
            try:
                return handler(*arguments)
            finally:
                calls[1] -= 1

        return call

    own = [name for name in HANDLERS if getattr(protocol, name, None) is not getattr(q.Node, name, None)]
    fields: dict[str, Any] = {name: counting(getattr(protocol, name)) for name in own}
    if protocol.byzantine:
        fields["byzantine"] = {node: counted(kind, calls) for node, kind in protocol.byzantine.items()}
    return type(protocol.__name__, (protocol,), fields)


def search_here(name: str, first: int, budget: int) -> Result:
    subject, calls, result = cases.load(name), [0, 0], Result()
    protocol = counted(subject.protocol, calls)
    began = time.process_time()

    def watch(run: q.SeedRun) -> bool:
        result.calls, result.seeds = calls[0], run.seed - first + 1
        result.seconds = time.process_time() - began
        result.stuck += run.report["verdict"] == "stuck"
        if run.report["verdict"] == "violated" or not subject.holds(run):
            result.seed = run.seed if result.calls <= budget else 0
            raise Enough
        if result.calls >= budget:
            raise Enough
        return True

    try:
        q.campaign(protocol, range(first, first + MAX_SEEDS), nodes=subject.nodes, jobs=1, properties=[watch])
    except Enough:
        return result
    return Result(error=f"{MAX_SEEDS} seeds have not used up the budget")


def search(name: str, first: int, budget: int) -> Result:
    """Runs the campaign in a new process."""
    python = [sys.executable, *["-S"] * sys.flags.no_site]
    script = [__file__] if ".lua:" not in name else ["-m", "quorate", "run", str(cases.HERE / "search.lua")]
    command = [*python, *script, name, str(first), str(budget)]
    done = subprocess.run(command, cwd=cases.PROTOCOLS, capture_output=True, text=True, check=False)
    if done.returncode and not done.stdout.endswith("}\n"):  # `quorate run` also fails for a violation
        return Result(error=done.stderr.strip().rpartition("\n")[2] or f"exit code {done.returncode}")
    return Result(**json.loads(done.stdout.splitlines()[-1]))


if __name__ == "__main__":
    _, case, first_seed, most = sys.argv
    warnings.simplefilter("ignore")
    print(json.dumps(asdict(search_here(case, int(first_seed), int(most)))))
