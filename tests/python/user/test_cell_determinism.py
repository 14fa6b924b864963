"""A grade tests the determinism of a class that is in no file, as in a notebook."""

import subprocess
import sys

import pytest

CELL = """
import quorate as q
WORDS = set("abcdefghijklmnop")
class Talk(q.Node):
    def on_start(self):
        self.send_all(%s(WORDS))
    def on_message(self, sender, words):
        pass
print(q.grade(Talk, seeds=2, events=50).ok)
"""


def graded(code):
    return subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)


@pytest.mark.slow
@pytest.mark.parametrize(("order", "ok"), [("list", "False"), ("sorted", "True")])
def test_the_order_of_a_set(order, ok):
    done = graded(CELL % order)
    assert done.stdout.strip() == ok and "determinism" not in done.stderr


def test_a_class_that_cannot_be_copied_gets_a_warning():
    done = graded("import threading; LOCK = threading.Lock()" + CELL % "LOCK and list")
    assert "determinism was not tested" in done.stderr
