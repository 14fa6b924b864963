"""Each protocol's page opens with short programs and what they print, which is the same in Python and Lua."""

import re
from itertools import takewhile
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from lua_support import run_lua
from manual import examples

LUA = Path(__file__).with_name("openings.lua").read_text(encoding="utf-8")
PAGES = re.findall(r'^pages\["(.*)"\]', LUA, re.M)


def opening(page):
    path = ROOT / f"docs/protocols/{page}.md"
    head = path.read_text(encoding="utf-8").partition("\n## ")[0]
    return list(takewhile(lambda example: example[1] and example[0] in head, examples(path)))


def test_every_protocol_has_an_opening():
    programs = "".join(program for page in PAGES for program, _ in opening(page))
    assert set(re.findall(r'Cluster\("(.*?)"', programs)) == {p["name"] for p in q.protocols()} - {"null"}


@pytest.mark.parametrize("page", PAGES)
def test_python_prints_the_opening(page, capsys):
    for program, shown in opening(page):
        assert program.removeprefix("import quorate as q\n\n").count("\n") <= 8
        exec(program, {})
        assert capsys.readouterr().out == shown


@pytest.mark.parametrize("page", PAGES)
def test_lua_prints_the_opening(page):
    printed = run_lua(f'(function() {LUA} end)()["{page}"]()').stdout
    assert printed == "".join(shown for _, shown in opening(page))
