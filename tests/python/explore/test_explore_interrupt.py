"""A long search shows how far it is, and Ctrl-C keeps what it has found."""

import json
import signal

import pytest
import quorate as q
from quorate._bridge import progress
from quorate.cli import main

LONG = {"proposals": ["a", "b"], "timeouts": 2}  # far more states than a test could wait for


def press_at_the_first_report(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(progress.Progress, "update", lambda *_: signal.raise_signal(signal.SIGINT))


def test_a_terminal_shows_the_states(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]):
    monkeypatch.setattr(progress, "PATIENCE", 0)
    monkeypatch.setattr(progress, "_watched", lambda: True)
    assert main(["explore", "paxos", "a", "b"]) == 0
    assert "explore: 0 states" in capsys.readouterr().err


def test_a_notebook_shows_the_states(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]):
    display = pytest.importorskip("IPython.display")
    lines: list[str] = []

    class Place:
        def update(self, data: dict[str, str], **_: object) -> Place:
            lines.append(data["text/plain"])
            return self

    monkeypatch.setattr(progress, "PATIENCE", 0)
    monkeypatch.setattr(progress, "_notebook", lambda: True)
    monkeypatch.setattr(display, "display", Place().update)
    result = q.explore("paxos", proposals=["a", "b"])
    what, done, unit = lines[-1].split()[:3]
    assert (what, unit) == ("explore:", "states,") and 0 < int(done) <= result.distinct


def test_ctrl_c_keeps_what_was_found(monkeypatch: pytest.MonkeyPatch):
    press_at_the_first_report(monkeypatch)
    handler = signal.getsignal(signal.SIGINT)
    with pytest.raises(KeyboardInterrupt, match="not complete: interrupted") as stop:
        q.explore("paxos", **LONG)
    so_far = vars(stop.value)["result"]
    assert so_far.verdict == "unknown" and so_far.depth > 0
    assert set(so_far.properties.values()) == {"unknown"}
    assert signal.getsignal(signal.SIGINT) is handler
    monkeypatch.undo()
    assert q.explore("paxos", proposals=["a", "b"]).ok


def test_the_command_prints_it(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]):
    press_at_the_first_report(monkeypatch)
    assert main(["explore", "paxos", "a", "b", "--timeouts", "2", "--json"]) == 130
    said = capsys.readouterr()
    assert json.loads(said.out)["verdict"] == "unknown" and "quorate: interrupted" in said.err


def test_an_error_of_the_display_ends_the_search(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(progress.Progress, "update", lambda *_: 1 / 0)
    with pytest.raises(ZeroDivisionError):
        q.explore("paxos", **LONG)
