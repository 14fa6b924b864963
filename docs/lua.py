"""Writes lua/quorate/reference.meta.lua, which editors read, from the reference in docs/reference/lua.md.

    python docs/lua.py

The page names each function, method and field once. Most names say their types; KINDS has them. A test
compares the file.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).parents[1]
PAGE = ROOT / "docs/reference/lua.md"
META = ROOT / "lua/quorate/reference.meta.lua"
HEAD = """---@meta
-- What `require "quorate"` returns, for editors; written by docs/lua.py from docs/reference/lua.md.
-- luacheck: ignore

---@class quorate.Column: { [integer]: integer }
---@operator call: integer[]
---@operator len: integer
"""

# The types of arguments and fields, by their names; SECTION.NAME where a name means something else there.
KINDS = {
    "integer": """
        applied around at ballot bad buckets clients commit component coordinator count delta dimensions
        epoch event events first gaps high i id index instance iterations jobs last leader liars limit line
        low matched memory memory_budget metrics_port mistakes node nodes number operations other_than
        other_version outcome peer persisted pid prefix received record refused rejected restarts rows seed
        seeds sender sent shared shut size steps stop term ticket to unaccepted uncompared Trace.start
        Quorum.crashes since token
    """,
    "number": """
        accuracy begin crash delay delay_mean delay_variance detection deviation duration elapsed interval
        latency loss mean now of parameter points rate recurrence regularisation seconds shift slice slowest
        suspicion time tolerance weight Detector.stop q.stop
    """,
    "string": """
        answer backup bug by command covariance expected explanation file finish hash headline how initial
        isolation judged_by keep key kind lock machine members model name operation owner path property
        protocol quorums read reason role rule runtime save saved says secret start status text unit unread
        value verb verdict violates warning what why why_down zone service Transaction.outcome q.history
        Client.prefix
    """,
    "boolean": """
        at_once changes damage detected failed healthy lost_data outside paused play reads_meet removed runs
        regression
        signals tried up wait wide writes_meet ScriptNode.suspected renewed
    """,
    "string|integer": "via",
    "string[]": "axes Cluster.values",
    "number[]": "times weights crashes numbers",
    "number[][]": "samples means covariances",
    "integer[]": "suspects refuse read_only voters q.keys",
    "boolean[]": "suspected labels",
    "table": """
        assumption availability by_operation capture consensus consistency counts detectors differs env
        directives fault_model fields hints history keys network notes options properties sample sometimes
        spec transactions work q.points q.evidence request
    """,
    "string|Lock": "Client.lock",
    "string|table": "Client.key Client.start",  # the named arguments may come first
    "integer|table": "ScriptNode.ticket",
    "Options": "q.options",
    "Node": "Cluster.node Cluster.to Cluster.at Cluster.other_than Cluster.coordinator",
    "table<integer, any>": "blocked states votes",
    "table<string, string>": "verdicts",
    "Seconds": "every period timeout ttl Plan.time Plan.begin Plan.finish Cluster.time SweepSpec.time",
    "Seconds[]": "between",
    "Plan|string|table": "plan",
    "Workload|table": "workload",
    "Trace": "beside",
    "Ring": "after",
    "Cluster": "fork",
    "function": "progress each Client.work",
    "any": """
        stored class components condition message names run state stored values version ScriptNode.value
        ScriptNode.answer ScriptNode.context
        Detector.value Cluster.key Ring.key Cluster.nodes Client.read q.kind q.machine q.protocol
        CampaignSpec.protocol SweepSpec.protocol
    """,
}
BY_NAME = {name: kind for kind, names in KINDS.items() for name in names.split()}


def typed(kind: str) -> str:
    """A type of the page as editors know it: Plan is quorate.Plan."""
    return re.sub(r"(?<![\w.])(?=[A-Z])", "quorate.", kind.replace("\\|", "|"))


def of(section: str, name: str) -> str:
    """The type of an argument or a field."""
    kind = BY_NAME.get(f"{section}.{name}") or BY_NAME.get(name)
    assert kind, f"what is '{name}' of {section}? Add it to KINDS in docs/lua.py, or write `{name}: type`"
    return typed(kind)


def method(section: str, call: str, said: str) -> str:
    """`propose(value, { node, timeout })` and its result, as a field that is a function."""
    name, arguments = call.rstrip(")").split("(", 1)
    result, _, text = said.removeprefix("`").partition("`")
    given = ["self"] if section[0].isupper() else []
    for argument in re.findall(r"\{.*?\}|\w+\??", arguments):
        if argument.startswith("{"):
            named = (f"{field}: {of(section, field)}?" for field in re.findall(r"\w+", argument))
            given.append(f"named: {{ {', '.join(named)} }}?")
        else:
            bare = argument.rstrip("?")
            given.append(f"{bare}: {of(section, bare)}{argument[len(bare) :]}")
    result = "" if result == "nil" else f": {typed(result)}{', string?, string?' * result.endswith('?')}"
    return f"---@field {name} fun({', '.join(given)}){result} {plain(text.lstrip(':;, '))}".rstrip()


def plain(text: str) -> str:
    """Without links."""
    return re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", text).replace("\\|", "|")


def fields(section: str, said: str) -> Iterator[str]:
    """Each `name` or `name: type` of a text."""
    for name, kind in re.findall(r"`(\w+)(?:: ([^`]+))?`", said):
        if name != "nil":
            yield f"---@field {name} {typed(kind) if kind else of(section, name)}"


def functions(rows: list[tuple[str, str]]) -> Iterator[str]:
    """The module, and the tables in it: q.plan.load is the function load of quorate.plan."""
    groups: dict[str, list[str]] = {"quorate": ["---@field version string"]}
    for call, said in rows:
        owner, _, name = call.partition("(")[0].rpartition(".")
        group = owner.replace("q", "quorate", 1)
        if group not in groups:
            groups[group] = []
            groups["quorate"].append(f"---@field {owner[2:]} {group}")
        field = method("q", call[len(owner) + 1 :], said)
        if name == "plan":  # a table, which can be called
            groups["quorate.plan"] = [field.replace("field plan", "overload")]
            field = "---@field plan quorate.plan"
        groups[group].append(field)
    for group, lines in groups.items():
        yield from (f"---@class {group}", *lines, "")


def meta() -> str:
    """The file."""
    lines = [HEAD]
    for part in PAGE.read_text(encoding="utf-8").split("\n## Reference\n")[1].split("\n### ")[1:]:
        section, _, body = part.partition("\n")
        rows = re.findall(r"^\| `([^`]+)` \| (.*) \|$", body, re.M)
        if section == "Functions":
            lines += functions(rows)
            continue
        if methods := [method(section, call, said) for call, said in rows if "(" in call]:
            own = re.search(r"^Fields: (.*?)\n(?:\n|$)", body + "\n", re.M | re.S)
            lines.append(f"---@class quorate.{section}" + ": quorate.Cluster" * (section == "Remote"))
            lines += [*fields(section, own[1] if own else ""), *methods, ""]
        for call, said in rows:
            if "(" not in call:
                lines += [f"---@class quorate.{call}", *fields(call, said), ""]
    return "\n".join(lines)


if __name__ == "__main__":
    META.write_text(meta(), encoding="utf-8")
