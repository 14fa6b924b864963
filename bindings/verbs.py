"""Writes the core's protocols, options and verbs down for type checkers, editors and readers.

Run ``python bindings/verbs.py`` after one of these, or a field, was added in C. They work without it, but
type checkers, editors and the page of plans do not know them.
"""

from __future__ import annotations

import inspect
import json
import re
import textwrap
from pathlib import Path
from typing import Any

import quorate as q

ROOT = Path(__file__).resolve().parents[1]
PYTHON, LUA = ROOT / "python/quorate/_cluster/verbs.pyi", ROOT / "lua/quorate/verbs.meta.lua"
NAMES = ROOT / "python/quorate/types.py"
PAGE = ROOT / "docs/reference/faults.md"
ROW = re.compile(r'^\| (`\{"do": "(\w+)".*?\}`) \|.*\n', re.MULTILINE)

# By the type of a field: its type in Python, and in Lua.
TYPES = {
    "node": ("Nodes", "quorate.Node|quorate.Node[]"),
    "nodes": ("Nodes", "quorate.Node|quorate.Node[]"),
    "end": ("End", "quorate.End"),
    "link": ("Link", "quorate.End[]"),
    "groups": ("str | Iterable[Nodes]", "string|quorate.Node[][]"),
    "choice": ("str", "string"),
    "delay": ("Delay", "quorate.Delay"),
    "duration": ("Seconds", "quorate.Seconds"),
    "real": ("float", "number"),
    "integer": ("int", "integer"),
    "bool": ("bool", "boolean"),
    "message": ("str | int | Mapping[str, object]", "string|integer|table"),
    "timer": ("str | int", "string|integer"),
    "slot": ("str | int", "string|integer"),
    "size": ("int | str", "integer|string"),
    "text": ("str", "string"),
}
# Options that take more than their type says.
WIDER = {
    "delay": ("Seconds | Sequence[Seconds]", "quorate.Seconds|quorate.Seconds[]"),
    "election_timeout": ("Seconds | Sequence[Seconds]", "quorate.Seconds|quorate.Seconds[]"),
    "network": ("str | quorate.Topology | Mapping[str, Any]", "string|table"),
    "detector": (
        "str | quorate.Detector | quorate.GaussianMixture",
        "string|quorate.Detector|quorate.Mixture",
    ),
    "merge": ("str | quorate.Merge", "string|function"),
    "machine": ("str | Callable[..., Any]", "string|table"),
    "repair": ("str", "string|function"),
    "data": ("str | PathLike[str]", "string"),
    "capture": ("str | PathLike[str]", "string"),
}
# When a fault happens, with the type; ENDS only for a fault that can end or aim.
TIMES = {"at": "duration", "after": "duration", "every": "delay", "start": "duration", "until": "duration"}
ENDS = {"during": "pair", "for_": "delay", "on": "moments", "count": "integer", "by": "one node"}
ENDS["nth"] = "integer"
# With `on`, these take a probability, and need none of their fields.
AIMED = ("crash", "pause", "isolate", "partition", "lose", "postpone", "duplicate")
TYPES["moments"] = ("str | Sequence[str]", "string|string[]")
TYPES["one node"] = ("Node", "quorate.Node")
TYPES["pair"] = ("Sequence[Seconds]", "quorate.Seconds[]")
# The calls that take options, by the name of their type. A call's own parameters are no options.
TAKERS = {
    "Options": q.sweep,
    "ClusterOptions": q.Cluster.__init__,
    "CompareOptions": q.compare,
    "PlayOptions": q.play,
    "SoakOptions": q.soak,
}

PYTHON_HEAD = '''\
"""The methods that faults.py makes at run time, for type checkers; written by bindings/verbs.py."""

from collections.abc import Iterable, Mapping
from typing import Literal, Unpack, overload

from quorate._bridge.ffi import Seconds
from quorate._cluster.plan import Plan
from quorate.types import Delay, End, Link, Nodes, When, WhenAndHowLong

class Verbs(_Returning[None]): ...
class PlanVerbs(_Returning[Plan]): ...

class _Returning[R]:
'''

