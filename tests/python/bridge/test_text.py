"""Users' text stays text: in terminals, in pages, in pictures, and in lines that are to be typed again."""

from __future__ import annotations

import os
import shlex
import subprocess
import sys
import xml.dom.minidom
from pathlib import Path

import pytest
import quorate as q
from quorate._bridge.ffi import shown
from quorate.cli.output import typed

ODD = "\x1b]0;title\x07red\x9b31m\u202e<b>&"


def test_one_function_shows_text() -> None:
    """Control characters and invalid UTF-8 are escaped; letters, line ends and tabs stay."""
    assert shown("plain\n\ttext, äöü, 日本") == "plain\n\ttext, äöü, 日本"
    assert shown("\x1b[31m\x07\x7f\x9b\r\0") == "\\u001b[31m\\u0007\\u007f\\u009b\\r\\u0000"
    assert shown("\u202e\u2066\ufeff\uffff") == "\\u202e\\u2066\\ufeff\\uffff"
    assert shown(b"\xff\xe4".decode("utf-8", "surrogateescape")) == "\\xff\\xe4"
    assert "\ud800" not in shown("\ud800")


def test_errors_and_their_ends() -> None:
    """Errors escape the names that a user gave. Long ones are cut between two characters."""
    for call in (
        lambda: q.Cluster(ODD),
        lambda: q.Cluster(**{ODD: 1}),
        lambda: q.Plan.from_json('{"directives": [{"do": "\\u001b]0;T\\u0007red"}]}'),
        lambda: q.Plan.load(f"/none/{ODD}"),
        lambda: q.HashRing(["a"]).remove(ODD),
    ):
        with pytest.raises(q.QuorateError) as told:
            call()
        assert not set("\x1b\x07\x9b\u202e") & set(str(told.value)), str(told.value)
    for shift in range(4):
        with pytest.raises(q.QuorateError) as told:
            q.HashRing(["a"]).remove("x" * shift + "€" * 2000)
        assert str(told.value).isprintable() and "\\x" not in str(told.value)


def test_an_exception_of_a_users_node() -> None:
    """The exception's text appears in the status, with control characters escaped."""

    class Bad(q.Node):
        def on_propose(self, value: str | bytes, ticket: int) -> None:
            raise ValueError(ODD)

    with q.Cluster(Bad, seed=1) as c:
        with pytest.raises(q.QuorateError):
            c.propose("x", timeout=0.1)
        status = c.status()
        assert "\x1b" not in str(status) + status._repr_html_() and "red" in str(status)


def test_names_in_pages_and_pictures() -> None:
    """A closed cluster, and rings: well-formed, and no tag of a user's."""
    odd = type("<b onmouseover=x>&", (q.Node,), {"on_start": lambda self: None})
    c = q.Cluster(odd)
    c.close()
    assert "<b " not in c._repr_html_()
    for name in ("]]>", "\uffff", "\x1b", ODD, '"', "\udcff"):
        xml.dom.minidom.parseString(q.HashRing([name, "b"]).svg().encode())


NAMES = ["a b", "it's", "-x", "\x1b[31m", "new\nline", "äö €", "$HOME `x`", "\udcff"]


@pytest.mark.linux("bash")
@pytest.mark.parametrize("name", NAMES, ids=range(len(NAMES)))
def test_a_line_that_is_printed_can_be_typed(name: str, tmp_path: Path) -> None:
    """Bash parses the printed line back to the same name."""
    (tmp_path / name).touch()
    line = typed(name)
    assert line.isprintable()
    done = subprocess.run(["bash", "-c", f"test -f {line}"], cwd=tmp_path, check=False)
    assert done.returncode == 0, line


@pytest.mark.slow
def test_what_goes_to_a_terminal(tmp_path: Path) -> None:
    """Standard output and error of a command, on a terminal and not."""
    plan = tmp_path / "plan.json"
    plan.write_text('{"directives": [{"do": "\\u001b]0;TITLE\\u0007red"}]}')
    words = [sys.executable, "-m", "quorate", "campaign", "--seeds", "1", "--plan", str(plan)]
    piped = subprocess.run(words, capture_output=True, text=True)
    assert piped.returncode == 2 and "\x1b" not in piped.stderr and "red" in piped.stderr
    unknown = subprocess.run([*words, "\x1b[31m"], capture_output=True, text=True)
    assert unknown.returncode == 2 and "\x1b" not in unknown.stderr
    owner, terminal = os.openpty()
    assert subprocess.run(words, stdout=terminal, stderr=terminal).returncode == 2
    said = os.read(owner, 10000)
    os.close(terminal)
    os.close(owner)
    assert b"\x1b]0" not in said and b"red" in said
    assert shlex.split(typed(plan)) == [str(plan)]
