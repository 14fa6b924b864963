"""Writes docs/reference/python.md from the signatures and docstrings of the package.

    python docs/python.py

It reads only the names of `dir(quorate)`, so the page does not change when code moves between modules. A
test compares the page.
"""

from __future__ import annotations

import inspect
import re
import textwrap
from collections.abc import Iterator
from dataclasses import is_dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

import quorate as q
from quorate._cluster.faults import PlanFaults
from quorate._other_names import OTHER_NAMES, other_names

PAGE = Path(__file__).parent / "reference/python.md"
PUBLIC: list[str] = dir(q)
HEAD = """# Python

<!-- Written by docs/python.py from the docstrings. Change those, and run it. -->

Every name of `import quorate as q`, with its public methods and fields. `help(q.Cluster)` shows the same
texts, and editors also show the types of arguments. Times are seconds, or text with a unit such as `"150ms"`.
Nodes count from 1. [Options](options.md) have a page of their own.

A class without a call in its section is the result of another call, or is made from its fields. The library
makes results from the core's JSON with their class method `from_report`; you do not need it."""

OTHER_HEAD = """# Other names

<!-- Written by docs/python.py from python/quorate/_other_names.py. Change that, and run it. -->

These names keep working. The manual, the examples and completion use the name in the last column.

`c.state(n)` is the `self.state` of a protocol of your own. For a built-in protocol, it is another name of
`inspect`.

| of | Python | Lua | use instead |
|---|---|---|---|
"""

# Every public name is in one section. Errors are found by their class.
SECTIONS = {
    "Clusters": "Cluster Pending Plan Workload Topology aio",
    "Clients": "Client Change Lock HeldLock KeyTransaction VersionedClient Siblings Merge",
    "Results of a cluster": """
        Committed Elected Transaction LoadReport CheckResult Property Explanation Moment Status NodeStatus
        Diagnosis Finding RepairRequest ShardBalance
    """,
    "Traces and histories": "Trace Ballot History HistoryVerdict play Play plot_style",
    "Many runs": """
        campaign Campaign CampaignResult Violation Run replay CaptureReplay shrink explore Exploration soak
        Soak
    """,
    "Measurements": "sweep curve SweepResult compare Comparison fit Fit Work bench",
    "Your own code": (
        "Node Program Server StateMachine SeedRun Decision Entered grade Grade Points mark Marks "
        "mutants Mutants Mutant scenario "
        "twice Twice"
    ),
    "Nodes by hand": "connect Remote NodeEvent serve keygen NewKey read_backup restore Backup",
    "Failure detectors": """
        Detector TimeoutDetector PollingDetector PhiDetector PhiExponentialDetector NfdSDetector NfdEDetector
        BertierDetector ThresholdDetector MixtureDetector GaussianMixture Opinions phi measure
        measure_opinions compare_detectors Quality measure_network Network nfd_configure Heartbeats
        nfd_quality
    """,
    "Placement and quorums": (
        "HashRing Balance moves Move jump jump_many maglev rendezvous_many quorum Quorum"
    ),
    "What the library offers": """
        protocols options verbs machines refusals bugs fault_model detector_kinds detector_options
        ring_options version
    """,
}
# Other calls return these classes; their constructors are for the library.
RETURNED = "Client History KeyTransaction Lock Pending Play Remote SeedRun SweepResult Trace VersionedClient"


def wrapped(text: str, indent: str = "") -> str:
    """A paragraph in lines that fit a screen. Short code stays whole, and no line begins like a list."""
    glued = re.sub(r" (?=(?:[-+*>#]|\d+\.) )", "\0", " ".join(text.split()))
    glued = re.sub(r"`[^`]*`", lambda code: code[0].replace(" ", "\0" if len(code[0]) < 80 else " "), glued)
    lines = textwrap.wrap(glued, 128 - len(indent), break_long_words=False, break_on_hyphens=False)
    return f"\n{indent}".join(lines).replace("\0", " ")


