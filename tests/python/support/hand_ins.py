"""Small hand-ins and exams."""

from pathlib import Path

import quorate as q
from quorate._marking.exam import read_exam
from quorate._runs.campaigns import Campaign
from quorate._runs.user_runs import OwnRuns

NODE = "import quorate as q\nclass P(q.Node):\n"
PROPOSE = "    def on_propose(self, value, ticket):\n        "
ANSWERS = NODE + '    judged_by = ""\n' + PROPOSE + "self.reply(ticket)\n"
SMALL = 'nodes, seeds, events = 3, 3, 1\nworkload = {"clients": 1, "think": "500ms"}\n'


def write(folder: Path, files: dict[str, str]) -> list[Path]:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    return [folder / name for name in files]


def examined(folder: Path, exam: str, kind: type[q.Node]) -> q.Grade:
    """The rules of an exam, without the processes."""
    found = read_exam({"checks": str(write(folder, {"exam.py": SMALL + exam})[0])})
    kind = type("Examined", (kind,), {**found.declared(), "__qualname__": "<locals>.Examined"})
    report = Campaign(found.spec("hand-in"), OwnRuns(kind, found.properties)).run().report
    return q._runs.grading.grade_of(report)
