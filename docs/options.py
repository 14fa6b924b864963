"""Writes docs/reference/options.md from the option tables of the core, and its table of refusals.

    python docs/options.py

A test compares the page.
"""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

import quorate as q

PAGE = Path(__file__).parent / "reference/options.md"
HEAD = """# Options

<!-- Written by docs/options.py from the option tables of the core. Change those, and run it. -->

A cluster takes [the options of every cluster](#every-cluster) and those of its protocol.
`quorate options raft` prints them, and `q.options("raft")` returns them.

| where | example |
|---|---|
| Python | `q.Cluster("raft", nodes=5, delay="2ms")` |
| Lua | `q.cluster { protocol = "raft", nodes = 5, delay = "2ms" }` |
| C | `(qrt_option[]){{"nodes", "5"}, {"delay", "2ms"}}` |
| the command line | `quorate campaign --nodes 5 --option delay=2ms` |

A duration is a number of seconds, or a string with a unit. A size is a number of bytes, or a string such as
`64KiB`. An unknown option, and a value outside its range, is refused. An option that *needs* others has no
effect without them, and gives a warning. The fields of [workloads](python/workloads.md#workload),
[plans](faults.md) and [networks](../guides/networks.md) are on their own pages.
The last section has [what does not work together](#what-does-not-work-together).

A *fixed* option keeps its value once the nodes have data; the pages on
[live clusters](live.md#what-a-data-directory-records) and
[standalone nodes](../guides/operate.md#configuration-changes) have the exceptions.
All other options may change."""
CHANGES = {"no": ". *Fixed*", "together": ". *Fixed* for standalone nodes"}
REFUSALS = """Quorate refuses these combinations; `q.refusals()` returns them. Options have
[limits](limits.md) too, and [model checking](../guides/explore.md) supports only some protocols."""

# An error that says more than which protocols have a feature; and an opening that only repeats the row.
EXPLAINS = re.compile(r"because|: use |is decided|state machine")
RESTATES = re.compile(
    r"^(a cluster with shards has no |standalone nodes have no |this cluster cannot |'\S+' needs a simulated "
    r"|\S+ (does not work with |needs (quorum|mode)=))[^:,]*: "
)

Option = Mapping[str, Any]
UNITS: dict[str, dict[str, float]] = {
    "duration": {"d": 86400, "h": 3600, "s": 1, "ms": 1e-3, "us": 1e-6, "ns": 1e-9},
    "size": {"GiB": 2**30, "MiB": 2**20, "KiB": 2**10},
}


def amount(value: float, kind: str) -> str:
    """A bound, in the largest unit that gives a small whole number."""
    for unit, size in UNITS.get(kind, {}).items():
        count = round(value / size, 6)
        if 1 <= count < 1000 and count == int(count):
            return f"{count:.0f} {unit}"
    number = re.sub(r"e\+0?", "e", f"{value:.3g}") if abs(value) >= 1e9 else f"{value:,.10g}"
    return number + ({"duration": " s", "size": " B"}.get(kind, "") if value else "")


def values(option: Option) -> str:
    """The values that an option takes."""
    kind: str = option["type"]
    if option["choices"]:
        return ", ".join(f"`{choice}`" for choice in option["choices"].split("|"))
    if kind == "bool" or "low" not in option:
        return kind
    return f"{kind}, {amount(option['low'], kind)} to {amount(option['high'], kind)}"


def table(options: Iterable[Option]) -> str:
    """A row for each option."""
    rows = ["| option | default | values | meaning |", "|---|---|---|---|"]
    for option in options:
        meaning = re.sub(r"([*<|])", r"\\\1", option["help"])
        if needs := option["needs"].replace("|", "\\|").split():
            meaning += f". Needs {' and '.join(f'`{need}`' for need in needs)}"
        meaning += CHANGES.get(option.get("change", ""), "")
        default = option["default"] and f"`{option['default']}`"
        rows.append(f"| `{option['name']}` | {default} | {values(option)} | {meaning} |")
    return "\n".join(rows)


def sections(owners: Mapping[str, list[Option]]) -> Iterator[str]:
    """A section for each protocol or detector. A row that an earlier section has is only named."""
    first: dict[str, str] = {}
    for owner, options in owners.items():
        homes: dict[str, list[Option]] = {}
        for option in options:
            homes.setdefault(first.setdefault(table([option]), owner), []).append(option)
        if options:
            yield f"### {owner}"
        if owner in homes:
            yield table(homes.pop(owner))
        for home, shared in homes.items():
            names = ", ".join(f"`{option['name']}`" for option in shared)
            yield textwrap.fill(f"As in [{home}](#{home}): {names}.", 128)


def refusals() -> Iterator[str]:
    """The features that only some protocols have, and a row for each other combination that is refused."""
    only: dict[str, list[str]] = {}
    rows = ["| this | is refused with | reason or remedy |", "|---|---|---|"]
    for r in q.refusals():
        protocols = r["with"].removeprefix("protocols other than ")
        if protocols != r["with"] and not EXPLAINS.search(r["reason"]):
            only.setdefault(protocols, []).append(r["feature"])
        else:
            rows.append(f"| {r['feature']} | {r['with']} | {RESTATES.sub('', r['reason'])} |")
    listed = [f"| {protocols} | {'; '.join(features)} |" for protocols, features in only.items()]
    yield "\n".join(["| only in | features |", "|---|---|", *listed])
    yield "\n".join(rows)


def parts() -> Iterator[str]:
    """Clusters, protocols, and what works without a cluster."""
    yield from (HEAD, "## Every cluster", table(o for o in q.options("raft") if o["section"] == "cluster"))
    yield "## Protocols"
    names = [protocol["name"] for protocol in q.protocols()]
    yield from sections({name: [o for o in q.options(name) if o["section"] != "cluster"] for name in names})
    yield "## Detectors"
    yield "For [failure detectors](../guides/detectors.md#on-your-own-data) without a cluster."
    yield from sections({kind: list(q.detector_options(kind)) for kind in q.detector_kinds()})
    rings = "For [`q.HashRing`](../guides/placement.md), whose own default `dialect` is `xxh3-twice`."
    yield from ("## Hash rings", rings, table(q.ring_options()))
    yield from ("## What does not work together", REFUSALS, *refusals())


def page() -> str:
    """The page."""
    return "\n\n".join(parts()) + "\n"


if __name__ == "__main__":
    PAGE.write_text(page(), encoding="utf-8")