def inline(text: str) -> str:
    """The markup of docstrings as Markdown."""
    text = re.sub(r":(?:class|func|meth|mod|attr|data|exc):`~?(?:quorate\.)?", "`", text).replace("``", "`")
    parts = text.split("`")
    for i in range(0, len(parts), 2):  # outside of code
        parts[i] = re.sub(r"([*<])", r"\\\1", parts[i])
        parts[i] = re.sub(r"\bdocs/(\w+/([\w-]+)\.md)", r"[\2.md](../\1)", parts[i])
    return "`".join(parts)


def paragraphs(docstring: str | None) -> Iterator[str]:
    """Text, examples, and lists of arguments."""
    for part in re.split(r"\n\n+", inspect.cleandoc(docstring or "")):
        text, _, example = re.sub(r"(^|\n) *>>>", "\0>>>", part, count=1).partition("\0")
        lines = text.splitlines()
        if text.startswith("    "):
            yield f"```text\n{textwrap.dedent(text)}\n```"
        elif lines and all(re.match(r"`\w+`: ", line) for line in lines):
            yield "\n".join(wrapped(f"- {inline(line)}", "  ") for line in lines)
        elif text:
            yield wrapped(inline(re.sub(r"::$", ":", text)))
        if example:
            yield f"```pycon\n{re.sub(r' *# doctest:.*', '', example)}\n```"


def signature(name: str, thing: Any) -> str:
    """A call with the defaults of its arguments, and the type of its result."""
    found = inspect.signature(thing.__init__ if thing is q.Cluster else thing)  # options have their own page
    given = [p.replace(annotation=p.empty) for p in found.parameters.values() if p.name != "self"]
    call = f"`{name}{inspect.Signature(given)}`".replace("'", '"')
    result = found.return_annotation
    shown = isinstance(result, str) and result != "None" and not inspect.isclass(thing)
    return f"{'async ' * inspect.iscoroutinefunction(thing)}**{call}**{f' → `{result}`' * shown}"


def is_public(thing: Any) -> bool:
    """Whether the package offers a class under its own name."""
    return thing.__name__ in PUBLIC and getattr(q, thing.__name__) is thing


def own_classes(cls: type) -> list[type]:
    """The class, and those of its bases that belong to the package and have no section of their own."""
    elsewhere = {base for public in cls.__mro__[1:] if is_public(public) for base in public.__mro__}
    elsewhere.add(PlanFaults)  # the section of Cluster has them
    return [c for c in cls.__mro__ if c not in elsewhere and c.__module__.partition(".")[0] == "quorate"]


def members(cls: type, first: dict[str, str]) -> Iterator[str]:
    """The fields of a class in the order of their declaration, then its methods and properties by name.

    `first` has the class in which each text stood first. Later classes link to it.
    """
    fields: dict[str, Any] = {}
    found: dict[str, Any] = {}
    for base in reversed(own_classes(cls)):
        fields |= {k: getattr(v, "__forward_arg__", v) for k, v in inspect.get_annotations(base).items()}
        found |= vars(base)
        found = {name: member for name, member in found.items() if name not in other_names(base.__name__)}
    described = {name: member for name, member in found.items() if has_text(member)}
    names = [name for name in {**fields, **found} if name[0] != "_" and name not in described]
    if names:
        typed = (f"`{name}: {fields[name]}`" if name in fields else f"`{name}`" for name in names)
        yield wrapped(f"Fields: {', '.join(typed)}.")
    repeated: dict[str, list[str]] = {}
    for name in sorted(name for name in described if name[0] != "_" and name != "from_report"):
        member = getattr(cls, name)
        if isinstance(described[name], staticmethod | classmethod):
            head = wrapped(signature(f"{cls.__name__}.{name}", member))
        else:
            head = wrapped(signature(name, member)) if callable(member) else f"**`{name}`**"
        text = "\n\n".join([head, *paragraphs(inspect.getdoc(member))])
        if first.setdefault(text, cls.__name__) == cls.__name__:
            yield text
        else:
            repeated.setdefault(first[text], []).append(f"**`{name}`**")
    for other, same in repeated.items():
        yield wrapped(f"{', '.join(same)}: as in [`{other}`](#{other.lower()}).")


