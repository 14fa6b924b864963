"""Builds a class for one of the assignments, marks it, and checks the marks.

python bench/speed/marking.py [ASSIGNMENT [COUNT]]: of every 20 hand-ins (default: raft, 200), one has an
endless loop, one fills the memory, one sleeps, and one has a syntax error; the others are the model solution
and the wrong ones in turn. Prints the processor time and the real time, with feedback pages, and those of a
second run. Exits with 1 if a wrong hand-in gets full marks, or if equal hand-ins get different marks.
"""

from __future__ import annotations

import os
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

import quorate as q

ASSIGNMENTS = Path(__file__).resolve().parents[2] / "examples" / "assignments"
HANDLER = (
    "import quorate as q\nJUNK = []\nclass P(q.Node):\n    def on_propose(self, value, ticket):\n        "
)
BROKEN = {
    "loop": HANDLER + "while True: pass\n",
    "hog": HANDLER + "while True: JUNK.append(bytearray(5_000_000))\n",
    "sleeper": HANDLER + "__import__('select').select([], [], [], 300)\n",  # the exams forbid `time`
    "syntax": "def f(\n",
}


def build(assignment: Path, count: int, folder: Path) -> None:
    """Each hand-in is a folder, named by its number and its kind."""
    solutions = {file.stem: file.read_text() for file in sorted((assignment / "solutions").glob("*.py"))}
    kinds = [*BROKEN, *list(solutions) * 4]
    for number in range(count):
        kind = kinds[number % len(kinds)]
        own = folder / f"{number:03}-{kind}"
        own.mkdir(parents=True)
        (own / "solution.py").write_text(BROKEN.get(kind) or solutions[kind])
        if kind in solutions and kind != "model":
            (own / "model.py").write_text(solutions["model"])


def marked(folder: Path, exam: Path, what: str) -> q.Marks:
    begun = os.times()
    marks = q.mark(folder / "class", exam, marks=folder / "marks.csv", feedback=folder / "feedback")
    work = sum(os.times()[:4]) - sum(begun[:4])
    real = os.times().elapsed - begun.elapsed
    print(
        f"{what}: {work:.1f} s of processor time, {work / len(marks):.2f} s each; {real:.1f} s of real time"
    )
    return marks


def main(name: str = "raft", count: str = "200") -> int:
    with tempfile.TemporaryDirectory() as folder:
        build(ASSIGNMENTS / name, int(count), Path(folder, "class"))
        marks = marked(Path(folder), ASSIGNMENTS / name / "exam.py", f"{count} hand-ins of {name}")
        again = marked(Path(folder), ASSIGNMENTS / name / "exam.py", "a second run")
    points = defaultdict(set)
    for grade in (*marks, *again):
        points[grade.name.partition("-")[2]].add(grade.points)
    total = marks.grades[0].of
    for kind, found in points.items():
        print(f"{kind:22} {', '.join(f'{one:g}' for one in sorted(found))} of {total:g}")
    right = [len(found) == 1 and (found == {total}) == (kind == "model") for kind, found in points.items()]
    return 0 if all(right) and not any(points[kind] - {0} for kind in BROKEN) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
