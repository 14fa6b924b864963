"""Lists at once all that a new protocol still lacks, as docs/internals/extend.md describes it."""

import functools
import re

import pytest
from abilities import FOR_USERS
from checkout import ROOT

# What a protocol needs, the files, and the pattern that one of them must have.
NEEDS = [
    ("its hashes", "tests/scenarios/protocols.txt", r"^NAME "),
    ("its generated type", "python/quorate/types.py", r'"NAME"'),
    ("a test", "tests/python/protocols/test_*.py", r'"NAME"'),
    ("a transcript", "tests/transcripts/*.txt", r"^> NAME( |$)"),
    ("a page that opens with a program", "docs/protocols/*.md", r'Cluster\("NAME"'),
    ("that program in Lua", "tests/python/docs/openings.lua", r'"NAME"'),
    ("a row with a call", "README.md", r"^\| .*`NAME`.*\(docs/protocols/"),
    ("an example in Python", "examples/*.py", r'"NAME"'),
    ("an example in Lua", "examples/*.lua", r'"NAME"'),
    ("an address in FACES", "tests/python/pages/test_play_faces.py", r'^    "NAME&'),
]


@functools.cache
def text(files: str) -> str:
    return "\n".join(path.read_text("utf-8") for path in ROOT.glob(files) if not path.samefile(__file__))


def lacks(protocol: str) -> list[str]:
    found = [
        f"{what}, in {files}"
        for what, files, pattern in NEEDS
        if not re.search(pattern.replace("NAME", re.escape(protocol)), text(files), re.M)
    ]
    synonyms = re.findall(r'^    \.synonyms = "(.*)"', text("core/src/protocol/*/*.c"), re.M)
    if protocol in " ".join(synonyms).split():
        found.append("a name that is no other protocol's synonym: remove it from those `synonyms`")
    return found


@pytest.mark.parametrize("protocol", FOR_USERS)
def test_a_protocol_lacks_nothing(protocol):
    assert not lacks(protocol), f"{protocol} still needs:\n" + "\n".join(lacks(protocol))


def test_a_protocol_that_has_nothing_lacks_everything():
    assert len(lacks("chubby")) == len(NEEDS) + 1
