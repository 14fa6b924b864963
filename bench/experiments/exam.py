"""How many wrong solutions lose points in the seeds of an exam, without its scenarios?

python bench/experiments/exam.py EXAM.py FOLDER [SECRET...]: marks each hand-in of FOLDER until it loses a
point, once for each secret (default: one, two, three). A scenario may have been written for a mistake, so
none runs.
"""

from __future__ import annotations

import os
import shutil
import sys
import tempfile
from pathlib import Path

from quorate._marking.exam import read_exam
from quorate._marking.marks import Marking
from quorate._marking.uploads import Uploads
from quorate._runs.seed_run import names_of


def without_scenarios(exam: Path, folder: Path) -> str:
    """Writes a copy of the exam into the folder."""
    read = read_exam({"checks": str(exam)})
    points = {name: worth for name, worth in read.points.items() if name not in names_of(read.scenarios)}
    for file in exam.parent.glob("*.py"):
        shutil.copy(file, folder)
    (folder / exam.name).write_text(f"{exam.read_text()}\nscenarios, points = [], {points}\n")
    return str(folder / exam.name)


def main(exam: str, solutions: str, *secrets: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        checks = without_scenarios(Path(exam), Path(folder))
        found = Uploads(Path(folder, "unpacked")).find([solutions], "class")
        for secret in secrets or ("one", "two", "three"):
            begun = sum(os.times()[:4])
            marking = Marking({"checks": checks, "secret": secret, "properties": []}, {})
            losses = sorted((found[i].name, lost) for i, lost, _ in marking.first_losses(found, None))
            for name, lost in losses:
                print(f"  {name:40} {lost or 'full marks'}")
            count, work = sum(bool(lost) for _, lost in losses), sum(os.times()[:4]) - begun
            print(
                f"{secret}: {count} of {len(found)} lose points; {work:.0f} s of processor time", flush=True
            )


if __name__ == "__main__":
    main(*sys.argv[1:])
