"""The edits with which bench/bugs/put_back.py undoes fixes must fit the source."""

import runpy

from checkout import ROOT


def test_each_edit_finds_its_fix():
    bugs = runpy.run_path(str(ROOT / "bench" / "bugs" / "fixed_bugs.py"))["BUGS"]
    counts = {b.name: (ROOT / "core" / "src" / b.file).read_text("utf-8").count(b.fix) for b in bugs}
    assert len(counts) > 30
    assert {name: count for name, count in counts.items() if count != 1} == {}
