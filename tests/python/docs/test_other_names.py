"""One name for one job: the others work, and stand only in one table."""

import re

import pytest
import quorate as q
from checkout import ROOT
from lua_support import run_lua
from quorate._other_names import OTHER_NAMES

PAGE = ROOT / "docs/reference/upgrade.md"
OWNERS = {  # in Python and in Lua
    "q": ("q", "q"),
    "Cluster": ("q.Cluster()", "q.cluster {}"),
    "History": ("q.Cluster().history()", "q.cluster {}:history()"),
    "SweepResult": ("q.sweep(seeds=1, time=1)", "q.sweep { seeds = 1, time = 1 }"),
}


@pytest.mark.slow
@pytest.mark.parametrize(("owner", "python", "lua"), [row[:3] for row in OTHER_NAMES])
def test_it_works_and_is_not_completed(owner, python, lua):
    if python:
        thing = eval(OWNERS[owner][0], {"q": q})
        assert hasattr(thing, python) and python not in dir(thing)
    if lua:
        assert f"@field {lua} " not in (ROOT / "lua/quorate/reference.meta.lua").read_text(encoding="utf-8")
        run_lua(f'local q = require "quorate" assert({OWNERS[owner][1]}.{lua})')


@pytest.mark.slow
def test_the_manual_and_the_examples_use_one_name():
    uses = [
        rf"\b(q|quorate)\.{name}\b" if owner == "q" else rf"[.:`]{name}\(|\bc\.{name}\b"
        for owner, *names, _ in OTHER_NAMES
        for name in set(names) - {""}
    ]
    examples = [
        path for path in ROOT.glob("examples/**/*") if path.suffix in (".py", ".lua", ".ipynb", ".md")
    ]
    found = [
        f"{path.name}: {line.strip()}"
        for path in {ROOT / "README.md", *ROOT.glob("docs/*/*.md"), *examples} - {PAGE}
        for line in path.read_text(encoding="utf-8").splitlines()
        if "image/png" not in line and re.search("|".join(uses), line)
    ]
    assert found == []


def test_the_table_is_current():
    rows = [
        f"| `{owner}` | {python and f'`{python}`'} | {lua and f'`{lua}`'} | {use} |"
        for owner, python, lua, use in OTHER_NAMES
    ]
    assert PAGE.read_text(encoding="utf-8").rpartition("---|\n")[2].splitlines() == rows
