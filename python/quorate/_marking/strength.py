"""Shows the strength of an exam: it marks mutants of the model solution, as it would mark students."""

from __future__ import annotations

import os
import shutil
import tempfile
import tokenize
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate._bridge.progress import Progress
from quorate._marking.hand_ins import HandIn, ending, sources_of
from quorate._marking.marks import Marking, PathName
from quorate._marking.mutations import mutations
from quorate._marking.uploads import Uploads
from quorate._results.display import Report, Result
from quorate.errors import ArgumentError


@dataclass(frozen=True)
class Mutant(Result):
    """A copy of the model solution with one small change.

    Attributes:
        line: The number of the changed line.
        old: The original code.
        new: The code that replaced the original code, unless the mutation only deleted code.
        lost: The first reason for which the mutant lost points. It is empty if the mutant got full marks.
        same_runs: Whether every seed produced the same events as with the model solution.
    """

    line: int
    old: str
    new: str
    lost: str
    same_runs: bool


@dataclass(frozen=True, repr=False)
class Mutants(Report, kind="mutants"):
    """The result of :func:`~quorate.mutants`.

    Attributes:
        file: The file of the model solution.
        survivors: The mutants that still got full marks.
        caught: The mutants that lost points.
    """

    file: str
    survivors: tuple[Mutant, ...]
    caught: tuple[Mutant, ...]

    def __repr__(self) -> str:
        return f"<Mutants of {self.file}: {len(self.survivors)} keep full marks, {len(self.caught)} do not>"


def mutants(
    model: PathName,
    checks: PathName,
    *,
    seeds: int | range | None = None,
    secret: str | None = None,
    jobs: int | None = None,
) -> Mutants:
    """Tests an exam by mutation testing, which grades slightly changed copies of a model solution.

    A mutant that still gets full marks is either harmless or shows a gap in the exam.

    Args:
        model: The path of the model solution, which must be written in Python.
        checks: The path of the exam, a Python file that defines the checks and their points.
        seeds: The number of seeds, or a range of seeds. None uses the exam's setting.
        secret: A string from which the seeds are derived, so that students cannot predict them. None uses the
            exam's setting.
        jobs: The number of processes that run at a time. None means one for each CPU core.

    Raises:
        UsageError: The model solution itself loses points.
    """
    given = {"checks": os.fspath(checks), "seeds": seeds, "secret": secret, "properties": ()}
    return mark_mutants(os.fspath(model), given, jobs)


def mark_mutants(path: str, given: Mapping[str, Any], jobs: int | None) -> Mutants:
    """The same, with any settings of an exam."""
    marking = Marking(given, {})
    with tempfile.TemporaryDirectory(prefix="quorate-") as folder:
        (model,) = Uploads(Path(folder), marking.exam.file).find([path], "student")
        if not model.main or ending(model.main) != ".py":
            raise ArgumentError(
                "; ".join([f"mutants need a model in Python, and {path} is not one", *model.notes])
            )
        with tokenize.open(model.main) as opened:
            source = opened.read()
        # The model is copied like its mutants, so that none of them fails only because it is a copy.
        unchanged = _copy(model.main, model.chosen, source, Path(folder, "model"))
        ((_, lost, model_hash),) = marking.first_losses([unchanged], jobs)
        if lost:
            raise ArgumentError(f"{path} loses points itself ({lost}): mutants need a model with full marks")
        changes, found = mutations(source), {}
        if not changes:
            raise ArgumentError(
                f"{model.main.name} has no mutants: only the functions of that file are changed, "
                "so put the handlers there"
            )
        copies = [
            _copy(model.main, model.chosen, c.source, Path(folder, str(i))) for i, c in enumerate(changes)
        ]
        with Progress("mark", len(copies), " mutants") as bar:
            for i, lost, own_hash in marking.first_losses(copies, jobs):
                found[i] = Mutant(
                    changes[i].line, changes[i].old, changes[i].new, lost, own_hash == model_hash
                )
                bar.update(len(found))
    ordered = [found[i] for i in sorted(found)]
    return Mutants(
        model.main.name, tuple(m for m in ordered if not m.lost), tuple(m for m in ordered if m.lost)
    )


def _copy(main: Path, chosen: str, source: str, folder: Path) -> HandIn:
    """A hand-in with that source in place of `main`, and with the modules that `main` imports."""
    for file in {file for file, _, _ in sources_of(main)}:
        copy = folder / file.relative_to(main.parent)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, copy)
    (folder / main.name).write_text(source, encoding="utf-8", newline="\n")
    return HandIn(folder.name, folder, folder / main.name, chosen)
