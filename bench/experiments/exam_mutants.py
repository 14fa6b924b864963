"""How many mutants of its model solution does each exam of the course catch?

python bench/experiments/exam_mutants.py [ASSIGNMENT...]
"""

from __future__ import annotations

import sys
from pathlib import Path

import quorate as q

ASSIGNMENTS = Path(__file__).resolve().parents[2] / "examples" / "assignments"


def measure(name: str) -> None:
    folder = ASSIGNMENTS / name
    found = q.mutants(folder / "solutions" / "model.py", folder / "exam.py", secret="one", jobs=1)
    print(f"{name}: {found}", flush=True)


if __name__ == "__main__":
    for assignment in sys.argv[1:] or sorted(exam.parent.name for exam in ASSIGNMENTS.glob("*/exam.py")):
        measure(assignment)