NAMES_HEAD = '''\
"""Types of the names and options that Quorate takes, for your own annotations; written by bindings/verbs.py.

A type checker accepts a variable as a protocol if it is declared as a `ProtocolName`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from os import PathLike
from typing import Any, Literal, SupportsIndex, TypedDict

import quorate
from quorate._bridge.ffi import Seconds
from quorate._cluster.client import Client

Node = SupportsIndex | str  # a number, "n1", "leader", "follower", "random", "all", "majority", "minority"
Nodes = Node | Iterable[Node]
End = Node | Client  # or "any"
Claim = Callable[[dict[int, Any]], object]  # a function of the nodes of your protocol, by id
Claims = Claim | Iterable[Claim] | Mapping[str, Claim]
Step = Callable[[dict[int, Any], dict[int, Any]], object]  # of the nodes before and after a step
Steps = Step | Iterable[Step] | Mapping[str, Step]
LeadsTo = Sequence[Claim] | Iterable[Sequence[Claim]] | Mapping[str, Sequence[Claim]]  # pairs: when, then
Link = Sequence[End]  # from, to
Delay = Seconds | Mapping[str, object]  # seconds, or a distribution: {"uniform": [a, b]}
'''

LUA_HEAD = """---@meta
-- The options of a cluster, and its methods for faults, for editors; written by bindings/verbs.py.
-- luacheck: ignore 212 631

---@alias quorate.Node integer|string|"leader"|"follower"|"random"|"all"|"majority"|"minority"
---@alias quorate.End integer|string|quorate.Client a node's id, "any", or a client
---@alias quorate.Seconds number|string seconds, or text with a unit: "150ms"
---@alias quorate.Delay quorate.Seconds|table seconds, or a distribution: { uniform = { a, b } }

---@class quorate.Cluster
local Cluster = {}
"""


def python_type(field: dict[str, Any]) -> str:
    """The type of a field or an option."""
    if field["type"] == "choice":
        return f"Literal[{', '.join(map(json.dumps, field['choices'].split('|')))}]"
    return TYPES[field["type"]][0]


def lua_type(field: dict[str, Any]) -> str:
    """The same for Lua."""
    if field["type"] == "choice":
        return "|".join(map(json.dumps, field["choices"].split("|")))
    return TYPES[field["type"]][1]


def can_end(verb: dict[str, Any]) -> bool:
    """Whether the core takes `for` or `on` with this verb."""
    return bool(verb["ends"] or verb["aims"])


def python_name(field: dict[str, Any]) -> str:
    """`from` is a keyword."""
    return "from_" if field["name"] == "from" else str(field["name"])


def replaceable(verb: dict[str, Any]) -> bool:
    """Whether fields that are given by name can replace the first one."""
    first = verb["fields"][0]["type"] if verb["fields"] else ""
    return first in ("groups", "link")


def python_signature(verb: dict[str, Any], first: list[str], fields: list[dict[str, Any]]) -> str:
    """One signature of a method: these parts, then the fields, then the times."""
    parts = ["self", *first]
    for field in fields:
        if not field["positional"] and not any(part.startswith("*") for part in parts):
            parts.append("*")
        kind, default = python_type(field), field["default"]
        if field["required"] and not replaceable(verb) and verb["verb"] not in AIMED:
            parts.append(f"{python_name(field)}: {kind}")
        else:
            kind += " | None" if default is None else ""
            parts.append(f"{python_name(field)}: {kind} = {default!r}".replace("'", '"'))
    if verb["verb"] in AIMED and all(field["name"] != "probability" for field in fields):
        parts += ["*"] * all(part[0] != "*" for part in parts) + ["probability: float | None = None"]
    parts.append(f"**when: Unpack[{'WhenAndHowLong' if can_end(verb) else 'When'}]")
    line = f"    def {verb['method']}({', '.join(parts)}) -> R: ..."
    if len(line) <= 110:
        return line + "\n"
    listed = "".join(f"        {part},\n" for part in parts)
    return f"    def {verb['method']}(\n{listed}    ) -> R: ...\n"


