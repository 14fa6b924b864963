"""The protocols of the benchmark: correct ones, known bugs, and mutants of the correct ones.

Most are not in this repository. QUORATE_PROTOCOLS names their directory, with papers/ and open/mistakes/.
"""

from __future__ import annotations

import ast
import hashlib
import importlib
import linecache
import os
import sys
import types
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import quorate as q
from quorate._marking.mutations import mutations

HERE = Path(__file__).resolve().parent
ROOT = Path(os.environ.get("QUORATE_PROTOCOLS", "")).resolve()
PAPERS, MISTAKES = ROOT / "papers", ROOT / "open" / "mistakes"
BUDGET, LIBRARY_BUDGET = 350_000, 100_000  # handler calls
# The correct protocols that get mutants, with the class whose functions are changed.
MUTATED = {
    "lab.caspaxos:CasPaxos": "CasPaxos",
    "lab.kafka:Kafka": "Kafka",
    "lab.membership:Raft": "Raft",
    "lab.zab:Zab": "Zab",
    "lab.epaxos:EPaxos": "EPaxos",
    "lab.hotstuff:HotStuff": "Honest",
    "mistakes:Raft": "Raft",
}
# The EPaxos of papers/ announces a commit before it persists it. If a crash loses that write after a commit
# on the fast path, the replica commits other dependencies. The benchmark swaps the two lines, in mutants too.
ANNOUNCES = '            self.send_all(["commit", r, i, 0, *slot[3:]])\n'
COMMITS = "            self.commit(r, i, *slot[3:])\n"

sys.path[:0] = [str(PAPERS), str(MISTAKES), str(HERE)]


@dataclass(frozen=True)
class Case:
    """`name` is "MODULE:CLASS", "MODULE:CLASS#MUTANT", "mistake:NAME", "syncobj:VERSION:CHECK", or a Lua
    module."""

    group: str
    name: str
    budget: int = BUDGET


@dataclass(frozen=True)
class Subject:
    """What a campaign of a case needs. `holds` is one more property."""

    protocol: type[q.Node]
    nodes: int | None = None
    holds: Callable[[q.SeedRun], bool] = lambda run: True


def all_cases() -> list[Case]:
    if not (PAPERS / "cases.txt").exists():
        sys.exit(f"{ROOT} has no papers/cases.txt: set QUORATE_PROTOCOLS to the directory of the protocols")
    mistakes = importlib.import_module("mistakes")
    papers = [line.split() for line in (PAPERS / "cases.txt").read_text().splitlines()]
    correct = [name for kind, name in papers if kind == "right"]
    correct += [f"mistake:{case.name}" for case in mistakes.RIGHT] + ["lease:TimerLease"]
    kept = (HERE / "mutants.txt").read_text().split()
    return [
        *(Case("papers", name) for kind, name in papers if kind == "wrong"),
        *(Case("library", f"syncobj:0.3.11:{one}", LIBRARY_BUDGET) for one in ("commit", "next", "match")),
        *(Case("mistakes", f"mistake:{case.name}") for case in mistakes.MISTAKES),
        *(Case("held-out" if is_held_out(name) else "tuning", name) for name in kept),
        *(Case("correct", name, 10 * BUDGET) for name in correct),
        Case("correct", "syncobj:0.3.17:commit,next,match", 10 * LIBRARY_BUDGET),
    ]


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:8]


def is_held_out(mutant: str) -> bool:
    return int(digest(f"half of {mutant}"), 16) % 2 == 1


def mutants_of(name: str) -> dict[str, str]:
    """The source of each mutant's module, by the mutant's name. That name does not tell what was changed."""
    source = Path(str(importlib.import_module(name.split(":")[0]).__file__)).read_text()
    changed = next(one for one in ast.parse(source).body if getattr(one, "name", "") == MUTATED[name])
    lines = range(changed.lineno, (changed.end_lineno or 0) + 1)
    return {f"{name}#{digest(one.source)}": one.source for one in mutations(source) if one.line in lines}


def module_of(source: str, original: types.ModuleType) -> types.ModuleType:
    module = sys.modules["mutant"] = types.ModuleType("mutant")
    module.__package__ = original.__package__
    linecache.cache["<mutant>"] = (len(source), None, source.splitlines(True), "<mutant>")
    exec(compile(source, "<mutant>", "exec"), vars(module))
    return module


def with_voters(raft: Any) -> Any:
    """Declares what the Raft with membership changes assumes. Release 0.7.0 has no way to do so."""

    class Reports(raft):  # type: ignore[misc]
        def on_start(self) -> None:
            super().on_start()
            self.note_voters(self.voters)

        def save(self) -> None:
            super().save()
            self.note_voters(self.voters)

    return Reports if hasattr(q.Node, "note_voters") else raft


def library(version: str, checks: str) -> Subject:
    sys.path.insert(0, str(Path(os.environ["QUORATE_LIBRARIES"], f"pysyncobj-{version}")))
    host = importlib.import_module("syncobj")
    return Subject(host.Sync, 3, lambda run: all(host.at_end(one)(run) for one in checks.split(",")))


def load(name: str) -> Subject:
    """Loads a case that is written in Python."""
    original, _, mutant = name.partition("#")
    where, _, which = original.partition(":")
    if where == "syncobj":
        return library(*which.split(":"))
    if where == "mistake":
        mistakes = importlib.import_module("mistakes")
        case = next(one for one in mistakes.MISTAKES + mistakes.RIGHT if one.name == which)
        return Subject(case.build(), case.nodes)
    module = importlib.import_module(where)
    source = mutants_of(original)[name] if mutant else Path(str(module.__file__)).read_text()
    if mutant or ANNOUNCES in source:
        module = module_of(source.replace(ANNOUNCES + COMMITS, COMMITS + ANNOUNCES), module)
    protocol = getattr(module, which)
    if name == "lab.kafka:Kafka":  # without its controller it is safe, but makes no progress
        protocol.fault_model = {**(protocol.fault_model or {}), "never_fail": [1]}
    return Subject(with_voters(protocol) if where == "lab.membership" else protocol)
