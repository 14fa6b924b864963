"""The pictures in the documentation match the runs that they are drawn from."""

import importlib.util
import re

import pytest
from checkout import ROOT

DOCS = ROOT / "docs"


def _diagrams():
    spec = importlib.util.spec_from_file_location("diagrams", DOCS / "diagrams.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module.DIAGRAMS


@pytest.mark.parametrize(("name", "draw"), _diagrams().items(), ids=list(_diagrams()))
def test_a_diagram_is_up_to_date(name, draw):
    """If this fails, run python docs/diagrams.py."""
    assert (DOCS / "diagrams" / f"{name}.svg").read_text(encoding="utf-8") == draw()


def test_the_pages_show_every_diagram_and_no_other():
    pages = "".join(page.read_text(encoding="utf-8") for page in [ROOT / "README.md", *DOCS.glob("*/*.md")])
    assert set(re.findall(r"/diagrams/([\w-]+)\.svg", pages)) == {*_diagrams(), "architecture"}