def python_method(verb: dict[str, Any]) -> str:
    """A method of the stub. Groups, and the ends of a link, may also be given one by one."""
    whole = python_signature(verb, [], verb["fields"])
    if not replaceable(verb):
        return whole
    groups = verb["fields"][0]["type"] == "groups"
    first = ["a: Nodes", "b: Nodes", "/", "*more: Nodes"] if groups else ["a: End", 'b: End = "any"', "/"]
    return f"    @overload\n{whole}    @overload\n{python_signature(verb, first, verb['fields'][1:])}"


def lua_method(verb: dict[str, Any]) -> str:
    """The same for Lua: what is required by place, or else the first field, and all others by name."""
    needed = [field for field in verb["fields"] if field["required"]] or verb["fields"][:1]
    more = [f"{f['name']}: {lua_type(f)}?" for f in verb["fields"] if f not in needed]
    times = "quorate.WhenAndHowLong" if can_end(verb) else "quorate.When"
    lines = textwrap.wrap(verb["help"], 116, initial_indent="--- ", subsequent_indent="--- ")
    lines += [f"---@param {f['name']} {lua_type(f)}{'' if f['required'] else '?'}" for f in needed]
    lines += [f"---@param named? {times}" + f"|{{ {', '.join(more)} }}" * bool(more)]
    if replaceable(verb):
        part = "quorate.Node[]" if needed[0]["type"] == "groups" else "quorate.End"
        lines.append(f"---@overload fun(self, a: {part}, b: {part}?, ...)")
    names = [field["name"] for field in needed] + ["named"]
    return "\n".join(["", *lines, f"function Cluster:{verb['method']}({', '.join(names)})", "end", ""])


def united(rows: list[dict[str, Any]], lua: bool = False, wider: bool = True) -> dict[str, str]:
    """The type of each name. A name that several rows have takes what any of them takes."""
    kinds: dict[str, dict[str, None]] = {}
    for row in rows:
        kind = lua_type(row) if lua else python_type(row)
        kind = WIDER[row["name"]][lua] if wider and row["name"] in WIDER else kind
        kinds.setdefault(row["name"] if lua else python_name(row), {})[kind] = None
    return {name: ("|" if lua else " | ").join(those) for name, those in kinds.items()}


def typed_dict(name: str, text: str, kinds: dict[str, str], base: str = "TypedDict") -> str:
    """A class for keyword arguments."""
    lines = "".join(f"    {key}: {kind}\n" for key, kind in kinds.items())
    return f'\n\nclass {name}({base}, total=False):\n    """{text}"""\n' + f"\n{lines}" * bool(kinds)


def literal(name: str, words: list[str]) -> str:
    """A type of names."""
    return f"{name} = Literal[\n" + "".join(f'    "{word}",\n' for word in dict.fromkeys(words)) + "]\n"


def option_rows() -> list[dict[str, Any]]:
    """The options of all protocols."""
    names = [*(protocol["name"] for protocol in q.protocols()), "script"]
    return [option for name in names for option in q.options(name)]


def without(kinds: dict[str, str], call: Any) -> dict[str, str]:
    """Those that are not parameters of the call."""
    return {name: kind for name, kind in kinds.items() if name not in inspect.signature(call).parameters}


