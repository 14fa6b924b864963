"""The names of the last release still exist: in C, Python and Lua, and the commands with their flags.

names.json has them. This script prints those that the build lacks and removed.txt does not list, and then
exits with 1. With --record, it writes those of the build to the file. A new parameter with a default is no
break.

  prototypes, values  the types of C functions; the numbers of C constants
  structs             the members of C structs
  positional          the parameters that a Python call may give by position, in their order
  imports             the submodules and their names that the manual, examples or entry points use
  lua_documented      the Lua modules that they require, and the annotated fields, found in real objects
"""

import fnmatch
import importlib
import inspect
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import quorate as q

NAMES = Path(__file__).resolve().with_name("names.json")
REMOVED = NAMES.with_name("removed.txt")


def parameters(thing, positional=False):
    try:
        all_of = inspect.signature(thing).parameters.values()
    except (TypeError, ValueError):
        return []
    return [
        p.name
        for p in all_of
        if p.kind not in (p.VAR_KEYWORD, p.VAR_POSITIONAL) and not (positional and p.kind == p.KEYWORD_ONLY)
    ]


def described(things, positional=False):
    """Those things by name, and the members of classes, each with its parameters."""
    out = {}
    for name, thing in things.items():
        out[name] = parameters(thing, positional)
        if inspect.isclass(thing):
            for part in dir(thing):
                if not part.startswith("_"):
                    out[f"{name}.{part}"] = (
                        parameters(getattr(thing, part), positional)
                        if callable(getattr(thing, part, None))
                        else []
                    )
    return out


def commands():
    def help_of(*words):
        return subprocess.run(
            [sys.executable, "-m", "quorate", *words, "--help"], capture_output=True, text=True
        ).stdout

    names = re.findall(r"^ {2,6}([a-z]+)  ", help_of(), re.M) or re.findall(r"\{([a-z,]+)\}", help_of())[
        0
    ].split(",")
    return {name: sorted(set(re.findall(r"(?<![\w-])--[a-z][a-z-]*", help_of(name)))) for name in names}


# ---- modules of Python ----


def module_of(name):
    try:
        return importlib.import_module(name)
    except ImportError as error:
        if not (error.name or "").startswith("quorate"):
            raise  # an extra is not installed: that says nothing about this build
        return None


def shown(root):
    """All that users are shown, as one text."""
    files = [root / "README.md", root / "pyproject.toml", *root.glob("docs/**/*.md")]
    files += [
        path for path in root.glob("examples/**/*") if path.suffix in (".py", ".lua", ".md", ".ipynb", ".sh")
    ]
    return "\n".join(path.read_text(encoding="utf-8") for path in files)


def imports(text, olds):
    wanted = {("quorate.remote", "node_command")}  # opens.py needs it
    for module, names in re.findall(r"from (quorate(?:\.\w+)+) import \(?([\w, ]+)", text):
        wanted |= {(module, name.split()[0]) for name in names.split(",") if name.strip()}
    wanted |= set(re.findall(r'^quorate = "(quorate\.[\w.]+):?(\w*)"', text, re.M))  # entry points
    for module, name in re.findall(r"(?<![\w./-])(?:q|quorate)\.([a-z_]+)\.(\w+)", text):
        if inspect.ismodule(found := getattr(q, module, None)) and hasattr(
            found, name
        ):  # not Lua's q.plan.load
            wanted.add((found.__name__, name))
    plugin = vars(module_of("quorate.pytest_plugin") or q)  # its fixtures
    wanted |= {
        ("quorate.pytest_plugin", name) for name in re.findall(r"def test_\w+\((\w+)", text) if name in plugin
    }
    for old in olds:
        for module, names in old.get("imports", {}).items():
            wanted |= {(module, name.partition(".")[0]) for name in ["", *names]}
    out = {}
    for name, part in sorted(wanted):
        if module := module_of(name):
            out.setdefault(name, {}).update(
                described({part: getattr(module, part)}) if part and hasattr(module, part) else {}
            )
    return out


# ---- Lua ----

LUA = """
local q = require "quorate"
local function each(t, prefix)
   for name, value in pairs(t) do
      if type(name) == "string" and name:sub(1, 1) ~= "_" then print(prefix .. name) end
   end
end
each(q, "")
local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 1 }
c:wait_leader()
for kind, object in pairs { cluster = c, client = c:client(), trace = c.trace, plan = q.plan() } do
   local meta = getmetatable(object)
   local index = meta and meta.__index
   if type(index) == "table" then each(index, kind .. ".")
   elseif type(object) == "table" then each(object, kind .. ".") end
end
"""

LUA_PROBE = """
local q = require "quorate"
local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 1 }
c:wait_leader()
local client = c:client()
local committed, report = c:propose "x", c:load { operations = 20 }
local objects = {
   quorate = q, plan = q.plan, history = q.history, Cluster = c, Client = client,
   Pending = client:start("get", "x"), Plan = q.plan(),
   Trace = c.trace, History = c:history(), Ring = q.hash_ring { "a" }, Detector = q.detector "phi",
   Mixture = q.mixture(2, 1), Quorum = q.quorum("majority", 3), Committed = committed,
   LoadReport = report, CheckResult = c:check(), Status = c:status(), NodeStatus = c:status().nodes[1],
   HistoryVerdict = c:history():check(), CampaignResult = q.campaign { seeds = 1 },
   SweepResult = q.sweep { seeds = 1, time = 1, over = { nodes = { 3 } }, measure = { "leaderless" } },
}
for name in ([[%s]]):gmatch "%%S+" do
   local module, class, field = name:match "^require:(.*)", name:match "^(%%w+)%%.(.*)"
   local found, value = pcall(function() return module and require(module) or objects[class][field] end)
   if found and value ~= nil then print(name) end
end
"""


