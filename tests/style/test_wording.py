"""Text that users read is plain; wording.py lists the forbidden phrases."""

from __future__ import annotations

import re
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).parent))
import wording
from project import FILES, read, report

PAGES = [p for p in FILES if p.endswith(".md") and ("/" not in p or p.startswith(("docs/", "examples/")))]


def test_pages_use_plain_words() -> None:
    """README, changelog, manual."""
    assert "README.md" in PAGES and {"docs/start/README.md", "docs/protocols/raft.md"} <= set(PAGES)
    report([fault for path in PAGES for fault in wording.judge(path, wording.page_text(read(path)))])


def test_examples_use_plain_words() -> None:
    """Their comments and notebooks, too."""
    examples = [path for path in FILES if path.startswith("examples/") and not path.endswith(".md")]
    assert "examples/first-hour.ipynb" in examples
    report([fault for path in examples for fault in wording.judge(path, wording.notebook_text(read(path)))])


def test_programs_use_plain_words() -> None:
    """The messages, help and reports of the core and of both bindings; their docstrings and annotations."""
    programs = [path for path in FILES if re.match(r"(core|python|lua|bindings)/.*\.(py|pyi|lua|c|h)$", path)]
    assert {"core/src/fault/verbs.c", "lua/quorate/cluster.lua", "python/quorate/aio.py"} <= set(programs)
    texts = [(path, text, line) for path in programs for line, text in wording.strings(path, read(path))]
    report([fault for path, text, line in texts for fault in wording.judge(path, text, line)])


def test_comments_use_plain_words() -> None:
    """Maintainers read the comments of the C files."""
    sources = [path for path in FILES if path.endswith((".c", ".h"))]
    texts = [(path, text, line) for path in sources for line, text in wording.comments(read(path))]
    assert len(texts) > len(sources)
    report([fault for path, text, line in texts for fault in wording.judge(path, text, line)])


@pytest.mark.parametrize(
    "text",
    [
        "There is no protocol that stands liars",
        "nodes that fail by themselves would give 67.16 %",
        "Who is removed goes on running and is not listened to.",
        "| `learner-lease` | who does not vote counts for the lease |",
        "in its cluster file is none, or another, of this client",
        "the value behind\nthe tag",
        "a linearizable read may cost a round trip more by and by",
    ],
)
def test_wording_refuses(text: str) -> None:
    """Each is found, with its line and what to write."""
    faults = wording.judge("page.md", f"A fine first line.\n{text}\n")
    assert faults and all(fault.startswith("page.md:2: '") and ": write " in fault for fault in faults)


def test_wording_allows() -> None:
    """Ordinary sentences, questions, code, and what programs print."""
    page = "Who leads? The one who may ask.\nn3 lags behind.\n`behind = 1`\n```text\nnobody leads\n```\n"
    assert wording.judge("page.md", wording.page_text(page)) == []


def test_wording_knows_strings() -> None:
    """Messages are found where they begin, across literals that are joined, and comments are not messages."""
    code = '/* "nobody reads this comment" */\nfail(e, "n%u leads, "\n        "and nobody else can");\n'
    assert list(wording.strings("x.c", code)) == [(2, "n%u leads, and nobody else can")]
    lua = '-- "nobody reads this comment"\nerror("nobody " ..\n   "leads here")\n'
    assert list(wording.strings("x.lua", lua)) == [(2, "nobody leads here")]
    lua = "local x = 1\n--- An annotation\n---@field liars integer\n"
    assert list(wording.strings("x.lua", lua)) == [(2, " An annotation\n integer")]
