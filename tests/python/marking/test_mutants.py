"""Mutants of a model solution show what an exam misses."""

from __future__ import annotations

import ast
import bisect
import inspect

import pytest
import quorate as q
from hand_ins import ANSWERS, NODE, PROPOSE, SMALL, write
from quorate._marking.mutations import mutations
from quorate.cli import main

SOURCE = """\
def f(self, a):
    'What it does.'
    b = "ü" * max(a, 1)
    assert a > 0
    if a < 2 or b: self.persist(
        a); self.x = 1
"""


def test_each_kind_of_change():
    found = mutations(SOURCE)
    assert [one[:3] for one in found] == [
        (3, "max(a, 1)", "1"),
        (3, "max(a, 1)", "a"),
        (5, "a < 2", "a <= 2"),
        (5, "a < 2 or b", "a < 2"),
        (5, "a < 2 or b", "b"),
        (5, "self.persist(a)", ""),
        (6, "self.x = 1", ""),
    ]
    assert '"ü" * (1)\n' in found[0].source and found[5].source.endswith("b: pass; self.x = 1\n")


def test_mutants_of_foreign_code_compile_and_differ():
    source = inspect.getsource(bisect)
    texts = [source, *(one.source for one in mutations(source))]
    assert len({ast.dump(ast.parse(text)) for text in texts}) == len(texts) > 20


@pytest.mark.slow
def test_an_exam_that_ignores_the_disk_lets_a_dropped_persist_pass(tmp_path):
    code = "import helper\n" + NODE + PROPOSE + "self.unused = 1; self.persist(1); self.reply(ticket)\n"
    model, exam, _ = write(tmp_path, {"model.py": code, "exam.py": SMALL, "helper.py": ""})
    found = q.mutants(model, exam, seeds=1)
    kept = [(one.line, one.old, one.same_runs) for one in found.survivors]
    assert kept == [(5, "self.persist(1)", False), (5, "self.unused = 1", True)]
    assert [(one.old, one.lost) for one in found.caught] == [("self.reply(ticket)", "progress")]
    assert "2 of 3 mutants" in str(found) and "harmless" in str(found)


def test_the_model_must_get_full_marks(tmp_path, capsys):
    model, exam = write(tmp_path, {"model.py": NODE + PROPOSE + "1 / 0", "exam.py": SMALL})
    assert main(["grade", "--mutants", str(model), "--checks", str(exam)]) == 2
    assert "loses points itself (no-exception, progress)" in capsys.readouterr().err


def test_a_model_without_mutants_is_refused(tmp_path):
    files = {"m.py": "import base\nclass M(base.P): pass", "exam.py": SMALL + "seeds = 1", "base.py": ANSWERS}
    with pytest.raises(q.UsageError, match="has no mutants"):
        q.mutants(*write(tmp_path, files)[:2])