def lua(source):
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
        script.write(source)
        script.flush()
        run = subprocess.run(
            [sys.executable, "-m", "quorate", "run", script.name], capture_output=True, text=True
        )
    if run.returncode:
        sys.exit(f"Lua: {run.stderr}")
    return sorted(set(run.stdout.split()))


def lua_documented(root, text, olds):
    wanted = {f"require:{name}" for name in re.findall(r"require ?\(?\\?[\"'](quorate[\w.]*)", text)}
    for meta in root.glob("lua/quorate/*.meta.lua"):
        for name, body in re.findall(
            r"^---@class (?:quorate\.)?(\w+)(.*?)(?=^---@class|\Z)", meta.read_text("utf-8"), re.M | re.S
        ):
            wanted |= {
                f"{name}.{field}" for field in re.findall(r"^(?:---@field |function \w+:)(\w+)", body, re.M)
            }
    return lua(LUA_PROBE % " ".join(wanted.union(*(old.get("lua_documented", ()) for old in olds))))


# ---- C ----


def declared(header):
    """The types of functions, without the names of their parameters; constants; and structs."""
    code = re.sub(r"/\*.*?\*/", " ", header, flags=re.S)
    prototypes, values = (
        {},
        dict(re.findall(r"^#define (QRT_(?!VERSION|ABI)\w+) +(\(?-?\d[^\n]*?) *$", code, re.M)),
    )
    for result, name, given in re.findall(r"^(?:QRT_API )?(\w[\w *]*?)\b(qrt_\w+)\(([^;{]*)\);", code, re.M):
        types = [
            re.sub(r"(?<=[ *])\w+(\[\w*\])?$", r"\1", " ".join(one.split())).strip()
            for one in given.split(",")
        ]
        prototypes[name] = f"{result.strip()} ({', '.join(types)})"
    for body in re.findall(r"\benum\b[\w ]*\{(.*?)\}", code, re.S):
        value, after = "0", -1
        for name, given in re.findall(r"(QRT_\w+)\s*(?:=([^,]+))?", body):
            value, after = (given.strip(), 0) if given else (value, after + 1)
            if not name.startswith(("QRT_VERSION", "QRT_ABI")):
                values[name] = (
                    str(int(value) + after) if re.fullmatch(r"-?\d+", value) else f"{value} + {after}"
                )
    bodies = re.findall(r"\bstruct (qrt_\w+) \{(.*?)\}", code, re.S)
    structs = {name: " ".join(body.split()) for name, body in bodies}
    return {"prototypes": prototypes, "values": values, "structs": structs}


def surface(header, olds):
    text, root = Path(header).read_text(encoding="utf-8"), Path(header).resolve().parents[2]
    docs, top = shown(root), {name: getattr(q, name) for name in q.__all__}
    return {
        "c": sorted(set(re.findall(r"\b(qrt_\w+)\(", text))),
        "constants": sorted(set(re.findall(r"\bQRT_[A-Z0-9_]+\b", text))),
        **declared(text),
        "python": described(top),
        "positional": {name: " ".join(given) for name, given in described(top, True).items() if given},
        "imports": imports(docs, olds),
        "lua": lua(LUA),
        "lua_documented": lua_documented(root, docs, olds),
        "commands": commands(),
        "options": {
            p["name"]: sorted(o["name"] for o in q.options(p["name"])) for p in map(dict, q.protocols())
        }
        if q.protocols() and isinstance(q.protocols()[0], dict)
        else {},
    }


def missing(old, new, path=""):
    if isinstance(old, dict):
        for key, value in old.items():
            if key not in new:
                yield f"{path}{key}"
            else:
                yield from missing(value, new[key], f"{path}{key} ")
    elif isinstance(old, str):
        if not (f"{new} ".startswith(f"{old} ") if path.startswith("positional") else new == old):
            yield f"{path}was `{old}`, is `{new}`"
    else:
        yield from (f"{path}{part}" for part in old if part not in new)


def write(names):
    """One line for each name, so that a difference is easy to read."""

    def lines(part):
        if isinstance(part, list):
            return json.dumps(part, indent=0)
        rows = (f"{json.dumps(key)}: {json.dumps(part[key], sort_keys=True)}" for key in sorted(part))
        return "{\n" + ",\n".join(rows) + "\n}"

    parts = (f'"{key}": {lines(names[key])}' for key in sorted(names))
    NAMES.write_text("{\n" + ",\n".join(parts) + "\n}\n", "utf-8")


def main():
    header = NAMES.parents[2] / "core/include/quorate.h"
    heading, *removed = REMOVED.read_text("utf-8").splitlines()
    if sys.argv[1:] == ["--record"]:
        write(surface(header, []))
        REMOVED.write_text(f"{heading}\n", "utf-8")
        return False
    released = json.loads(NAMES.read_text("utf-8"))
    gone = list(missing(released, surface(header, [released])))
    wrong = [f"gone: {name}" for name in gone if not any(fnmatch.fnmatchcase(name, one) for one in removed)]
    wrong += [f"not gone: {one}" for one in removed if not fnmatch.filter(gone, one)]
    print(*wrong, sep="\n")
    return bool(wrong)


if __name__ == "__main__":
    sys.exit(main())