def has_text(member: Any) -> bool:
    """Whether a member is a method or a property, and not a field."""
    return inspect.isfunction(member) or isinstance(
        member, property | cached_property | staticmethod | classmethod
    )


def entry(name: str, first: dict[str, str]) -> Iterator[str]:
    """One public name."""
    thing = getattr(q, name)
    yield f"### `{name}`"
    if hasattr(thing, "__origin__"):
        yield f"The type `{re.sub(r'(collections.abc|typing)[.]', '', repr(thing))}`."
    elif inspect.ismodule(thing):
        yield from paragraphs(thing.__doc__)
        yield wrapped(f"Functions: {', '.join(f'`q.{name}.{part}`' for part in thing.__all__)}.")
    elif not inspect.isclass(thing):
        yield wrapped(signature(f"q.{name}", thing))
        yield from paragraphs(thing.__doc__)
    else:
        if inspect.isfunction(thing.__init__) and not is_dataclass(thing) and name not in RETURNED.split():
            yield wrapped(signature(f"q.{name}", thing))
        yield from paragraphs(thing.__doc__)
        if bases := [base.__name__ for base in thing.__mro__[1:] if is_public(base)]:
            yield f"It also has the methods of `{bases[0]}`."
        if issubclass(thing, PlanFaults):
            faults = [f"`{name}`" for name in dir(PlanFaults) if name[0] != "_"]
            yield wrapped(f"Its faults: {', '.join(faults)}.")
        yield from members(thing, first)


def errors(base: type) -> Iterator[type]:
    """A public error and, depth first, those derived from it."""
    yield base
    for name in PUBLIC:
        cls = getattr(q, name)
        if inspect.isclass(cls) and cls.__name__ == name and getattr(cls, "__bases__", ())[:1] == (base,):
            yield from errors(cls)


def error_table() -> str:
    """Each error with the classes that catch it too, and its short name."""
    rows = ["| error | derived from | `name` | meaning |", "|---|---|---|---|"]
    for cls in errors(q.QuorateError):
        bases = ", ".join(f"`{base.__name__}`" for base in cls.__bases__)
        short = f"`{vars(cls)['name']}`" if vars(cls).get("name") else ""
        meaning = inline(" ".join(str(cls.__doc__).split()))
        rows.append(f"| `{cls.__name__}` | {bases} | {short} | {meaning} |")
    return "\n".join(rows)


def page() -> str:
    """The page."""
    listed = [*" ".join(SECTIONS.values()).split(), *(cls.__name__ for cls in errors(q.QuorateError))]
    differing = set(listed) ^ set(PUBLIC)
    assert not differing, f"SECTIONS in docs/python.py and quorate.__all__ differ in {sorted(differing)}"
    parts = [HEAD]
    first: dict[str, str] = {}
    for title, names in SECTIONS.items():
        parts += [f"## {title}", *(part for name in names.split() for part in entry(name, first))]
    return "\n\n".join([*parts, "## Errors", error_table()]) + "\n"


def other_names_page() -> str:
    """The last page of the reference."""
    rows = [
        f"| `{owner}` | {python and f'`{python}`'} | {lua and f'`{lua}`'} | {use} |\n"
        for owner, python, lua, use in OTHER_NAMES
    ]
    return OTHER_HEAD + "".join(rows)


if __name__ == "__main__":
    PAGE.write_text(page(), encoding="utf-8")
    PAGE.with_name("other-names.md").write_text(other_names_page(), encoding="utf-8")
