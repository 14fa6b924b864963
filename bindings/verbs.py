"""Write the verbs of plans down for type checkers, editors and readers, from the table of the core.

``python bindings/verbs.py``, after a verb or a field was added in C. They work without it, but editors and
the page do not know them.
"""

from __future__ import annotations

import json
import re
import textwrap
from pathlib import Path
from typing import Any

import quorate as q

ROOT = Path(__file__).resolve().parents[1]
PYTHON, LUA = ROOT / "python/quorate/_cluster/verbs.pyi", ROOT / "lua/quorate/verbs.meta.lua"
PAGE = ROOT / "docs/guides/plans.md"
ROW = re.compile(r'^\| (`\{"do": "(\w+)".*?\}`) \|.*\n', re.MULTILINE)

# By the type of a field: its type in Python, and in Lua.
TYPES = {
    "node": ("Node", "quorate.Node"),
    "nodes": ("int | list[int]", "integer|integer[]"),
    "end": ("End", "quorate.End"),
    "link": ("Link", "table"),
    "groups": ("str | Iterable[Iterable[int]]", "string|integer[][]"),
    "choice": ("str", "string"),
    "delay": ("Delay", "quorate.Delay"),
    "duration": ("Seconds", "quorate.Seconds"),
    "real": ("float", "number"),
    "integer": ("int", "integer"),
    "bool": ("bool", "boolean"),
    "message": ("str | int", "string|integer"),
    "slot": ("str | int", "string|integer"),
}

PYTHON_HEAD = '''\
"""The methods that faults.py makes at run time, for type checkers; written by bindings/verbs.py."""

from collections.abc import Iterable

from quorate._bridge.ffi import Seconds
from quorate._cluster.client import Client

Node = int | str  # an id, or "leader", "follower", "random", "all", "majority", "minority"
End = int | str | Client  # a node's id, "any", or a client
Link = tuple[End, End]  # from, to
Delay = Seconds | dict[str, object]  # seconds, or a distribution: {"uniform": [a, b]}

class Verbs:
'''

LUA_HEAD = """---@meta
-- Methods of a cluster, made by quorate.cluster, for editors; written by bindings/verbs.py.
-- luacheck: ignore 212

---@alias quorate.Node integer|"leader"|"follower"|"random"|"all"|"majority"|"minority"
---@alias quorate.End integer|string|quorate.Client a node's id, "any", or a client
---@alias quorate.Seconds number|string seconds, or text with a unit: "150ms"
---@alias quorate.Delay quorate.Seconds|table seconds, or a distribution: { uniform = { a, b } }

---@class quorate.Cluster
local Cluster = {}
"""


def python_method(verb: dict[str, Any]) -> str:
    """A method of the stub."""
    parts, named = ["self"], False
    for field in verb["fields"]:
        if not field["positional"] and not named:
            parts.append("*")
            named = True
        kind, default = TYPES[field["type"]][0], field["default"]
        name = "from_" if field["name"] == "from" else field["name"]
        if field["required"]:
            parts.append(f"{name}: {kind}")
        else:
            kind += " | None" if default is None else ""
            parts.append(f"{name}: {kind} = {default!r}".replace("'", '"'))
    line = f"    def {verb['method']}({', '.join(parts)}) -> None: ..."
    if len(line) <= 110:
        return line + "\n"
    listed = "".join(f"        {part},\n" for part in parts)
    return f"    def {verb['method']}(\n{listed}    ) -> None: ...\n"


def lua_method(verb: dict[str, Any]) -> str:
    """The same for Lua: what is required by place, or else the first field, and all others by name."""
    needed = [field for field in verb["fields"] if field["required"]] or verb["fields"][:1]
    more = [f"{f['name']}: {TYPES[f['type']][1]}?" for f in verb["fields"] if f not in needed]
    lines = textwrap.wrap(verb["help"], 116, initial_indent="--- ", subsequent_indent="--- ")
    lines += [f"---@param {f['name']} {TYPES[f['type']][1]}{'' if f['required'] else '?'}" for f in needed]
    lines += [f"---@param named {{ {', '.join(more)} }}?"] * bool(more)
    names = [field["name"] for field in needed] + ["named"] * bool(more)
    return "\n".join(["", *lines, f"function Cluster:{verb['method']}({', '.join(names)})", "end", ""])


def page(text: str) -> str:
    """The page with a new table of verbs. The examples in the table are kept."""
    examples = {verb: example for example, verb in reversed(ROW.findall(text))}
    rows = ""
    for verb in q.verbs():
        example = examples.get(verb["verb"], "`" + json.dumps({"do": verb["verb"]}) + "`")
        rows += f"| {example} | {', '.join(f['name'] for f in verb['fields'])} | {verb['help']} |\n"
    first = ROW.search(text)
    assert first, "the page has no table of verbs"
    return text[: first.start()] + rows + ROW.sub("", text[first.start() :])


def stubs() -> dict[Path, str]:
    """What each file is to hold."""
    verbs = [verb for verb in q.verbs() if verb["method"]]
    return {
        PAGE: page(PAGE.read_text(encoding="utf-8")),
        PYTHON: PYTHON_HEAD + "".join(map(python_method, verbs)),
        LUA: LUA_HEAD + "".join(map(lua_method, verbs)) + "\nreturn Cluster\n",
    }


if __name__ == "__main__":
    for path, text in stubs().items():
        path.write_text(text, encoding="utf-8")
