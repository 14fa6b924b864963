"""One default campaign of one case, until its first violation or the end of its budget of handler calls.

    python search.py NAME FIRST_SEED BUDGET DRAWS [replay]

Each campaign has a process of its own, because a mutant may do anything.
"""

from __future__ import annotations

import functools
import json
import resource
import subprocess
import sys
import warnings
from dataclasses import asdict, dataclass
from typing import Any

import cases
import quorate as q

HANDLERS = ("on_start", "on_message", "on_timer", "on_propose", "on_read", "on_write", "on_cas")
CALLS_PER_SECOND = 4000  # a campaign that is slower than this is stopped
MEMORY = 3 << 30
HOPELESS = 6  # if so many seeds are stuck and no other has run, a screening gives up


@dataclass
class Result:
    """`seed` is the first with a violation, or 0. `calls` include that run and the pilot runs."""

    calls: int = 0
    seeds: int = 0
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


def search_here(name: str, first: int, budget: int, draws: Any, screens: bool) -> Result:
    subject, calls, result = cases.load(name), [0, 0], Result()
    given: dict[str, Any] = {"nodes": subject.nodes, "jobs": 1, "draws": draws}

    def watch(run: q.SeedRun) -> bool:
        result.calls, result.seeds = calls[0], run.seed - first + 1
        result.stuck += run.report["verdict"] == "stuck"
        if run.report["verdict"] == "violated" or not subject.holds(run):
            result.seed = run.seed if result.calls <= budget else 0
            raise Enough
        if result.calls >= budget or (screens and result.stuck == result.seeds == HOPELESS):
            raise Enough
        return True

    try:
        q.campaign(
            counted(subject.protocol, calls), range(first, first + 50_000), properties=[watch], **given
        )
    except Enough:
        if screens and result.seed:
            found = q.campaign(subject.protocol, range(result.seed, result.seed + 1), **given).violations
            if not found or q.replay(found[0].run, protocol=subject.protocol).check().verdict != "violated":
                return Result(error="its violation does not replay")
    return result


def search(name: str, first: int, budget: int, draws: str, screens: bool = False) -> Result:
    """Runs the campaign in a new process. A screening also replays the violation."""
    python = [sys.executable, *["-S"] * sys.flags.no_site]
    script = [__file__] if ":" in name else ["-m", "quorate", "run", str(cases.HERE / "search.lua")]
    command = [*python, *script, name, str(first), str(budget), draws, *["replay"] * screens]
    done = subprocess.run(command, cwd=cases.PAPERS, capture_output=True, text=True, check=False)
    if done.returncode:
        return Result(error=done.stderr.strip().rpartition("\n")[2] or f"exit code {done.returncode}")
    return Result(**json.loads(done.stdout.splitlines()[-1]))


if __name__ == "__main__":
    _, case, first_seed, most, release, *flags = sys.argv
    resource.setrlimit(resource.RLIMIT_CPU, (3 + int(most) // CALLS_PER_SECOND,) * 2)
    resource.setrlimit(resource.RLIMIT_AS, (MEMORY, MEMORY))
    warnings.simplefilter("ignore")
    print(json.dumps(asdict(search_here(case, int(first_seed), int(most), release, bool(flags)))))
