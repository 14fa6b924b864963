"""Proves that known bugs are caught: each must violate its property within a given number of seeds.

Bugs that are switched on in built-in protocols run as campaigns. The museum's exhibits run seed by seed. If
an exhibit has a correct version, that version must hold on the same seeds.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator
from concurrent.futures import Executor
from dataclasses import asdict, dataclass
from typing import Any

from quorate._bridge.progress import Progress
from quorate._results.catalogue import Table, bugs
from quorate._runs.campaigns import Campaign, CampaignResult, campaign_spec
from quorate._runs.executors import in_order, spread
from quorate.museum import EXHIBITS, Exhibit

SEEDS = 1000  # a bug must be caught within this many seeds
_ROUND, _ROUND_SLOW = 100, 10  # seeds in one round: for a built-in protocol, and for an exhibit


@dataclass(frozen=True)
class Proof:
    """The result for one bug: `hits` of `seeds` seeds violated its property, and `first` is the first of
    them.

    `right` is the number of these seeds on which the correct version violated the property. It is None if
    there is no correct version.
    """

    name: str
    protocol: str
    violates: str
    mistake: str
    seeds: int
    hits: int
    first: int | None
    right: int | None
    seconds: float

    @property
    def caught(self) -> bool:
        """Whether the bug violated its property, and the correct version did not."""
        return self.hits > 0 and not self.right

    @property
    def row(self) -> dict[str, Any]:
        """The proof as a row for a table or for JSON."""
        rate = f"{self.hits} of {self.seeds}"
        verdict = "caught" if self.caught else "false alarm" if self.right else "not caught"
        right = "" if self.right is None else "holds" if not self.right else f"broken on {self.right}"
        words = {"property": self.violates, "rate": rate, "verdict": verdict, "mended": right}
        return {**asdict(self), **words, "caught": self.caught}


HEADER = ("name", "protocol", "property", "first", "rate", "mended", "verdict")


def listed(protocol: str | None = None) -> Table:
    """Lists the bugs of one protocol, of all, or with "museum" the exhibits.

    Each row has name, protocol, mistake, property and source. An exhibit also has its story.
    """
    rows: list[dict[str, Any]] = list(bugs(protocol)) if protocol != "museum" else []
    if protocol in (None, "museum"):
        rows += [
            {
                "name": x.name,
                "protocol": "museum",
                "mistake": x.mistake,
                "property": x.violates,
                "source": x.source,
                "story": x.story,
            }
            for x in EXHIBITS
        ]
    return Table(rows, ("name", "protocol", "property", "mistake"))


def prove(
    names: Iterable[str] = (),
    *,
    protocol: str | None = None,
    seeds: int = SEEDS,
    jobs: int | None = None,
    executor: Executor | None = None,
) -> Iterator[Proof]:
    """Yields a Proof for each of the named bugs, for each bug of a protocol, or for every bug.

    A bug runs in rounds of 100 seeds (10 for a Python class) until its property is violated, for at most
    `seeds` seeds. With an `executor`, each bug runs in one worker. Raises KeyError for an unknown name.
    """
    known = listed(protocol)
    wanted = [known[name] for name in names] or list(known)
    if executor is None:
        proofs: Iterable[Proof] = (_prove_one(row, seeds, jobs) for row in wanted)
    else:
        proofs = in_order(spread(executor, _prove_one, [(row, seeds, 1) for row in wanted]))
    with Progress("prove", len(wanted), "mistakes") as progress:
        for i, proof in enumerate(proofs):
            yield proof
            progress.update(i + 1)


def _prove_one(row: dict[str, Any], seeds: int, jobs: int | None) -> Proof:
    if row["protocol"] != "museum":
        return _prove_bug(row, seeds, jobs)
    return _prove_exhibit(next(x for x in EXHIBITS if x.name == row["name"]), seeds)


def _rounds(seeds: int, size: int) -> Iterator[range]:
    for first in range(1, seeds + 1, size):
        yield range(first, min(first + size, seeds + 1))


def _prove_bug(row: dict[str, Any], seeds: int, jobs: int | None) -> Proof:
    begun, run, hits = time.perf_counter(), 0, []
    for some in _rounds(seeds, _ROUND):
        fields = {"bug": row["name"], "jobs": jobs}
        whole = Campaign(campaign_spec(row["protocol"], some, fields))
        try:
            hits += _seeds_of(whole.run(), row["property"])
        finally:
            whole.close()
        run += len(some)
        if hits:
            break
    return _proof(row, run, hits, None, begun)


def _seeds_of(result: CampaignResult, name: str) -> list[int]:
    """The seeds that violate a property."""
    entries = [*result.report["violations"], *result.report["stuck"]]
    return sorted(int(e["seed"]) for e in entries if name in e["properties"])


def _prove_exhibit(x: Exhibit, seeds: int) -> Proof:
    row = {"name": x.name, "protocol": "museum", "property": x.violates, "mistake": x.mistake}
    begun, run, hits, broken = time.perf_counter(), 0, [], 0
    for some in _rounds(seeds, _ROUND_SLOW):
        hits += [seed for seed in some if x.broken(seed)]
        broken += sum(x.broken(seed, mended=True) for seed in some) if x.has_mended else 0
        run += len(some)
        if hits:
            break
    return _proof(row, run, hits, broken if x.has_mended else None, begun)


def _proof(row: dict[str, Any], run: int, hits: list[int], right: int | None, begun: float) -> Proof:
    first = hits[0] if hits else None
    seconds = time.perf_counter() - begun
    return Proof(
        row["name"], row["protocol"], row["property"], row["mistake"], run, len(hits), first, right, seconds
    )
