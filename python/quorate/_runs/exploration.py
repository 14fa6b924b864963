"""Exhaustive search: every order of events of a small cluster, within bounds."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate._bridge.convert import several, with_byzantine
from quorate._results.display import Report
from quorate._runs.findings import Violation
from quorate._runs.searching import Watcher

if TYPE_CHECKING:
    from quorate._user.node import Node


@dataclass(frozen=True)
class Exploration(Report, kind="exploration"):
    """What :func:`explore` found. ``print`` shows it in words.

    `verdict`: "ok" if every order was tried, "violated", or "unknown" if the memory or the time was used up.
    No run of up to `depth` steps violates a property. `steps`: the shortest run that does, each step with
    ``says`` and ``then``. `collision`: the probability that the search took two different states for one.
    With ``eventually``, ``steps[repeats_after:]`` repeat for ever. If that list is empty, the run ends.
    `violations` has that run as a campaign would have it, for :func:`replay`.
    `confirmed`: whether the simulator has repeated it with the same violation; if not, there is no run.
    `traceback`: of the exception that violates ``no-exception``.
    """

    verdict: str
    complete: bool
    states: int
    distinct: int
    depth: int
    collision: float
    seconds: float
    properties: dict[str, str]
    steps: list[dict[str, Any]]
    repeats_after: int | None
    text: str
    violations: tuple[Violation, ...] = field(default=(), repr=False)
    confirmed: bool | None = None

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> Exploration:
        """From the JSON of ``qrt_explore``."""
        found = tuple(map(Violation.from_report, report["violations"]))
        return super().from_report({**report, "violations": found})

    traceback: str = ""

    @property
    def ok(self) -> bool:
        """Every order within the bounds was tried, and none violates a property."""
        return self.verdict == "ok"


def explore(
    protocol: str | type[Node],
    *,
    proposals: Iterable[str] = (),
    nodes: int = 3,
    crashes: int = 0,
    timeouts: int = 0,
    duplicates: int | None = None,
    disk_loss: bool = False,
    early_timeouts: bool = False,
    symmetry: bool | None = None,
    partial_order: bool | None = None,
    rounds: int | None = None,
    eventually: str | None = None,
    fixed_coins: bool = False,
    bug: str | None = None,
    memory: int = 1 << 30,
    seconds: float = 0,
    jobs: int | None = None,
    save: str | Path | None = None,
    invariants: Iterable[Callable[[dict[int, Any]], object]] = (),
    byzantine: Mapping[int, type[Node]] | None = None,
    **options: Any,
) -> Exploration:
    """Tries every order in which messages, proposals, crashes and timeouts can meet, with the protocol's real
    code: paxos, benor, 2pc, 3pc or raft. Any message may be late, lost or repeated. In 3pc, a timer fires
    only when no message is under way, unless `early_timeouts` is set.

    The first proposal is made at n1, the second at n2, and so on; in raft, at any leader. At most `crashes`
    nodes crash and restart, and at most `timeouts` timers fire. `memory` (bytes) and `seconds` (0: no limit)
    are budgets. `save`: a folder for the run file of a violation.
    `options`: those of the protocol that decide an outcome. Raises UnsupportedError for a
    protocol that cannot be explored, OptionError, RangeError.

    benor: every outcome of every coin is tried, in up to `rounds` rounds (default: 2).
    ``eventually="decided"`` checks progress instead of safety: no fair run leaves a running node waiting for
    ever. With `fixed_coins`, each node's coin then always has the same outcome.

    `duplicates`: how many messages may arrive once more; None: any number. `disk_loss`: one of the crashes
    may find its disk wiped or damaged. `symmetry` and `partial_order` leave fewer states and the same answer.
    `jobs`: threads, None: all cores; the result is the same for any number.

    `protocol` may be a class derived from Node, with `byzantine` as in a cluster;
    see docs/guides/explore-own.md.
    `invariants` are functions of its nodes, by id, that must hold in every state.
    A long search shows its progress. Ctrl-C ends it; the KeyboardInterrupt's ``result`` says how far it got.
    """
    spec = {
        "protocol": protocol,
        "proposals": several("explore takes a list of proposals", proposals),
        "nodes": nodes,
        "crashes": crashes,
        "timeouts": timeouts,
        "duplicates": duplicates,
        "disk_loss": disk_loss,
        "early_timeouts": early_timeouts,
        "symmetry": symmetry,
        "partial_order": partial_order,
        "rounds": rounds,
        "eventually": eventually,
        "fixed_coins": fixed_coins,
        "bug": bug,
        "memory": memory,
        "seconds": seconds,
        "jobs": jobs,
        "save": save and str(save),
        **options,
    }
    return _search(with_byzantine(protocol, byzantine), invariants, spec)


def _search(protocol: str | type[Node], invariants: Iterable[Any], spec: dict[str, Any]) -> Exploration:
    """Functions cannot cross to the core as JSON. Where none are allowed, it gets a flag, and says why."""
    if "properties" in spec:
        spec["properties"] = True
    if not isinstance(protocol, str):
        from quorate._runs.ownsearch import OwnWatcher

        return OwnWatcher(protocol, invariants).search(spec, Exploration.from_report)
    if invariants:
        spec["invariants"] = True
    return Watcher().search(spec, Exploration.from_report)
