"""Shows what the manual says of each classic in quorate.textbook.

python bench/experiments/textbook.py [SEEDS [CLASSIC ...]]: SEEDS seeds (default: 1,000) violate nothing. The
mistake is found within 1,000 seeds, shrunk, saved, and replayed as a violation. If the class has `bounds`, a
search within them is complete and reaches every `sometimes`, and the same bounds find the mistake. Prints a
line for each, with its processor time. Exits with 1 if one of them fails. Of Raft, Paxos and TwoPhaseCommit,
it runs only the seeds, in one process; the aim is 20 s for 1,000.
"""

from __future__ import annotations

import json
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import quorate as q
from quorate import textbook

SEEDS = 1000
FIGURES = (textbook.Raft, textbook.Paxos, textbook.TwoPhaseCommit)


def seeds_hold(classic: Any, seeds: int) -> str:
    result = q.campaign(classic, seeds=seeds)
    # Under heavy faults a rare seed has no write that succeeds, and so too little to judge.
    assert not result.violations and not result.stuck and result.unknown <= seeds // 100, result
    reached = ", ".join(f"{name} in {result.sometimes[name]}" for name in names_of_sometimes(classic))
    return f"{seeds} seeds without a violation, {result.unknown} unknown; {reached}"


def figure_holds(figure: Any, seeds: int) -> str:
    result = q.campaign(figure, seeds=seeds, jobs=1)
    assert result.ok, result
    return f"{seeds} seeds without a violation, {result.events} events"


def names_of_sometimes(classic: Any) -> list[str]:
    return [function.__name__.replace("_", "-") for function in classic.sometimes or ()]


def replays_as_violation(file: str | Path, violated: str) -> bool:
    with q.replay(file) as c:
        return c.check()[violated].verdict == "violated"


def mistake_is_found(mistake: Any) -> str:
    runs = (q.campaign(mistake, seeds=range(seed, seed + 1)).violations for seed in range(1, SEEDS + 1))
    found = next(
        (one for violations in runs for one in violations if mistake.violates in one.properties), None
    )
    assert found, f"none of {SEEDS} seeds violates {mistake.violates}"
    small = q.shrink(found.run)
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder) / "small.run.json"
        file.write_text(json.dumps(small))
        assert replays_as_violation(file, mistake.violates), "the shrunk run does not replay as a violation"
    before, after = small["shrunk"]["events"]
    return (
        f"seed {found.seed} violates {mistake.violates}; shrunk from {before} to {after} events, and replayed"
    )


def search_is_complete(classic: Any) -> str:
    result = q.explore(classic, **classic.bounds)
    assert result.ok and result.complete, result
    assert all(result.sometimes[name] for name in names_of_sometimes(classic)), result
    return f"searched to the end: {result.distinct} states, depth {result.depth}; {classic.bounds}"


def search_finds(mistake: Any) -> str:
    with tempfile.TemporaryDirectory() as folder:
        result = q.explore(mistake, save=folder, **mistake.bounds)
        assert result.properties[mistake.violates] == "violated" and result.confirmed, result
        assert replays_as_violation(result.violations[0].file, mistake.violates), "the run does not replay"
    return f"the same search violates {mistake.violates} in {len(result.steps)} steps, and that replays"


def show(claim: Callable[..., str], kind: Any, *arguments: int) -> bool:
    begun = time.process_time()
    try:
        held, text = True, claim(kind, *arguments)
    except AssertionError as error:
        held, text = False, f"FAILED: {error}"
    print(f"{kind.__name__:35} {time.process_time() - begun:6.1f} s  {text}", flush=True)
    return held


def main(seeds: str = str(SEEDS), *names: str) -> int:
    known = {classic.__name__: classic for classic in (*FIGURES, *textbook.MISTAKES)}
    if unknown := set(names) - set(known):
        sys.exit(f"there is no classic {', '.join(sorted(unknown))}; there are {', '.join(known)}")
    held = []
    for classic in [known[name] for name in names or known]:
        if classic in FIGURES:
            held.append(show(figure_holds, classic, int(seeds)))
            continue
        mistake = textbook.MISTAKES[classic]
        held += [show(seeds_hold, classic, int(seeds)), show(mistake_is_found, mistake)]
        if hasattr(classic, "bounds"):
            held += [show(search_is_complete, classic), show(search_finds, mistake)]
    return 0 if all(held) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
