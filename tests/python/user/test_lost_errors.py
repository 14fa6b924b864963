"""A handler's error is a violation, whatever happens while Quorate describes it."""

import runpy

import pytest
import quorate as q
from quorate._user.calls.callbacks import Callbacks

SOURCE = """
import quorate as q
class Divides(q.Node):
    def on_propose(self, value, ticket):
        1 / 0
"""


@pytest.fixture
def raised(tmp_path):
    """The result of `no-exception` for a class from `runpy`, whose module has no spec."""
    (file := tmp_path / "own.py").write_text(SOURCE)
    with q.Cluster(runpy.run_path(str(file))["Divides"], nodes=1) as c:

        def run():
            c.propose_later("a", node=1)
            c.run(1)
            return c.check()["no-exception"]

        yield run


@pytest.mark.filterwarnings("error::DeprecationWarning")
def test_a_warning_of_the_traceback_does_not_hide_the_error(raised):
    found = raised()
    assert found.verdict == "violated" and "ZeroDivisionError" in found.text


@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")
def test_an_error_that_cannot_be_described_crashes_the_node(raised, monkeypatch):
    def fail(*_):
        raise MemoryError

    monkeypatch.setattr(Callbacks, "keep", fail)
    assert raised().verdict == "violated"