def python_names() -> str:
    """The module quorate.types."""
    options, verbs = united(option_rows()), q.verbs()
    taken = {name: without(options, call) for name, call in TAKERS.items()}
    common = {name: kind for name, kind in options.items() if all(name in one for one in taken.values())}
    drawn = {name: f"{kind} | Iterable[{kind}]" for name, kind in without(options, q.campaign).items()}
    own = without(united([row for row in option_rows() if row["section"] != "cluster"]), q.explore)
    fields = united([field for verb in verbs for field in verb["fields"]], wider=False)
    fields = {name: f"{kind} | None" for name, kind in fields.items()} | {"for_": "Delay", "id": "int"}
    fields |= {"on": TYPES["moments"][0], "nth": "int", "count": "int", "by": "Node"}
    parts = [
        NAMES_HEAD,
        literal("ProtocolName", [protocol["name"] for protocol in q.protocols()]),
        literal("Verb", [word for verb in verbs for word in (verb["verb"], verb["method"]) if word]),
        typed_dict("Fields", "The fields of all verbs, in a plan.", fields),
        typed_dict("When", "When a fault begins.", {name: TYPES[kind][0] for name, kind in TIMES.items()}),
        typed_dict("WhenAndHowLong", "And when it ends.", {n: TYPES[k][0] for n, k in ENDS.items()}, "When"),
        typed_dict("WorkloadFields", "The fields of a workload.", inspect.get_annotations(q.Workload)),
        typed_dict("RingOptions", "The options of a ring.", united(q.ring_options(), wider=False)),
        typed_dict("_Common", "The options that no call has as a parameter.", common),
    ]
    for name, kinds in taken.items():
        call = TAKERS[name].__qualname__.partition(".")[0]
        more = {key: kind for key, kind in kinds.items() if key not in common}
        parts.append(typed_dict(name, f"The options of all protocols, for `{call}`.", more, "_Common"))
    parts.append(typed_dict("ExploreOptions", "The protocols' own options, for `explore`.", own))
    parts.append(
        typed_dict("CampaignOptions", "The options for `campaign`: values, or lists of them.", drawn)
    )
    return "".join(parts)


def lua_names() -> str:
    """The classes of options and times."""
    protocols = "|".join(f'"{protocol["name"]}"' for protocol in q.protocols())
    options = {"protocol": f"{protocols}|table", "byzantine": "table", "plan": "quorate.Plan"}
    options |= united(option_rows(), lua=True)
    classes = {
        "quorate.Options": options,
        "quorate.When": {name: TYPES[kind][1] for name, kind in TIMES.items()},
        "quorate.WhenAndHowLong: quorate.When": {name: TYPES[kind][1] for name, kind in ENDS.items()},
    }
    return "".join(
        f"\n---@class {name}\n" + "".join(f"---@field {key}? {kind}\n" for key, kind in kinds.items())
        for name, kinds in classes.items()
    )


def page(text: str) -> str:
    """The page with a new table of verbs. The examples in the table are kept."""
    examples = {verb: example for example, verb in reversed(ROW.findall(text))}
    rows = ""
    for verb in q.verbs():
        example = examples.get(verb["verb"], "`" + json.dumps({"do": verb["verb"]}) + "`")
        if verb["method"]:  # its entry has the fields, and the rest of the help
            summary = verb["help"].partition(". ")[0].rstrip(".")
            effect = f"[{summary}](python/faults.md#cluster{verb['method']})."
        else:
            effect = verb["help"]
        rows += f"| {example} | {effect} |\n"
    first = ROW.search(text)
    assert first, "the page has no table of verbs"
    return text[: first.start()] + rows + ROW.sub("", text[first.start() :])


def stubs() -> dict[Path, str]:
    """What each file is to hold."""
    verbs = [verb for verb in q.verbs() if verb["method"]]
    return {
        PAGE: page(PAGE.read_text(encoding="utf-8")),
        PYTHON: PYTHON_HEAD + "".join(map(python_method, verbs)),
        NAMES: python_names(),
        LUA: LUA_HEAD + lua_names() + "".join(map(lua_method, verbs)) + "\nreturn Cluster\n",
    }


if __name__ == "__main__":
    for path, text in stubs().items():
        path.write_text(text, encoding="utf-8")
