"""A Sphinx extension that tells autodoc what is public, and adds types and defaults to docstring entries.

A page of docs/reference/python links to the source of each name, which serves readers of the repository. On
the website, the rendered docstring replaces that link.
"""

from __future__ import annotations

import inspect
import re
import runpy
from functools import cached_property
from operator import attrgetter
from pathlib import Path
from types import FunctionType
from typing import Any

import quorate as q
from quorate._cluster.faults import Faults, PlanFaults
from quorate._other_names import other_names

ROOT = Path(__file__).parents[1]
ALIASES = re.findall(r"^\| `(\w+)`", (ROOT / "docs/reference/python/types.md").read_text("utf-8"), re.M)
SOURCE = re.compile(r"^\[Docstrings? of `?([\w. ]+)`?\]\((.*)\)$", re.M)
HEADING = re.compile(r"^(#+) \[(`[\w.]+`)\](\(.*\))$", re.M)
ENTRY = re.compile(r"    (?P<stars>\**)(?P<name>\w+)(?: \((?P<type>.+?)\))?: (?P<text>.+)")
FAULTS = {name: method for name, method in vars(Faults).items() if name[0] != "_"}
FIELD_TYPES = runpy.run_path(str(ROOT / "bindings/verbs.py"))["TYPES"]
# Other calls return these classes. Only the library calls their constructors.
RETURNED = (q.Client, q.History, q.KeyTransaction, q.Lock, q.Pending, q.Play, q.Remote, q.SeedRun)
RETURNED += (q.SweepResult, q.Trace, q.VersionedClient)


def members(cls: type) -> list[str]:
    """The methods and properties that are described with a class, and not with another class."""
    public = [base for base in cls.__mro__[1:] if base.__name__ in dir(q)] + [q.Client] * (cls is q.Remote)
    elsewhere = {Faults, PlanFaults, *(base for other in public for base in other.__mro__)}
    kinds = FunctionType | property | cached_property | staticmethod | classmethod
    found = []
    for base in cls.__mro__:
        if base.__module__.startswith("quorate") and base not in elsewhere:
            names = [name for name, one in vars(base).items() if name[0] != "_" and isinstance(one, kinds)]
            found += [name for name in names if name not in ("from_report", *other_names(base.__name__))]
    return list(dict.fromkeys(found))


def fields(cls: type) -> dict[str, str]:
    """The public attributes that a class declares, with their types."""
    declared = inspect.get_annotations(cls).items()
    return {name: getattr(kind, "__forward_arg__", kind) for name, kind in declared if name[0] != "_"}


def parameters(thing: Any) -> dict[str, inspect.Parameter]:
    """The parameters of a call. The class of a result has only attributes."""
    if inspect.isclass(thing):
        if thing in RETURNED or (fields(thing) and "Attributes:" in thing.__doc__):
            return {}
        thing = thing.__new__ if issubclass(thing, str) else thing.__init__
    if not (inspect.isfunction(thing) or inspect.ismethod(thing)):
        return {}
    return {name: p for name, p in inspect.signature(thing).parameters.items() if name not in ("self", "cls")}


def directives(name: str) -> str:
    """The autodoc directives for a public name."""
    if name == "the fault methods":
        return "\n".join(f".. automethod:: Cluster.{fault}" for fault in FAULTS)
    thing = attrgetter(name)(q)
    if inspect.ismodule(thing):
        return f".. automodule:: quorate.{name}\n   :members:"
    if not inspect.isclass(thing):
        return f".. autofunction:: {name}"
    if issubclass(thing, Exception):
        return f".. autoexception:: {name}\n   :show-inheritance:"
    return "\n\n".join([f".. autoclass:: {name}", *(member_directive(thing, one) for one in members(thing))])


def member_directive(cls: type, name: str) -> str:
    return f"   .. auto{'method' if callable(getattr(cls, name)) else 'property'}:: {name}"


def expanded(page: str) -> str:
    """The page with the link of each heading below that heading."""
    return HEADING.sub(r"\1 \2\n\n[Docstring of \2]\3", page)


def insert_docstrings(app: Any, page: str, source: list[str]) -> None:
    block = "```{{eval-rst}}\n.. currentmodule:: quorate\n\n{}\n```"
    source[0] = SOURCE.sub(lambda link: block.format(directives(link[1])), expanded(source[0]))


def short_signature(app: Any, what: str, name: str, thing: Any, options: Any, found: str, _: str) -> Any:
    """A signature without the types of its parameters, because their entries show these."""
    if not found or not callable(thing):
        return None
    call = str(inspect.Signature([p.replace(annotation=p.empty) for p in parameters(thing).values()]))
    if inspect.isclass(thing):
        return call.removeprefix("()"), ""
    return call, inspect.get_annotations(inspect.unwrap(thing)).get("return", "")


def facts(thing: Any, section: str, name: str, written: str | None) -> str:
    """The type and the default of an entry. A type that is `written` in the docstring takes precedence."""
    if section == "Attributes:":
        return fields(thing).get(name, "")
    p = parameters(thing)[name]
    kind = written or getattr(p.annotation, "__forward_arg__", p.annotation)
    if written in FIELD_TYPES:  # the core's name for the type of a fault's field
        kind = FIELD_TYPES[written][0]
    if p.kind in (p.VAR_POSITIONAL, p.VAR_KEYWORD):
        return kind if p.kind is p.VAR_POSITIONAL else "keywords"
    return f"{kind}, " + ("required" if p.default is p.empty else f"default {p.default!r}")


def complete_entries(app: Any, what: str, name: str, thing: Any, options: Any, lines: list[str]) -> None:
    """Gives each entry its type and its default, and turns the paths of pages into links."""
    section = ""
    for i, line in enumerate(lines):
        section = section if line.startswith(" ") else line
        entry = section in ("Args:", "Attributes:") and ENTRY.fullmatch(line)
        if entry and (known := facts(thing, section, entry["name"], entry["type"])):
            line = f"    {entry['stars']}{entry['name']} ({known}): {entry['text']}"
        lines[i] = re.sub(r"\b(docs/[\w/-]+)\.md", r":doc:`/\1`", line)


def skip_field(app: Any, what: str, name: str, thing: Any, skip: bool, options: Any) -> bool | None:
    """The field of a named tuple has its entry in the docstring of its class."""
    return type(thing).__name__ == "_tuplegetter" or None


def link_alias(app: Any, env: Any, reference: Any, shown: Any) -> Any:
    """Links a type such as `Seconds` to the table of aliases."""
    from sphinx.util.nodes import make_refnode  # tests read this file without Sphinx

    if reference["reftarget"] not in ALIASES:
        return None
    return make_refnode(app.builder, "docs/reference/python/", "docs/reference/python/types", None, shown)


def setup(app: Any) -> None:
    """Called by Sphinx."""
    app.connect("source-read", insert_docstrings)
    app.connect("autodoc-process-signature", short_signature)
    app.connect("autodoc-process-docstring", complete_entries, priority=400)  # before napoleon reads them
    app.connect("autodoc-skip-member", skip_field)
    app.connect("missing-reference", link_alias)
