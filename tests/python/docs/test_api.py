"""The Python API reference is complete: a section for each name, and an entry for each parameter or field."""

import inspect
import re
import runpy
from types import SimpleNamespace

import pytest
import quorate as q
from checkout import ROOT
from manual import API, blocks

api = SimpleNamespace(**runpy.run_path(str(ROOT / "docs/api.py")))
OPENING = ROOT / "docs/reference/python.md"
ALIASES = set(api.ALIASES)


def public():
    """Each public function, class, method and property, with its name."""
    names = {name: getattr(q, name) for name in sorted(set(dir(q)) - ALIASES)} | api.FAULTS
    for module in (q.adapter, q.strategies):
        names |= {f"{module.__name__}.{name}": getattr(module, name) for name in module.__all__}
    for name, thing in names.items():
        yield name, thing
        if inspect.isclass(thing):
            yield from ((f"{name}.{member}", getattr(thing, member)) for member in api.members(thing))


def entries(thing, section):
    lines = inspect.cleandoc(thing.__doc__).partition(f"\n{section}:\n")[2].partition("\n\n")[0].splitlines()
    return {entry["name"] for entry in map(api.ENTRY.fullmatch, lines) if entry}


def test_every_parameter_has_an_entry():
    """And every entry has a parameter."""
    differing = {name: entries(thing, "Args") ^ set(api.parameters(thing)) for name, thing in public()}
    assert len(differing) > 400 and not {name: names for name, names in differing.items() if names}


def test_every_field_has_an_entry():
    classes = {name: cls for name, cls in public() if inspect.isclass(cls)}
    assert not [
        f"{name}.{field}"
        for name, cls in classes.items()
        for field in set(api.fields(cls)) - entries(cls, "Attributes") - entries(cls, "Args")
    ]


def test_awaitable_forms_add_no_parameter():
    """Their docstrings refer to the entries of the blocking calls."""
    pairs = [(getattr(q.aio, name), getattr(q, name)) for name in q.aio.__all__ if name != "cluster"]
    for owner in (name.removeprefix("Awaitable") for name in q._HOME if name.startswith("Awaitable")):
        form, cls = getattr(q, f"Awaitable{owner}"), getattr(q, owner)
        pairs += [(getattr(form, name), getattr(cls, name)) for name in api.members(form)]
    for form, call in pairs:
        named = {name for name, p in api.parameters(form).items() if not str(p).startswith("*")}
        assert named <= set(api.parameters(call)), form


def test_every_name_has_a_section_that_links_to_its_source():
    links = [link for page in API for link in api.HEADING.findall(page.read_text("utf-8"))]
    assert sorted(link for link in links if link[0] != "All fault methods") == [
        (name, f"../../../python/quorate/{q._HOME.get(name, name).replace('.', '/')}.py")
        for name in sorted({*dir(q), "adapter", "strategies"} - ALIASES)
    ]


@pytest.mark.slow
def test_the_pages_are_current():
    stale = [page.name for page, text in api.pages() if text != page.read_text("utf-8")]
    assert not stale, "run .venv/bin/python docs/api.py"


def test_the_opening_lists_every_topic():
    listed = re.findall(r"\(python/([\w-]+\.md)\):", OPENING.read_text(encoding="utf-8"))
    assert sorted(listed) == [page.name for page in API]


def test_the_opening_shows_twenty_names_in_both_languages():
    """Other tests run the examples, and compare what they print with these outputs."""
    names = re.findall(r"^- \[`([qc]\.\w+)`\]", OPENING.read_text(encoding="utf-8"), re.M)
    assert len(names) == 20 and all(name in "".join(blocks(OPENING, "python")) for name in names)
    printed = ["".join(re.findall(r"--> (.*\n)", program)) for program in blocks(OPENING, "lua")]
    assert printed == blocks(OPENING, "text")
